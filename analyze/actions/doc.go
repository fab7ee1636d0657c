// Package actions declares what an operator can be asked to do: the Action that a fault or a rule
// calls for, its Kind, and the Step that a plan makes of it. All are plain values. Package
// planner has the catalog, which defines each kind, and puts the actions in order.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package actions
