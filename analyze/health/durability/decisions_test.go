package durability_test

import (
	"slices"
	"testing"
	"time"

	"restate-lint/analyze/health/durability"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// Each row of these tables changes one fact: of the cluster of modelAfter, or of a named state that
// has a row of its own. doc.go and inferences.go give the measurements behind the expected values.

var (
	// recordsLost is a log in which no server has the LSNs 61 to 80.
	recordsLost = all(threeSegments, stored(1, 20, 20, 20))
	// noReplicaStarts has a replica on every worker, and none of them has a store.
	noReplicaStarts = all(replicaAt(1, 0, 0), replicaAt(2, 0, 0), replicaAt(3, 0, 0))
	// foreignSnapshot is a repository whose snapshot belongs to another cluster.
	foreignSnapshot = all(repositoryCaptured,
		inCapture(func(c *evidence.Capture) { c.Repository.Get(0).ClusterName = "other" }))
)

func TestSafety_Decisions(t *testing.T) {
	const safe, undecided, atRisk, lost = durability.Safe, durability.Undecided, durability.AtRisk, durability.Lost
	pending := func(next ...cluster.NodeID) change {
		return inCapture(func(c *evidence.Capture) {
			c.Epochs[0].Next = &snapshots.PartitionConfiguration{ReplicaSet: next}
		})
	}
	byDesign := all(inMode(durability.ReplicaSetOnly), snapshotAt(10), repositoryCaptured, trimmedTo(20),
		replicaSet(1, 1))
	gap := all(trimmedTo(31), repositoryCaptured)
	gone := all(gap, noReplicaStarts)
	openLost := all(threeSegments, trimmedTo(0),
		stored(2, 0, 0), markedAsLost(1, 2), replicaAt(1, 80, 80), replicaAt(2, 80, 20))
	local := ofKind(0, snapshots.Local)
	for _, row := range []struct {
		name       string
		change     change
		want       durability.Safety
		canRebuild durability.Tristate
		keep       nodeIDs
	}{
		{"healthy", unchanged, safe, yes, nil},
		{"leader reports no snapshot", snapshotAt(0), undecided, unknown, nodeIDs{1, 2}},
		{"replica ahead of the log", parked(2, "ahead_of_log"), atRisk, no, nodeIDs{2}},
		{"complete log", trimmedTo(0), safe, yes, nil},
		{"complete log, snapshot ahead of it", all(trimmedTo(0), snapshotAt(500)), atRisk, no, nil},

		{"gap after the snapshot", gap, atRisk, no, nodeIDs{1, 2}},
		{"gap, former replica is draining", all(gap, draining(3)), atRisk, no, nodeIDs{1, 2, 3}},
		{"gap, follower is before it", all(gap, replicaAt(2, 30, 20)), atRisk, no, nodeIDs{1}},
		{"gap, follower is parked", all(gap, parked(2, "other")), atRisk, no, nodeIDs{1}},
		{"gap, replicas not captured", all(gap, noReplicaRows), atRisk, no, nodeIDs{1, 2, 3}},

		{"records gone from all stores", gone, lost, no, nil},
		{"gone, but one replica applied them", all(gone, replicaAt(3, 31, 0)), atRisk, no, nodeIDs{3}},
		{"gone, but one replica flushed them", all(gone, replicaAt(3, 0, 31)), atRisk, no, nodeIDs{3}},
		{"gone, but stores are still opening", all(gone, justStarted), atRisk, no, nodeIDs{1, 2, 3}},
		{"gone, but a replica is parked", all(gone, parked(3, "other")), atRisk, no, nodeIDs{3}},
		{"gone, but a status is outdated", all(gone, reportsStatus(3, cluster.ReplayActive)), atRisk, no, nodeIDs{3}},
		{"gone, but there is a second repository", all(gone, destination("s3://other", 3)), atRisk, no, nil},
		{"gone, but there is a second endpoint", all(gone, twoEndpoints), atRisk, no, nil},
		{"gone, without a repository", all(gone, noRepository), lost, no, nil},
		{"gone, but settings are partly unknown", all(gone, noRepository, noSettings(3)), atRisk, no, nil},
		{"gone, but snapshots are unobserved", all(gone, noRepository, noSettings(1, 2, 3)), undecided, unknown, nil},
		{"gone, but in a repository out of use", all(gone, snapshotAt(31), destination("null", 1, 2, 3)), atRisk, no,
			nil},

		{"log servers lost records", recordsLost, atRisk, no, nodeIDs{1, 2}},
		{"lost records are in the snapshot", all(recordsLost, snapshotAt(80)), safe, yes, nil},
		{"lost records may be in a snapshot", all(recordsLost, snapshotAt(0)), atRisk, unknown, nodeIDs{1, 2}},
		{"open segment lost", openLost, atRisk, unknown, nil},
		{"open segment lost, known records in the snapshot",
			all(openLost, replicaAt(1, 81, 81), snapshotAt(81), repositoryCaptured), atRisk, unknown, nodeIDs{1}},
		{"open segment lost on one member", all(openLost, markedAsLost(1), noServerRows(2, 2)), safe, yes, nil},

		{"trimmed by design", byDesign, safe, no, nodeIDs{1, 2}},
		{"by design, but the mode is balanced", all(byDesign, inMode(durability.Balanced)), atRisk, no, nodeIDs{1, 2}},
		{"by design, follower has not flushed", all(byDesign, replicaAt(2, 100, 19)), atRisk, no, nodeIDs{1, 2}},
		{"by design, pending replica runs", all(byDesign, pending(1, 2)), safe, no, nodeIDs{1, 2}},
		{"by design, pending replica has no store", all(byDesign, pending(1, 3)), atRisk, no, nodeIDs{1, 2}},
		{"by design, current replica is down", all(byDesign, replicaSet(1, 3), pending(1, 3)), safe, no, nodeIDs{1, 2}},
		{"by design, snapshot is defective", all(byDesign, foreignSnapshot), atRisk, no, nodeIDs{1, 2}},
		{"by design, stores are still opening",
			all(byDesign, noReplicaStarts, justStarted), undecided, no, nodeIDs{1, 2, 3}},

		{"local log on its first node", all(local, replicaSet(1, 1)), safe, yes, nil},
		{"local log, placement not captured", local, undecided, yes, nil},
		{"local log, two first replicas", all(local, replicaSet(1, 2, 3)), undecided, yes, nil},
		{"local log, may have moved and returned", all(local, replicaSet(3, 1)), undecided, yes, nil},
		{"local log, first node is no worker", all(local, replicaSet(2, 2), onlyAdmin(1)), undecided, yes, nil},
		{"local log, moved", all(local, replicaSet(2, 2)), atRisk, yes, nodeIDs{1, 2, 3}},
		{"local log, first node removed", all(local, replicaSet(2, 2),
			inNode(1, func(n *snapshots.Node) { n.Removed, n.Roles = true, nil })), atRisk, yes, nodeIDs{1, 2, 3}},
		{"local log, led by another node", all(local, replicaSet(2, 1, 2), inCapture(func(c *evidence.Capture) {
			c.Epochs[0].Leader = &snapshots.Leader{Node: cluster.GenerationalNodeID{ID: 2}}
		})), atRisk, yes, nodeIDs{1, 2, 3}},
		{"local log of a single node", all(singleNode, local), safe, no, nodeIDs{1}},
		{"log in memory, moved", all(ofKind(0, snapshots.InMemory), replicaSet(2, 2)), atRisk, yes, nodeIDs{1, 2, 3}},
	} {
		t.Run(row.name, func(t *testing.T) {
			p := modelAfter(t, row.change).Partition(0)
			if got := p.Safety(); got != row.want {
				t.Errorf("Safety() = %v, want %v", got, row.want)
			}
			if got := p.CanRebuild(); got != row.canRebuild {
				t.Errorf("CanRebuild() = %v, want %v", got, row.canRebuild)
			}
			if got := p.DisksToKeep(); !slices.Equal(got, row.keep) {
				t.Errorf("DisksToKeep() = %v, want %v", got, row.keep)
			}
		})
	}
}

// The archived LSN is only a lower bound, so it takes more to prove that no snapshot covers a gap.
func TestCovered_Decisions(t *testing.T) {
	gap := trimmedTo(50)
	retainsTwo := setting(evidence.SettingSnapshotsRetained, "2", 1)
	uploading := inReplica(1, func(r *replicaRow) { r.IdleDuration, r.DurableLSN = time.Millisecond, 100 })
	thirdReplica := func(state evidence.NodeState) change {
		return all(replicaSet(2, 1, 2, 3), inCapture(func(c *evidence.Capture) {
			c.Live.Nodes = []evidence.NodeStatus{{ID: 1, State: evidence.Alive}, {ID: 3, State: state}}
		}))
	}
	noLeader := inReplica(1, func(r *replicaRow) { r.EffectiveMode = cluster.Follower })
	emptyRepository := inCapture(func(c *evidence.Capture) {
		c.Origin.OtherKinds = append(c.Origin.OtherKinds, documents.SnapshotRepository)
	})
	for _, row := range []struct {
		name   string
		change change
		want   durability.Tristate
	}{
		{"healthy", unchanged, yes},
		{"repository captured", repositoryCaptured, yes},
		{"repository emptied", emptyRepository, no},
		{"snapshot of another cluster", foreignSnapshot, no},
		{"snapshot ahead of the log", snapshotAt(500), no},
		{"destination removed", destination("null", 1, 2, 3), no},
		{"destination removed where known", all(destination("null", 1, 2), noSettings(3)), unknown},
		{"other destination on a worker", destination("s3://other", 3), no},
		{"other destination on an admin node", all(destination("s3://other", 3), onlyAdmin(3)), yes},
		{"only a draining worker has a destination", all(destination("null", 2, 3), draining(1)), no},
		{"only draining workers kept the destination", all(destination("null", 1), draining(2), draining(3)), no},
		{"two endpoints", twoEndpoints, unknown},
		{"two endpoints, but not S3", all(twoEndpoints, destination("gs://bucket", 1, 2, 3)), yes},
		{"two endpoints, replica is stuck", all(twoEndpoints, replicaAt(3, 0, 0)), no},
		{"two endpoints, replica is opening", all(twoEndpoints, replicaAt(3, 0, 0), justStarted), unknown},
		{"two endpoints, replica is parked", all(twoEndpoints, replicaAt(3, 0, 0), parked(3, "other")), unknown},

		{"gap after the snapshot", gap, no},
		{"gap, follower flushed up to it", all(gap, replicaAt(2, 100, 50)), unknown},
		{"gap, follower is parked", all(gap, parked(2, "other")), unknown},
		{"gap, follower is opening", all(gap, replicaAt(2, 0, 0), justStarted), unknown},
		{"gap, status from before the trim", all(gap, replicaAt(2, 49, 20), reportsStatus(2, cluster.ReplayActive)),
			unknown},
		{"gap, status from the trim", all(gap, replicaAt(2, 50, 20), reportsStatus(2, cluster.ReplayActive)), no},
		{"gap, two snapshots retained", all(gap, retainsTwo), unknown},
		{"gap, two retained, repository captured", all(gap, retainsTwo, repositoryCaptured), no},
		{"gap, retention of a worker unknown", all(gap, noSettings(3)), unknown},
		{"gap, leader may be uploading", all(gap, uploading), unknown},
		{"gap, leader was sampled later",
			all(gap, uploading, inReplica(1, func(r *replicaRow) { r.SampledLSN = 100 })), no},
		{"gap, no leader", all(gap, thirdReplica(evidence.Dead), noLeader), unknown},
		{"gap, no leader, and no worker is out of sight", all(gap, noLeader), no},
		{"gap, live replica did not report", all(gap, thirdReplica(evidence.Alive)), unknown},
		{"gap, dead replica did not report", all(gap, thirdReplica(evidence.Dead)), no},
		{"gap, its leader has no replica now", all(gap, threeSegments, sequencedBy(1, 3)), unknown},
		{"gap, its segment left the chain", all(threeSegments, trimmedTo(40)), unknown},
		{"gap, ends where a segment begins", all(threeSegments, trimmedTo(41)), no},
		{"gap, log is sealed", all(gap, threeSegments, ofKind(1, snapshots.SealMarker)), no},
		{"gap, single node did not report", all(singleNode, noReplicaRows), unknown},
		{"gap, last worker of several", all(gap, sequencedBy(0, 3), onlyAdmin(2), onlyAdmin(3)), unknown},
	} {
		t.Run(row.name, func(t *testing.T) {
			if got := modelAfter(t, row.change).Partition(0).Trimmed.Covered; got != row.want {
				t.Errorf("Trimmed.Covered = %v, want %v", got, row.want)
			}
		})
	}
}

// A snapshot beyond the tail proves a restore, unless the log may have grown since it was read.
func TestSnapshotAheadOfLog_Decisions(t *testing.T) {
	near, far := snapshotAt(200), snapshotAt(201)
	idle := inReplica(1, func(r *replicaRow) { r.IdleDuration = 10 * time.Second })
	aged := func(age time.Duration) change {
		return all(repositoryCaptured,
			inCapture(func(c *evidence.Capture) { c.Live.Time = c.Repository.Get(0).CreatedAt.Add(age) }))
	}
	beginsAt := func(lsn cluster.LSN) change {
		return all(noServerRows(0, 1, 2, 3), inSegment(0, func(s *snapshots.Segment) { s.BaseLSN = lsn }))
	}
	for _, row := range []struct {
		name   string
		change change
		want   bool
	}{
		{"at the tail of an idle log", all(snapshotAt(100), idle, aged(time.Hour)), false},
		{"near the tail", near, false},
		{"near, log is idle", all(near, idle), true},
		{"near, idle leader is behind", all(near, idle, inReplica(1, func(r *replicaRow) { r.LastAppliedLSN = 99 })),
			false},
		{"near, idle leader moved on", all(near, idle, inReplica(1, func(r *replicaRow) { r.SampledLSN = 100 })),
			false},
		{"near, reported before the tail", all(near, inReplica(1, func(r *replicaRow) { r.EarlierArchivedLSN = 101 })),
			true},
		{"near, a minute old", all(near, aged(time.Minute)), false},
		{"near, two minutes old", all(near, aged(2*time.Minute)), true},
		{"near, of unknown age", all(near, aged(0),
			inCapture(func(c *evidence.Capture) { c.Repository.Get(0).CreatedAt = time.Time{} })), false},
		{"far beyond the tail", far, true},
		{"far, but sampled", all(far, inReplica(1, func(r *replicaRow) { r.SampledLSN = 201 })), false},
		{"far, but stored", all(far, stored(0, 201, 100)), false},
		{"far, local log", all(far, ofKind(0, snapshots.Local)), true},
		{"far, another sequencer", all(far, sequencedBy(0, 2)), false},
		{"far, leader is starting", all(far, reportsStatus(1, cluster.ReplayStarting)), false},
		{"far, leader applied one record of the segment", all(far, beginsAt(100)), true},
		{"far, leader applied no record of the segment", all(far, beginsAt(101)), false},
	} {
		t.Run(row.name, func(t *testing.T) {
			if got := modelAfter(t, row.change).Partition(0).SnapshotAheadOfLog; got != row.want {
				t.Errorf("SnapshotAheadOfLog = %t, want %t", got, row.want)
			}
		})
	}
}

func TestMissing_Decisions(t *testing.T) {
	unsealed := inServerRows(1, func(r *serverRow) { r.Sealed = false }, 3)
	for _, row := range []struct {
		name        string
		change      change
		first, last cluster.LSN
		unflushed   nodeIDs
	}{
		{"no server has the end of a segment", unchanged, 61, 80, nodeIDs{2}},
		{"one server has all", stored(1, 20, 40, 20), 0, 0, nil},
		{"one server lacks only the last", stored(1, 20, 39, 20), 80, 80, nodeIDs{2}},
		{"an older segment is short too", stored(0, 35, 35, 35), 36, 80, nodeIDs{2}},
		{"a server did not report", noServerRows(1, 3), 0, 0, nil},
		{"a server reports no tail", inServerRows(1, func(r *serverRow) { r.LocalTail = 0 }, 3), 0, 0, nil},
		{"a server is marked as lost", markedAsLost(3), 61, 80, nodeIDs{2}},
		{"all servers are marked as lost", markedAsLost(1, 2, 3), 31, 100, nodeIDs{1, 2}},
		{"a server missed the seal", unsealed, 61, 80, nodeIDs{2}},
		{"rows predate the next segment", noServerRows(2, 1, 2, 3), 61, 80, nodeIDs{2}},
		{"rows predate the seal", all(unsealed, noServerRows(2, 1, 2, 3)), 0, 0, nil},
		{"the snapshot has the first", snapshotAt(61), 62, 80, nodeIDs{2}},
		{"an unreadable snapshot has all", all(snapshotAt(80), destination("null", 3)), 61, 80, nodeIDs{2}},
		{"the records are trimmed", trimmedTo(80), 0, 0, nil},
	} {
		t.Run(row.name, func(t *testing.T) {
			var got durability.Hole
			if missing := modelAfter(t, recordsLost, row.change).Partition(0).Missing; missing != nil {
				got = *missing
			}
			if want := (durability.Range{First: row.first, Last: row.last}); got.Range != want {
				t.Errorf("Missing.Range = %v, want %v", got.Range, want)
			}
			if !slices.Equal(got.Unflushed, row.unflushed) {
				t.Errorf("Missing.Unflushed = %v, want %v", got.Unflushed, row.unflushed)
			}
		})
	}
}

// The log servers have lost the LSNs 91 to 100 of the open segment, which both replicas have applied.
func TestLastCopies_Decisions(t *testing.T) {
	endLost := all(threeSegments, stored(2, 10, 10, 10),
		inServerRows(2, func(r *serverRow) { r.Sealed, r.GlobalTail = true, 21 }, 1, 2, 3))
	leaderLacks := replicaAt(1, 90, 80)
	for _, row := range []struct {
		name                   string
		change                 change
		want                   nodeIDs
		isStranded, needsFlush bool
	}{
		{"healthy", threeSegments, nil, false, false},
		{"the end of the log is lost", endLost, nodeIDs{1, 2}, false, false},
		{"lost, without a repository", all(endLost, noRepository, trimmedTo(0)), nodeIDs{1, 2}, false, true},
		{"lost, and only the follower has it", all(endLost, leaderLacks), nodeIDs{2}, true, true},
		{"only the follower has it, on disk", all(endLost, leaderLacks, replicaAt(2, 100, 100)), nodeIDs{2}, true, false},
		{"lost, but in the snapshot", all(endLost, snapshotAt(100)), nil, false, false},
		{"lost, but a server did not report", all(endLost, noServerRows(2, 3)), nil, false, false},
		{"the servers may still be storing it",
			all(endLost, inServerRows(2, func(r *serverRow) { r.Sealed = false }, 3)), nil, false, false},
		{"the replicas are in a segment that the chain lacks",
			all(threeSegments, replicaAt(1, 120, 80), inServerRows(2, func(r *serverRow) { r.Sealed = true }, 1, 2, 3)), nil, false, false},
		{"a sealed segment lacks records", recordsLost, nil, false, false},
		{"sealed, without a repository", all(recordsLost, noRepository, trimmedTo(0)), nil, false, true},
	} {
		t.Run(row.name, func(t *testing.T) {
			partition := modelAfter(t, row.change).Partition(0)
			if got := partition.LastCopies(); !slices.Equal(got, row.want) {
				t.Errorf("LastCopies() = %v, want %v", got, row.want)
			}
			if got := partition.IsStranded(); got != row.isStranded {
				t.Errorf("IsStranded() = %t, want %t", got, row.isStranded)
			}
			if got := partition.NeedsFlush(); got != row.needsFlush {
				t.Errorf("NeedsFlush() = %t, want %t", got, row.needsFlush)
			}
		})
	}
}

// The replica starts on N3.
func TestStartOn_Decisions(t *testing.T) {
	fromLog := func(possible durability.Tristate, after cluster.LSN) durability.Start {
		return durability.Start{Possible: possible, ReplayAfter: after}
	}
	fromSnapshot := func(possible durability.Tristate, after cluster.LSN) durability.Start {
		return durability.Start{Possible: possible, NeedsSnapshot: true, ReplayAfter: after}
	}
	at := func(applied int) change { return replicaAt(3, applied, 0) }
	local := all(threeSegments, ofKind(1, snapshots.Local))
	peersAt := func(applied int) change { return all(replicaAt(1, applied, 0), replicaAt(2, applied, 0)) }
	for _, row := range []struct {
		name   string
		change change
		want   durability.Start
	}{
		{"no store", unchanged, fromSnapshot(yes, 30)},
		{"no repository on the node", destination("null", 3), fromSnapshot(no, 30)},
		{"other repository on the node", destination("s3://other", 3), fromSnapshot(no, 30)},
		{"other repository on a peer", destination("s3://other", 2), fromSnapshot(yes, 30)},
		{"complete log", trimmedTo(0), fromLog(yes, 30)},
		{"complete log, snapshot ahead of it", all(trimmedTo(0), snapshotAt(500)), fromLog(no, 500)},
		{"gap after the snapshot", trimmedTo(50), fromSnapshot(no, 50)},
		{"store is stuck without a repository", all(noRepository, at(0)), fromSnapshot(no, 30)},
		{"store is opening without a repository", all(noRepository, at(0), justStarted), fromSnapshot(unknown, 30)},

		{"replica is active", at(100), fromLog(yes, 100)},
		{"replica is parked", all(at(100), parked(3, "ahead_of_log")), fromLog(no, 0)},
		{"replica is at the trim point", at(30), fromLog(yes, 30)},
		{"replica is behind the trim point", at(29), fromSnapshot(yes, 30)},
		{"replica's status predates the trim", all(at(29), reportsStatus(3, cluster.ReplayActive)), fromLog(yes, 30)},
		{"replica is starting", all(at(50), reportsStatus(3, cluster.ReplayStarting)), fromSnapshot(yes, 30)},
		{"replica is past lost records", all(recordsLost, at(80)), fromLog(yes, 80)},
		{"replica is before lost records", all(recordsLost, at(79)), fromLog(no, 79)},

		{"local segment read by the node", all(local, at(80)), fromLog(yes, 80)},
		{"local segment read by a peer", all(local, at(50), peersAt(80)), fromLog(no, 50)},
		{"local segment read by no node", all(local, at(50), peersAt(79)), fromLog(unknown, 50)},
		{"local segment of the only worker", all(local, at(50), onlyAdmin(1), onlyAdmin(2)), fromLog(yes, 50)},
		{"local segment of one of two workers", all(local, at(50), onlyAdmin(2)), fromLog(no, 50)},
		{"local segment may be in a snapshot", local, fromSnapshot(unknown, 30)},
		{"local segment is in no snapshot", all(local, repositoryCaptured), fromSnapshot(no, 30)},
		{"local segment is in the snapshot", all(local, snapshotAt(80)), fromSnapshot(yes, 80)},
	} {
		t.Run(row.name, func(t *testing.T) {
			if got := modelAfter(t, row.change).Partition(0).StartOn(3); got != row.want {
				t.Errorf("StartOn(N3) = %+v, want %+v", got, row.want)
			}
		})
	}
}

func TestIsActiveOn_Decisions(t *testing.T) {
	for name, row := range map[string]struct {
		change change
		want   bool
	}{
		"active":       {unchanged, true},
		"catching up":  {replicaAt(2, 99, 20), false},
		"parked":       {parked(2, "ahead_of_log"), false},
		"not reported": {noReplicaRows, false},
		"foreign disk": {namesSequencer(0, 3, 2), false},
	} {
		t.Run(name, func(t *testing.T) {
			if got := modelAfter(t, row.change).Partition(0).IsActiveOn(2); got != row.want {
				t.Errorf("IsActiveOn(N2) = %t, want %t", got, row.want)
			}
		})
	}
}

func TestNeededSegments_Decisions(t *testing.T) {
	for _, row := range []struct {
		name   string
		change change
		want   []int
	}{
		{"snapshot at the end of the first segment", unchanged, []int{1, 2}},
		{"snapshot one record earlier", snapshotAt(39), []int{0, 1, 2}},
		{"snapshot at the tail", snapshotAt(100), []int{2}},
		{"a worker cannot read the snapshot", destination("null", 3), []int{0, 1, 2}},
		{"a worker may not read the snapshot", twoEndpoints, []int{0, 1, 2}},
		{"trimmed beyond the snapshot", inCapture(func(c *evidence.Capture) { c.Logs.Get(0).TrimPoint.LSN = 80 }),
			[]int{2}},
		{"empty segment", inSegment(1, func(s *snapshots.Segment) { s.BaseLSN = 81 }), []int{0, 2}},
		{"local segment", ofKind(1, snapshots.Local), []int{1, 2}},
		{"segment in memory", ofKind(1, snapshots.InMemory), []int{2}},
	} {
		t.Run(row.name, func(t *testing.T) {
			p := modelAfter(t, threeSegments, snapshotAt(40), row.change).Partition(0)
			if got := slices.Collect(p.NeededSegments()); !slices.Equal(got, row.want) {
				t.Errorf("NeededSegments() = %v, want %v", got, row.want)
			}
		})
	}
}

// Each record has two copies.
func TestCanReadLog_Decisions(t *testing.T) {
	for _, row := range []struct {
		name   string
		change change
		up     nodeIDs
		want   durability.Tristate
	}{
		{"two of three are up", unchanged, nodeIDs{1, 2}, yes},
		{"one is up", unchanged, nodeIDs{2}, unknown},
		{"none is up", unchanged, nil, no},
		{"no member of a sealed segment is up", stored(1, 40, 40), nodeIDs{3}, no},
		{"one of the two lost its data", markedAsLost(2), nodeIDs{1, 2}, unknown},
		{"the only one lost its data", markedAsLost(2), nodeIDs{2}, no},
		{"the only one lacks the role", onlyAdmin(2), nodeIDs{2}, no},
		{"local segment, all workers are up", ofKind(1, snapshots.Local), nodeIDs{1, 2, 3}, yes},
		{"local segment, a worker is down", ofKind(1, snapshots.Local), nodeIDs{1, 2}, unknown},
	} {
		t.Run(row.name, func(t *testing.T) {
			isUp := func(id cluster.NodeID) bool { return slices.Contains(row.up, id) }
			if got := modelAfter(t, threeSegments, row.change).Partition(0).CanReadLog(isUp); got != row.want {
				t.Errorf("CanReadLog(%v are up) = %v, want %v", row.up, got, row.want)
			}
		})
	}
}

func TestMayHaveNoCopy_Decisions(t *testing.T) {
	for name, row := range map[string]struct {
		change               change
		mayLack, mayHaveNone bool
	}{
		"healthy":     {change: unchanged},
		"one lost":    {change: markedAsLost(2), mayLack: true},
		"two lost":    {change: markedAsLost(2, 3), mayLack: true, mayHaveNone: true},
		"one foreign": {change: namesSequencer(0, 3, 2), mayLack: true},
		"one foreign, one lost": {
			change: all(namesSequencer(0, 3, 2), markedAsLost(3)), mayLack: true, mayHaveNone: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			model := modelAfter(t, row.change)
			open := model.Partition(0).Log.Tail()
			if got := model.MayLackCopies(open); got != row.mayLack {
				t.Errorf("MayLackCopies(open segment) = %t, want %t", got, row.mayLack)
			}
			if got := durability.MayHaveNoCopy(open, model.Members(open)); got != row.mayHaveNone {
				t.Errorf("MayHaveNoCopy(open segment) = %t, want %t", got, row.mayHaveNone)
			}
		})
	}
}

func TestMode_Decisions(t *testing.T) {
	onN2 := func(mode durability.Mode) change {
		other := healthyGroundTruth(3, mode, true).capture(t).Live.SettingsOf(evidence.SettingDurabilityMode)[1]
		return inCapture(func(c *evidence.Capture) { *c.Live.SettingsOf(other.Key)[1] = *other })
	}
	twoReplicas := inCapture(func(c *evidence.Capture) { c.Partitions.Replication = cluster.Replication{Node: 2} })
	for name, row := range map[string]struct {
		change change
		want   durability.Mode
	}{
		"default of three workers":    {inMode(""), durability.Balanced},
		"default of one worker":       {singleNode, durability.ReplicaSetOnly},
		"one worker for two replicas": {all(singleNode, twoReplicas), durability.Balanced},
		"one worker trims farther":    {onN2(durability.ReplicaSetOnly), durability.ReplicaSetOnly},
		"one worker does not trim":    {onN2(durability.NoTrimming), durability.Balanced},
	} {
		t.Run(name, func(t *testing.T) {
			if got := modelAfter(t, row.change).Mode; got != row.want {
				t.Errorf("Mode = %s, want %s", got, row.want)
			}
		})
	}
}

func TestSegmentWith_FindsOnlyStoredRecords(t *testing.T) {
	p := modelAfter(t, threeSegments).Partition(0)
	chain := p.Log.Segments
	for lsn, want := range map[cluster.LSN]*snapshots.Segment{
		30: nil, 31: &chain[0], 41: &chain[1], 100: &chain[2], 101: nil,
	} {
		if got := p.SegmentWith(lsn); got != want {
			t.Errorf("SegmentWith(%d) = %+v, want %+v", lsn, got, want)
		}
	}
}
