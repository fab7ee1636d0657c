package health

import (
	"slices"

	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
)

// A Decision states whether nodes may stop, keeping their disks, and why. Every restart gate
// takes its answer from one.
type Decision struct {
	Answer Answer `json:"answer"`
	// Obstacle is the reason for the answer. It is empty for Yes.
	Obstacle Obstacle `json:"obstacle,omitempty"`
	// Loss is what would stop without the nodes, whatever the answer.
	Loss sim.Loss `json:"loss"`
	// Causes are the conditions of the captured cluster behind Obstacle, the most urgent first,
	// such as NodesStarting. Status.Describe puts one into words. The list may be empty.
	Causes []Condition `json:"-"`
}

// An Answer states whether the cluster can do without some nodes.
type Answer string

// The answers. Yes needs the evidence for ClaimRestartable and ClaimDataSafe, as far as the capture
// requested it. No needs proof, and outranks Undecided, except for CannotRestart. Wait means that
// the cluster is still recovering, and that a later capture may give Yes.
const (
	Yes       Answer = "yes"
	No        Answer = "no"
	Wait      Answer = "wait"
	Undecided Answer = "unknown"
)

// An Obstacle is a reason not to stop nodes.
type Obstacle string

// The obstacles, in order of precedence: lost writes come before downtime.
const (
	UnsafeStart   Obstacle = "start-unsafe"   // a stop, a start or a new replica can lose acknowledged writes
	StoreDefect   Obstacle = "store-defect"   // the metadata store cannot start a node
	CurrentOutage Obstacle = "current-outage" // the captured cluster has an outage
	// RestartForbidden stands for any other Prohibition. A precaution ranks after DataAtRisk.
	RestartForbidden Obstacle = "restart-forbidden"
	// Recovering means that a node has just restarted, or that a replica is catching up. If only
	// the spares that the stop needs are behind, it ranks just before TooLittleRedundancy.
	Recovering Obstacle = "recovering"
	// PredictedOutage means that the failure of the nodes causes an outage, in a cluster that has or
	// may have a fault.
	PredictedOutage Obstacle = "predicted-outage"
	DataAtRisk      Obstacle = "data-at-risk" // data is at risk or lost
	// TooLittleRedundancy is like PredictedOutage, but the cluster has no fault, so that waiting cannot
	// help. It follows every danger to the cluster, because an operator may accept that downtime.
	TooLittleRedundancy Obstacle = "no-redundancy"
	// UnknownAvailability means that the capture does not show whether the cluster stays available.
	UnknownAvailability Obstacle = "unknown-availability"
	// MissingEvidence means that a request of the capture failed, or that its input is unreadable.
	MissingEvidence Obstacle = "lost-evidence"
	// AbsentNode means that a selected id is removed or unknown. Its server may run under a new id.
	AbsentNode Obstacle = "absent-node"
	// CannotRestart means that the cluster can spare the nodes, but that one of them would not come
	// back. It is not a prohibition: the node may be stopped permanently, or restarted with the fix.
	CannotRestart Obstacle = "cannot-restart"
	// IncompleteCheck means that the caller requires a complete check, and a part was not checked.
	IncompleteCheck Obstacle = "incomplete"
	// FailedPrecondition is for a change other than a stop: the planner would take other steps
	// first.
	FailedPrecondition Obstacle = "failed-precondition"
)

// Objections are the reasons not to stop nodes that the status and the loss do not show.
type Objections struct {
	// Prohibitions are those against the nodes. If there are none, those of the status still apply.
	Prohibitions Prohibitions
	// NeededDeadNodes is the result of Status.DeadNodesNeededWithout.
	NeededDeadNodes []cluster.NodeID
	// AwaitedSpares is the result of Status.AwaitedSpares for Stop.
	AwaitedSpares []Replica
	IsUnchecked   bool // the nodesets of the capture could not be checked, or a rule did not run
	IsAbsent      bool // one of the nodes is not registered
	IsUnstartable bool // one of the nodes runs, and would not come back
}

// LossWithout returns what stops if the nodes ids fail too, as [sim.Simulator.LossWithout] does. It
// is Uncertain if the cluster was not assessed.
func (st *Status) LossWithout(budget *sim.Budget, ids ...cluster.NodeID) sim.Loss {
	if st.simulator == nil {
		return sim.Loss{Uncertain: true}
	}
	return st.simulator.LossWithout(budget, ids...)
}

// Decide decides whether nodes may stop whose failure causes loss. The answer is that of the first
// row of gate that applies, or Yes if none does.
func (st *Status) Decide(loss sim.Loss, objections Objections) Decision {
	for first := range st.obstacles(loss, objections) {
		return Decision{Answer: first.Answer, Obstacle: first.Obstacle, Loss: loss, Causes: first.Causes}
	}
	return Decision{Answer: Yes, Loss: loss}
}

// IsDataAtRisk reports whether data is at risk or lost. No gate allows a stop then.
func (st *Status) IsDataAtRisk() bool { return st.Data == AtRisk || st.Data == Lost }

// Awaited returns the conditions that may end unaided, and for which the next restart has to wait.
// If that restart needs spares that are not ready, the last condition is about those.
func (st *Status) Awaited(spares ...Replica) []Condition {
	awaited := lists.Filter(st.Conditions, func(c Condition) bool {
		// No prediction relies on a node that is down, so a suspicion about it changes nothing.
		isMoot := c.IsSuspected && !slices.ContainsFunc(c.Nodes, st.IsUp)
		return c.Kind.traits().isTransient && !isMoot
	})
	if len(spares) > 0 {
		awaited = append(awaited, AboutReplicas(SparesBehind, spares))
	}
	return awaited
}

// DescribeWait returns the sentence for c, which is the reason for the answer Wait. If a replica is
// behind, it adds what to do if waiting does not help.
func (st *Status) DescribeWait(c Condition) string {
	isBehind := c.Lag > 0 || c.Kind == ReplicasCatchingUp
	return st.Describe(c).String() + wording.If(isBehind, " "+SlowFollowerAdvice)
}

// SlowFollowerAdvice says what to do about a follower that advances more slowly than its leader.
const SlowFollowerAdvice = "A follower that never catches up needs less traffic or more resources."

// MustWait reports whether the cluster is available and still recovering from a restart, and has no
// fault that forbids the next restart anyway.
func (st *Status) MustWait() bool {
	isRefused := st.IsDataAtRisk() || len(st.Prohibitions()) > 0
	return st.service().isServing() && !isRefused && len(st.Awaited()) > 0
}
