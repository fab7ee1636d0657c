package timeline

import (
	"strings"
	"testing"
	"time"

	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// cachedSample returns an undated capture whose metadata store did not respond. A version of 0 is
// unknown.
func cachedSample(name string, nodes, logs cluster.Version) *Sample {
	stamp := statediff.Stamp{Versions: statediff.Versions{Nodes: nodes, Logs: logs}}
	stamp.AreNodesCached, stamp.AreLogsCached = true, true
	return (&content{stamp: stamp}).sample(name)
}

// storedSample returns an export. It is dated if name is.
func storedSample(name string, nodes, logs cluster.Version) *Sample {
	return (&content{
		stamp:    statediff.Stamp{Versions: statediff.Versions{Nodes: nodes, Logs: logs}},
		versions: documentVersions{uint64(nodes), uint64(logs), 7},
	}).sample(name)
}

// fullSample returns a full capture that ran for ten seconds from noon.
func fullSample(name string, nodes, logs cluster.Version) *Sample {
	c := storedSample(name, nodes, logs).content
	c.stamp.Began = time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC)
	c.stamp.Finished = c.stamp.Began.Add(10 * time.Second)
	c.recorded = Window{timeOf(c.stamp.Began), timeOf(c.stamp.Finished)}
	return c.sample(name)
}

func TestInOrder_Decisions(t *testing.T) {
	const during = "export-20270101T120005Z"
	const noon = "silent-20270101T120000Z"
	modifiedLater := storedSample("b", 6, 9)
	modifiedLater.nodesModified = storedSample("20270101T130000Z", 0, 0).taken.Latest
	for _, test := range []struct {
		name      string
		arguments []*Sample
		want      string // the first letters of the names
	}{
		{"cached", []*Sample{storedSample("b", 6, 9), cachedSample(noon, 5, 8), storedSample("a", 4, 8)}, "asb"},
		{"an export during a capture has older nodes", []*Sample{fullSample("f", 6, 8), storedSample(during, 5, 9)}, "ef"},
		{"an export during a capture has older logs", []*Sample{fullSample("f", 5, 9), storedSample(during, 6, 8)}, "fe"},
		{"equal versions", []*Sample{cachedSample(noon, 5, 8), storedSample("a", 5, 8)}, "as"},
		{"only the nodes", []*Sample{storedSample("b", 6, 9), cachedSample(noon, 5, 0), storedSample("a", 5, 8)}, "asb"},
		{"only the logs", []*Sample{storedSample("b", 6, 9), cachedSample(noon, 0, 8), storedSample("a", 4, 7)}, "asb"},
		{"no versions", []*Sample{modifiedLater, cachedSample(noon, 0, 0), storedSample("a", 4, 8)}, "asb"},
		{"no versions before an older export", []*Sample{
			storedSample("b", 6, 9), cachedSample(noon, 0, 0), storedSample("a-20270101T130000Z", 4, 8)}, "sab"},
		{"all undated", []*Sample{storedSample("b", 6, 9), cachedSample("s", 0, 8), storedSample("a", 4, 7)}, "asb"},
		{"equal and undated", []*Sample{storedSample("a", 5, 8), cachedSample("s", 5, 8)}, "as"},
		{"equal and undated, reversed", []*Sample{cachedSample("s", 5, 8), storedSample("a", 5, 8)}, "sa"},
	} {
		t.Run(test.name, func(t *testing.T) {
			for i, s := range test.arguments {
				s.Argument = i
			}
			got := strings.Join(lists.Map(inOrder(test.arguments), func(s *Sample) string { return s.name[:1] }), "")
			if got != test.want {
				t.Errorf("inOrder() = %s, want %s", got, test.want)
			}
		})
	}
}

// The metadata goes back from the capture before to the capture after.
func TestDoubtOrder_Decisions(t *testing.T) {
	const prod, drill = "prod-20270101T120000Z", "drill-20270101T120000Z"
	for _, test := range []struct {
		name, before, after string
		ownVersion          cluster.Version // of the previous capture that is named like after, or 0
		wantLocal, wantCopy bool
	}{
		{"one job", prod, "prod-20270101T130000Z", 9, false, false},
		{"one job in local time", "prod-20270101-120000", "prod-20270101-130000", 9, false, false},
		{"later name without a zone", prod, "prod-20270101-130000", 0, true, false},
		{"earlier name without a zone", "prod-20270101-110000", prod, 0, true, false},
		{"further apart than any zone", prod, "prod-20270102-130000", 0, false, false},
		{"offset after the minutes", prod, "prod-2027-01-01T14:00+01:00", 0, false, false},
		{"two jobs", drill, "prod-20270101T130000Z", 4, false, true},
		{"two jobs, and its own goes back too", drill, "prod-20270101T130000Z", 8, false, false},
		{"no series", "monday", "tuesday", 9, false, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			var own *Sample
			if test.ownVersion != 0 {
				own = storedSample(test.after, test.ownVersion, 1)
			}
			var summary CaptureSummary
			summary.doubtOrder(storedSample(test.before, 9, 1), storedSample(test.after, 5, 1), own, true)
			if got := summary.MayBeLocal != ""; got != test.wantLocal {
				t.Errorf("MayBeLocal = %q, want a name: %t", summary.MayBeLocal, test.wantLocal)
			}
			if got := summary.MayBeCopy != nil; got != test.wantCopy {
				t.Errorf("MayBeCopy = %q, want names: %t", summary.MayBeCopy, test.wantCopy)
			}
		})
	}
}
