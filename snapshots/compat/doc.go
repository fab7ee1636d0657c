// Package compat records which releases of Restate can run on data that other releases have
// written. The facts come from two sources. table.tsv contains the results of tests on real
// servers. It is written by TestCompatibilityTable in package livecluster, and is never edited by
// hand. releases.go and documented.go contain the facts that are known only from Restate's release
// notes and source code.
//
// docs/contributing/releases.md says how to add a release of Restate.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package compat
