// Package cluster defines the value types of a Restate cluster and the calculations on them:
// identifiers, timestamps, locations, replication properties, node states, releases, quorums and
// nodeset selection.
//
// It is the lowest layer, and does not depend on files, captures or rules. Values that Restate
// would not write are preserved so that they can be reported; each function documents how it treats
// them.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package cluster
