package health

import (
	"iter"
	"slices"

	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/analyze/lint"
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
	// RestartForbidden stands for any other Prohibition. An unstated one ranks after DataAtRisk.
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

// A StopContext has the facts about a stop of nodes that the status and the loss do not show.
type StopContext struct {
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
// row of stopCriteria that applies, or Yes if none does.
func (st *Status) Decide(loss sim.Loss, context StopContext) Decision {
	for first := range st.obstacles(loss, context) {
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

// A Reason is one obstacle to a stop, with the nodes and the replicas that it is about.
type Reason struct {
	Ground Ground
	// Answer and Obstacle are those of the Decision, if no other reason precedes this one.
	Answer   Answer
	Obstacle Obstacle
	// Causes are the conditions behind the reason, the most urgent first. The list may be empty.
	Causes []Condition
	// Nodes are set if the reason is about nothing but these nodes. They are in ascending order.
	Nodes []cluster.NodeID
	// Replicas are set if the reason is about nothing but these replicas.
	Replicas []Replica
}

// A Ground is the kind of a Reason. It is more specific than an Obstacle, and appears in no report.
// Each transient Kind is a ground too, under its own name.
type Ground string

// The grounds of stopCriteria, apart from the transient kinds.
const (
	GroundUnsafeStart         Ground = "unsafe-start"
	GroundStoreDefect         Ground = "store-defect"
	GroundOutage              Ground = "outage"
	GroundProhibition         Ground = "prohibition"
	GroundUnstatedProhibition Ground = "unstated-prohibition"
	GroundDataAtRisk          Ground = "data-at-risk"
	GroundUnreadySpares       Ground = "unready-spares"    // StopContext.AwaitedSpares
	GroundDowntime            Ground = "downtime"          // the stop causes an outage
	GroundPossibleDowntime    Ground = "possible-downtime" // the stop may cause an outage
	GroundUnknownService      Ground = "unknown-service"   // the cluster may have an outage already
	GroundUnobservedReplicas  Ground = "unobserved-replicas"
	GroundIngressTimeouts     Ground = "ingress-timeouts"
	GroundAssumedStore        Ground = "assumed-store"
	GroundSharedAddress       Ground = "shared-address"
	GroundPendingChange       Ground = "pending-change"
	GroundUnknownValues       Ground = "unknown-values"
	GroundDisputedSequencer   Ground = "disputed-sequencer"
	GroundNeededDeadNodes     Ground = "needed-dead-nodes" // StopContext.NeededDeadNodes
	GroundLostEvidence        Ground = "lost-evidence"
	GroundUnchecked           Ground = "unchecked"
	GroundAbsentNode          Ground = "absent-node"
	GroundCannotRestart       Ground = "cannot-restart"
)

// A proposedStop is the input of stopCriteria: a stop of nodes whose failure causes loss.
type proposedStop struct {
	*Status
	StopContext
	loss sim.Loss
	// prohibitions are those of the StopContext, or else those of the status.
	prohibitions Prohibitions
}

// A criterion is one row of stopCriteria.
type criterion struct {
	ground   Ground
	answer   Answer
	obstacle Obstacle
	applies  func(*proposedStop) bool
	// reasons returns the details of each reason, without the three fields above. If it is nil,
	// there is one reason without details. It sets the Ground only if ground is empty.
	reasons func(*proposedStop) []Reason
}

// stopCriteria lists all that speaks against a stop, in order of precedence. A ground has two rows
// if its rank depends on the state of the cluster. An exception for a repair has to pass the same
// rows: see waivers.
var stopCriteria = []criterion{
	{GroundUnsafeStart, No, UnsafeStart, isForbidden(UnsafeStart), causedBy(StartUnsafe, SequencerNeeded)},
	{GroundStoreDefect, No, StoreDefect, isForbidden(StoreDefect), causedBy(StoreDefective, DocumentUndecodable)},
	{GroundOutage, No, CurrentOutage, hasService(Outage), causedByTopic(lint.TopicOutage)},
	{GroundProhibition, No, RestartForbidden, isForbidden(RestartForbidden), causedByTopic(lint.TopicFault)},
	{"", Wait, Recovering, (*proposedStop).MustWait, (*proposedStop).transientReasons},
	{GroundDowntime, No, PredictedOutage, (*proposedStop).losesServiceToFault, causedByTopic(lint.TopicFault)},
	{GroundDataAtRisk, No, DataAtRisk, (*proposedStop).IsDataAtRisk, causedByTopic(lint.TopicData)},
	{GroundUnstatedProhibition, No, RestartForbidden,
		(*proposedStop).hasUnstatedProhibition, causedByTopic(lint.TopicFault)},
	{GroundUnreadySpares, Wait, Recovering,
		func(s *proposedStop) bool { return len(s.StopContext.AwaitedSpares) > 0 && s.service().isServing() },
		(*proposedStop).spareReasons},
	{GroundDowntime, No, TooLittleRedundancy,
		func(s *proposedStop) bool { return s.loss.IsCertain() && !s.losesServiceToFault() },
		causedBy(SinglePointOfFailure, SingleNode)},

	{GroundSharedAddress, Undecided, UnknownAvailability,
		func(s *proposedStop) bool { return len(s.AddressSharers) > 0 }, (*proposedStop).addressReasons},
	{GroundPendingChange, Undecided, UnknownAvailability,
		func(s *proposedStop) bool { return s.Has(NodesChangePending) }, causedBy(NodesChangePending)},
	{GroundUnknownService, Undecided, UnknownAvailability, hasService(ServiceUnknown), causedByDoubts},
	{GroundPossibleDowntime, Undecided, UnknownAvailability,
		func(s *proposedStop) bool { return s.loss.LeavesUnknown() }, causedByDoubts},
	// With any of the next four, the cluster may have a fault that the scenarios omit. Any timeout
	// counts, because a start that explains it does not rule out such a fault.
	{GroundUnobservedReplicas, Undecided, UnknownAvailability,
		func(s *proposedStop) bool { return s.PartitionsUnobserved }, causedByDoubts},
	{GroundIngressTimeouts, Undecided, UnknownAvailability,
		func(s *proposedStop) bool { return slices.ContainsFunc(s.Ingresses, Ingress.hasTimeout) }, causedByDoubts},
	{GroundAssumedStore, Undecided, UnknownAvailability,
		func(s *proposedStop) bool { return s.evidence.Capture.MetadataStore.IsAssumed }, causedByDoubts},
	{GroundUnknownValues, Undecided, UnknownAvailability,
		func(s *proposedStop) bool { return len(s.evidence.Capture.UnknownValues) > 0 }, causedByDoubts},
	// A failover would seal the segment by metadata that may be wrong.
	{GroundDisputedSequencer, Undecided, UnknownAvailability,
		func(s *proposedStop) bool { return s.Has(SequencerDisputed) }, causedBy(SequencerDisputed)},
	{GroundNeededDeadNodes, Undecided, UnknownAvailability,
		func(s *proposedStop) bool { return len(s.NeededDeadNodes) > 0 }, (*proposedStop).deadNodeReasons},
	// The evidence for ClaimRestartable includes that for ClaimDataSafe.
	{GroundLostEvidence, Undecided, MissingEvidence,
		func(s *proposedStop) bool { return s.LacksEvidence(ClaimRestartable) }, (*proposedStop).evidenceReasons},
	{GroundUnchecked, Undecided, MissingEvidence,
		func(s *proposedStop) bool { return s.IsUnchecked }, causedBy(ClaimsUnknown)},
	{GroundAbsentNode, Undecided, AbsentNode, func(s *proposedStop) bool { return s.StopContext.IsAbsent }, nil},
	// This answer allows a permanent stop, so it has to follow every doubt.
	{GroundCannotRestart, No, CannotRestart, func(s *proposedStop) bool { return s.IsUnstartable }, nil},

	// These two never come first. They apply where an earlier row shows that waiting gives no yes.
	{"", Wait, Recovering, func(s *proposedStop) bool { return !s.MustWait() }, (*proposedStop).transientReasons},
	{GroundUnreadySpares, Wait, Recovering,
		func(s *proposedStop) bool { return len(s.StopContext.AwaitedSpares) > 0 && !s.service().isServing() },
		(*proposedStop).spareReasons},
}

// obstacles yields all reasons not to stop nodes whose failure causes loss, in order of precedence.
func (st *Status) obstacles(loss sim.Loss, context StopContext) iter.Seq[Reason] {
	s := &proposedStop{Status: st, StopContext: context, loss: loss, prohibitions: context.Prohibitions}
	if len(s.prohibitions) == 0 {
		s.prohibitions = st.Prohibitions()
	}
	return func(yield func(Reason) bool) {
		for i := range stopCriteria {
			for _, reason := range stopCriteria[i].find(s) {
				if !yield(reason) {
					return
				}
			}
		}
	}
}

// find returns the reasons that the criterion gives for s, or nil if it does not apply.
func (c *criterion) find(s *proposedStop) []Reason {
	if !c.applies(s) {
		return nil
	}
	reasons := []Reason{{}}
	if c.reasons != nil {
		reasons = c.reasons(s)
	}
	for i := range reasons {
		reasons[i].Answer, reasons[i].Obstacle = c.answer, c.obstacle
		if c.ground != "" {
			reasons[i].Ground = c.ground
		}
	}
	return reasons
}

// isForbidden returns the test for a stated prohibition with the given obstacle.
func isForbidden(obstacle Obstacle) func(*proposedStop) bool {
	matches := func(p Prohibition) bool { return p.Obstacle == obstacle && !p.IsUnstated }
	return func(s *proposedStop) bool { return slices.ContainsFunc(s.prohibitions, matches) }
}

func hasService(service Service) func(*proposedStop) bool {
	return func(s *proposedStop) bool { return s.service() == service }
}

func (s *proposedStop) hasUnstatedProhibition() bool {
	return slices.ContainsFunc(s.prohibitions, func(p Prohibition) bool { return p.IsUnstated })
}

// losesServiceToFault reports whether the stop causes an outage in a cluster that has or may have a
// fault.
func (s *proposedStop) losesServiceToFault() bool {
	mayHaveFault := s.service() != ServiceAvailable || s.LacksEvidence(ClaimRestartable)
	return s.loss.IsCertain() && mayHaveFault
}

// causedWhere returns a value for criterion.reasons: one reason with the conditions that match.
func causedWhere(match func(Kind) bool) func(*proposedStop) []Reason {
	return func(s *proposedStop) []Reason {
		return []Reason{{Causes: lists.Filter(s.Conditions, func(c Condition) bool { return match(c.Kind) })}}
	}
}

func causedBy(kinds ...Kind) func(*proposedStop) []Reason {
	return causedWhere(func(kind Kind) bool { return slices.Contains(kinds, kind) })
}

func causedByTopic(topic lint.Topic) func(*proposedStop) []Reason {
	return causedWhere(func(kind Kind) bool { return kind.Topic() == topic })
}

// causedByDoubts is the value of criterion.reasons for an availability that is not known.
func causedByDoubts(s *proposedStop) []Reason {
	return causedWhere(func(kind Kind) bool {
		return kind.Topic() == lint.TopicUnknown || kind == IngressHangs || kind == ExternalStoreAssumed
	})(s)
}

// transientReasons returns a reason for each condition of Status.Awaited.
func (s *proposedStop) transientReasons() []Reason {
	return lists.Map(s.Awaited(), func(c Condition) Reason {
		reason := Reason{Ground: Ground(c.Kind), Causes: []Condition{c}, Replicas: c.replicas}
		if len(c.replicas) == 0 {
			reason.Nodes = c.Nodes
		}
		return reason
	})
}

func (s *proposedStop) spareReasons() []Reason {
	spares := s.StopContext.AwaitedSpares
	return []Reason{{Causes: []Condition{AboutReplicas(SparesBehind, spares)}, Replicas: spares}}
}

func (s *proposedStop) deadNodeReasons() []Reason {
	return []Reason{{Causes: []Condition{{Kind: NodesDeadAtEnd, Nodes: s.NeededDeadNodes}}, Nodes: s.NeededDeadNodes}}
}

func (s *proposedStop) addressReasons() []Reason {
	return []Reason{{Causes: []Condition{{Kind: LivenessUnknown, Nodes: s.AddressSharers}}}}
}

// evidenceReasons returns one reason. It has nodes only if no request has failed as a whole.
func (s *proposedStop) evidenceReasons() []Reason {
	reasons := causedBy(ClaimsUnknown)(s)
	var silent []cluster.NodeID
	for _, lost := range s.LostEvidenceFor(ClaimRestartable) {
		if len(lost.MissingNodes) == 0 {
			return reasons
		}
		silent = append(silent, lost.MissingNodes...)
	}
	reasons[0].Nodes = lists.SortedUnion(silent)
	return reasons
}
