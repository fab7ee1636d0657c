// Package text reads untrusted and possibly damaged JSON while tracking source positions. The
// parsers of package snapshots are built on it.
//
// A Source is an input file, and a Position a location in it. A Scanner splits a source into JSON
// values without loading all of it. The methods of Value decode leniently: they record an Anomaly
// for an unexpected value and continue. Untrusted makes strings from the input safe to print.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package text
