package durability_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/health/durability"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// namesSequencer makes nodes report the first generation of sequencer for a segment.
func namesSequencer(index cluster.SegmentIndex, sequencer cluster.NodeID, nodes ...cluster.NodeID) change {
	id := cluster.GenerationalNodeID{ID: sequencer, Generation: 1}
	return inServerRows(index, func(r *serverRow) { r.Sequencer = id }, nodes...)
}

func neverRestarted(node cluster.NodeID) change {
	first := func(r *serverRow) { r.Node.Generation = 1 }
	return all(inServerRows(0, first, node), inServerRows(1, first, node), inServerRows(2, first, node))
}

// N1 sequenced three segments with two copies of each record, and all nodes have restarted since.
func TestLogStores_Decisions(t *testing.T) {
	const emptied, short, suspected = cluster.EmptiedDisk, cluster.ShortTail, cluster.NoRecords
	const foreign = cluster.ForeignDisk
	type defects = map[cluster.NodeID]cluster.Defect
	copies := func(count uint8) change {
		set := func(s *snapshots.Segment) { s.Placement.Replication = cluster.Replication{Node: count} }
		return all(inSegment(0, set), inSegment(1, set))
	}
	noTail := func(r *serverRow) { r.LocalTail = 0 }
	notSealed := func(r *serverRow) { r.Sealed = false }
	truncated := stored(1, 23, 40, 40)
	empty := all(stored(0, 40, 40, 0), stored(1, 40, 40, 0))
	silent := all(noServerRows(0, 3), noServerRows(1, 3), neverRestarted(3))
	oneCopy := stored(1, 40, 39, 39)
	for _, row := range []struct {
		name   string
		change change
		want   defects // in the second segment
	}{
		{"healthy", unchanged, nil},
		{"sequencer lags by 16 records", stored(1, 24, 40, 40), nil},
		{"sequencer lacks 17 records", truncated, defects{1: short}},
		{"sequencer lacks them without a restart", all(truncated, neverRestarted(1)), nil},
		{"sequencer rejects writes", all(truncated, inServerRows(1, func(r *serverRow) { r.RejectsWrites = true }, 1)),
			nil},
		{"sequencer reports no tail", inServerRows(1, noTail, 1), nil},
		{"sequencer forgot the global tail too",
			all(truncated, inServerRows(1, func(r *serverRow) { r.GlobalTail = 1 }, 1)), defects{1: short}},
		{"sequencer is no member",
			all(truncated, inSegment(1, func(s *snapshots.Segment) { s.Placement.Nodeset = nodeIDs{2, 3} })), nil},

		{"member missed one segment", all(noServerRows(0, 1, 2, 3), neverRestarted(3), stored(1, 40, 40, 0)), nil},
		{"member is empty", empty, defects{3: suspected}},
		{"empty, both peers were always up", all(empty, neverRestarted(2)), nil},
		{"empty, the peer has run since it sequenced", all(empty, neverRestarted(1), inSegment(0,
			func(s *snapshots.Segment) { s.Sequencer = cluster.GenerationalNodeID{ID: 2, Generation: 2} })), nil},
		{"empty, with one copy of each record", all(empty, copies(1), noServerRows(1, 1)), nil},
		{"empty, although it sequenced", all(empty, sequencedBy(0, 3), neverRestarted(3)), defects{3: emptied}},
		{"empty, and a peer is short", all(empty, stored(0, 40, 39, 0)), defects{3: emptied}},
		{"two members are empty", all(stored(0, 40, 0, 0), stored(1, 40, 0, 0)), defects{2: short, 3: short}},

		{"member is silent about old segments", silent, defects{3: suspected}},
		{"silent after a restart", all(noServerRows(0, 3), noServerRows(1, 3)), nil},
		{"silent about its own segment", all(silent, sequencedBy(0, 3)), nil},
		{"silent before the seal", all(silent, inServerRows(1, notSealed, 1, 2)), nil},
		{"silent in a partial table",
			all(silent,
				inCapture(func(c *evidence.Capture) { c.Document(documents.LiveLoglets).Complete = false })), nil},

		{"last record has two copies", stored(1, 40, 40, 39), nil},
		{"last record has one copy", oneCopy, defects{2: short, 3: short}},
		{"one copy, a member did not report", all(oneCopy, noServerRows(1, 3)), nil},
		{"one copy, a member reports no tail", all(oneCopy, inServerRows(1, noTail, 3)), nil},
		{"one copy, rows predate the next segment", all(oneCopy, noServerRows(2, 1, 2, 3)), nil},
		{"one copy, trimmed", all(oneCopy, inCapture(func(c *evidence.Capture) { c.Logs.Get(0).TrimPoint.LSN = 80 })),
			nil},
		{"one copy, replication never satisfiable", all(oneCopy, copies(4)), nil},
		{"one copy, the sequencer lost its own", stored(1, 0, 39, 40), defects{1: short}},
		{"one copy, beside a foreign disk", all(oneCopy, namesSequencer(0, 2, 1)), defects{1: foreign}},

		{"members name the sequencer", namesSequencer(1, 1, 1, 2, 3), nil},
		{"one member names another", namesSequencer(1, 2, 3), defects{3: foreign}},
		{"one member names another, and the segment none", all(namesSequencer(1, 2, 3),
			inSegment(1, func(s *snapshots.Segment) { s.Sequencer = cluster.GenerationalNodeID{} })), nil},
		{"members agree on another", namesSequencer(1, 2, 2, 3), nil},
		{"members name two others", all(namesSequencer(1, 2, 2), namesSequencer(1, 3, 3)),
			defects{2: foreign, 3: foreign}},
	} {
		t.Run(row.name, func(t *testing.T) {
			model := modelAfter(t, threeSegments, trimmedTo(0), row.change)
			got := make(defects)
			for _, member := range model.Members(&model.Partition(0).Log.Segments[1]) {
				if member.Defect != 0 {
					got[member.Node] = member.Defect
				}
			}
			if !maps.Equal(got, row.want) {
				t.Errorf("the defects of the members are %v, want %v", got, row.want)
			}
			stores := model.LogStores
			listed := len(stores.Damaged) + len(stores.PossiblyEmptied) + len(model.Foreign.Nodes) + len(stores.Short)
			if listed != len(row.want) {
				t.Errorf("LogStores lists %d defects, want %d: %+v", listed, len(row.want), stores)
			}
		})
	}
}

// N1 sequenced the second segment before its restart, and lacks its last 30 records.
func TestLaggingSequencer_Decisions(t *testing.T) {
	behind, peersStayedUp := stored(1, 10, 40, 40), all(neverRestarted(2), neverRestarted(3))
	oneCopy := inSegment(1, func(s *snapshots.Segment) { s.Placement.Replication = cluster.Replication{Node: 1} })
	knowsSegment := namesSequencer(1, 1, 1)
	// N3 has run since it sequenced the second segment, but may have been down during the first.
	behindInBoth := all(neverRestarted(2), stored(0, 10, 40, 40), sequencedBy(0, 2), stored(1, 40, 40, 40),
		inSegment(1, func(s *snapshots.Segment) { s.Sequencer = cluster.GenerationalNodeID{ID: 3, Generation: 2} }),
		func(truth *groundTruth) {
			truth.segments[2] = segment{base: 81, end: 121, sequencer: 1, stored: map[int]int{1: 10, 2: 40, 3: 40}}
			truth.segments = append(truth.segments, segment{base: 121, end: 121, sequencer: 2, stored: map[int]int{1: 0, 2: 0}})
		})
	behindInOpen := inServerRows(2, func(r *serverRow) { r.LocalTail, r.GlobalTail = 1, 21 }, 1)
	const cleared, mayHaveLagged, lost = "cleared", "may have lagged", "lost"
	for _, row := range []struct {
		name   string
		change change
		want   string
	}{
		{"both peers stayed up", peersStayedUp, cleared},
		{"it has only an earlier segment", all(peersStayedUp, stored(1, 0, 40, 40)), cleared},
		{"it knows only the start of the segment", all(peersStayedUp, noServerRows(0, 1), knowsSegment), cleared},
		{"one peer stayed up, and one copy is enough", all(neverRestarted(2), oneCopy), cleared},
		{"one peer has restarted", neverRestarted(2), mayHaveLagged},
		{"one peer did not report", all(peersStayedUp, noServerRows(1, 3)), mayHaveLagged},
		{"one peer lacks the last record", all(peersStayedUp, stored(1, 10, 40, 39)), mayHaveLagged},
		{"it is behind in its open segment too", all(peersStayedUp, behindInOpen), mayHaveLagged},
		{"it has a backlog in a peer's open segment", all(peersStayedUp, behindInOpen, sequencedBy(2, 2)), cleared},
		{"a peer's segment lacks the proof", behindInBoth, mayHaveLagged},
		{"a peer's segment lacks nothing", all(behindInBoth, stored(0, 40, 40, 40)), cleared},
		{"it has no sign of its old disk", all(peersStayedUp, noServerRows(0, 1), stored(1, 0, 40, 40)), mayHaveLagged},
		{"it lacks the first records of the log", all(peersStayedUp, stored(0, 0, 40, 40), stored(1, 0, 40, 40)), lost},
	} {
		t.Run(row.name, func(t *testing.T) {
			stores, got := modelAfter(t, threeSegments, trimmedTo(0), behind, row.change).LogStores, cleared
			if stores.MayHaveLagged(1) {
				got = mayHaveLagged
			} else if stores.Damaged[1] != nil {
				got = lost
			}
			if got != row.want {
				t.Errorf("N1 is %q, want %q: %+v", got, row.want, stores)
			}
		})
	}
}

// N3 lacks two of three sealed segments. Only a record that is older than both clears it.
func TestPossiblyEmptied_Decisions(t *testing.T) {
	fourSegments := all(threeSegments, trimmedTo(0), func(truth *groundTruth) {
		truth.segments = append(truth.segments,
			segment{base: 101, end: 101, sequencer: 1, stored: map[int]int{1: 0, 2: 0}})
	})
	hasOldest := all(stored(1, 40, 40, 0), stored(2, 20, 20, 0))
	for name, row := range map[string]struct {
		change change
		want   bool
	}{
		"has the oldest":      {hasOldest, false},
		"may have the oldest": {all(hasOldest, noServerRows(0, 3)), false},
		"has a trimmed segment": {all(hasOldest,
			inCapture(func(c *evidence.Capture) { c.Logs.Get(0).TrimPoint.LSN = 40 })), false},
		"has the newest": {all(stored(0, 40, 40, 0), stored(1, 40, 40, 0)), true},
	} {
		t.Run(name, func(t *testing.T) {
			if got := modelAfter(t, fourSegments, row.change).LogStores.PossiblyEmptied[3] != nil; got != row.want {
				t.Errorf("N3 is possibly emptied: %t, want %t", got, row.want)
			}
		})
	}
}

// Each word describes a log, with a letter for each sealed segment: see captureOfChains.
func TestAgeOfRecords_Decisions(t *testing.T) {
	const emptied, suspected = cluster.EmptiedDisk, cluster.NoRecords
	for _, row := range []struct {
		name, logs string
		want       cluster.Defect
	}{
		{"has the first records of a log", "e e R", 0},
		{"has records after an unreported segment", "e e ?R", suspected},
		{"has records of a log that it joined later", "e e -R", suspected},
		{"has records of a trimmed log", "e e tR", suspected},
		{"has records of all logs but an untrimmed one", "ee tR tR", suspected},
		{"has records from before a downtime", "te te tRe", 0},
		{"was down after records of an unknown age", "e e ?Re", suspected},
		{"lacks only one of its oldest segments", "e ?e ?R", 0},
		{"lacks only recent segments, and sequenced one", "?e ?s ?R", 0},
		{"lacks short segments that it sequenced", "s s", emptied},
		{"lacks them, and has records of an unknown age", "s s ?R", suspected},
		{"lacks the end of a segment, like a peer", "e p ?R", emptied},
	} {
		t.Run(row.name, func(t *testing.T) {
			capture := captureOfChains(t, strings.Fields(row.logs))
			model := durability.New(capture, func(cluster.PartitionID, cluster.NodeID) bool { return false })
			chain := capture.Logs.Get(0).Segments
			if got := model.Members(&chain[len(chain)-2])[2].Defect; got != row.want {
				t.Errorf("the defect of N3 is %v, want %v", got, row.want)
			}
		})
	}
}

// captureOfChains returns a capture of three restarted log servers. Each log has an open segment,
// and before it a sealed one for each letter, which says what N3 has of it:
//
//	R  all records
//	e  no record
//	s  no record, although N3 sequenced the few that there are
//	p  no record, and N2 lacks the last
//	?  no row
//	-  nothing, because N3 is no member
//	t  nothing, because the segment is trimmed
func captureOfChains(t *testing.T, logs []string) *evidence.Capture {
	t.Helper()
	truth := healthyGroundTruth(3, durability.Balanced, true)
	truth.trimPoint = 0
	var chains [][]segment
	for _, letters := range logs {
		var chain []segment
		base := 1
		for _, letter := range letters + "R" {
			s := segment{base: base, end: base + 40, sequencer: 1, stored: map[int]int{1: 40, 2: 40, 3: 0}}
			switch letter {
			case 'R':
				s.stored[3] = 40
			case 's':
				s.end, s.sequencer, s.stored[1], s.stored[2] = base+5, 3, 5, 5
			case 'p':
				s.stored[2]--
			case '?':
				s.unreported = 3
			case '-':
				delete(s.stored, 3)
			}
			if letter != 't' {
				chain = append(chain, s)
			}
			base = s.end
		}
		chains = append(chains, chain)
	}
	truth.segments, truth.otherLogs = chains[0], chains[1:]
	return truth.capture(t)
}

func TestLogStores_RestoredServerStillKnowsTheSequencer(t *testing.T) {
	for isRestored, knowledge := range map[bool]change{false: unchanged, true: namesSequencer(0, 1, 1)} {
		t.Run(fmt.Sprintf("restored=%t", isRestored), func(t *testing.T) {
			stores := modelAfter(t, stored(0, 50, 100, 100), knowledge).LogStores
			if stores.Damaged[1] == nil {
				t.Errorf("Damaged = %v, want N1 among them", stores.Damaged)
			}
			if got := stores.Restored[1]; got != isRestored {
				t.Errorf("Restored[N1] = %t, want %t", got, isRestored)
			}
		})
	}
}

func TestDisputed_Decisions(t *testing.T) {
	dispute := namesSequencer(1, 2, 2, 3)
	for name, row := range map[string]struct {
		change change
		want   nodeIDs
	}{
		"members agree with the metadata": {namesSequencer(1, 1, 2, 3), nil},
		"members agree on another":        {dispute, nodeIDs{2, 3}},
		"one of them is foreign":          {all(dispute, namesSequencer(0, 2, 2)), nodeIDs{2, 3}},
		"both are foreign":                {all(dispute, namesSequencer(0, 2, 2), namesSequencer(0, 3, 3)), nil},
	} {
		t.Run(name, func(t *testing.T) {
			var got nodeIDs
			for _, disputed := range modelAfter(t, threeSegments, row.change).LogStores.Disputed {
				got = append(got, disputed.Members...)
			}
			if !slices.Equal(got, row.want) {
				t.Errorf("the members that dispute a sequencer are %v, want %v", got, row.want)
			}
		})
	}
}

// The second segment needs two zones. N1 and N3 are in one zone, and N2 is in another.
func TestLocationMayExplain_Decisions(t *testing.T) {
	inZone := func(id cluster.NodeID, zone string) change {
		location, err := cluster.ParseLocation("eu." + zone)
		if err != nil {
			t.Fatal(err)
		}
		return inNode(id, func(n *snapshots.Node) { n.Location = location })
	}
	zoned := all(threeSegments, trimmedTo(0), inZone(1, "a"), inZone(2, "b"), inZone(3, "a"),
		inSegment(1, func(s *snapshots.Segment) { s.Placement.Replication = cluster.Replication{Zone: 2} }))
	for name, row := range map[string]struct {
		change change
		want   bool
	}{
		"two nodes of one zone have the record": {stored(1, 40, 39, 40), true},
		"two zones have it":                     {stored(1, 40, 40, 39), false},
		"one node has it":                       {stored(1, 40, 39, 39), false},
		"another record is on one node":         {all(stored(1, 40, 39, 40), stored(0, 40, 39, 39)), false},
		"N2 was emptied":                        {all(stored(1, 40, 0, 40), stored(0, 40, 0, 40)), false},
	} {
		t.Run(name, func(t *testing.T) {
			if got := modelAfter(t, zoned, row.change).LogStores.LocationMayExplain(2); got != row.want {
				t.Errorf("LocationMayExplain(N2) = %t, want %t", got, row.want)
			}
		})
	}
}
