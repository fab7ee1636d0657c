package health

import (
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze/health/sim"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// In these tests, N1 leads the only partition, and N2 follows it.

// applied sets the LSNs of the leader and the follower in the table partition_state.
func applied(leader, follower cluster.LSN) given.Fact {
	return given.Capture(func(c *evidence.Capture) {
		c.Live.Processors[0].LastAppliedLSN, c.Live.Processors[1].LastAppliedLSN = leader, follower
	})
}

func replicaSet(members ...cluster.NodeID) given.Fact {
	return given.Epoch(func(e *snapshots.Epoch) { e.Current.ReplicaSet = members })
}

// newMember has just replaced N2 with N3, which does not report its replica yet.
var newMember = given.All(replicaSet(1, 3), given.Capture(func(c *evidence.Capture) {
	c.Live.Time = time.Date(2026, 12, 24, 0, 0, 0, 0, time.UTC)
	c.Epochs[0].Current.ModifiedAt = c.Live.Time
}))

// thirdReplica adds a follower on N3.
func thirdReplica(replay cluster.ReplayStatus) given.Fact {
	return given.All(replicaSet(1, 2, 3), given.Capture(func(c *evidence.Capture) {
		third := c.Live.Processors[1]
		third.Node.ID, third.ReplayStatus = 3, replay
		c.Live.Processors = append(c.Live.Processors, third)
	}))
}

func TestSpares_Decisions(t *testing.T) {
	type lsns = []int
	behind := given.Samples(lsns{900, 800}, lsns{950, 899})
	catchingUp := given.Follower(func(p *evidence.ProcessorStatus) { p.ReplayStatus = cluster.ReplayCatchingUp })
	oneOfTwoBehind := given.All(thirdReplica(cluster.ReplayActive), given.Samples(lsns{900}, lsns{950, 899, 950}))
	for _, row := range []struct {
		name    string
		fact    given.Fact
		stopped ids
		want    Answer
	}{
		{"has what the leader had", given.Samples(lsns{900, 800}, lsns{9000, 900}), ids{1}, Yes},
		{"has what the leader had, after a burst",
			given.All(applied(9000, 900), given.Samples(lsns{9000, 900}, lsns{9000, 9000})), ids{1}, Yes},
		{"lacks one record", behind, ids{1}, Wait},
		{"lacks one record, own node stops", behind, ids{2}, Yes},
		{"lacks one record, uninvolved node stops", behind, ids{4}, Yes},
		{"lacks one record, leader has the only ingress",
			given.All(behind, given.LacksRole(cluster.RoleHTTPIngress, 2, 3, 4, 5)), ids{1}, Wait},
		{"lacks one record, data at risk", given.All(behind, given.SealedOn(1, 2, 5), given.Removed(5)), ids{1}, No},
		{"lacks one record, leader has left the replica set", given.All(behind, replicaSet(2)), ids{1}, Wait},
		{"second sample lost", given.All(applied(901, 900), given.Samples(lsns{900, 900}, nil)), ids{1}, Wait},
		{"second sample lost, no lag in the table", given.Samples(lsns{900, 900}, nil), ids{1}, Yes},
		{"missing from the second sample", given.Samples(lsns{900, 900}, lsns{900}), ids{1}, Wait},

		{"not sampled, 1,000 records behind", applied(1900, 900), ids{1}, Yes},
		{"not sampled, 1,001 records behind", applied(1901, 900), ids{1}, Wait},
		{"not sampled, 5 s behind", given.All(applied(5900, 900), given.LeaderSamples(5000, 9000)), ids{1}, Yes},
		{"not sampled, over 5 s behind", given.All(applied(5901, 900), given.LeaderSamples(5000, 9000)), ids{1}, Wait},
		{"not sampled, status newer than the leader's", applied(900, 9000), ids{2}, Yes},

		{"catching up", catchingUp, ids{1}, Wait},
		{"catching up, own node stops", catchingUp, ids{2}, Wait},
		{"not started", newMember, ids{1}, Wait},
		{"not reported, although placed long ago", replicaSet(1, 3), ids{1}, Undecided},

		{"one of two followers behind", oneOfTwoBehind, ids{1}, Yes},
		{"one of two followers behind, the other stops too",
			given.All(oneOfTwoBehind, given.Nodesets([]int{2, 4, 5})), ids{1, 3}, Wait},
		{"one follower behind, one catching up", given.All(behind, thirdReplica(cluster.ReplayCatchingUp)), ids{1}, Wait},
	} {
		t.Run(row.name, func(t *testing.T) {
			status := Assess(given.Cluster(t, row.fact))
			loss := status.LossWithout(new(sim.Budget), row.stopped...)
			got := status.Decide(loss, StopContext{AwaitedSpares: status.AwaitedSpares(Stop, row.stopped...)})
			if got.Answer != row.want {
				t.Errorf("Decide().Answer = %s (%s), want %s", got.Answer, got.Obstacle, row.want)
			}
		})
	}
}

// N1 leads, N2 is behind, and N3 keeps up, unless a row says otherwise.
func TestAwaitedSpares_Election_Decisions(t *testing.T) {
	pin := func(affinity snapshots.Affinity) given.Fact {
		return given.Epoch(func(e *snapshots.Epoch) { e.Affinity = &affinity })
	}
	replaying := given.Follower(func(p *evidence.ProcessorStatus) { p.ReplayStatus = cluster.ReplayCatchingUp })
	bothBehind := given.Samples([]int{900}, []int{950, 899, 899})
	n2IsNext := replicaSet(3, 2, 1)
	electsFirst := given.Release("1.8.2")
	oldN4 := given.All(electsFirst, given.NodeRelease("1.8.1", 4))
	zones := given.All(given.Location("eu.a", 1, 2), given.Location("eu.b", 3, 4, 5))
	for _, row := range []struct {
		name    string
		fact    given.Fact
		stopped cluster.NodeID
		want    ids
	}{
		{"N3 is next", nil, 1, nil},
		{"N2 is next", n2IsNext, 1, ids{2}},
		{"N2 is next, but the leader stays", n2IsNext, 3, nil},
		{"N2 is next, but parked", given.All(n2IsNext, given.FollowerAheadOfLog), 1, nil},
		{"N2 is next once it is active", given.All(n2IsNext, replaying), 1, ids{2}},
		{"N2 is neither next nor active", replaying, 1, nil},
		{"both are behind", bothBehind, 1, ids{3}},
		{"pinned to N2", pin(snapshots.Affinity{Node: 2}), 1, ids{2}},
		{"pinned to N3", given.All(n2IsNext, pin(snapshots.Affinity{Node: 3})), 1, nil},
		{"pinned to the leader", pin(snapshots.Affinity{Node: 1}), 1, nil},
		{"pinned to the zone of N2", given.All(zones, pin(snapshots.Affinity{Location: "eu.a"})), 1, ids{2}},
		{"pinned to the region of all", given.All(zones, pin(snapshots.Affinity{Location: "eu"})), 1, nil},
		{"another replica set is pending", given.PendingReplicas(4, 2, 1), 1, ids{2}},
		{"epoch is partly unreadable", given.Epoch(func(e *snapshots.Epoch) { e.Document.Complete = false }), 1, ids{2}},
		{"replica set is from a table",
			given.Epoch(func(e *snapshots.Epoch) { e.Document.Kind = documents.LivePartitions }), 1, ids{2}},
		{"Restate 1.6", given.Release("1.6.2"), 1, ids{2}},
		{"Restate 1.6, the leader stays", given.Release("1.6.2"), 3, nil},
		{"Restate 1.8.2 elects N2", electsFirst, 1, ids{2}},
		{"Restate 1.8.2 elects N3", given.All(electsFirst, n2IsNext), 1, nil},
		{"a candidate of 1.8.2 may elect N2", given.Release("1.8.2-rc.1"), 1, ids{2}},
		{"a newer admin node may elect N2", given.NodeRelease("1.8.2", 4), 1, ids{2}},
		{"an older admin node may elect N2", given.All(oldN4, n2IsNext), 1, ids{2}},
		{"the older node is no admin", given.All(oldN4, n2IsNext, given.LacksRole(cluster.RoleAdmin, 4)), 1, nil},
		{"the older admin node is down", given.All(oldN4, n2IsNext, given.Down(4)), 1, nil},
	} {
		t.Run(row.name, func(t *testing.T) {
			status := Assess(given.Cluster(t, thirdReplica(cluster.ReplayActive), replicaSet(2, 3, 1),
				given.Samples([]int{900}, []int{950, 899, 950}), row.fact))
			got := AboutReplicas(SparesBehind, status.AwaitedSpares(Stop, row.stopped)).Nodes
			if !slices.Equal(got, row.want) {
				t.Errorf("AwaitedSpares(Stop, %v) are on %v, want %v", row.stopped, got, row.want)
			}
		})
	}
}

func TestMayNeedFollowerRestart_Decisions(t *testing.T) {
	behind := given.Samples([]int{900, 50}, []int{950, 50})
	beforeMigration := given.Follower(func(p *evidence.ProcessorStatus) { p.ReportsFeatures, p.Features = true, nil })
	for _, row := range []struct {
		name string
		fact given.Fact
		want bool
	}{
		{"the follower stands still", behind, true},
		{"its release does not migrate", given.All(behind, beforeMigration), true},
		{"it may be migrating", given.All(behind, beforeMigration, given.Release("1.8.1")), false},
		{"it is not active", given.Follower(func(p *evidence.ProcessorStatus) { p.ReplayStatus = cluster.ReplayCatchingUp }), false},
		{"its records are on a node that is down", given.All(behind, given.GrownFrom(4, []int{1, 2, 3}), given.Down(4)), false},
		{"its records are on a removed node",
			given.All(behind, applied(950, 50), given.GrownFrom(4, []int{1, 2, 3}), given.Removed(4)), false},
	} {
		t.Run(row.name, func(t *testing.T) {
			status := Assess(given.Cluster(t, row.fact))
			awaited := status.AwaitedSpares(Stop, 1)
			if len(awaited) == 0 {
				t.Fatal("AwaitedSpares(Stop, N1) is empty, want the follower")
			}
			if got := status.MayNeedFollowerRestart(AboutReplicas(SparesBehind, awaited)); got != row.want {
				t.Errorf("MayNeedFollowerRestart() = %t, want %t", got, row.want)
			}
		})
	}
}

func TestAssess_LagMakesOnlyThePresentTolerancePending(t *testing.T) {
	status := Assess(given.Cluster(t, applied(9000, 900)))
	if status.FaultTolerance != TolerancePending {
		t.Errorf("FaultTolerance = %s, want %s", status.FaultTolerance, TolerancePending)
	}
	if status.SettledTolerance != ToleratesAnyNode {
		t.Errorf("SettledTolerance = %s, want %s", status.SettledTolerance, ToleratesAnyNode)
	}
}

func TestAwaitedSpares_Drain_Decisions(t *testing.T) {
	shuttingDown := given.Capture(func(c *evidence.Capture) {
		c.Live.Nodes = []evidence.NodeStatus{{ID: 2, State: evidence.FailingOver}}
	})
	for _, row := range []struct {
		name string
		fact given.Fact
		want []Replica
	}{
		{"healthy", nil, nil},
		{"follower behind", applied(9000, 900), []Replica{{Node: 2, Lag: 8100, readiness: replicaLagging}}},
		{"follower parked", given.FollowerAheadOfLog, []Replica{{Node: 2, readiness: replicaBlocked}}},
		{"follower not started", newMember, []Replica{{Node: 3, readiness: replicaCatchingUp}}},
		{"follower shutting down", shuttingDown, []Replica{{Node: 2, readiness: replicaInDoubt}}},
		{"follower down", given.Down(2), nil},
		{"only metadata", given.OnlyMetadata, nil},
	} {
		t.Run(row.name, func(t *testing.T) {
			got := Assess(given.Cluster(t, row.fact)).AwaitedSpares(Drain, 1)
			if diff := cmp.Diff(row.want, got, cmp.AllowUnexported(Replica{})); diff != "" {
				t.Errorf("AwaitedSpares(Drain, 1) mismatch (-want +got):\n%s", diff)
			}
		})
	}
}
