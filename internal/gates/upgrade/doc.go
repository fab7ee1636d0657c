// Package upgrade decides from a capture whether a Restate cluster can be upgraded or rolled back
// to a given release. Evaluate returns the answer as a Report, which Printable formats. The answer
// takes into account the cluster's health, the lint rules, which releases support the features and
// options in use, and hazards. A hazard is a condition that blocks a change to a particular
// release, or needs a warning, such as a setting that the release no longer supports.
//
// Read evaluate.go first. It determines the running releases, and runs the checks: those of the
// request (request.go), the rules (rule_findings.go), and those of each direction (upgrade.go,
// rollback.go). Each check adds findings, and each finding has a Class, such as Blocker or Warning.
// The most severe class decides the verdict. Package planner then turns the restarts, and the
// actions that the findings ask for, into numbered steps (plan.go). policy.go states which faults of
// the cluster prevent a change, and reservations.go when a change without such a fault gets no "go".
//
// Package compat lists the releases and which of them can run on each other's data, and package
// knownfaults lists Restate's known faults. The tables of hazards are in hazards.go. Each of their
// entries has a detector, a function that searches the capture for evidence of the hazard.
//
// In this package, "the change" is the requested upgrade or rollback.
package upgrade
