package whatif

import (
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/planner"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// A ReplicationReport states whether the registered nodes can satisfy a replication property, as
// the default for new log segments and for partitions.
type ReplicationReport struct {
	analyze.Header
	// AssumedDown are the nodes that are assumed to have failed and are excluded from the
	// candidates.
	AssumedDown []cluster.NodeID `json:"assumed_down"`
	Replication string           `json:"replication"`
	Logs        NodeSelection    `json:"logs"`
	// Obstacle is the reason why the replication should not be changed now, even if the nodes can
	// satisfy it. It comes from the planner's objection to the change, or else from a ban of
	// restarts, from missing evidence, or from records that must be saved first or may be lost. It is
	// empty if there is no such reason.
	Obstacle health.Obstacle `json:"obstacle,omitempty"`
	// Prohibition is the text of everything that the verdict of the check command forbids. It may be
	// empty.
	Prohibition string `json:"prohibition,omitempty"`
	// ExcludedMembers are the nodeset members that are absent, disabled, or back with an empty disk.
	// The change seals the logs without them, which may be unsafe while another node is down. The
	// field is set only if the capture does not show which nodes are up, and nothing else is an obstacle.
	ExcludedMembers []cluster.NodeID `json:"excluded_members,omitempty"`
	// Partitions is nil if no worker is registered.
	Partitions *NodeSelection          `json:"partitions"`
	Undecided  []analyze.UndecidedPart `json:"undecided"`
	Gaps       []documents.Gap         `json:"gaps"`

	objection message.Message // explains Obstacle to the operator
	// partitionDoubt explains what the capture lacks to show that the replication of partitions may be
	// changed. It is set only if the planner has no objection to changing the replication of logs, and
	// is nil otherwise.
	partitionDoubt message.Message
	// logStep and partitionStep are the planner's steps for changing the replication of logs and of
	// partitions. The report prints their preconditions and warnings.
	logStep, partitionStep actions.Step
	// status is the cluster to which their commands go.
	status *health.Status
	// savingSteps are the steps of check that save what only the running replicas have.
	savingSteps []actions.Step
	// logSideEffect is the warning that the command for the logs can also change the replication of
	// partitions, or nil. Unlike the rest of logStep.Warning, it also applies if the replication is
	// raised.
	logSideEffect message.Message

	isIncomplete bool // the input could not be fully checked, or fails --require-complete
}

// RequireComplete implements the flag --require-complete. If r.Undecided is not empty, Decide then
// returns health.Undecided in place of health.Yes.
func (r *ReplicationReport) RequireComplete() {
	r.isIncomplete = r.isIncomplete || len(r.Undecided) > 0
}

// Decide returns whether the cluster can change to the replication. The answer is never health.Wait.
func (r *ReplicationReport) Decide() health.Answer {
	switch {
	case r.isRefused(), !r.IsPossible():
		return health.No
	case r.isIncomplete, r.Obstacle != "":
		return health.Undecided
	}
	return health.Yes
}

// isRefused reports whether the state of the cluster is known to forbid the change.
func (r *ReplicationReport) isRefused() bool {
	doubts := []health.Obstacle{health.MissingEvidence, health.PossibleDataLoss, health.UnassessedError, health.NoLiveState}
	return r.Obstacle != "" && !slices.Contains(doubts, r.Obstacle)
}

// A NodeSelection is the result of simulating Restate's selection of a nodeset or a replica set.
type NodeSelection struct {
	// Possible is true if every selection succeeds.
	Possible bool `json:"possible"`
	// MayBeRejected is true if there are enough candidates, but Restate can select a nodeset that
	// spans too few zones. Possible is then false.
	MayBeRejected bool `json:"may_be_rejected,omitempty"`
	// CurrentReplication is the cluster's current default. It is empty if that is unknown or not a
	// replication property.
	CurrentReplication string `json:"current_replication,omitempty"`
	// WeakerThanCurrent is set if the evaluated property requires fewer copies than the current
	// default at some scope.
	WeakerThanCurrent bool `json:"weaker_than_current,omitempty"`
	// LosesWritesWithDisk is set if the replication of logs keeps only one copy of each record. The
	// loss of one disk then loses acknowledged writes, even if Tolerance says that the log would still
	// accept new writes.
	LosesWritesWithDisk bool `json:"loses_writes_with_disk,omitempty"`
	// Candidates are the read-write log servers, or the active workers, sorted by id.
	Candidates []cluster.NodeID `json:"candidates"`
	// Shortfalls describe the scopes that have too few failure domains, such as "1 of 2 zones".
	Shortfalls []string `json:"shortfalls"`
	// WithoutLocation are the candidates that lack a location that the property requires. One such
	// log server makes every nodeset selection fail; replica set selection skips such workers.
	WithoutLocation []cluster.NodeID `json:"without_location"`
	// Size is the number of selected nodes, or 0 if there are too few candidates. TargetSize is the
	// configured nodeset size, or 0 for automatic.
	Size       int `json:"size"`
	TargetSize int `json:"target_size,omitempty"`
	// ExampleNodeset is a nodeset that Restate might select for one segment. Other segments may get
	// other nodes.
	ExampleNodeset []cluster.NodeID `json:"example_nodeset,omitempty"`
	// Tolerance is the worst-case fault tolerance of ExampleNodeset. It is nil if selection is
	// impossible, and for replica sets, where any one member can lead.
	Tolerance *ToleranceByScope `json:"tolerance,omitempty"`
}

// ToleranceByScope is the number of simultaneous node, zone and region failures that a nodeset
// survives in the worst case.
type ToleranceByScope struct {
	Nodes   ToleratedFailures  `json:"nodes"`
	Zones   *ToleratedFailures `json:"zones,omitempty"`   // nil if no member has a zone
	Regions *ToleratedFailures `json:"regions,omitempty"` // nil if no member has a region
}

// ToleratedFailures is the number of failure domains that can fail while writes, and sealing,
// remain possible. With more than 12 zones or regions, at most three failures are tried.
type ToleratedFailures struct {
	Writes  int `json:"writes"`
	Sealing int `json:"sealing"`
}

// IsPossible reports whether the property can be satisfied for logs and, if a worker is registered,
// for partitions.
func (r *ReplicationReport) IsPossible() bool {
	suitsPartitions := r.Partitions == nil || r.Partitions.Possible
	return r.Logs.Possible && suitsPartitions
}

// NewReplicationReport evaluates replication as the cluster's default, assuming that the selected
// nodes are down. The other parameters are those of NewWhatIf. It also returns diagnosis.ErrNoNodes
// if an entry of the nodes configuration is unreadable.
func NewReplicationReport(
	version string, capture *evidence.Capture, checks []*lint.Rule, replication cluster.Replication, selectors []string,
) (*ReplicationReport, error) {
	down, err := diagnosis.ResolveNodeSelectors(capture, selectors)
	if err != nil {
		return nil, err
	}
	if err := diagnosis.CheckNodesReadable(capture); err != nil {
		return nil, err
	}
	undecided := analyze.UndecidedParts{}
	partitions := selectReplicaSet(capture, replication, down)
	if capture.Logs == nil {
		undecided.Add("logs", "the capture does not show the configured nodeset size, so the automatic size is assumed",
			documents.BifrostConfig)
	}
	if partitions == nil {
		undecided.Add("partitions", "no node has the worker role")
	}
	r := &ReplicationReport{
		Header:       analyze.NewHeader(version, capture.Snapshot),
		AssumedDown:  analyze.OrEmpty(down),
		Replication:  replication.String(),
		Logs:         selectNodeset(capture, replication, down),
		Partitions:   partitions,
		isIncomplete: analyze.WhyClusterUnchecked(capture.Snapshot) != nil,
	}
	checked := diagnosis.Check(capture, checks, analyze.Options{DeferPositions: true})
	status := checked.Health
	if len(down) > 0 {
		status = health.AssessEvidence(status.Evidence(), down...)
	}
	r.Gaps, r.Prohibition = checked.Gaps, checked.Verdict.Prohibition()
	// If a part of the capture is missing, it may hide a broken link or a stalled member, which would
	// make a seal fail.
	r.isIncomplete = r.isIncomplete || checked.RuleFailure() != nil || status.LacksEvidence(health.ClaimFaultTolerant)
	r.savingSteps = planner.SavingSteps(checked.Steps)
	r.askPlanner(status, replication)
	// Like a restart of the workers, the change seals logs. Beside a drained node that may still be
	// running, the workers may restart unless there is an outage, so that ban does not count.
	bans := slices.DeleteFunc(slices.Clone(checked.RestartBans), func(p health.RestartBan) bool {
		return len(p.Nodes) > 0 && p.Repairs.Has(actions.ProbeNodes) && status.Service != health.Outage
	})
	if len(bans) > 0 && r.Obstacle == "" {
		r.Obstacle = bans.Worst()
		r.objection = message.New("That is not safe while a restart is forbidden.")
	}
	if len(status.AddressSharers) > 0 && r.Obstacle == "" {
		r.Obstacle, r.objection = health.MissingEvidence, status.DescribeAddressSharers()
	}
	if status.MayHaveFullStore() && r.Obstacle == "" {
		r.Obstacle, r.objection = health.MissingEvidence, status.Describe(health.Condition{Kind: health.StoreMayBeFull})
	}
	for _, doubt := range []health.Kind{health.NotAssessed, health.NodesChangePending, health.NodesUnconnected} {
		if status.Has(doubt) && r.Obstacle == "" {
			r.Obstacle, r.objection = health.MissingEvidence, status.Describe(status.Find(doubt))
		}
	}
	if r.partitionDoubt != nil {
		undecided.Add("partitions", "the capture does not show that new replicas can start")
	}
	r.Undecided = undecided
	// While the data is safe, the records are also on the disk of a node that is merely down. Saving
	// them is then a precaution, which no change has to wait for.
	if len(r.savingSteps) > 0 && checked.Health.Data != health.Safe && r.Decide() == health.Yes {
		r.Obstacle = health.FailedPrecondition
		r.objection = message.New("First take the step below, and then ask again on a new capture.")
	}
	// A new replica would have to read the doubted records, and a dropped one may have their last copy.
	if status.Has(health.PossiblyWiped) && r.Decide() == health.Yes {
		r.Obstacle, r.objection = health.PossibleDataLoss, status.Describe(status.Find(health.PossiblyWiped))
	}
	if r.Obstacle == "" && len(status.LogsThatMayHideUnsafeStart()) > 0 {
		r.ExcludedMembers = status.ExcludedMembers()
	}
	if r.Decide() == health.Yes && checked.HasUnassessedError(simulatedErrors(checked)) {
		r.Obstacle = health.UnassessedError
	}
	if r.Decide() == health.Yes && status.NeedsLiveState() {
		r.Obstacle = health.NoLiveState
	}
	return r, nil
}

// simulatedErrors returns a predicate for the errors that the planner accounts for when it simulates a
// change of the replication: a removed member, an unwritable log, and an unsatisfiable replication with
// all its effects. The change may be the repair of that last problem.
func simulatedErrors(checked *diagnosis.Result) func(*lint.Finding) bool {
	isRepaired := make(map[string]bool) // by fingerprint
	for _, problem := range checked.Problems {
		if problem.Rule() == lint.RuleReplicationUnsatisfiable {
			for _, f := range problem.Findings() {
				isRepaired[f.Fingerprint] = true
			}
		}
	}
	return func(f *lint.Finding) bool {
		return isRepaired[f.Fingerprint] || f.Rule == lint.RuleNodesetRemovedNode ||
			f.Rule == lint.RuleLogNotWritable || f.Rule == lint.RuleReplicationUnsatisfiable
	}
}

// askPlanner asks the planner whether it would run the two commands that set the given replication,
// for the logs and for the partitions. If the planner objects, askPlanner sets r.Obstacle and
// r.objection. Otherwise it sets r.logStep and r.partitionStep. An objection that only concerns
// missing evidence for the partitions is stored in r.partitionDoubt instead, and the steps are
// still set.
func (r *ReplicationReport) askPlanner(status *health.Status, replication cluster.Replication) {
	args := message.Args{Replication: replication}
	// LowerLogReplication is used for a higher replication too. Its command changes only the logs, and
	// has the same effect in both directions: Restate seals all logs.
	forLogs := actions.LowerLogReplication.For(args)
	forPartitions := actions.LowerPartitionReplication.For(args)
	if table := status.Evidence().Capture.Partitions; table != nil && r.Partitions != nil && r.Partitions.Possible {
		if table.Replication != (cluster.Replication{}) && table.Replication.IsWeakerThan(replication) {
			forPartitions = actions.RaisePartitionReplication.For(args)
		}
	}
	switch objection := planner.ObjectionTo(status, forLogs, forPartitions); {
	case objection == nil:
	case objection.Obstacle == health.MissingEvidence && planner.ObjectionTo(status, forLogs) == nil:
		// This happens for every cluster whose snapshots were not captured.
		r.partitionDoubt = objection.Text
	default:
		r.Obstacle, r.objection = objection.Obstacle, objection.Text
		return
	}
	r.status = status
	r.logStep = planner.FirstStep(status, forLogs)
	r.logSideEffect = planner.EverywhereWarning(status.Evidence().Capture.Partitions)
	r.partitionStep = planner.FirstStep(status, forPartitions)
}

func selectNodeset(capture *evidence.Capture, replication cluster.Replication, down diagnosis.NodeList) NodeSelection {
	provider := capture.Logs.ReplicatedProvider()
	isCandidate := func(node *snapshots.Node) bool { return node.IsNodesetCandidate() && !down.Has(node.ID) }
	candidates := capture.Nodes.Candidates(isCandidate)
	target := int(provider.TargetNodesetSize)
	selection := cluster.SelectNodeset(candidates, replication, target)
	answer := newNodeSelection(replication, provider.Replication, candidates, selection)
	answer.TargetSize, answer.LosesWritesWithDisk = target, replication.Copies() == 1
	if answer.Possible {
		nodeset := selection.Nodeset()
		answer.ExampleNodeset = cluster.IDs(nodeset)
		answer.Tolerance = toleranceByScope(nodeset, replication)
	}
	return answer
}

func selectReplicaSet(
	capture *evidence.Capture, replication cluster.Replication, down diagnosis.NodeList,
) *NodeSelection {
	isWorker := func(node *snapshots.Node) bool { return node.HasRole(cluster.RoleWorker) }
	if len(capture.Nodes.Registered(isWorker)) == 0 {
		return nil
	}
	takes := capture.Nodes.ReplicaCandidateFilter()
	candidates := capture.Nodes.Candidates(func(node *snapshots.Node) bool { return takes(node) && !down.Has(node.ID) })
	now := cluster.Replication{}
	if capture.Partitions != nil {
		now = capture.Partitions.Replication
	}
	answer := newNodeSelection(replication, now, candidates, cluster.SelectReplicas(candidates, replication))
	return &answer
}

func newNodeSelection(
	replication, now cluster.Replication, candidates []cluster.Member, chosen cluster.Selection,
) NodeSelection {
	answer := NodeSelection{
		Possible: chosen.Possible() && !chosen.MayBeRejected, MayBeRejected: chosen.MayBeRejected, Size: chosen.Size,
		Candidates: cluster.IDs(candidates), Shortfalls: cluster.FormatShortfalls(chosen.Shortfalls),
		WithoutLocation: analyze.OrEmpty(chosen.Unlocated),
	}
	if now != (cluster.Replication{}) {
		answer.CurrentReplication = now.String()
		answer.WeakerThanCurrent = replication.IsWeakerThan(now)
	}
	return answer
}

func toleranceByScope(nodeset []cluster.Member, replication cluster.Replication) *ToleranceByScope {
	checker := cluster.NewChecker(nodeset, replication)
	canWrite := func(lost [][]cluster.Member) bool { return checker.WriteQuorum(isOutside(lost)) }
	canSeal := func(lost [][]cluster.Member) bool { return checker.FMajority(isOutside(lost)).Passed() }
	toleranceAt := func(scope cluster.Scope) *ToleratedFailures {
		domains := cluster.DomainsAt(scope, nodeset)
		if len(domains) == 0 {
			return nil
		}
		return &ToleratedFailures{
			Writes:  maxTolerableFailures(domains, canWrite),
			Sealing: maxTolerableFailures(domains, canSeal),
		}
	}
	return &ToleranceByScope{
		Nodes:   nodeFaultTolerance(nodeset, replication),
		Zones:   toleranceAt(cluster.ZoneScope),
		Regions: toleranceAt(cluster.RegionScope),
	}
}

// isOutside returns a predicate for the members that are in none of domains.
func isOutside(domains [][]cluster.Member) func(cluster.Member) bool {
	return func(member cluster.Member) bool {
		return lists.All(domains, func(domain []cluster.Member) bool { return !slices.Contains(domain, member) })
	}
}

// nodeFaultTolerance computes how many node failures a healthy nodeset survives. Writes stop when
// any scope has too few domains left, at worst after the smallest domains fail. Sealing stops when
// every scope has too few complete domains, and one failed node makes its domain incomplete.
func nodeFaultTolerance(members []cluster.Member, replication cluster.Replication) ToleratedFailures {
	losable := ToleratedFailures{Writes: len(members)}
	for _, scope := range []cluster.Scope{cluster.NodeScope, cluster.ZoneScope, cluster.RegionScope} {
		factor, constrained := replication.Factor(scope)
		if !constrained {
			continue
		}
		domains := cluster.DomainsAt(scope, members)
		slices.SortFunc(domains, func(a, b []cluster.Member) int { return len(a) - len(b) })
		domainsToStopWrites := max(len(domains)-factor+1, 0)
		nodesToStopWrites := len(slices.Concat(domains[:domainsToStopWrites]...))
		losable.Writes = min(losable.Writes, max(nodesToStopWrites-1, 0))
		losable.Sealing = max(losable.Sealing, min(len(domains), factor)-1)
	}
	return losable
}

// maxExhaustiveDomains is the number of failure domains up to which every subset is tried.
const maxExhaustiveDomains = 12

// maxTolerableFailures returns the largest n such that works is true for every set of n lost
// domains. Above maxExhaustiveDomains, the result is at most maxFailureSetSize.
func maxTolerableFailures[T any](domains []T, works func(lost []T) bool) int {
	for size := 1; size <= len(domains); size++ {
		if size > maxFailureSetSize && len(domains) > maxExhaustiveDomains {
			return size - 1
		}
		for lost := range subsets(domains, size) {
			if !works(lost) {
				return size - 1
			}
		}
	}
	return len(domains)
}
