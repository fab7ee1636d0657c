// Package nodesets contains the rules of the main job: they flag nodesets that reference nodes
// absent from the nodes configuration.
//
// A nodeset lists the log servers that store one segment of a log. RemovedNode reports a member
// that is disabled, or that was removed, which leaves a tombstone in the nodes configuration.
// UnknownNode reports a member that has no entry there at all. AbsentNodeReferenced reports an
// absent node that is referenced only as a sequencer or by partitions. Each finding is about one
// node.
//
// The rules read only the metadata, and do not import package diagnosis. Every check still runs the
// diagnosis, which adds the verdict and the repair steps to the findings of these rules.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package nodesets
