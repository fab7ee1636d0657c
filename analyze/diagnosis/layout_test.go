package diagnosis_test

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
)

// globCaptures returns the paths of the real captures that match pattern. There is at least one.
func globCaptures(t *testing.T, pattern string) []string {
	t.Helper()
	paths, err := filepath.Glob(testpath.Captures(pattern))
	if err != nil {
		t.Fatal(err)
	}
	if len(paths) == 0 {
		t.Fatalf("no capture matches %s", pattern)
	}
	return paths
}

// The layout's forecasts for one and two failed nodes must match a full health assessment without
// those nodes.
func TestFillLayout_ForecastsMatchAssessment(t *testing.T) {
	for _, path := range globCaptures(t, "health/captures/*.txtar") {
		t.Run(filepath.Base(path), func(t *testing.T) {
			snapshot := readEditedCapture(t, path)
			result := invariant.Check(t, snapshot, nil, analyze.Options{})
			if result.FillLayout(); result.Layout == nil {
				t.Fatal("Layout is nil after FillLayout(), want a layout")
			}
			var alone []diagnosis.Forecast
			for _, f := range result.Layout.Failures {
				if f.Domain == "" && len(f.Nodes) == 1 {
					alone = append(alone, f)
				}
			}
			now := result.Health
			for i, a := range alone {
				for _, b := range alone[i:] {
					// The HTML report combines the impact of each single failure with the
					// additional impact of the pair.
					stops := slices.Concat(now.Partitions.Unavailable, a.Partitions, b.Partitions)
					majority := now.Metadata.State != health.Unavailable && !a.Metadata && !b.Metadata
					for _, f := range result.Layout.Failures {
						if f.Domain == "" && slices.Equal(f.Nodes, []cluster.NodeID{a.Nodes[0], b.Nodes[0]}) {
							stops, majority = append(stops, f.Partitions...), majority && !f.Metadata
						}
					}
					slices.Sort(stops)
					stops = slices.Compact(stops)
					after := health.Assess(snapshot, a.Nodes[0], b.Nodes[0])
					// A partition that the first failure leaves unknown is shown as unknown for the pair.
					unknown := health.Assess(snapshot, a.Nodes[0]).Partitions.Unknown
					want := slices.DeleteFunc(slices.Clone(after.Partitions.Unavailable), func(id cluster.PartitionID) bool {
						return a.Uncertain && slices.Contains(unknown, id) && !slices.Contains(stops, id)
					})
					if want := after.Metadata.State != health.Unavailable; majority != want {
						t.Errorf("without %v and %v, the forecast has a quorum: %t, want %t", a.Nodes, b.Nodes, majority, want)
					}
					if after.Partitions.Total > 0 && !slices.Equal(stops, want) {
						t.Errorf("without %v and %v, the forecast stops partitions %v, want %v", a.Nodes, b.Nodes, stops, want)
					}
				}
			}
		})
	}
}

// timeLayout returns how long FillLayout takes for the cluster c, and the number of forecasts.
func timeLayout(t testing.TB, c testcluster.Cluster) (took time.Duration, forecasts int) {
	t.Helper()
	s, err := load.ReadFS("made up", c.FS(), c.MetadataFiles()...)
	if err != nil {
		t.Fatal(err)
	}
	result := invariant.Check(t, s, nil, analyze.Options{})
	start := time.Now()
	if result.FillLayout(); len(result.Layout.Partitions) != c.Logs {
		t.Errorf("the layout has %d of %d partitions", len(result.Layout.Partitions), c.Logs)
	}
	return time.Since(start), len(result.Layout.Failures)
}

func TestFillLayout_OmitsForecastsForVeryLargeClusters(t *testing.T) {
	if _, forecasts := timeLayout(t, testcluster.Cluster{Nodes: 9, Logs: 64}); forecasts == 0 {
		t.Error("a small cluster has no forecasts")
	}
	if testing.Short() {
		t.Skip("needs a huge input")
	}
	if _, forecasts := timeLayout(t, testcluster.Cluster{Nodes: 100, Segments: 1, Logs: 4000}); forecasts > 0 {
		t.Errorf("a very large cluster has %d forecasts, want none", forecasts)
	}
}

func TestFillLayout_HasTheGatesAnswersWithoutForecasts(t *testing.T) {
	c := testcluster.Cluster{Nodes: 1100, Segments: 1, Logs: 4}
	s, err := load.ReadFS("made up", c.FS(), c.MetadataFiles()...)
	if err != nil {
		t.Fatal(err)
	}
	result := invariant.Check(t, s, nil, analyze.Options{})
	if result.FillLayout(); result.Layout.Failures != nil {
		t.Fatal("the cluster has forecasts, want one that is too large for them")
	}
	simulated := 0
	for id, stop := range result.Layout.Stops {
		if stop == diagnosis.NotSimulated {
			continue
		}
		simulated++
		if want := result.MayStop(new(sim.Budget), id); stop.Answer != want.Answer || stop.Obstacle != want.Obstacle {
			t.Fatalf("the layout has %v for %v, want %s/%s", stop, id, want.Answer, want.Obstacle)
		}
	}
	if simulated == 0 {
		t.Error("no node has an answer of its own")
	}
}

// BenchmarkLayoutGrowth fails if eight times as many partitions take more than 32 times as long.
func BenchmarkLayoutGrowth(b *testing.B) {
	few, many := time.Hour, time.Hour
	for b.Loop() {
		for range 3 {
			small, _ := timeLayout(b, testcluster.Cluster{Nodes: 9, Logs: 64})
			large, _ := timeLayout(b, testcluster.Cluster{Nodes: 9, Logs: 512})
			few, many = min(few, small), min(many, large)
		}
	}
	b.ReportMetric(float64(many)/float64(few), "x-an-eighth")
	if many > 32*few {
		b.Errorf("64 partitions take %v, and 512 take %v, want at most 32 times as long", few, many)
	}
}
