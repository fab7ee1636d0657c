// Package knownfaults contains the table of Restate's known faults. Some are bugs in a range of
// releases, and others occur only while the nodes of a cluster run different releases. The rule
// release-with-known-fault uses the table to report the faults of the running releases. Package
// upgrade uses it to report the faults that an upgrade or a rollback would expose the cluster to.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package knownfaults
