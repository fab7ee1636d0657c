// Package upgrade decides from a capture whether a Restate cluster can be upgraded or rolled back
// to a given release. Evaluate combines the cluster's health, the lint rules, the limits of
// features and options, and release-specific hazards into a Report, which Printable formats.
//
// Read evaluate.go first. It determines the running releases, and runs checks that each add
// findings of a Class. A hazard is such a check: its detector searches the capture for evidence.
// The most severe class decides the verdict, and package planner turns the actions of the findings
// and the restarts into steps. policy.go states which faults of the cluster prevent a change.
//
// Package compat has the releases and the measured limits, and package knownfaults the known
// faults. hazards.go has all other conditions.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package upgrade
