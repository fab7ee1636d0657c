package planner

import (
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// The removed N5 is a member of a sealed segment. In the first row, nodes_config is a damaged
// export.
func TestBesideSafeguards_Decisions(t *testing.T) {
	var (
		all     = given.All
		removed = all(given.SealedOn(1, 2, 5), given.Removed(5))
		damaged = given.Location(".zone", 2)
		export  = given.OnlyMetadata
	)
	untilRepaired := func(kind documents.Kind) actions.Action {
		action := unrepairable()
		action.Args.Document = kind
		return action
	}
	ofNodes := untilRepaired(documents.NodesConfig)
	for _, row := range []struct {
		name     string
		fact     given.Fact
		advice   actions.Action
		isStated bool
	}{
		{"both bans end with an intact export", all(removed, damaged, export), ofNodes, false},
		{"no member is absent", all(damaged, export), ofNodes, true},
		{"the store itself is corrupt", all(removed, damaged), ofNodes, true},
		{"another document is corrupt", all(removed, damaged, export), untilRepaired(documents.PartitionTable), true},
		{"the ban has another cause", all(removed, damaged, export), unrepairable(), true},
	} {
		t.Run(row.name, func(t *testing.T) {
			status := health.Assess(given.Cluster(t, row.fact))
			text := BesideSafeguards(status, FindRestartBans(status, actions.List{row.advice})).String()
			if got := strings.Contains(text, "Do not restart any node"); got != row.isStated {
				t.Errorf("BesideSafeguards() = %q; it forbids restarts: %t, want %t", text, got, row.isStated)
			}
		})
	}
}

// The open segment is on N1, N2 and N3, and N1 is its sequencer.
func TestSafeguards_Decisions(t *testing.T) {
	const (
		anything     = "."
		oldDisk      = "any old disk of N5."
		diskOfN4     = "Keep the disk of N4."
		emptyStart   = "with an empty disk"
		provisioning = "Unless a step says so, do not set N5 to provisioning, or start it with an empty disk"
		staysStopped = "keep it stopped"
		lastCopies   = "do not give a new server the id of N4 or N5"
		noInterval   = "Do not set a snapshot interval"
		allDisks     = "Keep all disks and snapshots"
		untilRead    = "read completely, do not start, stop or restart any node, and do not reconfigure or trim"
		noStart      = "Unless a step says so, do not start a node that is down"
		noSeal       = "Unless a step says so, do not stop a node, and do not reconfigure, seal or trim a log"
		noStop       = "Unless a step says so, do not stop N1 or N2"
		noTrim       = "Do not trim or reconfigure log 0"
		noProvision  = "Do not run `restatectl provision`"
	)
	var (
		all          = given.All
		export       = given.OnlyMetadata
		sealed       = given.SealedOn(1, 2, 5)
		removed      = all(sealed, given.Removed(5))
		disabled     = all(sealed, given.Storage("disabled", 5))
		emptied      = given.Storage("data-loss", 5)
		damaged      = given.Location(".zone", 2)
		twoRemoved   = all(given.SealedOn(1, 4, 5), given.Removed(4, 5))
		unsafeStart  = all(given.Removed(3), given.Down(1))
		idIsReused   = given.Capture(func(c *evidence.Capture) { c.Logs.Get(0).Tail().Sequencer.Generation += 5 })
		trimGap      = given.All(given.TrimPoint(500), given.NoRepository)
		onlyCopyOnN3 = given.OpenSegment(cluster.Replication{Node: 1}, 1, 2, 3)
	)
	for _, row := range []struct {
		name   string
		fact   given.Fact
		phrase string
		want   bool
	}{
		{"healthy", nil, anything, false},
		{"a member is only down", given.Down(3), anything, false},
		{"no segment names the removed node", given.Removed(5), anything, false},
		{"only a trimmed segment names it", all(removed, given.TrimPoint(500)), anything, false},
		{"a member was removed", removed, oldDisk, true},
		{"an export in which records may have no copy", all(twoRemoved, export), "only in memory", true},
		{"an export in which each record has a copy", all(removed, export), "only in memory", false},
		{"a full capture shows what is in memory", twoRemoved, "only in memory", false},
		{"a member was disabled", disabled, oldDisk, true},
		{"a stopped node has lost its data", all(emptied, given.Down(5)), oldDisk, true},
		{"a removal could take more copies", removed, "Do not remove any log server that a segment names.", true},
		{"an unread segment may name any server", all(removed, damaged), "Do not remove any log server.", true},

		{"a log is too long for its release", given.LongLog, "Do not trim log 0 before all nodes run Restate 1.8.1", true},
		{"its leader would trim it", given.LongLog, "worker.durability-mode", true},
		{"its leader does not trim", all(given.LongLog, given.Setting(evidence.SettingDurabilityMode, "none")),
			"worker.durability-mode", false},
		{"the release can trim a long log", all(given.LongLog, given.Release("1.8.1")), anything, false},

		{"a node is down beside a removed member", all(removed, given.Down(4)), diskOfN4, true},
		{"a node is down beside damage", all(damaged, given.Down(4)), diskOfN4, true},
		{"a dedicated worker is down", all(removed, given.Storage("provisioning", 4),
			given.LacksRole(cluster.RoleLogServer, 4), given.Down(4)), diskOfN4, true},
		{"a drained node is down", all(removed, given.Storage("disabled", 4), given.Down(4)), "N4", false},

		{"either node could start empty", all(removed, given.Down(4)), "start N4 or N5 " + emptyStart, true},
		{"the verdict forbids every start", unsafeStart, emptyStart, false},
		{"the verdict does not protect the disk", unsafeStart, "any old disk of N3.", true},

		{"an emptied node is stopped", all(emptied, given.Down(5)), provisioning, true},
		{"an emptied node may be stopped", all(emptied, export), provisioning, true},
		{"an emptied node runs", all(sealed, emptied, given.Records(0, 5)), provisioning, true},
		{"an emptied node is stopped beside damage", all(damaged, emptied, given.Down(5)), staysStopped, true},
		{"an emptied node runs beside damage", all(damaged, emptied, given.Records(0, 5)), staysStopped, false},
		{"a plan may start the emptied node", all(emptied, given.Down(5)), staysStopped, false},

		{"the last member has no record", all(twoRemoved, given.Records(0, 1)), lastCopies, true},
		{"the last member has records", all(twoRemoved, given.Records(100, 1)), lastCopies, false},

		{"copies and a repository are missing", all(removed, given.NoRepository), noInterval, true},
		{"the interval is on by default", all(given.Release("1.8.2"), removed, given.NoRepository), "durability-mode", true},
		{"the workers share a repository", all(removed, given.Destinations()), noInterval, false},
		{"the repository is unknown", all(removed, export), noInterval, false},
		{"only a repository is missing", given.NoRepository, noInterval, false},

		{"the metadata is damaged", damaged, allDisks, true},
		{"the metadata is intact", removed, allDisks, false},
		{"damage beside a removed member", all(damaged, removed), untilRead, true},
		{"damage beside a disabled member", all(damaged, disabled), untilRead, true},
		{"damage beside an emptied member", all(damaged, sealed, emptied), untilRead, false},
		{"damage alone", damaged, untilRead, false},

		{"only a sealed segment has a removed member", all(removed, export), noStart, false},
		{"the open segment has a removed member", all(given.Removed(3), export), noStart, true},
		{"the open segment has a disabled member", all(given.Storage("disabled", 3), export), noStart, true},
		{"the open segment has an emptied member", all(given.Storage("data-loss", 3), export), noStart, false},
		{"only the sequencer knows the tail", all(onlyCopyOnN3, given.Storage("provisioning", 3), export), noStart, true},
		{"the sequencer was removed", all(removed, given.Sequencer(5), export), noStart, true},
		{"the sequencer's id was reused", all(removed, idIsReused, export), noStart, true},
		{"a node may have restarted between two exports", all(idIsReused, export), noStart, false},
		{"live state decides on starts", given.Removed(3), noStart, false},

		{"a start is unsafe", unsafeStart, noSeal, true},
		{"the guide may need any disk", unsafeStart, allDisks, true},
		{"a trim is the repair", removed, "trim", false},
		{"a new segment is the repair", given.Removed(3), "reconfigure", false},

		{"only the replicas have the data", trimGap, noStop, true},
		{"so do their disks", trimGap, "Keep the disks of N1 and N2.", true},
		{"one of those nodes is down", all(trimGap, given.Down(2)), "do not stop N1:", true},
		{"a snapshot has the data", all(given.TrimPoint(500), given.Snapshot(600)), anything, false},
		{"a replica is ahead of its log", given.FollowerAheadOfLog, noTrim, true},
		{"that replica may have the last copy", given.FollowerAheadOfLog, allDisks, true},
		{"a snapshot is ahead of its log", given.Snapshot(5000), "Do not delete a partition store", true},

		{"the metadata store has no quorum", given.Down(3, 4, 5), noProvision, true},
		{"the hosts of that majority are off", given.HostOff(3, 4, 5), noProvision, true},
		{"their disks are needed too", given.HostOff(3, 4, 5), allDisks, true},
		{"the quorum may need any disk", given.Down(3, 4, 5), allDisks, true},
		{"the metadata store has a quorum", given.Down(4, 5), noProvision, false},
		{"an outage beside missing copies", all(removed, given.Down(2, 3)), allDisks, true},

		{"an unread segment may name an emptied node", all(damaged, given.Storage("gone", 5)), oldDisk, true},
		{"no segment names the emptied node", all(given.SealedOn(1, 2, 4), given.Removed(4), given.Storage("gone", 5)), "N5", false},
		{"an absent member blocks the trim of an empty segment", all(given.Nodesets([]int{1, 4, 5}, []int{1, 2, 4}, []int{1, 2, 3}),
			given.Removed(4, 5), given.TrimPoint(100)), "N4 and N5", true},
	} {
		t.Run(row.name, func(t *testing.T) {
			text := Safeguards(health.Assess(given.Cluster(t, row.fact)), nil).String()
			if count := strings.Count(text, exceptionClause); count > 1 {
				t.Errorf("Safeguards() = %q; it spells out the exception %d times, want once", text, count)
			}
			text = strings.ReplaceAll(text, "Likewise, ", exceptionClause)
			if got := strings.Contains(text, row.phrase); got != row.want {
				t.Errorf("Safeguards() = %q; it has %q: %t, want %t", text, row.phrase, got, row.want)
			}
		})
	}
}

// A snapshot that may not cover a gap in the log is no reason to let the last replicas stop.
func TestSafeguards_DoubtfulSnapshotKeepsReplicasRunning(t *testing.T) {
	status := health.Assess(given.Cluster(t, given.TrimPoint(500), given.NoRepository))
	status.Evidence().Durability.Partition(0).LastHole().Covered = sim.Unknown
	if text := Safeguards(status, nil).String(); !strings.Contains(text, "do not stop N1 or N2") {
		t.Errorf("Safeguards() = %q, want a prohibition to stop N1 or N2", text)
	}
}

// The facts are about log 0. No segment of log 1 names a node.
func TestProhibitionOfLog_Decisions(t *testing.T) {
	var (
		removed     = given.All(given.SealedOn(1, 2, 5), given.Removed(5))
		unsafeStart = given.All(given.Removed(3), given.Down(1))
		trimGap     = given.All(given.TrimPoint(500), given.NoRepository, given.Removed(3))
	)
	for _, row := range []struct {
		name   string
		fact   given.Fact
		log    cluster.LogID
		phrase string
		want   bool
	}{
		{"the log names the removed node", removed, 0, "any old disk of N5", true},
		{"another log does", removed, 1, "any old disk of N5", false},
		{"a start is unsafe for the log", unsafeStart, 0, "Do not start or restart any node", true},
		{"a start is unsafe for another log", unsafeStart, 1, "Do not start or restart any node", true},
		{"the replicas of the log have its last copies", trimGap, 0, "do not stop N1 or N2", true},
		{"those of another log do", trimGap, 1, "do not stop N1 or N2", false},
		{"a partition store may be on any disk", trimGap, 1, "any old disk of N3", true},
	} {
		t.Run(row.name, func(t *testing.T) {
			text, _ := ProhibitionOfLog(health.Assess(given.Cluster(t, row.fact)), row.log)
			if got := strings.Contains(text.String(), row.phrase); got != row.want {
				t.Errorf("ProhibitionOfLog(%d) = %q; it has %q: %t, want %t", row.log, text, row.phrase, got, row.want)
			}
		})
	}
}
