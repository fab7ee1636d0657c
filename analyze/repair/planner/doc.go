// Package planner plans the steps that an operator takes to repair a cluster.
//
// The conditions of a cluster, the findings of rules and the commands each ask for actions, such as
// "trim these logs". [NewPlan] merges and orders all actions into one [Plan] of numbered steps.
// [Plan.Part] returns the steps that belong to one condition, finding or command.
//
// Each action that can do harm declares its preconditions and its effect. The planner runs the plan
// on a model of the cluster, and inserts the steps that establish or check a precondition. If no
// step can establish it, the plan states what remains unrepaired. A step that stops or restarts
// nodes warns of what becomes unavailable meanwhile.
//
// # Terms of the planner
//
//   - An action is a kind of operation with its arguments. Args.Nodes, Args.Logs and
//     Args.Partitions are the nodes, logs and partitions that it applies to. A step is an action as
//     the operator reads it, with an instruction, a command, a warning and a verification.
//   - The catalog contains one entry (a definition) for each kind of action. A variant is a
//     function that adapts the text of an entry to one cluster.
//   - A goal is the list of actions that one condition, finding or command asks for. Each goal
//     belongs to a stage, which is a section of the plan. Within a stage, steps are ordered by the
//     phases of their entries.
//   - The model is the captured cluster plus the effects of the steps so far, all of which are
//     assumed to succeed. A run is the planner's state while it adds steps to one branch.
//   - A precondition holds, fails or is unknown in the model. An unknown precondition becomes a
//     check, which the operator makes before the step. A failed precondition is established by
//     other steps, or else the step is withheld. The plan then prints a refusal, which states what
//     cannot be done and why.
//   - The fork splits a plan into two branches. DiskKept applies if old disks of missing nodes
//     still exist, and DiskLost if they are all gone.
//   - The recheck is a final step that asks the operator to check a new capture. The actions that a
//     plan leaves to the next report are planned again from that capture.
//   - A restart ban holds until some repair is done. It is stated if the verdict prints
//     it. A safeguard is a warning against losing data that applies whether or not the operator
//     takes any step.
//
// # Terms for repairs
//
//   - To move a log is to seal its open segment and open a new one, with a newly selected nodeset.
//   - A log is exposed if a seal could end its open segment before an acknowledged record, unless
//     the sequencer supplies the tail. An exposed log is covered while that sequencer is running.
//     Without the sequencer, a start is unsafe (health.StartUnsafe): it can lose writes.
//   - An empty start is the start of a registered node without its old data. A plan gives up a disk
//     when it lets the cluster continue without the records on that disk.
//   - A stand-in is a temporary, empty log server with the id of an absent node. It lets a trim
//     reach a write quorum. A drop deletes segments by an edit of the log metadata instead.
//   - A round is a rolling restart, one node at a time. The restart gate is the command whatif,
//     which decides whether a node may be stopped. A restart is ungated if a repair needs it
//     although the gate refuses because data is at risk.
//   - A supervisor, such as systemd or a kubelet, starts a node again whenever it exits.
//   - Foreign data belongs to another cluster, or to a diverged history of this cluster.
//
// # Files
//
// The files, in the order in which an action becomes a step:
//
//   - plan.go declares [NewPlan], and merges the actions. Read it first.
//   - catalog*.go contain the catalog, and definition.go explains the fields of an entry. Package
//     remedies selects the actions for each condition.
//   - run*.go order the actions of each stage and place them one by one, fork on whether old disks
//     still exist, and decide where the plan ends.
//   - precondition*.go define what must hold before a step, and how to establish it.
//   - model*.go contain the model, the effects of steps on it, and the simulation of their
//     downtime.
//   - step_*.go produce the text of a step: its checks, and the variants.
//   - repair_*.go each contain the preconditions and variants that belong to one repair.
//   - plan_summary.go gives the steps their titles, and summarizes a plan for a short report.
//
// Three files are used without a plan: restart_bans.go finds the bans, safeguards.go finds
// the safeguards, and objection.go explains why an action cannot be taken now.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package planner
