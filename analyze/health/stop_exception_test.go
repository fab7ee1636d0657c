package health

import (
	"maps"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze/health/sim"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// A repairRestart is a restart of N1 for a repair. N1 leads the only partition, and N2 follows.
type repairRestart struct {
	status  *Status
	context StopContext
	loss    sim.Loss
	givenUp ids
}

func newRepairRestart(t *testing.T, facts ...given.Fact) *repairRestart {
	status := Assess(given.Cluster(t, facts...))
	status.Data = AtRisk
	return &repairRestart{status: status}
}

func (r *repairRestart) exception() Exception {
	mayStayDown := func(id cluster.NodeID) bool { return slices.Contains(r.givenUp, id) }
	return r.status.ExceptionFor(1, r.loss, r.context, mayStayDown)
}

func groundsOf(reasons []Reason) []Ground {
	return lists.Map(reasons, func(r Reason) Ground { return r.Ground })
}

// groundsOfCriteria returns all grounds that Status.obstacles can yield.
func groundsOfCriteria() (grounds []Ground) {
	for _, row := range stopCriteria {
		if row.ground != "" {
			grounds = append(grounds, row.ground)
		}
	}
	for _, traits := range kindTable {
		if traits.isTransient {
			grounds = append(grounds, Ground(traits.kind))
		}
	}
	return lists.SortedUnion(grounds)
}

// Each row raises one obstacle of the gate while data is at risk. A new obstacle or a new transient
// condition fails this test until it has a row, which states whether a repair may disregard it.
func TestExceptionFor_EveryObstacle(t *testing.T) {
	type change = func(*repairRestart)
	has := func(kind Kind) change {
		return func(r *repairRestart) { r.status.add(Condition{Kind: kind, Nodes: ids{3}}) }
	}
	forbidden := func(p RestartBan) change {
		return func(r *repairRestart) { r.context.RestartBans = RestartBans{p} }
	}
	follower := []Replica{{Partition: 0, Node: 2}}
	const blocks, isWaived = true, false
	rows := map[Ground]struct {
		change change
		blocks bool
	}{
		GroundDataAtRisk:       {func(*repairRestart) {}, isWaived},
		GroundPossibleDataLoss: {func(r *repairRestart) { r.context.MayHoldLastCopies = true }, isWaived},
		GroundUnconnectedNodes: {has(NodesUnconnected), isWaived},
		GroundDowntime:         {func(r *repairRestart) { r.loss.Metadata = true }, isWaived},
		GroundPossibleDowntime: {func(r *repairRestart) { r.loss.Uncertain, r.loss.Incomplete = true, true }, isWaived},

		GroundUnsafeStart:        {forbidden(RestartBan{Obstacle: UnsafeStart}), blocks},
		GroundStoreDefect:        {forbidden(RestartBan{Obstacle: StoreDefect}), blocks},
		GroundRestartBan:         {forbidden(RestartBan{Obstacle: RestartForbidden}), blocks},
		GroundUnstatedBan:        {forbidden(RestartBan{Obstacle: RestartForbidden, IsUnstated: true}), blocks},
		GroundOutage:             {has(PartitionsUnavailable), blocks},
		GroundUnknownService:     {has(AvailabilityUnknown), blocks},
		GroundDisputedSequencer:  {has(SequencerDisputed), blocks},
		GroundUnreadySpares:      {func(r *repairRestart) { r.context.AwaitedSpares = follower }, blocks},
		GroundNeededDeadNodes:    {func(r *repairRestart) { r.context.NeededDeadNodes = ids{3} }, blocks},
		GroundSharedAddress:      {func(r *repairRestart) { r.status.AddressSharers = ids{3, 4} }, blocks},
		GroundUnchecked:          {func(r *repairRestart) { r.context.IsUnchecked = true }, blocks},
		GroundAbsentNode:         {func(r *repairRestart) { r.context.IsAbsent = true }, blocks},
		GroundNoLiveState:        {func(r *repairRestart) { r.context.NeedsLiveState = true }, blocks},
		GroundCannotRestart:      {func(r *repairRestart) { r.context.IsUnstartable = true }, blocks},
		GroundTrimPanic:          {func(r *repairRestart) { r.context.TrimPanic = []Condition{{Kind: TrimMayPanic}} }, blocks},
		GroundUnobservedReplicas: {func(r *repairRestart) { r.status.PartitionsUnobserved = true }, blocks},
		GroundIngressTimeouts: {func(r *repairRestart) {
			r.status.Ingresses = []Ingress{{Node: 3, TimedOut: []cluster.PartitionID{0}}}
		}, blocks},
		GroundPendingChange: {has(NodesChangePending), blocks},
		GroundAssumedStore:  {func(r *repairRestart) { r.status.evidence.Capture.MetadataStore.IsAssumed = true }, blocks},
		GroundFullStore: {func(r *repairRestart) {
			capture := r.status.evidence.Capture
			capture.MetadataStore.Type, capture.Logs.Document.SizeBeforeMasking = evidence.Etcd, 1700<<10
		}, blocks},
		GroundUnknownValues: {func(r *repairRestart) {
			r.status.evidence.Capture.UnknownValues = []snapshots.UnknownValue{{}}
		}, blocks},
		GroundLostEvidence: {func(r *repairRestart) {
			r.status.LostEvidence = []LostEvidence{{Unknown: []Claim{ClaimRestartable}}}
		}, blocks},

		Ground(NodesStarting):  {has(NodesStarting), blocks},
		Ground(NodesRestarted): {has(NodesRestarted), blocks},
		Ground(NodesDeadAtEnd): {has(NodesDeadAtEnd), blocks},
		Ground(CrashLoop):      {has(CrashLoop), blocks},
		Ground(ReplicasCatchingUp): {func(r *repairRestart) {
			r.status.add(AboutReplicas(ReplicasCatchingUp, follower))
		}, blocks},
	}
	if diff := cmp.Diff(groundsOfCriteria(), slices.Sorted(maps.Keys(rows))); diff != "" {
		t.Errorf("the rows differ from the grounds (-stopCriteria +rows):\n%s", diff)
	}
	for ground, row := range rows {
		t.Run(string(ground), func(t *testing.T) {
			r := newRepairRestart(t, given.Samples([]int{900, 700}, []int{950, 950}))
			if got := r.exception().Obstacles; len(got) > 0 {
				t.Fatalf("before the change, the obstacles are %v, want none", groundsOf(got))
			}
			row.change(r)
			if got := groundsOf(slices.Collect(r.status.obstacles(r.loss, r.context))); !slices.Contains(got, ground) {
				t.Fatalf("Obstacles() = %v, want %s among them", got, ground)
			}
			if got := slices.Contains(groundsOf(r.exception().Obstacles), ground); got != row.blocks {
				t.Errorf("the obstacle blocks the exception: %t, want %t", got, row.blocks)
			}
		})
	}
}

func TestWaive_UnnamedGroundBlocks(t *testing.T) {
	for name, reason := range map[string]Reason{
		"about the cluster":             {Ground: "new"},
		"about the node itself":         {Ground: "new", Nodes: ids{1}},
		"about a node that is given up": {Ground: "new", Nodes: ids{3}},
		"about a replica of the node":   {Ground: "new", Replicas: []Replica{{Node: 1}}},
	} {
		t.Run(name, func(t *testing.T) {
			isGivenUp := func(cluster.NodeID) bool { return true }
			exception := newRepairRestart(t).status.waive([]Reason{reason}, 1, sim.Loss{}, isGivenUp)
			if diff := cmp.Diff([]Ground{"new"}, groundsOf(exception.Obstacles)); diff != "" {
				t.Errorf("the obstacles mismatch (-want +got):\n%s", diff)
			}
		})
	}
}

// The plan gives N3 up.
func TestExceptionFor_Decisions(t *testing.T) {
	silent := func(nodes ...cluster.NodeID) LostEvidence {
		return LostEvidence{MissingNodes: nodes, Unknown: []Claim{ClaimRestartable}}
	}
	on := func(kind Kind, nodes ...cluster.NodeID) []Condition { return []Condition{{Kind: kind, Nodes: nodes}} }
	for _, row := range []struct {
		name       string
		conditions []Condition
		lost       []LostEvidence
		want       []Ground
	}{
		{"settled", nil, nil, nil},
		{"N3 is starting", on(NodesStarting, 3), nil, nil},
		{"N4 is starting too", on(NodesStarting, 3, 4), nil, []Ground{GroundNodesNotAlive, Ground(NodesStarting)}},
		{"N1 is starting", on(NodesStarting, 1), nil, []Ground{GroundNodesNotAlive, Ground(NodesStarting)}},
		{"N1 and N3 may be in a crash loop", on(CrashLoop, 1, 3), nil, nil},
		{"N4 may be in one too", on(CrashLoop, 1, 3, 4), nil, []Ground{Ground(CrashLoop)}},
		{"N1 is silent", nil, []LostEvidence{silent(1)}, nil},
		{"another request has failed too", nil, []LostEvidence{silent(1), silent()}, []Ground{GroundLostEvidence}},
		{"N3 is alive, and silent", nil, []LostEvidence{silent(3)}, []Ground{GroundLostEvidence}},
		{"N3 is starting, and silent", on(NodesStarting, 3), []LostEvidence{silent(3)}, nil},
	} {
		t.Run(row.name, func(t *testing.T) {
			r := newRepairRestart(t)
			r.givenUp, r.status.LostEvidence = ids{3}, row.lost
			r.status.Conditions = append(r.status.Conditions, row.conditions...)
			if got := groundsOf(r.exception().Obstacles); !slices.Equal(got, row.want) {
				t.Errorf("the obstacles are %v, want %v", got, row.want)
			}
		})
	}
}

// N1 and N2 host the only partition, and the replica on N2 cannot take over.
func TestExceptionFor_PriceNamesOnlyOwnPartitions(t *testing.T) {
	for name, follower := range map[string]given.Fact{
		"stalled": given.Samples([]int{900, 700}, []int{950, 700}),
		"parked":  given.Follower(func(p *evidence.ProcessorStatus) { p.BrokenReason = "trim_gap" }),
	} {
		t.Run(name, func(t *testing.T) {
			status := newRepairRestart(t, follower).status
			for id, want := range map[cluster.NodeID]int{1: 1, 2: 0, 3: 0} {
				mayStayDown := func(cluster.NodeID) bool { return false }
				exception := status.ExceptionFor(id, sim.Loss{}, StopContext{}, mayStayDown)
				if got := len(exception.Price.UnreadySpares); got != want {
					t.Errorf("the price of %v has %d replicas, want %d", id, got, want)
				}
			}
		})
	}
}
