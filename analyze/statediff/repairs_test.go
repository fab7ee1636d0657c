package statediff

import (
	"fmt"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// onPartitions adds an error of the given rule about the partitions 0 to last.
func onPartitions(rule string, last uint32) edit {
	f := &lint.Finding{Rule: rule, Severity: lint.Error, Title: "Title"}
	f.Affected = lint.NewSet(lint.PartitionUnit, lint.Range{Last: last, Severity: lint.Error})
	analyze.AssignFingerprints(f)
	return func(state *State) { state.Findings = append(state.Findings, RecordOf(f)) }
}

func counter(partition cluster.PartitionID, name string, lsn uint64) edit {
	return func(state *State) {
		state.Facts.Of(analyze.NumberedEntity(analyze.PartitionEntity, partition)).AddCounter(name, lsn)
	}
}

func withLiveFacts(state *State) { state.liveFacts = state.Facts }

// The snapshots of the partitions 0 and 1 were ahead of their logs, at LSN 900. That of partition 1
// has been replaced.
func TestCompare_AbandonedSnapshot_Decisions(t *testing.T) {
	ahead := onPartitions(lint.RuleSnapshotAheadOfLog, 1)
	before := edits{ahead, counter(0, AbandonedSnapshotFact, 900), counter(1, AbandonedSnapshotFact, 900)}
	stored := edits{ahead, fact("partition 0", AbandonedSnapshotFact, "900"), fact("partition 1", AbandonedSnapshotFact, "900")}
	after := func(latest, archived uint64) edits {
		return edits{
			withLiveFacts, counter(1, LatestSnapshotFact, 50),
			counter(0, LatestSnapshotFact, latest), counter(0, ArchivedFact, archived),
		}
	}
	byPartition := func(d *Difference) []string {
		words := doubts(d)
		for i, c := range d.Findings {
			words[i] += fmt.Sprint(" ", lists.Map(c.Affected.Ranges, func(r lint.Range) [2]uint32 { return [2]uint32{r.First, r.Last} }))
		}
		return words
	}
	const repaired, remains = "resolved [[0 1]]", "snapshot-not-replaced [[0 0]], resolved [[1 1]]"
	runComparisons(t, byPartition, []comparisonTest{
		{"a new destination has a snapshot", before, after(50, 50), repaired},
		{"the log has passed it, and has a newer snapshot", before, after(950, 950), repaired},
		{"the log has passed it", before, after(900, 900), remains},
		{"the workers have restarted", before, after(0, 0), remains},
		{"only the repository still has it", before, after(900, 0), remains},
		{"one worker still uses the old destination", before, after(50, 900), remains},
		{"a golden file has its LSN, and it was replaced", stored, after(50, 50), repaired},
		{"a golden file has its LSN, and it remains", stored, after(900, 900), remains},
		{"a golden file lacks its LSN", edits{ahead}, after(50, 50), "snapshot-not-replaced [[0 1]]"},
	})
}

// The replica on N2 was parked, because it had applied records that its log lacks.
func TestCompare_ParkedReplica_Decisions(t *testing.T) {
	before := edits{onPartitions(lint.RuleLogRecordsLost, 0), fact("partition 0", ParkedFact, "N2")}
	runsOn := func(nodes string) edits { return edits{withLiveFacts, fact("partition 0", "replicas", nodes)} }
	runComparisons(t, doubts, []comparisonTest{
		{"it runs again", before, runsOn("N1 N2"), "resolved"},
		{"it was moved away", before, runsOn("N1 N3"), "missing-evidence"},
	})
}

// A restart of N1 has hidden the symptom, whichever rule reported that it lacks its records.
func TestCompare_OnlyATrimEndsTheLackOfRecords(t *testing.T) {
	onN1 := func(state *State) {
		segment := snapshots.Segment{Placement: &snapshots.Placement{Nodeset: []cluster.NodeID{1}}}
		state.Members.Logs = map[cluster.LogID]*snapshots.Log{0: {Segments: []snapshots.Segment{segment}}}
	}
	trimmed := func(state *State) { state.untrimmed = func() lint.Set { return lint.Set{} } }
	for rule, want := range map[string]Doubt{
		lint.RuleLogServerDataLoss: DoubtCopies,
		lint.RuleLogStoreForeign:   DoubtCopies,
		lint.RuleNodeIDReused:      DoubtIDRegisteredAgain,
	} {
		before := edits{asFull, onN1, finding(rule, lint.Error, 1)}
		runComparisons(t, doubts, []comparisonTest{
			{rule + " after a restart", before, edits{asFull}, string(want)},
			{rule + " after a trim", before, edits{asFull, trimmed}, "resolved"},
		})
	}
}
