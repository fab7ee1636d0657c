// Package upgrade decides from a capture whether a Restate cluster can be upgraded or rolled back
// to a given release. Evaluate combines the cluster's health, the lint rules, the limits of
// features and options, and release-specific gates into a Report, which package format prints.
//
// Package compat has the releases and the measured limits, and package knownfaults the known
// faults. gates.go has all other conditions.
package upgrade
