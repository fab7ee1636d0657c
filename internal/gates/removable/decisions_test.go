package removable

import (
	"slices"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/invariant"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// Each row of these tables changes one fact of a healthy cluster in which N5 has been drained, or
// of a named state that has a row of its own.

type blockerKinds = []BlockerKind

func drained(ids ...int) given.Fact {
	return given.All(given.Storage("read-only", ids...), given.Worker("draining", ids...),
		given.Metadata("standby", ids...))
}

func reportOnRemoving(t *testing.T, fact given.Fact, selectors ...string) *RemovalReport {
	t.Helper()
	report, err := NewRemovalReport("", given.Cluster(t, drained(5), fact), invariant.IdleRules(), selectors)
	if err != nil {
		t.Fatal(err)
	}
	return report
}

func kindsOf(blockers []Blocker) blockerKinds {
	return lists.Map(blockers, func(b Blocker) BlockerKind { return b.Kind })
}

func hasStep(steps []actions.Step, kind actions.Kind) bool {
	return slices.ContainsFunc(steps, func(step actions.Step) bool { return step.Action == kind })
}

func defaultProvider(kind snapshots.LogletKind) given.Fact {
	return given.Capture(func(c *evidence.Capture) { c.Logs.DefaultProvider = &snapshots.Provider{Kind: kind} })
}

var (
	trimmedSafely = given.All(given.TrimPoint(100), given.Snapshot(100))
	unparsedNodes = given.Capture(func(c *evidence.Capture) {
		c.UnknownValues = []snapshots.UnknownValue{{Kind: documents.NodesConfig, IsUnparsed: true}}
	})
	followerIsBehind = given.Follower(func(p *evidence.ProcessorStatus) { p.ReplayStatus = cluster.ReplayCatchingUp })
)

func TestRemoval_Decisions(t *testing.T) {
	const safe, blocked, undecided = RemovalSafe, RemovalBlocked, RemovalUndecided
	noWorker, removed := given.LacksRole("worker", 5), given.Removed(5)
	active, member := given.Worker("active", 5), given.Metadata("member", 5)
	noSnapshot := given.All(given.TrimPoint(100), given.NoRepository)
	pinned := given.Epoch(func(e *snapshots.Epoch) { e.Affinity = &snapshots.Affinity{Node: 5} })
	replica := given.Epoch(func(e *snapshots.Epoch) { e.Current.ReplicaSet = []cluster.NodeID{1, 2, 5} })
	firstSequencer := given.Capture(func(c *evidence.Capture) { c.Logs.Get(0).Head().Sequencer.ID = 5 })
	fewWorkers, fewServers := given.Worker("draining", 2, 3, 4), given.Storage("read-only", 2, 3, 4)
	for _, row := range []struct {
		name     string
		fact     given.Fact
		want     RemovalVerdict
		blockers blockerKinds
	}{
		{"drained", nil, safe, nil},
		{"down", given.Down(5), safe, nil},
		{"no metadata quorum", given.Down(3, 4), blocked, blockerKinds{BlockedByOutage}},
		{"read-write", given.Storage("read-write", 5), blocked, blockerKinds{BlockedByStorageState}},
		{"active worker", active, blocked, blockerKinds{BlockedByWorkerState}},
		{"active worker, down", given.All(active, given.Down(5)), safe, nil},
		{"active worker without the role", given.All(active, noWorker), safe, nil},
		{"member", member, blocked, blockerKinds{BlockedByMetadataMembership}},
		{"member needed for the quorum", given.All(member, given.Down(3, 4)), blocked,
			blockerKinds{BlockedByOutage, BlockedByMetadataMembership}},
		{"member without the role", given.All(member, given.LacksRole("metadata-server", 5)), undecided, nil},
		{"another member lacks the role", given.LacksRole("metadata-server", 4), safe, nil},
		{"external store", given.All(given.ExternalStore, given.LacksRole("metadata-server", 1, 2, 3, 4)), safe, nil},
		{"external store, former member", given.All(given.ExternalStore, member), blocked,
			blockerKinds{BlockedByMetadataRole}},

		{"in the open nodeset", given.Nodesets([]int{1, 2, 5}), blocked, blockerKinds{BlockedByOpenNodeset}},
		{"in a sealed nodeset", given.SealedOn(1, 2, 5), blocked, blockerKinds{BlockedBySealedNodeset}},
		{"in a trimmed nodeset", given.All(given.SealedOn(1, 2, 5), trimmedSafely), blocked,
			blockerKinds{BlockedByTrimmedNodeset}},
		{"sequencer", given.Sequencer(5), blocked, blockerKinds{BlockedBySequencer}},
		{"sequencer of a sealed segment", given.All(given.SealedOn(1, 2, 3), firstSequencer), safe, nil},
		{"local segment", given.All(given.SealedOn(1, 2), given.LocalSegment), blocked,
			blockerKinds{BlockedByLocalLoglet}},
		{"local provider", defaultProvider(snapshots.Local), blocked, blockerKinds{BlockedByDefaultProvider}},
		{"provider in memory", defaultProvider(snapshots.InMemory), blocked, blockerKinds{BlockedByDefaultProvider}},

		{"replica", replica, blocked, blockerKinds{BlockedByReplicaSet}},
		{"pending replica", given.PendingReplicas(1, 5), blocked, blockerKinds{BlockedByNextReplicaSet}},
		{"pinned leader", pinned, blocked, blockerKinds{BlockedByLeaderPin}},
		{"another replica is behind", followerIsBehind, blocked, blockerKinds{BlockedByInactiveReplica}},
		{"another replica is dead", given.Down(2), safe, nil},
		{"trimmed up to a snapshot", trimmedSafely, safe, nil},
		{"trimmed, snapshot not seen", given.TrimPoint(100), undecided, nil},
		{"trimmed, snapshot not seen, no worker", given.All(given.TrimPoint(100), noWorker), safe, nil},
		{"trimmed without a snapshot", noSnapshot, blocked, blockerKinds{BlockedByMissingSnapshot}},
		{"trimmed without a snapshot, no worker", given.All(noSnapshot, noWorker), safe, nil},

		{"last admin", given.LacksRole("admin", 1, 2, 3, 4), blocked, blockerKinds{BlockedByLastOfRole}},
		{"one admin remains", given.LacksRole("admin", 1, 2, 3), safe, nil},
		{"last running admin", given.All(given.LacksRole("admin", 1, 2, 3), given.Down(4)), blocked,
			blockerKinds{BlockedByLastOfRole}},
		{"one worker remains", fewWorkers, blocked, blockerKinds{BlockedByPartitionCapacity}},
		{"one worker remains, no worker", given.All(fewWorkers, noWorker), safe, nil},
		{"one log server remains", fewServers, blocked, blockerKinds{BlockedByLogCapacity}},
		{"one log server remains, no log server", given.All(fewServers, given.LacksRole("log-server", 5)), safe, nil},
		{"one log server remains, read-write without the role",
			given.All(fewServers, given.LacksRole("log-server", 5), given.Storage("read-write", 5)), blocked,
			blockerKinds{BlockedByStorageState, BlockedByLogCapacity}},
		{"another replica did not report",
			given.Capture(func(c *evidence.Capture) { c.Live.Processors = c.Live.Processors[:1] }), undecided, nil},
		{"logs not captured", given.Without(given.LogsFile), undecided, nil},
		{"replica sets not captured", given.Without(given.EpochFile), undecided, nil},
		{"roles not understood", given.All(unparsedNodes, given.LacksRole("admin", 1, 2, 3, 4)), undecided, nil},
		{"roles of another cluster",
			given.All(given.Setting("cluster-name", "other"), given.LacksRole("admin", 1, 2, 3, 4)), undecided, nil},

		{"removed", removed, safe, nil},
		{"removed, pinned", given.All(removed, pinned), safe, nil},
		{"removed, in a sealed nodeset", given.All(removed, given.SealedOn(1, 2, 5)), RemovedTooEarly,
			blockerKinds{BlockedBySealedNodeset}},
		{"removed, in a trimmed nodeset", given.All(removed, given.SealedOn(1, 2, 5), trimmedSafely), RemovedTooEarly,
			blockerKinds{BlockedByTrimmedNodeset}},
		{"removed, needed to drop a segment", given.All(removed, given.SealedOn(1, 5), trimmedSafely), RemovedTooEarly,
			blockerKinds{BlockedByTrimmedNodeset}},
	} {
		t.Run(row.name, func(t *testing.T) {
			got := reportOnRemoving(t, row.fact, "N5").Nodes[0]
			if got.Verdict != row.want {
				t.Errorf("removing N5 is %s, want %s", got.Verdict, row.want)
			}
			if blockers := kindsOf(got.Blockers); !slices.Equal(blockers, row.blockers) {
				t.Errorf("the blockers are %v, want %v", blockers, row.blockers)
			}
			mayRemove := row.want == safe && got.Class == cluster.Registered
			if removes := hasStep(got.Steps, actions.RemoveNodes); removes != mayRemove {
				t.Errorf("a step removes the node: %t, want %t", removes, mayRemove)
			}
		})
	}
}

// N4 and N5 leave together.
func TestJointRemoval_Decisions(t *testing.T) {
	needed := given.All(given.Metadata("member", 4, 5), given.Down(2, 3))
	for _, row := range []struct {
		name      string
		fact      given.Fact
		want      blockerKinds
		mayRemove bool
	}{
		{"both drained", nil, nil, true},
		{"one is still active", given.Worker("active", 4), nil, false},
		{"one was removed too early", given.All(given.Removed(4), given.SealedOn(1, 2, 4)), nil, false},
		{"the only admins", given.LacksRole("admin", 1, 2, 3), blockerKinds{BlockedByLastOfRole}, false},
		{"the only members", given.All(given.Metadata("member", 4, 5), given.Metadata("standby", 1, 2, 3)), nil, false},
		{"quorum not understood", given.All(needed, unparsedNodes), nil, false},
		{"needed for the quorum", needed, blockerKinds{BlockedByOutage}, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			joint := reportOnRemoving(t, given.All(drained(4), row.fact), "N4", "N5").JointRemoval
			if got := kindsOf(joint.Blockers); !slices.Equal(got, row.want) {
				t.Errorf("the joint blockers are %v, want %v", got, row.want)
			}
			if got := hasStep(joint.Steps, actions.RemoveNodes); got != row.mayRemove {
				t.Errorf("a step removes the nodes: %t, want %t", got, row.mayRemove)
			}
		})
	}
}

func TestRemovalAnswer_Decisions(t *testing.T) {
	type report = RemovalReport
	losesRole := func(verdict RemovalVerdict) func(*report) {
		return func(r *report) { r.RoleChange = &RoleChange{Nodes: []RoleLoss{{Node: 4, Verdict: verdict}}} }
	}
	for _, row := range []struct {
		name   string
		change func(*report)
		want   health.Answer
	}{
		{"safe", func(*report) {}, health.Yes},
		{"outage", func(r *report) { r.Status.Service = health.Outage }, health.No},
		{"outage, no node leaves", func(r *report) { r.Status.Service, r.Nodes = health.Outage, nil }, health.Yes},
		{"start unsafe", func(r *report) { r.RestartBans = health.RestartBans{{Obstacle: health.UnsafeStart}} }, health.No},
		{"restart forbidden", func(r *report) { r.RestartBans = health.RestartBans{{Obstacle: health.RestartForbidden}} },
			health.No},
		{"removed too early", func(r *report) { r.Nodes[0].Verdict = RemovedTooEarly }, health.No},
		{"blocked", func(r *report) { r.Nodes[0].Verdict = RemovalBlocked }, health.No},
		{"undecided", func(r *report) { r.Nodes[0].Verdict = RemovalUndecided }, health.Undecided},
		{"safe together", func(r *report) { r.JointRemoval = new(JointRemoval) }, health.Yes},
		{"blocked together", func(r *report) { r.JointRemoval = &JointRemoval{Blockers: []Blocker{{}}} }, health.No},
		{"unneeded role lost", losesRole(RemovalSafe), health.Yes},
		{"outage, only a role is lost", func(r *report) { losesRole(RemovalSafe)(r); r.Status.Service, r.Nodes = health.Outage, nil },
			health.No},
		{"needed role lost", losesRole(RemovalBlocked), health.No},
		{"manifest not understood", func(r *report) { r.Manifest = &ManifestMatch{Unknown: "why"} }, health.Undecided},
		{"manifest omits a node", func(r *report) { r.Manifest = &ManifestMatch{Unrelated: []cluster.NodeID{4}} },
			health.Undecided},
		{"manifest omits roles", func(r *report) { r.Manifest = &ManifestMatch{UnknownRoles: []cluster.NodeID{4}} },
			health.Undecided},
		{"health unknown", func(r *report) { r.Status.Inconclusive = true }, health.Undecided},
		{"health unknown, no node leaves", func(r *report) { r.Status.Inconclusive, r.Nodes = true, nil }, health.Yes},
		{"logs not captured", func(r *report) { r.Status.Evidence().Capture.Logs = nil }, health.Undecided},
	} {
		t.Run(row.name, func(t *testing.T) {
			r := reportOnRemoving(t, nil, "N5")
			row.change(r)
			if got, reason := r.Decide(); got != row.want {
				t.Errorf("Decide() = %s, %q, want %s", got, reason, row.want)
			}
		})
	}
}

// With damage that the removal does not repair, any node may hold the last copy of something.
func TestNeedsRepairBeforeDrain_Decisions(t *testing.T) {
	leaving := []cluster.NodeID{5}
	for name, row := range map[string]struct {
		condition health.Condition
		want      bool
	}{
		"healthy":                   {health.Condition{Kind: health.AllAvailable}, false},
		"a log needs its sequencer": {health.Condition{Kind: health.SequencerNeeded, Logs: []cluster.LogID{0}}, false},
		"starts are unsafe":         {health.Condition{Kind: health.StartUnsafe}, true},
		"a local log was left":      {health.Condition{Kind: health.LocalLogsLeft}, true},
		"another node lacks copies": {health.Condition{Kind: health.UnderReplicated, Nodes: []cluster.NodeID{4}}, true},
		"the node lacks copies":     {health.Condition{Kind: health.UnderReplicated, Nodes: leaving}, false},
	} {
		t.Run(name, func(t *testing.T) {
			checker := newRemovalChecker(given.Cluster(t), invariant.IdleRules(), leaving, leaving)
			checker.status.Conditions = []health.Condition{row.condition}
			checker.checked.RestartBans = checker.status.RestartBans()
			if got := checker.needsRepairBeforeDrain(leaving, leaving); got != row.want {
				t.Errorf("needsRepairBeforeDrain(N5) = %t, want %t", got, row.want)
			}
		})
	}
}

func TestRemovalSteps_Decisions(t *testing.T) {
	readWrite := given.Storage("read-write", 5)
	thirdMember := given.All(given.Metadata("member", 5), given.Metadata("standby", 3, 4))
	for _, row := range []struct {
		name string
		fact given.Fact
		step actions.Kind
		want bool
	}{
		{"running", nil, actions.StopNodes, true},
		{"down", given.Down(5), actions.StopNodes, false},
		{"read-write", readWrite, actions.DrainLogServer, true},
		{"read-write without the role", given.All(readWrite, given.LacksRole("log-server", 5)),
			actions.DrainFormerLogServer, true},
		{"read-write in an outage", given.All(readWrite, given.Down(3, 4)), actions.DrainLogServer, false},
		{"read-write on Restate 1.3", given.All(readWrite, given.Release("1.3.2")), actions.DrainLogServer, false},
		{"snapshot not seen", given.TrimPoint(100), actions.CreateMissingSnapshots, true},
		{"another replica is behind", followerIsBehind, actions.AwaitActiveReplicas, true},
		{"last admin", given.LacksRole("admin", 1, 2, 3, 4), actions.AddNode, true},
		{"external store", given.All(given.ExternalStore, given.Metadata("member", 5)), actions.DropMetadataRole, true},
		{"snapshot not seen, no worker", given.All(given.TrimPoint(100), given.LacksRole("worker", 5)),
			actions.CreateMissingSnapshots, false},
		{"enough nodes remain", readWrite, actions.AddNode, false},
		{"read-write, a bystander is down", given.All(readWrite, given.Down(4)), actions.StartNodes, false},
		{"member needed for the quorum", given.All(given.Metadata("member", 5), given.Down(3, 4)), actions.StartNodes,
			true},
		{"removed too early", given.All(given.Removed(5), given.SealedOn(1, 2, 5)), actions.TrimLogs, true},
		{"one of four members", given.All(thirdMember, given.Metadata("member", 3)), actions.AddMetadataMember, false},
		{"one of three members", thirdMember, actions.AddMetadataMember, true},
		{"one of three, standbys are down", given.All(thirdMember, given.Down(3, 4)), actions.AddMetadataMember, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			if got := hasStep(reportOnRemoving(t, row.fact, "N5").Nodes[0].Steps, row.step); got != row.want {
				t.Errorf("the plan has the step %s: %t, want %t", row.step, got, row.want)
			}
		})
	}
}

// An active worker blocks its removal unless it is down, or a lost request may have shown that.
func TestWorkerStateBlocker_Decisions(t *testing.T) {
	lost := []health.LostEvidence{{Unknown: health.Claims}}
	for name, row := range map[string]struct {
		impaired []cluster.NodeID
		lost     []health.LostEvidence
		want     bool
	}{
		"impaired":               {[]cluster.NodeID{5}, nil, true},
		"request lost":           {nil, lost, true},
		"impaired, request lost": {[]cluster.NodeID{5}, lost, false},
	} {
		t.Run(name, func(t *testing.T) {
			checker := newRemovalChecker(given.Cluster(t), invariant.IdleRules(), []cluster.NodeID{5}, []cluster.NodeID{5})
			checker.status.Impaired, checker.status.LostEvidence = row.impaired, row.lost
			if got := slices.Contains(kindsOf(checker.collectBlockers(5)), BlockedByWorkerState); got != row.want {
				t.Errorf("the worker state blocks the removal: %t, want %t", got, row.want)
			}
		})
	}
}

func TestRemoval_IsUndecidedBeyondTheLimitOfWork(t *testing.T) {
	ids := []cluster.NodeID{5}
	capture := given.Cluster(t, drained(5))
	t.Run("one node, budget spent", func(t *testing.T) {
		checker := newRemovalChecker(capture, invariant.IdleRules(), ids, ids)
		checker.budget.Reserve(checker.status.Evidence(), 1<<30)
		if got := checker.evaluateNode(5).Verdict; got != RemovalUndecided {
			t.Errorf("evaluateNode(N5).Verdict = %s, want %s", got, RemovalUndecided)
		}
	})
	t.Run("survey, redundancy incomplete", func(t *testing.T) {
		checker := newRemovalChecker(capture, invariant.IdleRules(), ids, ids)
		checker.status.RedundancyIncomplete = true
		if got := checker.surveyRemovals("", ids).Nodes[0].Verdict; got != RemovalUndecided {
			t.Errorf("surveyRemovals(N5) has the verdict %s, want %s", got, RemovalUndecided)
		}
	})
}

func TestNeedsRepairBeforeDrain_HoldsInOutage(t *testing.T) {
	leaving := []cluster.NodeID{5}
	checker := newRemovalChecker(given.Cluster(t, given.Down(2, 3)), invariant.IdleRules(), leaving, leaving)
	if !checker.needsRepairBeforeDrain(leaving, leaving) {
		t.Error("needsRepairBeforeDrain(N5) = false during an outage, want true")
	}
}

// N3 leaves. Restate also places new segments on nodes that are down.
func TestDependsOnRepairs_Decisions(t *testing.T) {
	leaving := []cluster.NodeID{3}
	for name, row := range map[string]struct {
		fact     given.Fact
		blockers []Blocker
		want     bool
	}{
		"a spare node is down":         {given.Down(5), nil, false},
		"a needed node is down":        {given.Down(4, 5), nil, true},
		"the removal causes an outage": {nil, []Blocker{{Kind: BlockedByOutage}}, true},
	} {
		t.Run(name, func(t *testing.T) {
			checker := newRemovalChecker(given.Cluster(t, row.fact), invariant.IdleRules(), leaving, leaving)
			if got := checker.dependsOnRepairs(leaving, row.blockers); got != row.want {
				t.Errorf("dependsOnRepairs(N3) = %t, want %t", got, row.want)
			}
		})
	}
}

func TestPredictRestatectl_Decisions(t *testing.T) {
	member, inNodeset := given.Metadata("member", 5), given.SealedOn(1, 2, 5)
	for name, row := range map[string]struct {
		fact    given.Fact
		reason  RestatectlReason
		accepts bool
	}{
		"drained":                 {nil, ReasonNone, true},
		"removed":                 {given.Removed(5), ReasonNotRegistered, true},
		"read-write":              {given.Storage("read-write", 5), ReasonStorageReadWrite, false},
		"local provider":          {defaultProvider(snapshots.Local), ReasonDefaultProvider, false},
		"in a nodeset":            {inNodeset, ReasonUsedByLoglet, false},
		"in a nodeset, disabled":  {given.All(inNodeset, given.Storage("disabled", 5)), ReasonStorageDisabled, true},
		"member":                  {member, ReasonMetadataMember, false},
		"member, disabled":        {given.All(member, given.Storage("disabled", 5)), ReasonMetadataMember, false},
		"member without the role": {given.All(member, given.LacksRole("metadata-server", 5)), ReasonNone, true},
	} {
		t.Run(name, func(t *testing.T) {
			got := reportOnRemoving(t, row.fact, "N5").Nodes[0].Restatectl
			if got.Reason != row.reason {
				t.Errorf("the reason of restatectl is %q, want %q", got.Reason, row.reason)
			}
			if *got.Accepts != row.accepts {
				t.Errorf("restatectl accepts: %t, want %t", *got.Accepts, row.accepts)
			}
		})
	}
}

// N4 and N5 are drained. Without both, N2 has the only ingress.
func TestJointRemoval_NeedsTheRemainingNodesUp_Decisions(t *testing.T) {
	layout := given.All(drained(4), given.LacksRole(cluster.RoleHTTPIngress, 1, 3))
	deadAtEnd := given.Capture(func(c *evidence.Capture) {
		c.Live.Nodes = []evidence.NodeStatus{{ID: 2, State: evidence.Dead}}
	})
	one, both := []string{"N4"}, []string{"N4", "N5"}
	for name, row := range map[string]struct {
		fact    given.Fact
		leaving []string
		want    health.Answer
	}{
		"N2 is up, and both leave":              {nil, both, health.Yes},
		"N2 is down, and one leaves":            {given.Down(2), one, health.Yes},
		"N2 is down, and both leave":            {given.Down(2), both, health.No},
		"N2 is dead at the end, and one leaves": {deadAtEnd, one, health.Yes},
		"N2 is dead at the end, and both leave": {deadAtEnd, both, health.Undecided},
	} {
		t.Run(name, func(t *testing.T) {
			report := reportOnRemoving(t, given.All(layout, row.fact), row.leaving...)
			if got, reason := report.Decide(); got != row.want {
				t.Errorf("Decide() = %s (%s), want %s", got, reason, row.want)
			}
		})
	}
}

func TestNewScaleDownReport_NoNodeIsDropped(t *testing.T) {
	probe := lint.Finding{Actions: actions.List{actions.ProbeNodes.For(message.Nodes(1))}}
	for name, row := range map[string]struct {
		run  func(*lint.Pass)
		want health.Answer
	}{
		"healthy":        {func(*lint.Pass) {}, health.Yes},
		"a precaution":   {func(p *lint.Pass) { p.Report(probe) }, health.No},
		"a rule crashes": {func(*lint.Pass) { panic("bug") }, health.Undecided},
	} {
		t.Run(name, func(t *testing.T) {
			capture := given.Cluster(t)
			report, err := NewScaleDownReport("", capture, capture, []*lint.Rule{{ID: "test", Severity: lint.Warning, Run: row.run}})
			if err != nil {
				t.Fatal(err)
			}
			report.Manifest = &ManifestMatch{Started: []cluster.NodeID{1, 2, 3, 4, 5}}
			if got, reason := report.Decide(); got != row.want {
				t.Errorf("Decide() = %s, %q, want %s", got, reason, row.want)
			}
		})
	}
}

func TestRemoval_SharedAddress_Decisions(t *testing.T) {
	for name, row := range map[string]struct {
		fact given.Fact
		want health.Answer
	}{
		"no address is shared":      {nil, health.Yes},
		"N5 has the address of N4":  {given.SameAddress(4, 5), health.Yes},
		"two other nodes share one": {given.SameAddress(3, 4), health.Undecided},
		"N4 has the same address, and the only other ingress": {
			given.All(given.SameAddress(4, 5), given.LacksRole(cluster.RoleHTTPIngress, 1, 2, 3)), health.Undecided,
		},
	} {
		t.Run(name, func(t *testing.T) {
			report := reportOnRemoving(t, given.All(given.OnlyMetadata, given.AssumedHealthy, row.fact), "N5")
			if got, reason := report.Decide(); got != row.want {
				t.Errorf("Decide() = %s (%s), want %s; undecided: %v", got, reason, row.want, report.Undecided)
			}
		})
	}
}
