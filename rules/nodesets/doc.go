// Package nodesets has the rules of the main job: they flag nodesets that reference nodes absent
// from the nodes configuration.
//
// A nodeset lists the log servers that store one segment of a log. RemovedNode reports a member
// that is a tombstone or is disabled, and UnknownNode one that has no entry. AbsentNodeReferenced
// reports the absent nodes that only sequencers and partitions reference. Each finding is about one
// node.
//
// The rules read only the metadata, and do not import package diagnosis. Every check still runs the
// diagnosis, which adds the verdict and the repair steps to their findings.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package nodesets
