// Package diagnosis adds to the findings of the engine the health of the cluster, their causes, a
// plan and a verdict.
//
// Start with diagnosis.go. Check assesses the cluster once, and runs the engine with that status as
// its model (model.go, pass.go). The model links findings to their causes (causes.go). The faults
// and findings then become goals for the planner (plan.go), a verdict (verdict.go) and an outcome
// (decide.go). The files print*.go and json.go present the Result.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package diagnosis
