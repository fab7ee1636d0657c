// Package remedies decides which actions each condition of a cluster calls for. Rules and gates use
// the same functions for their findings, so that one problem gets one remedy.
//
// A remedy reads the assessed status, and returns actions as plain values. It knows nothing of
// earlier steps: the planner orders the actions, checks their preconditions, and words them.
//
// Read triage.go first: its table maps each kind of condition to its remedies, which are in the
// files named after their subjects. procedures.go has the actions that conditions, rules and the
// planner share, and goal.go has the form in which the planner takes them.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package remedies
