// Package compat knows which releases of Restate can run on the data of which others. It has two
// sources. table.tsv was measured on real servers by TestCompatibilityTable in package livecluster,
// and is never edited by hand. releases.go and documented.go have the facts that only Restate's
// release notes and source code give.
//
// To add a release of Restate, add it to the settings table of package serverconfig, measure it,
// and update knownReleases.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package compat
