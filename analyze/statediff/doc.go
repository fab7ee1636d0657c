// Package statediff compares two states of a Restate cluster. The diff command uses it to compare
// two captures, and package golden to compare a capture with a golden file.
//
// [StateOf] reduces the result of a check to a [State], which consists of facts and findings. A
// fact is a named property of an entity, such as the roles of a node. Entities include nodes, logs,
// partitions, settings and services. Many findings affect a set of segments, logs or partitions,
// which we call the finding's elements.
//
// [Compare] turns two states into a [Difference], which lists the changes of facts, called events,
// and the changes of findings. It reads nothing but the two states. It creates findings of its own
// only for harm that no single capture shows: the loss of cluster features, and hidden errors. In a
// hidden error, segments have lost a member because a nodeset was edited or a node id was reused,
// so that the metadata looks intact.
//
// A finding that disappears counts as resolved only if the later state is evidence of a repair. An
// older export, a capture of another cluster and a failed export are not. presence.go makes these
// decisions, and a [Doubt] gives the reason why a finding does not count as resolved. All commands
// use [Relate] to decide whether one capture can be a later state of the same cluster as another.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package statediff
