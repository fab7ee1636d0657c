package health

import (
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// N5 is down, and the only member of a sealed segment that ends at LSN 100.
func TestCannotReplay_Decisions(t *testing.T) {
	grown := given.All(given.GrownFrom(5, []int{1, 2, 3}), given.Down(5), given.Flushed(0, 0))
	replicas := func(edit func([]evidence.ProcessorStatus)) given.Fact {
		return given.Capture(func(c *evidence.Capture) { edit(c.Live.Processors) })
	}
	followerStarts := given.Follower(func(p *evidence.ProcessorStatus) {
		p.ReplayStatus, p.LastAppliedLSN, p.ReportsDurableLSN = cluster.ReplayStarting, 0, false
	})
	uptime := func(uptime time.Duration) given.Fact {
		return given.Capture(func(c *evidence.Capture) {
			for i := range c.Observations {
				c.Observations[i].Uptime = uptime
			}
		})
	}
	type nodes = []cluster.NodeID
	type danger struct {
		Nodes     nodes
		IsCertain bool
	}
	needs := func(ids ...cluster.NodeID) danger { return danger{ids, true} }
	mayNeed := func(ids ...cluster.NodeID) danger { return danger{ids, false} }
	var none danger
	twoOfThree := given.All(given.SealedOn(3, 4, 5), given.Flushed(0, 0))
	for _, row := range []struct {
		name string
		fact given.Fact
		want danger
	}{
		{"nothing is flushed", grown, needs(5)},
		{"the host of the member is off",
			given.All(given.GrownFrom(5, []int{1, 2, 3}), given.HostOff(5), given.Flushed(0, 0)), needs(5)},
		{"the member responds to the capture, but is cut off from its peers",
			given.All(given.GrownFrom(5, []int{1, 2, 3}), given.Flushed(0, 0), cutOff(5)), needs(5)},
		{"the member runs", given.All(given.GrownFrom(5, []int{1, 2, 3}), given.Flushed(0, 0)), none},
		{"the leader has flushed the segment", given.All(grown, given.Flushed(100, 0)), none},
		{"the follower has flushed the segment", given.All(grown, given.Flushed(0, 100)), none},
		{"the flush lacks the last record", given.All(grown, given.Flushed(99, 0)), needs(5)},
		{"a snapshot exists, but no replica would load it", given.All(grown, given.Snapshot(100)), needs(5)},
		{"replicas below the trim point load a snapshot", given.All(grown, given.TrimPoint(50), given.Snapshot(100)), none},
		{"that snapshot lacks the last record", given.All(grown, given.TrimPoint(50), given.Snapshot(99)), needs(5)},
		{"that snapshot is not seen", given.All(grown, given.TrimPoint(50)), mayNeed(5)},
		{"another member runs", given.All(grown, given.SealedOn(4, 5)), none},
		{"both members are down", given.All(grown, given.SealedOn(4, 5), given.Down(4)), needs(4, 5)},
		{"the member has lost its data", given.All(grown, given.Storage("data-loss", 5)), needs(5)},
		{"the member is disabled", given.All(grown, given.Storage("disabled", 5)), needs(5)},
		{"the member is removed", given.All(given.GrownFrom(5, []int{1, 2, 3}), given.Flushed(0, 0), given.Removed(5)), needs(5)},
		{"the member is removed, and the leader has flushed",
			given.All(given.GrownFrom(5, []int{1, 2, 3}), given.Flushed(100, 0), given.Removed(5)), none},
		{"a row lacks the durable LSN",
			given.All(grown, replicas(func(p []evidence.ProcessorStatus) { p[1].ReportsDurableLSN = false })), mayNeed(5)},
		{"the follower does not finish starting", given.All(grown, followerStarts), needs(5)},
		{"it starts on a node that has run for long", given.All(grown, followerStarts, uptime(time.Hour)), needs(5)},
		{"it may be reopening its store after a restart", given.All(grown, followerStarts, uptime(time.Second)), mayNeed(5)},
		{"it starts beside a leader that has flushed", given.All(grown, given.Flushed(100, 0), followerStarts), none},
		{"a running replica has no row",
			given.All(grown, given.Capture(func(c *evidence.Capture) { c.Live.Processors = c.Live.Processors[:1] })), mayNeed(5)},
		{"one of three members is removed", given.All(twoOfThree, given.Removed(5)), none},
		{"two of three members are removed", given.All(twoOfThree, given.Removed(4, 5)), mayNeed(4, 5)},
		{"two of three members are down", given.All(twoOfThree, given.Down(4, 5)), mayNeed(4, 5)},
		{"two of three are drained and off",
			given.All(twoOfThree, given.Storage("read-only", 4, 5), given.HostOff(4, 5)), mayNeed(4, 5)},
		{"one is removed, and one is down", given.All(twoOfThree, given.Removed(4), given.Down(5)), mayNeed(4, 5)},
		{"two are removed, and the leader has flushed", given.All(twoOfThree, given.Removed(4, 5), given.Flushed(100, 0)), none},
		{"only metadata", given.All(given.GrownFrom(5, []int{1, 2, 3}), given.OnlyMetadata), none},
	} {
		t.Run(row.name, func(t *testing.T) {
			condition := Assess(given.Cluster(t, row.fact)).Find(CannotReplay)
			got := danger{condition.Nodes, len(condition.Partitions) > len(condition.UncertainPartitions)}
			if diff := cmp.Diff(row.want, got); diff != "" {
				t.Errorf("the danger of a crash differs (-want +got):\n%s", diff)
			}
		})
	}
	t.Run("the failure is only assumed", func(t *testing.T) {
		if Assess(given.Cluster(t, given.GrownFrom(5, []int{1, 2, 3}), given.Flushed(0, 0)), 5).Has(CannotReplay) {
			t.Error("Has(CannotReplay) = true, want false")
		}
	})
}

// cutOff puts a network partition between the node id and all others. Every node responds to the
// capture, and reports that it cannot connect to the nodes on the other side, and considers them dead.
func cutOff(id cluster.NodeID) given.Fact {
	return given.Capture(func(c *evidence.Capture) {
		nodes := c.Observations
		c.Observations = nil
		for _, observer := range nodes {
			for _, gossip := range nodes {
				gossip.Observer = observer.Target.ID
				direct := gossip
				direct.Direct = true
				if (gossip.Observer == id) != (gossip.Target.ID == id) {
					gossip.State, direct.State, direct.Reason = evidence.Dead, evidence.Offline, evidence.Unreachable
				}
				c.Observations = append(c.Observations, gossip, direct)
			}
		}
	})
}

// N4 and N5 are down, and members of the open segment.
func TestCannotSeal_Decisions(t *testing.T) {
	twoOfFour := given.All(given.Nodesets([]int{1, 2, 4, 5}), given.Down(4, 5))
	type nodes = []cluster.NodeID
	for _, row := range []struct {
		name string
		fact given.Fact
		want nodes
	}{
		{"two of four with two copies", twoOfFour, nodes{4, 5}},
		{"their hosts are off", given.All(given.Nodesets([]int{1, 2, 4, 5}), given.HostOff(4, 5)), nodes{4, 5}},
		{"a snapshot exists", given.All(twoOfFour, given.Snapshot(900), given.Flushed(900, 900)), nodes{4, 5}},
		{"one of four with two copies", given.All(given.Nodesets([]int{1, 2, 3, 5}), given.Down(4, 5)), nil},
		{"one of three with one copy",
			given.All(given.OpenSegment(cluster.Replication{Node: 1}, 1, 2, 5), given.Down(4, 5)), nodes{5}},
		{"one of the two is marked as data-loss", given.All(twoOfFour, given.Storage("data-loss", 5)), nodes{4, 5}},
		{"one of the two is disabled", given.All(twoOfFour, given.Storage("disabled", 5)), nil},
		{"the partition does not serve", given.All(given.Nodesets([]int{1, 4, 5}), given.Down(4, 5)), nil},
	} {
		t.Run(row.name, func(t *testing.T) {
			if got := Assess(given.Cluster(t, row.fact)).NodesWith(CannotSeal); !slices.Equal(got, row.want) {
				t.Errorf("a seal needs the disks of %v, want %v", got, row.want)
			}
		})
	}
}

// N3 to N5 are down, so the metadata store has no quorum.
func TestVoterUnreached_Decisions(t *testing.T) {
	isNew := given.All(given.Storage("provisioning", 5), given.Worker("provisioning", 5))
	waits := given.All(isNew, given.Down(3, 4, 5))
	for _, row := range []struct {
		name string
		fact given.Fact
		want bool
	}{
		{"N5 has never started", waits, true},
		{"no stop is proved", given.All(isNew, given.HostOff(3, 4, 5)), true},
		{"it has no log server", given.All(waits, given.LacksRole("log-server", 5)), true},
		{"it has no worker", given.All(waits, given.LacksRole("worker", 5)), true},
		{"it has neither", given.All(waits, given.LacksRole("log-server", 5), given.LacksRole("worker", 5)), false},
		{"its worker has run", given.All(waits, given.Worker("active", 5)), false},
		{"its log server has run", given.All(waits, given.Storage("read-write", 5)), false},
		{"a segment names it", given.All(waits, given.SealedOn(1, 2, 5)), false},
		{"it has no vote", given.All(waits, given.Metadata("standby", 5)), false},
		{"the store has a quorum", given.All(isNew, given.Down(5)), false},
	} {
		t.Run(row.name, func(t *testing.T) {
			if got := Assess(given.Cluster(t, row.fact)).Has(VoterUnreached); got != row.want {
				t.Errorf("Has(VoterUnreached) = %t, want %t", got, row.want)
			}
		})
	}
	t.Run("the loss of the quorum is only assumed", func(t *testing.T) {
		if Assess(given.Cluster(t, isNew, given.Down(5)), 3, 4).Has(VoterUnreached) {
			t.Error("Has(VoterUnreached) = true, want false")
		}
	})
}

// The metadata store has five members, and the open segment has two copies on N1, N2 and N3.
func TestResponsiveView_Decisions(t *testing.T) {
	all := given.All
	storeIsSilent := given.Capture(func(c *evidence.Capture) {
		c.Record = &evidence.CaptureRecord{StoreResponses: []evidence.StoreResponse{{Succeeded: false}}}
	})
	type outcome struct{ lacksQuorum, isLogUnwritable, isOutageProved bool }
	for _, row := range []struct {
		name string
		fact given.Fact
		want outcome
	}{
		{"healthy", nil, outcome{}},
		{"two hosts are off", given.HostOff(4, 5), outcome{}},
		{"three nodes refuse connections", given.Down(3, 4, 5), outcome{true, false, true}},
		{"three hosts are off", given.HostOff(3, 4, 5), outcome{true, false, false}},
		{"three hosts are off beside an external store", all(given.ExternalStore, given.HostOff(3, 4, 5)), outcome{}},
		{"that store does not respond",
			all(given.ExternalStore, given.HostOff(3, 4, 5), storeIsSilent), outcome{true, false, false}},
		{"two members refuse connections", given.Down(2, 3), outcome{false, true, true}},
		{"the log may be working on three hosts that do not respond",
			all(given.Nodesets([]int{1, 3, 4}), given.HostOff(3, 4, 5)), outcome{true, true, false}},
	} {
		t.Run(row.name, func(t *testing.T) {
			status := Assess(given.Cluster(t, row.fact))
			got := outcome{status.LacksQuorum(), len(status.UnwritableLogs()) > 0, status.HasOutageIn(status.Scenarios)}
			if got != row.want {
				t.Errorf("the status is %+v, want %+v", got, row.want)
			}
		})
	}
}
