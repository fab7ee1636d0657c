package analyze

import (
	"fmt"
	"strings"
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots/cluster"
)

func TestTitle_StatesAllFindings(t *testing.T) {
	for _, test := range []struct{ subjects, titles, together, want string }{
		{"N3", "N3 (a) is dead", "are dead", "N3 (a) is dead"},
		{"N3 N5", "N3 is dead|N5 is dead", "are dead", "N3 and N5 are dead"},
		{"N3 N5", "N3 is dead|N5 is silent", "are dead|are silent", "N3 is dead. N5 is silent"},
		{"N3 N3", "N3 is joining|N3 is joining", "", "N3 is joining"},
		{"N4 N5", "N4 left: 1 log needs it|N5 left: 2 logs need it", "", "N4 left: 1 log needs it. N5 left: 2 logs need it"},
		{"2 0 1 7", "Log 2 is sealed|Log 0 is sealed|Log 1 is sealed|Log 7 is sealed", "are sealed", "Logs 0-2 and 7 are sealed"},
		{"p0 p1", "Partition 0 has no leader|Partition 1 has no leader", "have no leader", "Partitions 0-1 have no leader"},
		{"p0 p1", "Partition 0 is down: log 0 cannot be written|Partition 1 is down: log 1 cannot be written", "",
			"Partition 0 is down: log 0 cannot be written. Also affected: partition 1"},
		{"0/1 0/2", "Log 0, segment 1 has no copy|Log 0, segment 2 has no copy", "",
			"Log 0, segment 1 has no copy. Also affected: log 0, segment 2"},
		{"p0 p0", "Partition 0 has no leader|Partition 0 is frozen", "", "Partition 0 has no leader (and 1 similar finding)"},
		{strings.Repeat("N1 ", 99), strings.Repeat("N1 is dead|", 99), "", "N1 is dead. Also affected: N1"},
	} {
		var findings []*lint.Finding
		g := grouper{origins: make(map[string]origin)}
		titles, forms := strings.Split(test.titles, "|"), strings.Split(test.together, "|")
		for i, subject := range parseSubjects(t, test.subjects) {
			findings = append(findings, &lint.Finding{Title: titles[i], Fingerprint: fmt.Sprint(i), Subject: subject})
			g.origins[fmt.Sprint(i)] = origin{plural: forms[i%len(forms)]}
		}
		if got := g.title(findings); got != test.want {
			t.Errorf("%.60s: got %q, want %q", test.titles, got, test.want)
		}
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
			id := cluster.PartitionID(partition)
			s.Partition = &id
		case strings.Contains(word, "/") && scanMatches(word, "%d/%d", &log, &segment):
			l, i := cluster.LogID(log), cluster.SegmentIndex(segment)
			s.Log, s.Segment = &l, &i
		case scanMatches(word, "%d", &log):
			l := cluster.LogID(log)
			s.Log = &l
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
	tests := []struct{ subjects, want string }{
		{"0/3 0/4 0/5 0/9", "4 segments of log 0"},
		{"0/1 1/1 2/1 5/1", "4 segments of logs 0-2 and 5"},
		{"0 1 2 7", "logs 0-2 and 7"},
		{"4", "log 4"},
		{"p0 p1 p9", "partitions 0-1 and 9"},
		{"N1 N2 N3 N7", "N1, N2, N3 and N7"},
		{"N1 N2 N3 N7 N8", "N1, N2, N3, N7 and N8"},
		{"nodes_config nodes_config bifrost_config", "document/nodes_config and document/bifrost_config"},
		{"0 0/1 p3 N1", "log 0, segment 1; log 0; partition 3; N1"},
		{"0 2 4 6 8 10 12 14 16 18 20 22 24", "13 logs"},
	}
	for _, test := range tests {
		var findings []*lint.Finding
		for _, s := range parseSubjects(t, test.subjects) {
			findings = append(findings, &lint.Finding{Subject: s})
		}
		if got := formatSubjects(findings); got != test.want {
			t.Errorf("%s: got %q, want %q", test.subjects, got, test.want)
		}
	}
}
