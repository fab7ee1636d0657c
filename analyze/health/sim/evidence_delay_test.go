package sim

import (
	"testing"
	"time"

	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverlog"
)

// N1 has stopped leading at LSN 900. N2 is the candidate, and has just applied LSN 100.
func TestTakeoverDelay_Decisions(t *testing.T) {
	type status = evidence.ProcessorStatus
	now := time.Date(2026, 12, 24, 0, 0, 0, 0, time.UTC)
	replaying := given.All(given.Capture(func(c *evidence.Capture) {
		c.Live.Time, c.Live.Processors[0].EffectiveMode = now, cluster.Follower
	}), given.Follower(func(p *status) {
		p.EffectiveMode, p.LastAppliedLSN, p.ReportsFeatures = cluster.Candidate, 100, true
		p.ReportTime, p.IdleDuration = now, time.Millisecond
	}))
	mode := func(mode cluster.ProcessorMode) given.Fact {
		return given.Follower(func(p *status) { p.EffectiveMode = mode })
	}
	logsError := func(node cluster.NodeID) given.Fact {
		process := &serverlog.Process{Node: cluster.GenerationalNodeID{ID: node, Generation: 1}}
		return given.Capture(func(c *evidence.Capture) {
			c.UnresolvedErrors = []serverlog.Message{{Kind: serverlog.ProcessorFailed, Process: process}}
		})
	}
	standsStill := given.Follower(func(p *status) { p.ReportTime = now.Add(-time.Minute) })
	caughtUp := given.Follower(func(p *status) { p.LastAppliedLSN = 899 })
	migrated := given.Follower(func(p *status) { p.Features = []string{"vqueues"} })
	peerMigrated := given.Capture(func(c *evidence.Capture) { c.Live.Processors[0].Features = []string{"vqueues"} })
	migrating := given.All(caughtUp, mode("becoming_leader"), given.Release("1.8.1"))
	on17 := given.All(caughtUp, mode("becomingleader"))
	for _, row := range []struct {
		name string
		fact given.Fact
		want Delay
	}{
		{"replay", nil, Replaying},
		{"replay of a leader", mode(cluster.Leader), Replaying},
		{"replay without the mode candidate", mode(cluster.Follower), Replaying},
		{"replay of a follower beside a leader", given.All(mode(cluster.Follower),
			given.Capture(func(c *evidence.Capture) { c.Live.Processors[0].EffectiveMode = cluster.Leader })), NoDelay},
		{"no backlog", caughtUp, NoDelay},
		{"no record for a minute", given.Follower(func(p *status) { p.IdleDuration = time.Minute }), NoDelay},
		{"no status for a minute", standsStill, NoDelay},
		{"parked", given.FollowerAheadOfLog, NoDelay},
		{"starting", given.Follower(func(p *status) { p.ReplayStatus = cluster.ReplayStarting }), NoDelay},
		{"replay with an error", logsError(2), Interrupted},
		{"replay with an error on another node", logsError(1), Replaying},
		{"replay with an error of an unknown writer", logsError(0), Interrupted},
		{"migration", migrating, Migrating},
		{"migration with an error", given.All(migrating, logsError(2)), Interrupted},
		{"already migrated", given.All(migrating, migrated), NoDelay},
		{"features not captured",
			given.All(migrating, given.Follower(func(p *status) { p.ReportsFeatures = false })), NoDelay},
		{"Restate 1.7", on17, NoDelay},
		{"Restate 1.7 with the option", given.All(on17, given.Setting("experimental-enable-vqueues", "true")), Migrating},
		{"migration during the replay", given.All(standsStill, peerMigrated), Migrating},
	} {
		t.Run(row.name, func(t *testing.T) {
			if got, _ := NewEvidence(given.Cluster(t, replaying, row.fact)).TakeoverDelay(0); got != row.want {
				t.Errorf("TakeoverDelay(0) = %v, want %v", got, row.want)
			}
		})
	}
}

func TestDelayOf_DownloadNeedsRepository(t *testing.T) {
	starting := given.Follower(func(p *evidence.ProcessorStatus) { p.ReplayStatus = cluster.ReplayStarting })
	for name, row := range map[string]struct {
		fact given.Fact
		want Delay
	}{
		"settings not captured": {nil, MayBeDownloading},
		"no repository":         {given.NoRepository, NoDelay},
	} {
		t.Run(name, func(t *testing.T) {
			capture := given.Cluster(t, starting, row.fact)
			if got := NewEvidence(capture).DelayOf(&capture.Live.Processors[1]); got != row.want {
				t.Errorf("DelayOf(N2) = %v, want %v", got, row.want)
			}
		})
	}
}

func TestIsSettling_Decisions(t *testing.T) {
	uptime := func(id cluster.NodeID, uptime time.Duration) given.Fact {
		return given.Capture(func(c *evidence.Capture) { c.Observations.ForTarget(id)[0].Uptime = uptime })
	}
	started := uptime(2, 7*time.Second)
	logsError := given.Capture(func(c *evidence.Capture) {
		c.UnresolvedErrors = []serverlog.Message{{Kind: serverlog.ProcessorFailed, Process: new(serverlog.Process)}}
	})
	starting := func(n *Node) { n.Starting = true }
	for _, row := range []struct {
		name string
		fact given.Fact
		onN2 func(*Node)
		want bool
	}{
		{"a replica has just started", started, nil, true},
		{"a log server has just started", uptime(3, 7*time.Second), nil, true},
		{"an uninvolved node has just started", uptime(5, 7*time.Second), nil, false},
		{"the start is over", uptime(2, 30*time.Second), nil, false},
		{"the start is slow", uptime(2, 30*time.Second), starting, true},
		{"the start does not end", uptime(2, time.Hour), starting, false},
		{"restart during the capture", nil, func(n *Node) { n.Restarted = true }, true},
		{"crash loop", started, func(n *Node) { n.RestartsOften = true }, false},
		{"a replica has logged an error", given.All(started, logsError), nil, false},
		{"the node has logged its exit", given.All(started, given.FatalError(2, serverlog.ReasonDiskFull)), nil, false},
		{"a replica is parked", given.All(started, given.FollowerAheadOfLog), nil, false},
		{"no worker runs", given.All(started, given.LacksRole(cluster.RoleWorker, 1, 2, 3)), nil, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			facts := NewEvidence(given.Cluster(t, row.fact))
			if row.onN2 != nil {
				row.onN2(facts.Node(2))
			}
			if got := facts.IsSettling(0); got != row.want {
				t.Errorf("IsSettling(0) = %t, want %t", got, row.want)
			}
		})
	}
}
