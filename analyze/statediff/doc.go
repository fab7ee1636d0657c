// Package statediff compares two states of a Restate cluster.
//
// [StateOf] reduces the result of a check to a [State]: facts about entities (nodes, logs,
// partitions, settings, services), and findings. [Compare] turns two states into a [Difference]:
// events, which are changes of facts, and changes of findings. It reads nothing but the two states.
// It creates findings only for harm that no single capture shows: the loss of cluster features, and
// a hidden error, where an edit or a reused id took a member out of its segments.
//
// A finding that disappears counts as resolved only if the later state is evidence of a repair. An
// older export, another cluster and a failed export are not. presence.go has these decisions, and
// [Doubt] their reasons. [Relate] decides whether a capture continues another, for all commands.
//
// The diff command compares the states of two captures. Package golden stores the durable part of a
// state in a file.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package statediff
