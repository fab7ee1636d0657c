package sim

import (
	"fmt"
	"slices"
	"testing"

	"restate-lint/analyze/health/durability"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverlog"
)

func TestFailoverCases(t *testing.T) {
	// Each row changes a partition whose leader and second replica run in a healthy cluster.
	leaderDies := func(f *failoverFacts) { f.leaderAlive, f.ready, f.dead = No, 1, 1 }
	followerDies := func(f *failoverFacts) { f.ready, f.dead = 1, 1 }
	bothDie := func(f *failoverFacts) { f.leaderAlive, f.ready, f.dead = No, 0, 2 }
	unsealable := func(f *failoverFacts) { f.canSeal = false }
	tooFewWorkers := func(f *failoverFacts) { f.canPlaceReplicas = false }
	noAdmin := func(f *failoverFacts) { f.hasController = false }
	placementFrozen := func(f *failoverFacts) { f.placementFrozen = true }
	race := func(f *failoverFacts) { f.failoverRace = true }
	sequencerUnreachable := func(f *failoverFacts) { f.sequencerUnreachable = true }
	mayKeepLeader := func(f *failoverFacts) { f.mayKeepLeader = true }
	leadershipFrozen := func(f *failoverFacts) { f.leadershipFrozen = true }
	leaderUnknown := func(f *failoverFacts) { f.leaderAlive = Unknown }
	followerWithoutMetadata := func(f *failoverFacts) { f.ready, f.withoutMetadata = 0, 1 }
	replicasUnknown := func(f *failoverFacts) { f.dead, f.replicasKnown = 0, false }
	snapshotUnusable := func(f *failoverFacts) { f.snapshotUnusable = true }
	oneStarts := func(f *failoverFacts) { f.dead, f.starting = 1, 1 }
	type changes = []func(*failoverFacts)
	tested := make(map[string]bool)
	for _, row := range []struct {
		name    string
		rule    string
		want    Tristate
		changes changes
	}{
		{"no seal, sequencer unreachable", "sequencer-lost", No, changes{unsealable, sequencerUnreachable}},
		{"no seal, race", "failover-race", Unknown, changes{followerDies, unsealable, tooFewWorkers, race}},
		{"healthy", "leader-stays", Yes, nil},
		{"no seal", "leader-stays", Yes, changes{unsealable}},
		{"follower dead, no admin", "leader-stays", Yes, changes{followerDies, noAdmin}},
		{"no seal, no spare worker", "dead-replica-stays", Yes, changes{followerDies, unsealable, tooFewWorkers}},
		{"no seal, no admin", "dead-replica-stays", Yes, changes{followerDies, unsealable, noAdmin}},
		{"no seal, race, placement frozen", "dead-replica-stays", Yes,
			changes{followerDies, unsealable, tooFewWorkers, race, placementFrozen}},
		{"no seal, leader dead, no spare worker", "takeover-without-seal", Yes,
			changes{leaderDies, unsealable, tooFewWorkers}},
		{"no seal, leader may be kept", "leader-may-stay", Unknown, changes{followerDies, unsealable, mayKeepLeader}},
		{"no seal, follower dead", "seal-blocks-failover", No, changes{followerDies, unsealable}},
		{"no seal, leader dead", "seal-blocks-failover", No, changes{leaderDies, unsealable}},
		{"leader dead, no admin", "no-election", No, changes{leaderDies, noAdmin}},
		{"leader dead and frozen", "no-election", No, changes{leaderDies, leadershipFrozen}},
		{"leader unknown, no admin", "leader-not-captured", Unknown, changes{noAdmin, leaderUnknown}},
		{"leader dead", "ready-replica-leads", Yes, changes{leaderDies}},
		{"follower lacks metadata", "replicas-without-metadata", No, changes{leaderDies, followerWithoutMetadata}},
		{"replicas unknown", "replicas-not-captured", Unknown, changes{bothDie, replicasUnknown}},
		{"both dead, snapshot unusable", "snapshot-unusable", No, changes{bothDie, snapshotUnusable}},
		{"both dead, no spare worker", "no-replacement", No, changes{bothDie, tooFewWorkers}},
		{"both dead, placement frozen", "no-replacement", No, changes{bothDie, placementFrozen}},
		{"both dead", "new-replica", Yes, changes{bothDie}},
		{"leader dead, follower starting", "new-replica", Yes, changes{bothDie, tooFewWorkers, oneStarts}},
	} {
		t.Run(row.name, func(t *testing.T) {
			f := failoverFacts{
				leaderAlive: Yes, ready: 2, replicasKnown: true,
				canSeal: true, hasController: true, canPlaceReplicas: true,
			}
			for _, change := range row.changes {
				change(&f)
			}
			got := matchFailoverCase(f)
			if got.rule.Name != row.rule {
				t.Errorf("matchFailoverCase(%+v) has the rule %s, want %s", f, got.rule.Name, row.rule)
			}
			if got.limit != row.want {
				t.Errorf("matchFailoverCase(%+v) has the limit %v, want %v", f, got.limit, row.want)
			}
		})
		tested[row.rule] = true
	}
	for _, c := range failoverCases {
		if !tested[c.rule.Name] {
			t.Errorf("%s has no row in this test", c.rule.Name)
		}
		if c.rule.Source == "" {
			t.Errorf("%s has no Source", c.rule.Name)
		}
		if c.limit == Unknown && c.rule.Doubt == "" {
			t.Errorf("%s has no Doubt to explain its unknown result", c.rule.Name)
		}
	}
}

// Each row changes the evidence of a healthy cluster of three nodes so that one rule decides
// whether partition 0 is available.
func TestQueryRules(t *testing.T) {
	// A subject is partition 0 with its log. The others are the nodes that do not lead it.
	type subject struct {
		*ClusterEvidence
		state  *PartitionState
		log    *logState
		others []cluster.NodeID
	}
	replaceTail := func(s subject, tail snapshots.Segment) {
		s.log.Log = &snapshots.Log{Segments: []snapshots.Segment{tail}}
	}
	type nodes = []cluster.NodeID
	for _, row := range []struct {
		rule *ModelRule
		want Tristate
		// prepare returns the nodes that fail.
		prepare func(s subject) nodes
	}{
		{ruleNoQuorumNoFailover, Yes, func(s subject) nodes {
			tail := *s.log.tail()
			tail.Placement = new(*tail.Placement)
			tail.Placement.Replication, _ = cluster.ParseReplication("1")
			replaceTail(s, tail)
			return s.others
		}},
		{ruleLeaderNotCaptured, Unknown, func(s subject) nodes {
			s.voters.members, s.state.Leader, s.state.AllReplicasQueried = nodes{1, 2, 3, 4, 5, 6}, NoNode, false
			return nil
		}},
		{ruleContestedLeadership, Unknown, func(s subject) nodes {
			s.voters.members, s.Node(s.state.Leader).ClockSkewed = nodes{1, 2, 3, 4, 5, 6}, true
			return nil
		}},
		{ruleDualLeaders, Unknown, func(s subject) nodes { s.state.dualLeaders = true; return nil }},
		{ruleLeaderCatchingUp, Unknown, func(s subject) nodes { s.state.leaderCatchingUp = true; return nil }},
		{ruleAwaitsLeader, Unknown, func(s subject) nodes { s.state.awaitsLeader = true; return nil }},
		{ruleReportersFailed, Yes, func(s subject) nodes {
			s.state.Stalled, s.state.reportingNodes = true, nodes{s.state.Leader}
			return nodes{s.state.Leader}
		}},
		{ruleNewReplica, Unknown, func(s subject) nodes {
			s.state.Replicas, s.state.StartingReplicas = nodes{s.state.Leader, s.others[0]}, s.others[:1]
			s.state.OverdueReplicas = s.others[:1]
			return nodes{s.state.Leader}
		}},
		{ruleLeaderPlacement, Unknown, func(s subject) nodes {
			i, j := s.nodeIndex(s.state.Leader), s.nodeIndex(s.others[0])
			s.connectivity[i][j] = No
			return s.others[1:]
		}},
		{rulePartitionNotCaptured, Unknown, func(s subject) nodes { s.EffectivePartitions = nil; return nil }},
		{ruleQuorumNotCaptured, Unknown, func(s subject) nodes {
			s.EffectiveNodes = s.EffectiveNodes.WithNodes(&snapshots.Node{ID: 9, Unreadable: true})
			s.roster = s.newRoster()
			return nodes{s.state.Leader}
		}},
		{ruleQuorumNotCaptured, Unknown, func(s subject) nodes { // a possible voter does not replace the reason
			s.roster.allListed, s.voters.maxPossible = false, 1
			return nodes{s.state.Leader}
		}},
		{ruleVotersNotListed, Unknown, func(s subject) nodes {
			s.voters.maxPossible = 1
			return nodes{s.state.Leader}
		}},
		{ruleNextSegment, Unknown, func(s subject) nodes {
			replaceTail(s, snapshots.Segment{Kind: snapshots.SealMarker})
			s.Capture.Logs.DefaultProvider, s.selector = nil, nil
			return nil
		}},
		{ruleTailRepair, Unknown, func(s subject) nodes {
			open := *s.log.tail()
			open.Placement = new(*open.Placement)
			open.Placement.Nodeset, open.Placement.Replication = nodes{s.state.Leader, s.others[0]}, cluster.Replication{Node: 2}
			replaceTail(s, open)
			s.quorumOf(s.log.tail().Placement).needsNewNodeset = true
			return s.others[:1]
		}},
		{ruleLeaderOpensSegment, Yes, func(s subject) nodes { return nodes{s.state.Leader} }},
		{ruleStorageStateOpensSegment, Yes, func(s subject) nodes {
			s.quorumOf(s.log.tail().Placement).needsNewNodeset = true
			return s.others[:1]
		}},
		{ruleNodesetIgnoresLiveness, No, func(s subject) nodes {
			readOnly := *s.EffectiveNodes.Get(s.others[0])
			readOnly.StorageState = cluster.StorageReadOnly
			s.EffectiveNodes = s.EffectiveNodes.WithNodes(&readOnly)
			s.selector = s.newNodesetSelector()
			s.Node(readOnly.ID).Node = &readOnly
			return nodes{s.state.Leader}
		}},
		{ruleStuckReplicaStays, No, func(s subject) nodes {
			s.state.Replicas, s.state.StartingReplicas = nodes{s.state.Leader, s.others[0]}, s.others[:1]
			s.state.OverdueReplicas, s.state.PlacementFrozen = s.others[:1], true
			return nodes{s.state.Leader}
		}},
		{ruleReplicaReadsSealedSegments, No, func(s subject) nodes {
			sealed, open := *s.log.tail(), *s.log.tail()
			sealed.BaseLSN, open.BaseLSN = 1, 50
			sealed.Placement = new(*open.Placement)
			sealed.Placement.Nodeset, sealed.Placement.Replication = nodes{s.state.Leader}, cluster.Replication{Node: 1}
			s.log.Log, s.state.Replicas = &snapshots.Log{Segments: []snapshots.Segment{sealed, open}}, nodes{s.state.Leader}
			return nodes{s.state.Leader}
		}},
		{ruleReplicaNeedsLastCopy, Unknown, func(s subject) nodes {
			sealed, open := *s.log.tail(), *s.log.tail()
			sealed.BaseLSN, open.BaseLSN = 1, 50
			sealed.Placement = new(*open.Placement)
			sealed.Placement.MemberCounts = &cluster.MemberCounts{Distinct: 4, Lost: 1}
			s.log.Log, s.state.Replicas = &snapshots.Log{Segments: []snapshots.Segment{sealed, open}}, nodes{s.state.Leader}
			return nodes{s.state.Leader}
		}},
		{ruleReplicaNeedsRepository, No, func(s subject) nodes {
			s.Durability.Partition(0).Trimmed = &durability.Hole{Range: durability.Range{First: 1, Last: 1}, Covered: Yes}
			s.Capture.Live.Settings = []evidence.Setting{{Node: 1, Key: evidence.SettingSnapshotIntervalRecords, Value: "10"}}
			s.Capture.Observations, s.state.Replicas = nil, nodes{s.state.Leader}
			// snapshots are overdue
			s.LeaderStatus(0).ArchivedLSN, s.LeaderStatus(0).DurableLSN = 1, 5000
			return nodes{s.state.Leader}
		}},
		{ruleLocalLoglet, Unknown, func(s subject) nodes {
			replaceTail(s, snapshots.Segment{Kind: snapshots.Local})
			return s.others[:1]
		}},
		{ruleNodesetNotCaptured, Unknown, func(s subject) nodes { replaceTail(s, snapshots.Segment{}); return nil }},
		{ruleUnreliableBackoff, Unknown, func(s subject) nodes {
			s.sequencerInBackoff[0], s.hasFlakyNode = true, true
			return nil
		}},
		{ruleMaintenanceMode, Unknown, func(s subject) nodes {
			s.state.Replicas, s.hasDisabledScheduler, s.Node(s.others[0]).SchedulerDisabled = nodes{1, 2, 3}, true, true
			return nodes{s.state.Leader}
		}},
	} {
		t.Run(row.rule.Name, func(t *testing.T) {
			e := NewEvidence(testcapture.ReadFile(t, captureDir+"network/cut-one-node-1-whole.txtar"))
			e.Capture.Record = nil // its responses would prove a metadata quorum
			s := subject{ClusterEvidence: e, state: e.PartitionState(0), log: e.logState(0)}
			s.state.recentlyApplied = false
			s.others = slices.DeleteFunc(nodes{1, 2, 3}, func(id cluster.NodeID) bool { return id == s.state.Leader })
			failing := row.prepare(s)
			scenario := e.Scenarios().Without(failing...)[0]
			got, decisions := scenario.trace(func(s *Scenario) Tristate { return s.PartitionAvailable(0) })
			if got != row.want {
				t.Errorf("without %v, PartitionAvailable(0) = %v, want %v", failing, got, row.want)
			}
			if !slices.Contains(decisions, decision{row.rule, row.want}) {
				t.Errorf("the trace of PartitionAvailable(0) lacks the decision %v by this rule", row.want)
			}
			if row.rule.Source == "" {
				t.Error("the rule has no Source")
			}
			if row.want == Unknown && row.rule.Doubt == "" {
				t.Error("the rule has no Doubt to explain its unknown result")
			}
		})
	}
}

// The node that logged the error may be the only one without access to the repository.
func TestSnapshotsReadable_UnknownAfterRepositoryError(t *testing.T) {
	for kind, want := range map[serverlog.Kind]Tristate{
		serverlog.PeerDead: Yes, serverlog.SnapshotFailed: Unknown, serverlog.RepositoryUnreadable: Unknown,
	} {
		s := testcapture.ReadFile(t, captureDir+"gray/three-snapshots-kept.txtar")
		s.Live.Settings = []evidence.Setting{{Node: 1, Key: evidence.SettingSnapshotIntervalRecords, Value: "1000000"}}
		e := NewEvidence(s)
		e.LeaderStatus(0).ArchivedLSN = 1
		s.UnresolvedErrors = []serverlog.Message{{Kind: kind}}
		if got := e.snapshotsReadable(0); got != want {
			t.Errorf("after an error of kind %v, snapshotsReadable(0) = %v, want %v", kind, got, want)
		}
	}
}

// Restate selects a nodeset among all log servers, even those that are down. With a replication
// across zones, one log server without a location makes that selection fail.
func TestNextSegmentWritable_NotWithUnlocatedLogServer(t *testing.T) {
	for isLocated, want := range map[bool]Tristate{true: Yes, false: No} {
		t.Run(fmt.Sprintf("located=%t", isLocated), func(t *testing.T) {
			s := testcapture.ReadFile(t, captureDir+"network/zones-1-whole.txtar")
			if !isLocated {
				s.EffectiveMetadata().Nodes.Get(1).Location = cluster.Location{}
			}
			e := NewEvidence(s)
			scenario := e.Scenarios().Without(1)[0]
			c := &scenario.components[0]
			if got := scenario.nextSegmentWritable(c, e.logState(0)); got != want {
				t.Errorf("without N1, nextSegmentWritable(log 0) = %v, want %v", got, want)
			}
			if c.canPlaceSegment != Yes {
				t.Errorf("canPlaceSegment = %v, want yes, because the other log servers suffice", c.canPlaceSegment)
			}
		})
	}
}
