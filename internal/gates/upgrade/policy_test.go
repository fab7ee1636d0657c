package upgrade

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/invariant"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/compat"
	"restate-lint/snapshots/evidence"
)

func evaluatorOf(t *testing.T, fact given.Fact) *evaluator {
	t.Helper()
	capture := given.Cluster(t, fact)
	checked := invariant.Check(t, capture, nil, analyze.Options{})
	return &evaluator{Capture: capture, status: checked.Health, nodes: registeredNodes(capture),
		report: &Report{checked: checked}}
}

// Each row changes one fact of a healthy cluster, or of the row that its name begins with.
func TestCheckClusterStatus_Decisions(t *testing.T) {
	type classes = map[string]Class // by hazard
	blocked, unknown, warned := classes{healthID: Blocker}, classes{healthID: Unknown}, classes{healthID: Warning}
	has := func(kind health.Kind) func(*evaluator) {
		condition := health.Condition{Kind: kind, Nodes: []cluster.NodeID{2}, Partitions: []cluster.PartitionID{0}}
		return func(e *evaluator) { e.status.Conditions = append(e.status.Conditions, condition) }
	}
	forbidden := classes{restartBanID: Blocker}
	forbids := func(obstacle health.Obstacle) func(*evaluator) {
		return func(e *evaluator) { e.report.checked.RestartBans = health.RestartBans{{Obstacle: obstacle}} }
	}
	lacks := func(claim health.Claim) func(*evaluator) {
		return func(e *evaluator) { e.status.LostEvidence = []health.LostEvidence{{Unknown: []health.Claim{claim}}} }
	}
	undelivered := func(reason evidence.FailureReason) func(*evaluator) {
		lost := health.LostEvidence{Undelivered: reason, Unknown: []health.Claim{health.ClaimRestartable}}
		return func(e *evaluator) { e.status.LostEvidence = append(e.status.LostEvidence, lost) }
	}
	unneeded := func(e *evaluator) { e.unneeded = []cluster.NodeID{5} }
	twoMembers := given.Metadata("standby", 3, 4, 5)
	for _, row := range []struct {
		name   string
		fact   given.Fact
		change func(*evaluator)
		want   classes
	}{
		{"healthy", nil, nil, nil},
		{"outage", nil, func(e *evaluator) { e.status.Service = health.Outage }, blocked},
		{"outage that the upgrade ends", given.Down(3, 4, 5), func(e *evaluator) { e.upgradeEndsOutage = true },
			warned},
		{"start unsafe", nil, forbids(health.UnsafeStart), forbidden},
		{"a rule forbids restarts", nil, forbids(health.RestartForbidden), forbidden},
		{"the log depends on its sequencer", given.Storage(cluster.StorageProvisioning, 3), nil, forbidden},
		{"start unsafe, outage that the upgrade ends", given.Down(3, 4, 5),
			func(e *evaluator) { forbids(health.UnsafeStart)(e); e.upgradeEndsOutage = true }, blocked},
		{"data at risk", nil, func(e *evaluator) { e.status.Data = health.AtRisk }, blocked},
		{"data lost", nil, func(e *evaluator) { e.status.Data = health.Lost }, blocked},
		{"node down", given.Down(5), nil, blocked},
		{"node down, but not needed", given.Down(5), unneeded, classes{unneededNodesID: Warning}},
		{"node impaired", nil, func(e *evaluator) { e.status.Impaired = []cluster.NodeID{2} }, blocked},
		{"node starting", nil, has(health.NodesStarting), classes{"wait": Blocker}},
		{"leadership frozen", given.Epoch(func(e *snapshots.Epoch) { e.LeadershipFreeze = new(snapshots.Freeze) }), nil,
			classes{"leadership-frozen": Blocker}},
		{"placement frozen", given.Epoch(func(e *snapshots.Epoch) { e.PlacementFreeze = new(snapshots.Freeze) }), nil,
			nil},

		{"request lost", nil, lacks(health.ClaimRestartable), unknown},
		{"handshake timed out", nil, undelivered(evidence.TLSTimedOut), unknown},
		{"no certificates", nil, undelivered(evidence.TLSRejected), unknown},
		{"no route", nil, undelivered(evidence.Unreachable), unknown},
		{"metadata store not seen", nil, has(health.ExternalStoreAssumed), unknown},
		{"availability unknown", nil, func(e *evaluator) { e.status.Service = health.ServiceUnknown }, unknown},
		{"only metadata", given.OnlyMetadata, nil, classes{healthID: Undecided}},
		{"only metadata, without logs", given.All(given.OnlyMetadata, given.Without(given.LogsFile)), nil,
			classes{healthID: Undecided}},
		{"too large to simulate", nil, func(e *evaluator) { e.status.RedundancyIncomplete = true }, warned},

		{"single node", nil, func(e *evaluator) { e.nodes = e.nodes[:1] }, classes{onlyNodeID: Warning}},
		{"single node, only metadata", given.OnlyMetadata, func(e *evaluator) { e.nodes = e.nodes[:1] },
			classes{onlyNodeID: Warning, healthID: Undecided}},
		{"replica unready", nil, has(health.ReplicasUnready), nil},
		{"sequencer disputed", nil, has(health.SequencerDisputed), unknown},
		{"replicas not seen", nil, func(e *evaluator) { e.status.PartitionsUnobserved = true }, nil},
		{"no redundancy", twoMembers, nil, nil},
		{"no redundancy, replica unready", twoMembers, has(health.ReplicasUnready), blocked},
		{"no redundancy, unneeded node down", given.All(twoMembers, given.Down(5)), unneeded,
			classes{unneededNodesID: Warning}},
		{"no redundancy on any node, data at risk", twoMembers,
			func(e *evaluator) { e.nodes, e.status.Data = e.nodes[:2], health.AtRisk }, blocked},
	} {
		t.Run(row.name, func(t *testing.T) {
			e := evaluatorOf(t, row.fact)
			if row.change != nil {
				row.change(e)
			}
			e.checkClusterStatus()
			got := make(classes)
			for _, f := range e.report.Findings {
				got[f.Gate] = f.Class
			}
			if !maps.Equal(got, row.want) {
				t.Errorf("checkClusterStatus() reports the classes %v, want %v", got, row.want)
			}
			if len(e.report.Findings) != len(row.want) {
				t.Errorf("checkClusterStatus() reports %q, want %d findings", findingIDs(e.report.Findings), len(row.want))
			}
		})
	}
}

// N5 runs 1.6.2 beside nodes on 1.8.1. Its way leads through 1.7, which the others must not install.
func TestEvaluate_IntermediateUpgradeNamesItsNodes(t *testing.T) {
	straggler := given.Capture(func(c *evidence.Capture) { c.Nodes.Get(5).Release = compat.Release(6, 2) })
	report, err := Evaluate("", given.Cluster(t, given.Release("1.8.1"), straggler), invariant.IdleRules(),
		Request{To: compat.Release(7, 14)})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := Printable(report).Summary(), "GO: only N5 of"; !strings.HasPrefix(got, want) {
		t.Errorf("the verdict is %q, want it to begin with %q; findings: %v", got, want, findingIDs(report.Findings))
	}
}

// The blocker for the status gives way only to a blocker that states the same risk.
func TestMergeDataRisk_Decisions(t *testing.T) {
	for name, row := range map[string]struct {
		change   func(status *health.Status, cause *Finding)
		isMerged bool
	}{
		"absent member blocks": {func(*health.Status, *Finding) {}, true},
		"it is only a warning": {func(_ *health.Status, f *Finding) { f.Class = Warning }, false},
		"a gate blocks":        {func(_ *health.Status, f *Finding) { f.Gate = "other" }, false},
		"an unrelated rule blocks": {func(_ *health.Status, f *Finding) { f.Finding = lint.Finding{Rule: f.Rule} },
			false},
		"the cluster is degraded": {func(s *health.Status, _ *Finding) { s.Service = health.Degraded }, false},
		"data is lost":            {func(s *health.Status, _ *Finding) { s.Data = health.Lost }, false},
	} {
		t.Run(name, func(t *testing.T) {
			e := evaluatorOf(t, nil)
			e.status.Data = health.AtRisk
			cause := Finding{Class: Blocker, Finding: lint.Finding{
				Rule:     invariant.IdleRules()[0].ID,
				Subject:  lint.Subject{Node: new(cluster.NodeID(4))},
				Affected: lint.NewSet(lint.SegmentUnit, lint.Range{}),
			}}
			row.change(e.status, &cause)
			e.report.Findings = []Finding{{Class: Blocker, Gate: healthID}, cause}
			e.mergeDataRisk()
			if got := findingIDs(e.report.Findings); slices.Contains(got, healthID) == row.isMerged {
				t.Errorf("mergeDataRisk() leaves %q, want %s among them: %t", got, healthID, !row.isMerged)
			}
		})
	}
}

// A hazard blocks if a node would not start, or would not find its data. Its question is asked if
// the capture cannot tell. TestHazards_TriggerOnlyWithEvidenceAndRelease pins the releases.
func TestHazards_Decisions(t *testing.T) {
	blockers := []string{
		"local-metadata-store", "snapshots-to-files",
		"latest-json-v2", "multi-db-layout", "schema-in-bilrost", "schema-in-bilrost-soon", "tls", "metadata-in-gcs",
	}
	questions := []string{
		"local-metadata-store", "snapshots-to-files", "old-protocols", "ipv6-advertised", "tls", "metadata-in-gcs",
		"latest-json-v2", "multi-db-layout", "kafka-clusters", "partition-policies", "schema-in-bilrost-soon",
	}
	for _, g := range slices.Concat(upgradeHazards, rollbackHazards) {
		t.Run(g.id, func(t *testing.T) {
			e := &evaluator{report: new(Report)}
			e.reportHazard(&g, upgradeBlockedID, detection{}.withDeclaration(g.id))
			e.reportHazard(&g, upgradeBlockedID, detection{missing: "evidence"})
			if got, want := e.report.has(Blocker), slices.Contains(blockers, g.id); got != want {
				t.Errorf("the gate blocks if it is detected: %t, want %t", got, want)
			}
			if got, want := e.report.has(Undecided), slices.Contains(questions, g.id); got != want {
				t.Errorf("the gate is undecided without evidence: %t, want %t", got, want)
			}
		})
	}
}

func TestMergeRestartBan_Decisions(t *testing.T) {
	for name, row := range map[string]struct {
		ban  health.RestartBan
		want int
	}{
		"stated":   {health.RestartBan{Text: message.New("Do not restart.")}, 1},
		"unstated": {health.RestartBan{IsUnstated: true}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			e := evaluatorOf(t, nil)
			e.report.checked.RestartBans = health.RestartBans{row.ban}
			e.report.Findings = []Finding{{Class: Blocker, Gate: restartBanID}, {Class: Blocker}}
			e.mergeRestartBan()
			if got := len(e.report.Findings); got != row.want {
				t.Errorf("mergeRestartBan leaves %d blockers, want %d", got, row.want)
			}
		})
	}
}

// Partition 0 is unavailable, and the plan of check waits for its migration.
func TestReportUnhealthyCluster_Migration_Decisions(t *testing.T) {
	withStep := func(kind actions.Kind) func(*evaluator) {
		return func(e *evaluator) {
			e.report.checked.Steps = append(e.report.checked.Steps, actions.Step{Action: kind})
		}
	}
	for _, row := range []struct {
		name   string
		change func(*evaluator)
		want   string
	}{
		{"the plan only waits", withStep(actions.CheckAgain), waitID},
		{"a node is starting too", withStep(actions.AwaitStartup), waitID},
		{"the plan restarts a node", withStep(actions.RestartNodes), healthID},
		{"the plan waits for something else",
			func(e *evaluator) { e.report.checked.Steps[0].Action = actions.AwaitNewLeaders }, healthID},
		{"data is at risk", func(e *evaluator) { e.status.Data = health.AtRisk }, healthID},
		{"a node is down", func(e *evaluator) { e.status.Unresponsive = []cluster.NodeID{5} }, healthID},
		{"a node is impaired", func(e *evaluator) { e.status.Impaired = []cluster.NodeID{5} }, healthID},
		{"a restart is forbidden", func(e *evaluator) {
			e.report.checked.RestartBans = health.RestartBans{{Obstacle: health.RestartForbidden}}
		}, healthID},
	} {
		t.Run(row.name, func(t *testing.T) {
			e := evaluatorOf(t, nil)
			e.status.Service = health.Outage
			e.report.checked.Steps = []actions.Step{{Action: actions.AwaitMigration, Args: message.Partitions(0)}}
			row.change(e)
			e.reportUnhealthyCluster(e.newHealthFinding(), nil)
			if got := e.report.ofClass(Blocker)[0].Gate; got != row.want {
				t.Errorf("the blocker has the gate %q, want %q", got, row.want)
			}
		})
	}
}

// Each row changes one fact of a cluster in which N2 is starting, and has no rows yet.
func TestCheckEvidence_Decisions(t *testing.T) {
	for _, row := range []struct {
		name                          string
		isStarting, isBlocked, isLost bool
	}{
		{name: "the report waits for the node", isStarting: true, isBlocked: true},
		{name: "nothing else prevents a go", isStarting: true, isLost: true},
		{name: "the node has finished starting", isBlocked: true, isLost: true},
	} {
		t.Run(row.name, func(t *testing.T) {
			e := evaluatorOf(t, nil)
			e.Live.Processors = nil
			if row.isStarting {
				starting := health.Condition{Kind: health.NodesStarting, Nodes: []cluster.NodeID{2}}
				e.status.Conditions = append(e.status.Conditions, starting)
			}
			if row.isBlocked {
				e.reportWait(e.newHealthFinding(), "")
			}
			e.checkEvidence()
			if got := e.report.has(Unknown); got != row.isLost {
				t.Errorf("checkEvidence() reports an unknown: %t, want %t", got, row.isLost)
			}
		})
	}
}
