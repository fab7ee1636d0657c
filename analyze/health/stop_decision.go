package health

import (
	"iter"
	"slices"

	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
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

// The values of Answer.
//
// Yes requires the evidence for ClaimRestartable and ClaimDataSafe, as far as the capture requested
// that evidence. No requires proof of an obstacle. If there are grounds for both No and Undecided,
// the answer is No, unless the obstacle is CannotRestart. Wait means that the cluster is still
// recovering, and that a later capture may give Yes.
const (
	Yes       Answer = "yes"
	No        Answer = "no"
	Wait      Answer = "wait"
	Undecided Answer = "unknown"
)

// An Obstacle is a reason not to stop nodes.
type Obstacle string

// The values of Obstacle, in order of precedence: if several apply, a Decision reports the first.
// The risk of losing writes comes before downtime.
const (
	UnsafeStart   Obstacle = "start-unsafe"   // a stop, a start or a new replica can lose acknowledged writes
	StoreDefect   Obstacle = "store-defect"   // the metadata store cannot start a node
	CurrentOutage Obstacle = "current-outage" // the captured cluster has an outage
	// RestartForbidden means that a RestartBan forbids the restart, for a reason other than
	// UnsafeStart or StoreDefect. If RestartBan.IsUnstated is true, the obstacle ranks after
	// DataAtRisk.
	RestartForbidden Obstacle = "restart-forbidden"
	// Recovering means that a node has just restarted, or that a replica is catching up. It has a
	// lower rank, just before TooLittleRedundancy, if the only cause is that the replicas which would
	// take over after this particular stop are behind.
	Recovering Obstacle = "recovering"
	// PredictedOutage means that stopping the nodes would cause an outage, and that the cluster
	// already has a fault, or may have one.
	PredictedOutage Obstacle = "predicted-outage"
	DataAtRisk      Obstacle = "data-at-risk" // data is at risk or lost
	// TooLittleRedundancy means that stopping the nodes would cause an outage although the cluster has
	// no fault, so waiting cannot help. It ranks after every danger to the cluster, because an
	// operator may choose to accept this downtime.
	TooLittleRedundancy Obstacle = "no-redundancy"
	// UnknownAvailability means that the capture does not show whether the cluster stays available.
	UnknownAvailability Obstacle = "unknown-availability"
	// PossibleDataLoss means that the nodes may have the last copies of records. See
	// Status.MayHoldLastCopies.
	PossibleDataLoss Obstacle = "possible-data-loss"
	// MissingEvidence means that a request of the capture failed, or that its input is unreadable.
	MissingEvidence Obstacle = "lost-evidence"
	// AbsentNode means that one of the nodes to be stopped is removed or unknown. Its server may be
	// running under a new id.
	AbsentNode Obstacle = "absent-node"
	// UnassessedError means that the capture lacks live state, and has an error whose effect on the change
	// only live state would show. Assuming a healthy cluster does not lift this obstacle.
	UnassessedError Obstacle = "unassessed-error"
	// CannotRestart means that the cluster can do without the nodes, but that one of them would fail
	// to start again. This is not a RestartBan: the node may be stopped permanently, or be restarted
	// once the cause is fixed.
	CannotRestart Obstacle = "cannot-restart"
	// NoLiveState means that nothing in the capture speaks against the change, but that it lacks live
	// state. See Status.NeedsLiveState.
	NoLiveState Obstacle = "no-live-state"
	// IncompleteCheck means that the caller requires a complete check, and that something could not be
	// checked.
	IncompleteCheck Obstacle = "incomplete"
	// FailedPrecondition means that the planner would take other steps before the requested change. It
	// applies only to changes other than a stop.
	FailedPrecondition Obstacle = "failed-precondition"
)

// A StopContext holds the facts about a proposed stop of nodes that Status.Decide needs in addition
// to the Status and the simulated loss.
type StopContext struct {
	// RestartBans are the bans that concern the nodes to be stopped. If the list is empty,
	// Status.RestartBans is used instead.
	RestartBans RestartBans
	// NeededDeadNodes are the nodes that the stop relies on, but that were dead or shutting down at
	// the end of the capture. See Status.DeadNodesNeededWithout.
	NeededDeadNodes []cluster.NodeID
	// AwaitedSpares are the replicas that may have to take over, but are not ready. See
	// Status.AwaitedSpares, with the departure Stop.
	AwaitedSpares []Replica
	IsUnchecked   bool // the nodesets of the capture could not be checked, or a rule did not run
	IsAbsent      bool // one of the nodes is not registered
	IsUnstartable bool // one of the nodes is running, but would fail to start again
	// HasUnassessedError is true if the obstacle UnassessedError applies.
	HasUnassessedError bool
	// MayHoldLastCopies is Status.MayHoldLastCopies for the nodes.
	MayHoldLastCopies bool
	// TrimPanic has the condition TrimMayPanic, if that applies to the stop.
	TrimPanic []Condition
	// NeedsLiveState is Status.NeedsLiveState for a gate. It is false for a mere prediction, such as
	// the fault tolerance.
	NeedsLiveState bool
}

// LossWithout returns the parts of the cluster that would become unavailable if the given nodes
// failed, in addition to the nodes that are already down. See [sim.Simulator.LossWithout]. The
// result has Uncertain set if the cluster was not assessed.
func (st *Status) LossWithout(budget *sim.Budget, ids ...cluster.NodeID) sim.Loss {
	if st.simulator == nil {
		return sim.Loss{Uncertain: true}
	}
	return st.simulator.LossWithout(budget, ids...)
}

// LeavesServiceUnknown reports whether the capture fails to show what stays available without the
// given nodes. loss is the result of LossWithout for them.
func (st *Status) LeavesServiceUnknown(budget *sim.Budget, loss sim.Loss, ids ...cluster.NodeID) bool {
	return st.Service == ServiceUnknown || loss.LeavesUnknown() || st.LacksEvidence(ClaimFaultTolerant) ||
		len(st.AddressSharers) > 0 || st.Has(NodesChangePending) || len(st.DeadNodesNeededWithout(budget, ids...)) > 0
}

// Decide returns whether some nodes may be stopped, and the obstacle if they may not. loss is the
// result of LossWithout for these nodes, and context holds the other facts about them. The answer
// comes from the first row of stopCriteria that applies, and is Yes if none does.
func (st *Status) Decide(loss sim.Loss, context StopContext) Decision {
	for first := range st.obstacles(loss, context) {
		return first.decision(loss)
	}
	return Decision{Answer: Yes, Loss: loss}
}

// DecideWithDowntime is like Decide, for a change that has no other way than a restart. It accepts the
// outage of a healthy cluster that has no redundancy, and applies all other criteria. Decision.Loss
// shows that outage.
func (st *Status) DecideWithDowntime(loss sim.Loss, context StopContext) Decision {
	for reason := range st.obstacles(loss, context) {
		if reason.Obstacle != TooLittleRedundancy {
			return reason.decision(loss)
		}
	}
	return Decision{Answer: Yes, Loss: loss}
}

// IsDataAtRisk reports whether data is at risk or lost. No gate allows a stop then.
func (st *Status) IsDataAtRisk() bool { return st.Data == AtRisk || st.Data == Lost }

// Awaited returns the conditions for which the next restart has to wait: the transient ones, such
// as NodesStarting, which may end without an operator's help. If the caller passes the unready
// spares that this restart needs, Awaited appends a SparesBehind condition for them.
func (st *Status) Awaited(spares ...Replica) []Condition {
	awaited := lists.Filter(st.Conditions, func(c Condition) bool {
		// The predictions already do without a node that is down, so a suspicion that concerns only such
		// nodes is no reason to wait.
		isMoot := c.IsSuspected && !slices.ContainsFunc(c.Nodes, st.IsUp)
		return c.Kind.traits().isTransient && !isMoot
	})
	if len(spares) > 0 {
		awaited = append(awaited, AboutReplicas(SparesBehind, spares))
	}
	return awaited
}

// DescribeWait returns the text that explains the answer Wait, for the condition c that caused it.
// If c is about replicas that are behind, it appends what to do if they stay behind.
func (st *Status) DescribeWait(c Condition) string {
	text := st.Describe(c).String()
	if slices.ContainsFunc(c.replicas, st.mayAwaitUnresponsiveNode) {
		return text + " They may need records that only an unresponsive node has, and waiting does not help then."
	}
	return text + wording.If(c.Lag > 0 || c.Kind == ReplicasCatchingUp, " "+st.AdviseOnFollowers(c))
}

// AdviseOnFollowers says what to do if the replicas of the condition c stay behind.
func (st *Status) AdviseOnFollowers(c Condition) string {
	return SlowFollowerAdvice + wording.If(st.MayNeedFollowerRestart(c), " "+StuckFollowerAdvice)
}

// MayNeedFollowerRestart reports whether a replica of the condition c lags, and may have stopped
// reading its log permanently. By Restate's source, a seal that races with a new segment can cause
// that, and only a restart ends it (restatedev/restate #5049).
//
// The result is false if one of the replicas may stand still for a reason that a restart does not
// remove: it has yet to migrate to vqueues, or may need records that no running log server has.
func (st *Status) MayNeedFollowerRestart(c Condition) bool {
	return c.Lag > 0 && !slices.ContainsFunc(c.replicas, func(replica Replica) bool {
		data := st.evidence.Durability.Partition(replica.Partition)
		return st.evidence.IsMigrationDue(new(st.ProcessorOf(replica))) || data.CanReadLog(st.isResponsive) != sim.Yes
	})
}

// mayAwaitUnresponsiveNode reports whether a replica that is not active yet may have to read records
// of which the responsive nodes have no copy.
func (st *Status) mayAwaitUnresponsiveNode(replica Replica) bool {
	data := st.evidence.Durability.Partition(replica.Partition)
	everyNode := func(cluster.NodeID) bool { return true }
	return !replica.IsActive() && data.CanReadLog(st.isResponsive) < data.CanReadLog(everyNode)
}

// SlowFollowerAdvice says what to do about a follower that advances more slowly than its leader.
const SlowFollowerAdvice = "A follower that never catches up needs less traffic or more resources."

// StuckFollowerAdvice follows SlowFollowerAdvice: see MayNeedFollowerRestart.
const StuckFollowerAdvice = "If its applied LSN does not move at all, restart its node, " +
	"once `restate-lint whatif` allows that."

// MustWait reports whether the cluster is available and still recovering from a restart, and has no
// fault that forbids the next restart anyway.
func (st *Status) MustWait() bool {
	isRefused := st.IsDataAtRisk() || len(st.RestartBans()) > 0
	return st.service().isServing() && !isRefused && len(st.Awaited()) > 0
}

// A Reason is one argument against stopping nodes. A stop can have several, and a Decision reports
// only the first.
type Reason struct {
	Ground Ground
	// Answer and Obstacle are copied to the Decision if this is the first reason.
	Answer   Answer
	Obstacle Obstacle
	// Causes are the conditions behind the reason, the most urgent first. The list may be empty.
	Causes []Condition
	// Nodes lists, in ascending order, the nodes that cause the reason. It is set only if these nodes
	// are the whole cause, so that the reason no longer applies once all of them are waived.
	Nodes []cluster.NodeID
	// Replicas lists the replicas that cause the reason. Like Nodes, it is set only if they are the
	// whole cause.
	Replicas []Replica
}

// decision returns the Decision on a stop with the given loss, if r is the first reason against it.
func (r *Reason) decision(loss sim.Loss) Decision {
	return Decision{Answer: r.Answer, Obstacle: r.Obstacle, Loss: loss, Causes: r.Causes}
}

// A Ground identifies the kind of a Reason, so that the table waivers can refer to it. It is more
// specific than an Obstacle, and is never printed. Each transient Kind, such as NodesStarting, is
// also used as a Ground, by conversion.
type Ground string

// The grounds that stopCriteria produces, in addition to the transient kinds.
const (
	GroundUnsafeStart        Ground = "unsafe-start"
	GroundStoreDefect        Ground = "store-defect"
	GroundOutage             Ground = "outage"
	GroundRestartBan         Ground = "prohibition"
	GroundUnstatedBan        Ground = "unstated-prohibition"
	GroundDataAtRisk         Ground = "data-at-risk"
	GroundPossibleDataLoss   Ground = "possible-data-loss"
	GroundUnreadySpares      Ground = "unready-spares"    // StopContext.AwaitedSpares
	GroundDowntime           Ground = "downtime"          // the stop causes an outage
	GroundPossibleDowntime   Ground = "possible-downtime" // the stop may cause an outage
	GroundUnknownService     Ground = "unknown-service"   // the cluster may have an outage already
	GroundUnobservedReplicas Ground = "unobserved-replicas"
	GroundIngressTimeouts    Ground = "ingress-timeouts"
	GroundAssumedStore       Ground = "assumed-store"
	GroundFullStore          Ground = "possibly-full-store"
	GroundTrimPanic          Ground = "trim-panic"
	GroundSharedAddress      Ground = "shared-address"
	GroundPendingChange      Ground = "pending-change"
	GroundUnknownValues      Ground = "unknown-values"
	GroundDisputedSequencer  Ground = "disputed-sequencer"
	GroundNeededDeadNodes    Ground = "needed-dead-nodes" // StopContext.NeededDeadNodes
	GroundLostEvidence       Ground = "lost-evidence"
	GroundUnchecked          Ground = "unchecked"
	GroundAbsentNode         Ground = "absent-node"
	GroundCannotRestart      Ground = "cannot-restart"
	GroundUnconnectedNodes   Ground = "unconnected-nodes" // NodesUnconnected
)

// A proposedStop bundles all that the rows of stopCriteria need to judge a stop: the status of the
// cluster, the context, and the simulated loss.
type proposedStop struct {
	*Status
	StopContext
	loss sim.Loss
	// bans is StopContext.RestartBans or, if that is empty, Status.RestartBans.
	bans RestartBans
}

// A criterion is one row of stopCriteria: a test, and the answer to give if the test applies.
type criterion struct {
	ground   Ground
	answer   Answer
	obstacle Obstacle
	applies  func(*proposedStop) bool
	// reasons builds the reasons, with their causes, nodes and replicas. The method find then fills in
	// the ground, the answer and the obstacle of the row. If ground is empty, reasons must set
	// Reason.Ground itself. If reasons is nil, the row gives one reason without details.
	reasons func(*proposedStop) []Reason
}

// stopCriteria lists every reason to refuse or postpone a stop, in order of precedence. A ground
// has two rows if its rank depends on the state of the cluster. A restart that is part of a repair
// is checked against the same rows, apart from the exceptions in the table waivers.
var stopCriteria = []criterion{
	{GroundUnsafeStart, No, UnsafeStart, isForbidden(UnsafeStart), causedBy(StartUnsafe, SequencerNeeded)},
	{GroundStoreDefect, No, StoreDefect, isForbidden(StoreDefect), causedBy(StoreDefective, DocumentUndecodable)},
	{GroundOutage, No, CurrentOutage, hasService(Outage), causedByTopic(lint.TopicOutage)},
	{GroundRestartBan, No, RestartForbidden, isForbidden(RestartForbidden), causedByTopic(lint.TopicFault)},
	{"", Wait, Recovering, (*proposedStop).MustWait, (*proposedStop).transientReasons},
	{GroundDowntime, No, PredictedOutage, (*proposedStop).losesServiceToFault, causedByTopic(lint.TopicFault)},
	{GroundDataAtRisk, No, DataAtRisk, (*proposedStop).IsDataAtRisk, causedByTopic(lint.TopicData)},
	{GroundUnstatedBan, No, RestartForbidden,
		(*proposedStop).hasUnstatedBan, causedByTopic(lint.TopicFault)},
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
	{GroundFullStore, Undecided, UnknownAvailability, (*proposedStop).MayHaveFullStore,
		func(*proposedStop) []Reason { return []Reason{{Causes: []Condition{{Kind: StoreMayBeFull}}}} }},
	{GroundUnknownService, Undecided, UnknownAvailability, hasService(ServiceUnknown), causedByDoubts},
	{GroundPossibleDowntime, Undecided, UnknownAvailability,
		func(s *proposedStop) bool { return s.loss.LeavesUnknown() }, causedByDoubts},
	// If one of the next four rows applies, the cluster may have a fault that the scenarios omit.
	// Every ingress timeout counts, even one that a starting node explains, because that explanation
	// does not rule out such a fault.
	{GroundUnobservedReplicas, Undecided, UnknownAvailability,
		func(s *proposedStop) bool { return s.PartitionsUnobserved }, causedByDoubts},
	{GroundIngressTimeouts, Undecided, UnknownAvailability,
		func(s *proposedStop) bool { return slices.ContainsFunc(s.Ingresses, Ingress.hasTimeout) }, causedByDoubts},
	{GroundAssumedStore, Undecided, UnknownAvailability,
		func(s *proposedStop) bool { return s.evidence.Capture.MetadataStore.IsAssumed }, causedByDoubts},
	{GroundUnknownValues, Undecided, UnknownAvailability,
		func(s *proposedStop) bool { return len(s.evidence.Capture.UnknownValues) > 0 }, causedByDoubts},
	// A failover would seal the segment according to metadata that may be wrong.
	{GroundDisputedSequencer, Undecided, UnknownAvailability,
		func(s *proposedStop) bool { return s.Has(SequencerDisputed) }, causedBy(SequencerDisputed)},
	{GroundNeededDeadNodes, Undecided, UnknownAvailability,
		func(s *proposedStop) bool { return len(s.NeededDeadNodes) > 0 }, (*proposedStop).deadNodeReasons},
	{GroundPossibleDataLoss, Undecided, PossibleDataLoss,
		func(s *proposedStop) bool { return s.StopContext.MayHoldLastCopies }, causedBy(PossiblyWiped)},
	// The evidence for ClaimRestartable includes that for ClaimDataSafe.
	{GroundLostEvidence, Undecided, MissingEvidence,
		func(s *proposedStop) bool { return s.LacksEvidence(ClaimRestartable) }, (*proposedStop).evidenceReasons},
	{GroundUnchecked, Undecided, MissingEvidence,
		func(s *proposedStop) bool { return s.IsUnchecked }, causedBy(ClaimsUnknown)},
	{GroundAbsentNode, Undecided, AbsentNode, func(s *proposedStop) bool { return s.StopContext.IsAbsent }, nil},
	{GroundNoLiveState, Undecided, UnassessedError, func(s *proposedStop) bool { return s.HasUnassessedError }, nil},
	{GroundTrimPanic, Undecided, UnknownAvailability, func(s *proposedStop) bool { return len(s.TrimPanic) > 0 },
		func(s *proposedStop) []Reason { return []Reason{{Causes: s.TrimPanic}} }},
	// CannotRestart tells the operator that a permanent stop is safe, so this row must come after
	// every row that answers Undecided. Only the next two rows may follow it, because whatif does not
	// call the permanent stop safe while one of them applies.
	{GroundCannotRestart, No, CannotRestart, func(s *proposedStop) bool { return s.IsUnstartable }, nil},
	{GroundUnconnectedNodes, Undecided, UnknownAvailability,
		func(s *proposedStop) bool { return s.Has(NodesUnconnected) }, causedBy(NodesUnconnected)},
	{GroundNoLiveState, Undecided, NoLiveState, func(s *proposedStop) bool { return s.StopContext.NeedsLiveState }, nil},

	// The last two rows never decide the answer: whenever they give a reason, an earlier row has
	// already shown that waiting cannot lead to Yes. They complete the list of reasons for
	// Status.ExceptionFor, which may waive that earlier row.
	{"", Wait, Recovering, func(s *proposedStop) bool { return !s.MustWait() }, (*proposedStop).transientReasons},
	{GroundUnreadySpares, Wait, Recovering,
		func(s *proposedStop) bool { return len(s.StopContext.AwaitedSpares) > 0 && !s.service().isServing() },
		(*proposedStop).spareReasons},
}

// obstacles yields every reason against stopping some nodes, in order of precedence. The parameters
// are those of Decide.
func (st *Status) obstacles(loss sim.Loss, context StopContext) iter.Seq[Reason] {
	s := &proposedStop{Status: st, StopContext: context, loss: loss, bans: context.RestartBans}
	if len(s.bans) == 0 {
		s.bans = st.RestartBans()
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

// isForbidden returns a function for a row of stopCriteria. That function reports whether a
// ban with the given obstacle forbids the stop. It ignores the bans that the
// verdict does not mention (see RestartBan.IsUnstated).
func isForbidden(obstacle Obstacle) func(*proposedStop) bool {
	matches := func(p RestartBan) bool { return p.Obstacle == obstacle && !p.IsUnstated }
	return func(s *proposedStop) bool { return slices.ContainsFunc(s.bans, matches) }
}

func hasService(service Service) func(*proposedStop) bool {
	return func(s *proposedStop) bool { return s.service() == service }
}

func (s *proposedStop) hasUnstatedBan() bool {
	return slices.ContainsFunc(s.bans, func(p RestartBan) bool { return p.IsUnstated })
}

// losesServiceToFault reports whether the stop is certain to cause an outage, and a fault may be to
// blame: the service is not ServiceAvailable, or evidence for ClaimRestartable was lost.
func (s *proposedStop) losesServiceToFault() bool {
	mayHaveFault := s.service() != ServiceAvailable || s.LacksEvidence(ClaimRestartable)
	return s.loss.IsCertain() && mayHaveFault
}

// causedWhere returns a function for criterion.reasons. That function returns one reason, whose
// Causes are the conditions of the status with a kind for which match is true.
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

// causedByDoubts returns one reason, whose Causes are the conditions that cast doubt on the
// availability of the cluster. It is a function for criterion.reasons.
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

// evidenceReasons returns the one reason for a stop that lacks evidence. Its Nodes are the nodes
// whose rows are missing from query results. They are left empty if some request failed as a whole.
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
