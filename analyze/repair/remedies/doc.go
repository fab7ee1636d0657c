// Package remedies decides which actions each condition of a cluster calls for. Rules and gates use
// the same functions for their findings, so that one problem gets one remedy.
//
// A condition is a fact that package health has found, such as "these nodes are down". An action is
// something that the operator can do about it, such as starting those nodes. A remedy is a function
// that reads the health.Status, and returns the actions for one condition as plain values. It does
// not consider earlier steps. Package planner orders the actions, checks their preconditions and
// turns them into printable steps, and its documentation defines further terms.
//
// Read triage.go first: its table maps each kind of condition to its remedies, which are in the
// files named after their subjects. procedures.go contains the actions that conditions, rules and
// the planner share. goal.go declares [Goal], the form in which actions are passed to the planner.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package remedies
