package durability_test

import (
	"testing"
	"time"

	"restate-lint/analyze/health/durability"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// restartedAt is when the sequencer of the cluster `restarted` started, an hour before the capture.
var restartedAt = time.Date(2026, time.January, 1, 12, 0, 0, 0, time.UTC)

var (
	secondProcess = cluster.GenerationalNodeID{ID: 1, Generation: 2}
	// restarted is a healthy cluster whose snapshot ends at LSN 50. N1 has restarted, and has sequenced
	// the log since LSN 41. The replica set is a day older.
	restarted = all(threeSegments, trimmedTo(0), snapshotAt(50), replicaSet(1, 1, 2), placedBefore(24*time.Hour),
		sequencerIs(1, secondProcess), sequencerIs(2, secondProcess), clockIsOff(1, 0), clockIsOff(2, 0),
		inCapture(func(c *evidence.Capture) {
			c.Live.Time = restartedAt.Add(time.Hour)
			c.Observations = evidence.Observations{{Target: secondProcess, State: evidence.Alive, Uptime: time.Hour}}
		}))
	// olderThanRecord and neverFlushed are the two proofs of a restore.
	olderThanRecord = all(restarted, createdBefore(time.Hour))
	neverFlushed    = all(restarted, replicaAt(1, 100, 40))
)

func createdBefore(d time.Duration) change {
	return all(repositoryCaptured,
		inCapture(func(c *evidence.Capture) { c.Repository.Get(0).CreatedAt = restartedAt.Add(-d) }))
}

func placedBefore(d time.Duration) change {
	return inCapture(func(c *evidence.Capture) { c.Epochs[0].Current.ModifiedAt = restartedAt.Add(-d) })
}

func sequencerIs(index int, process cluster.GenerationalNodeID) change {
	return inSegment(index, func(s *snapshots.Segment) { s.Sequencer = process })
}

func clockIsOff(node int, by time.Duration) change {
	return inReplica(node, func(r *replicaRow) { r.ReportTime = restartedAt.Add(time.Hour + by) })
}

func TestAbandonedSnapshot_Decisions(t *testing.T) {
	first := cluster.GenerationalNodeID{ID: 1, Generation: 1}
	observed := func(edit func(*evidence.Observation)) change {
		return inCapture(func(c *evidence.Capture) { edit(&c.Observations[0]) })
	}
	noUptime := observed(func(o *evidence.Observation) { o.Uptime = 0 })
	nodesChangedBefore := func(d time.Duration) change {
		return inCapture(func(c *evidence.Capture) {
			epoch, _ := cluster.HLC(1).Time()
			c.Nodes.ModifiedAt = cluster.HLC(restartedAt.Add(-d).Sub(epoch).Milliseconds()) << 22
		})
	}
	noArchivedLSN := inReplica(1, func(r *replicaRow) { r.ArchivedLSN = 0 })
	for _, row := range []struct {
		name   string
		change change
		want   durability.Tristate
	}{
		{"restarted", restarted, no},
		{"restarted, no uptime", all(restarted, noUptime), no},
		{"snapshot after the restart", all(restarted, createdBefore(-time.Second)), no},

		{"older than its record", olderThanRecord, yes},
		{"older by a minute", all(restarted, createdBefore(time.Minute)), no},
		{"older by more than a minute", all(restarted, createdBefore(61*time.Second)), yes},
		{"older, of unknown age", all(olderThanRecord,
			inCapture(func(c *evidence.Capture) { c.Repository.Get(0).CreatedAt = time.Time{} })), no},
		{"older, ends before the restart", all(olderThanRecord, snapshotAt(40)), no},
		{"older, ends with the first record after the restart", all(olderThanRecord, snapshotAt(41)), yes},
		{"older, only an earlier segment has that sequencer",
			all(olderThanRecord, snapshotAt(90), sequencerIs(2, cluster.GenerationalNodeID{ID: 2, Generation: 1})), yes},
		{"older, sequencer restarted again", all(olderThanRecord, sequencerIs(1, first), noUptime), no},
		{"older, sequencer never restarted", all(olderThanRecord, sequencerIs(1, first),
			inNode(1, func(n *snapshots.Node) { n.Generation = first }),
			observed(func(o *evidence.Observation) { o.Target = first })), no},
		{"older, sequencer has a later generation", all(olderThanRecord, noUptime,
			inNode(1, func(n *snapshots.Node) { n.Generation.Generation = 3 })), no},
		{"older, local log", all(olderThanRecord, ofKind(1, snapshots.Local)), no},
		{"older, no uptime", all(olderThanRecord, noUptime), unknown},
		{"older, uptime is rounded", all(olderThanRecord, observed(func(o *evidence.Observation) { o.FromClient = true })),
			unknown},
		{"older, uptime of another process",
			all(olderThanRecord, observed(func(o *evidence.Observation) { o.Target.Generation = 3 })), unknown},
		{"older, nodes changed at the restart", all(olderThanRecord, nodesChangedBefore(0)), yes},
		{"uptime paused during a suspension", all(olderThanRecord, nodesChangedBefore(2*time.Hour)), no},
		{"creator's clock is an hour behind", all(olderThanRecord, clockIsOff(1, -time.Hour)), no},
		{"other clock is an hour ahead", all(restarted, createdBefore(0), clockIsOff(2, time.Hour)), no},
		{"older, status of a starting replica is old",
			all(olderThanRecord, clockIsOff(2, -time.Hour), reportsStatus(2, cluster.ReplayStarting)), yes},

		{"never flushed", neverFlushed, yes},
		{"never flushed, no uptime", all(neverFlushed, noUptime), unknown},
		{"never flushed, restored within a minute", all(neverFlushed, createdBefore(time.Second)), yes},
		{"never flushed, only the repository shows it", all(neverFlushed, createdBefore(time.Second), noArchivedLSN), yes},
		{"never flushed, created during the capture", all(neverFlushed, createdBefore(-time.Hour), noArchivedLSN), no},
		{"never flushed, no snapshot known", all(neverFlushed, noArchivedLSN), no},
		{"leader has flushed", all(neverFlushed, replicaAt(1, 100, 50)), no},
		{"follower has flushed", all(neverFlushed, replicaAt(2, 100, 50)), no},
		{"later sample shows the flush",
			all(neverFlushed, inReplica(1, func(r *replicaRow) { r.SampledDurableLSN = 50 })), no},
		{"status may predate the snapshot",
			all(neverFlushed, inReplica(1, func(r *replicaRow) { r.LastAppliedLSN = 50 })), no},
		{"flushes are not reported",
			all(neverFlushed, inReplica(2, func(r *replicaRow) { r.ReportsDurableLSN = false })), no},
		{"a member does not report", all(neverFlushed, replicaSet(1, 1, 2, 3), placedBefore(time.Hour)), no},
		{"replica set is empty", all(neverFlushed, replicaSet(1), placedBefore(time.Hour)), no},
		{"replica set is not captured", all(neverFlushed, inCapture(func(c *evidence.Capture) { c.Epochs = nil })), unknown},
		{"replica set is of unknown age", all(neverFlushed, replicaSet(1, 1, 2)), unknown},
		{"replica set is of unknown age, and has flushed", all(neverFlushed, replicaSet(1, 1, 2), replicaAt(1, 100, 50)), no},
		{"replica moved at the restart", all(neverFlushed, placedBefore(time.Minute)), no},
		{"former member has led since", all(neverFlushed, sequencerIs(2, cluster.GenerationalNodeID{ID: 3, Generation: 2})),
			no},
	} {
		t.Run(row.name, func(t *testing.T) {
			p := modelAfter(t, row.change).Partition(0)
			if want := row.want == yes; p.SnapshotAheadOfLog != want {
				t.Errorf("SnapshotAheadOfLog = %t, want %t", p.SnapshotAheadOfLog, want)
			}
			if want := row.want == unknown; p.IsSnapshotInDoubt != want {
				t.Errorf("IsSnapshotInDoubt = %t, want %t", p.IsSnapshotInDoubt, want)
			}
		})
	}
}

func TestCanReplaceSnapshots_Decisions(t *testing.T) {
	retainsTwo := setting(evidence.SettingSnapshotsRetained, "2", 1)
	for _, row := range []struct {
		name   string
		change change
		want   bool
	}{
		{"outgrown", olderThanRecord, true},
		{"outgrown by one record", all(olderThanRecord, snapshotAt(99)), true},
		{"at the tail", all(olderThanRecord, snapshotAt(100)), false},
		{"beyond the tail", all(olderThanRecord, snapshotAt(101)), false},
		{"beyond the tail, without proof of a restore", snapshotAt(101), false},
		{"sound snapshot at the tail", snapshotAt(100), true},
		{"outgrown, several retained", all(olderThanRecord, retainsTwo), true},
		{"outgrown, repository not captured", neverFlushed, true},
		{"only the oldest of several is known to be outgrown", all(neverFlushed, retainsTwo), false},
		{"outgrown, destinations differ", all(olderThanRecord, destination("s3://other", 3)), false},
		{"outgrown, settings not captured", all(olderThanRecord, noSettings(1, 2, 3)), true},
	} {
		t.Run(row.name, func(t *testing.T) {
			if got := modelAfter(t, row.change).CanReplaceSnapshots(); got != row.want {
				t.Errorf("CanReplaceSnapshots() = %t, want %t", got, row.want)
			}
		})
	}
}
