// Package actions declares the types that describe what an operator is asked to do. A fault or a
// rule calls for an Action, which has a Kind. A remediation plan turns each Action into a Step,
// with complete instructions. All these types are plain values. The logic is in package planner,
// whose catalog defines the wording of each Kind, and which puts the actions in order.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package actions
