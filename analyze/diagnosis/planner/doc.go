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
// The files, in the order in which an action becomes a step:
//
//   - plan.go has [NewPlan], and merges the actions. Read it first.
//   - catalog*.go have an entry for each kind of action, and definition.go explains its fields.
//     Package remedies selects the actions for each condition.
//   - run*.go order the actions of each stage and place them one by one, fork on whether old disks
//     still exist, and decide where the plan ends.
//   - precondition*.go say what must hold before a step, and how to establish it.
//   - model*.go have the cluster at one point of the plan, the effects of steps on it, and the
//     simulation of their downtime.
//   - step_*.go word a step: its checks, and the variants that adapt its entry to the cluster.
//   - repair_*.go each have the preconditions and variants that belong to one repair.
//   - plan_summary.go gives the steps their titles, and summarizes a plan for a short report.
//
// Three files answer without a plan: prohibitions.go says which restarts are forbidden,
// safeguards.go what else is, and objection.go why an action cannot be taken now.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package planner
