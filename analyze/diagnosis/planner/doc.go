// Package planner plans the steps that an operator takes to repair a cluster.
//
// The conditions of a cluster, the findings of rules and the commands call for actions: entries of
// a catalog, with the nodes, logs or partitions that they apply to. NewPlan merges and orders them
// into one Plan, of which each of them gets its part.
//
// Each action that can do harm declares its preconditions and its effect. The planner runs the plan
// on a model of the cluster, and inserts the steps that establish or check a precondition. If there
// are none, the plan says what remains unrepaired. A step that stops or restarts nodes warns of
// what becomes unavailable meanwhile.
//
// Read planner.go first: it orders the actions of each stage, and places them one by one. Then read
// definition.go for the fields of a catalog entry, model.go for the effects, and preconditions.go.
// The entries are in the files catalog_*.go, and package remedies selects the actions for each
// condition. fork.go asks whether old disks still exist, and plan_end.go says where a plan ends.
// returning.go and stand_in.go have the two fixed procedures.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package planner
