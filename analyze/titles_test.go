package analyze

import (
	"fmt"
	"slices"
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// Findings that all have the same plural, such as "are dead", share one sentence. Otherwise, up to
// three findings about nodes keep their distinct titles. In the remaining cases, the first title is
// followed by the other subjects, or by a count if all are about the same subject.
func TestTitle_StatesAllFindings(t *testing.T) {
	for _, test := range []struct {
		name     string
		subjects []lint.Subject // one for each finding
		titles   []string       // one for each subject
		plurals  []string       // the predicate of each title for several subjects, if there is one
		want     string
	}{
		{
			name: "one finding", subjects: nodeSubjects(3),
			titles:  []string{"N3 (a) is dead"},
			plurals: []string{"are dead"},
			want:    "N3 (a) is dead",
		},
		{
			name: "nodes with the same plural", subjects: nodeSubjects(3, 5),
			titles:  []string{"N3 is dead", "N5 is dead"},
			plurals: []string{"are dead", "are dead"},
			want:    "N3 and N5 are dead",
		},
		{
			name: "nodes with different plurals", subjects: nodeSubjects(3, 5),
			titles:  []string{"N3 is dead", "N5 is silent"},
			plurals: []string{"are dead", "are silent"},
			want:    "N3 is dead. N5 is silent",
		},
		{
			name: "same title twice", subjects: nodeSubjects(3, 3),
			titles: []string{"N3 is joining", "N3 is joining"},
			want:   "N3 is joining",
		},
		{
			name: "nodes without a plural", subjects: nodeSubjects(4, 5),
			titles: []string{"N4 left: 1 log needs it", "N5 left: 2 logs need it"},
			want:   "N4 left: 1 log needs it. N5 left: 2 logs need it",
		},
		{
			name: "logs with the same plural", subjects: logSubjects(2, 0, 1, 7),
			titles:  []string{"Log 2 is sealed", "Log 0 is sealed", "Log 1 is sealed", "Log 7 is sealed"},
			plurals: slices.Repeat([]string{"are sealed"}, 4),
			want:    "Logs 0-2 and 7 are sealed",
		},
		{
			name: "partitions with the same plural", subjects: partitionSubjects(0, 1),
			titles:  []string{"Partition 0 has no leader", "Partition 1 has no leader"},
			plurals: []string{"have no leader", "have no leader"},
			want:    "Partitions 0-1 have no leader",
		},
		{
			name: "partitions without a plural", subjects: partitionSubjects(0, 1),
			titles: []string{
				"Partition 0 is down: log 0 cannot be written", "Partition 1 is down: log 1 cannot be written",
			},
			want: "Partition 0 is down: log 0 cannot be written. Also affected: partition 1",
		},
		{
			name:     "segments without a plural",
			subjects: []lint.Subject{segmentSubject(0, 1), segmentSubject(0, 2)},
			titles:   []string{"Log 0, segment 1 has no copy", "Log 0, segment 2 has no copy"},
			want:     "Log 0, segment 1 has no copy. Also affected: log 0, segment 2",
		},
		{
			name: "same partition twice", subjects: partitionSubjects(0, 0),
			titles: []string{"Partition 0 has no leader", "Partition 0 is frozen"},
			want:   "Partition 0 has no leader (and 1 similar finding)",
		},
		{
			name: "same node many times", subjects: slices.Repeat(nodeSubjects(1), 99),
			titles: slices.Repeat([]string{"N1 is dead"}, 99),
			want:   "N1 is dead (and 98 similar findings)",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			var findings []*lint.Finding
			for i, subject := range test.subjects {
				f := &lint.Finding{Title: test.titles[i], Fingerprint: fmt.Sprint(i), Subject: subject}
				findings = append(findings, f)
			}
			g := grouper{origins: make(map[string]origin)}
			for i, plural := range test.plurals {
				g.origins[findings[i].Fingerprint] = origin{plural: plural}
			}
			if got := g.title(findings); got != test.want {
				t.Errorf("title() = %q, want %q", got, test.want)
			}
		})
	}
}

// nodeSubjects returns one subject for each of the nodes.
func nodeSubjects(ids ...cluster.NodeID) []lint.Subject {
	return lists.Map(ids, func(id cluster.NodeID) lint.Subject { return lint.Subject{Node: &id} })
}

// partitionSubjects returns one subject for each of the partitions.
func partitionSubjects(ids ...cluster.PartitionID) []lint.Subject {
	return lists.Map(ids, func(id cluster.PartitionID) lint.Subject { return lint.Subject{Partition: &id} })
}

// logSubjects returns one subject for each of the logs.
func logSubjects(ids ...cluster.LogID) []lint.Subject {
	return lists.Map(ids, func(id cluster.LogID) lint.Subject { return lint.Subject{Log: &id} })
}

// segmentSubject returns the subject for one segment of a log.
func segmentSubject(log cluster.LogID, segment cluster.SegmentIndex) lint.Subject {
	return lint.Subject{Log: &log, Segment: &segment}
}

// Consecutive logs and partitions become ranges, and segments are counted. Nodes and documents are
// listed one by one, without repetition.
func TestFormatSubjects_ListsEachKindCompactly(t *testing.T) {
	tests := []struct {
		name     string
		subjects []lint.Subject
		want     string
	}{
		{"segments of one log",
			[]lint.Subject{segmentSubject(0, 3), segmentSubject(0, 4), segmentSubject(0, 5), segmentSubject(0, 9)},
			"4 segments of log 0"},
		{"segments of several logs",
			[]lint.Subject{segmentSubject(0, 1), segmentSubject(1, 1), segmentSubject(2, 1), segmentSubject(5, 1)},
			"4 segments of logs 0-2 and 5"},
		{"logs", logSubjects(0, 1, 2, 7), "logs 0-2 and 7"},
		{"one log", logSubjects(4), "log 4"},
		{"partitions", partitionSubjects(0, 1, 9), "partitions 0-1 and 9"},
		{"four nodes", nodeSubjects(1, 2, 3, 7), "N1, N2, N3 and N7"},
		{"five nodes", nodeSubjects(1, 2, 3, 7, 8), "N1, N2, N3, N7 and N8"},
		{"documents",
			[]lint.Subject{{Document: "nodes_config"}, {Document: "nodes_config"}, {Document: "bifrost_config"}},
			"document/nodes_config and document/bifrost_config"},
		{"mixed kinds",
			slices.Concat(logSubjects(0), []lint.Subject{segmentSubject(0, 1)}, partitionSubjects(3), nodeSubjects(1)),
			"log 0, segment 1; log 0; partition 3; N1"},
		{"too many ranges to list", logSubjects(0, 2, 4, 6, 8, 10, 12, 14, 16, 18, 20, 22, 24), "13 logs"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var findings []*lint.Finding
			for _, s := range test.subjects {
				findings = append(findings, &lint.Finding{Subject: s})
			}
			if got := formatSubjects(findings); got != test.want {
				t.Errorf("formatSubjects() = %q, want %q", got, test.want)
			}
		})
	}
}
