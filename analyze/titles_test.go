package analyze

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots/cluster"
)

func TestTitle_StatesAllFindings(t *testing.T) {
	for _, test := range []struct {
		name     string
		subjects string   // "N1" is a node, "p1" a partition, "1" a log, and "1/2" its segment 2
		titles   []string // one for each subject
		plurals  []string // the predicate of each title for several subjects, if there is one
		want     string
	}{
		{
			name: "one finding", subjects: "N3",
			titles:  []string{"N3 (a) is dead"},
			plurals: []string{"are dead"},
			want:    "N3 (a) is dead",
		},
		{
			name: "nodes with the same plural", subjects: "N3 N5",
			titles:  []string{"N3 is dead", "N5 is dead"},
			plurals: []string{"are dead", "are dead"},
			want:    "N3 and N5 are dead",
		},
		{
			name: "nodes with different plurals", subjects: "N3 N5",
			titles:  []string{"N3 is dead", "N5 is silent"},
			plurals: []string{"are dead", "are silent"},
			want:    "N3 is dead. N5 is silent",
		},
		{
			name: "same title twice", subjects: "N3 N3",
			titles: []string{"N3 is joining", "N3 is joining"},
			want:   "N3 is joining",
		},
		{
			name: "nodes without a plural", subjects: "N4 N5",
			titles: []string{"N4 left: 1 log needs it", "N5 left: 2 logs need it"},
			want:   "N4 left: 1 log needs it. N5 left: 2 logs need it",
		},
		{
			name: "logs with the same plural", subjects: "2 0 1 7",
			titles:  []string{"Log 2 is sealed", "Log 0 is sealed", "Log 1 is sealed", "Log 7 is sealed"},
			plurals: slices.Repeat([]string{"are sealed"}, 4),
			want:    "Logs 0-2 and 7 are sealed",
		},
		{
			name: "partitions with the same plural", subjects: "p0 p1",
			titles:  []string{"Partition 0 has no leader", "Partition 1 has no leader"},
			plurals: []string{"have no leader", "have no leader"},
			want:    "Partitions 0-1 have no leader",
		},
		{
			name: "partitions without a plural", subjects: "p0 p1",
			titles: []string{
				"Partition 0 is down: log 0 cannot be written", "Partition 1 is down: log 1 cannot be written",
			},
			want: "Partition 0 is down: log 0 cannot be written. Also affected: partition 1",
		},
		{
			name: "segments without a plural", subjects: "0/1 0/2",
			titles: []string{"Log 0, segment 1 has no copy", "Log 0, segment 2 has no copy"},
			want:   "Log 0, segment 1 has no copy. Also affected: log 0, segment 2",
		},
		{
			name: "same partition twice", subjects: "p0 p0",
			titles: []string{"Partition 0 has no leader", "Partition 0 is frozen"},
			want:   "Partition 0 has no leader (and 1 similar finding)",
		},
		{
			name: "same node many times", subjects: strings.Repeat("N1 ", 99),
			titles: slices.Repeat([]string{"N1 is dead"}, 99),
			want:   "N1 is dead. Also affected: N1",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			var findings []*lint.Finding
			for i, subject := range parseSubjects(t, test.subjects) {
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

// parseSubjects parses space-separated subjects: "0/3" is a segment of a log, "0" a log, "p1" a
// partition, "N1" a node, and any other word a document.
func parseSubjects(t *testing.T, words string) (list []lint.Subject) {
	t.Helper()
	for _, word := range strings.Fields(words) {
		var s lint.Subject
		var log, segment, partition, node uint32
		switch {
		case scanMatches(word, "N%d", &node):
			s.Node = new(cluster.NodeID(node))
		case scanMatches(word, "p%d", &partition):
			s.Partition = new(cluster.PartitionID(partition))
		case strings.Contains(word, "/") && scanMatches(word, "%d/%d", &log, &segment):
			s.Log, s.Segment = new(cluster.LogID(log)), new(cluster.SegmentIndex(segment))
		case scanMatches(word, "%d", &log):
			s.Log = new(cluster.LogID(log))
		default:
			s.Document = word
		}
		list = append(list, s)
	}
	return list
}

func scanMatches(text, format string, into ...any) bool {
	n, err := fmt.Sscanf(text, format, into...)
	return err == nil && n == len(into)
}

func TestFormatSubjects_UsesRanges(t *testing.T) {
	// "N1" is a node, "p1" a partition, "1" a log, and "1/2" its segment 2.
	tests := []struct{ name, subjects, want string }{
		{"segments of one log", "0/3 0/4 0/5 0/9", "4 segments of log 0"},
		{"segments of several logs", "0/1 1/1 2/1 5/1", "4 segments of logs 0-2 and 5"},
		{"logs", "0 1 2 7", "logs 0-2 and 7"},
		{"one log", "4", "log 4"},
		{"partitions", "p0 p1 p9", "partitions 0-1 and 9"},
		{"four nodes", "N1 N2 N3 N7", "N1, N2, N3 and N7"},
		{"five nodes", "N1 N2 N3 N7 N8", "N1, N2, N3, N7 and N8"},
		{"documents", "nodes_config nodes_config bifrost_config", "document/nodes_config and document/bifrost_config"},
		{"mixed kinds", "0 0/1 p3 N1", "log 0, segment 1; log 0; partition 3; N1"},
		{"too many ranges to list", "0 2 4 6 8 10 12 14 16 18 20 22 24", "13 logs"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var findings []*lint.Finding
			for _, s := range parseSubjects(t, test.subjects) {
				findings = append(findings, &lint.Finding{Subject: s})
			}
			if got := formatSubjects(findings); got != test.want {
				t.Errorf("formatSubjects(%s) = %q, want %q", test.subjects, got, test.want)
			}
		})
	}
}
