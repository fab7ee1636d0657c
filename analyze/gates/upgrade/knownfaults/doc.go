// Package knownfaults has the table of Restate's known faults: bugs in a range of releases, and
// faults that occur only while the nodes of a cluster run different releases. The rule
// release-with-known-fault reports the faults of the running releases, and package upgrade those
// that an upgrade or a rollback leads into.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package knownfaults
