package analyze_test

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/remediation"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
)

// The layout's forecasts for one and two failed nodes must match a full health assessment without
// those nodes.
func TestFillLayout_ForecastsMatchAssessment(t *testing.T) {
	paths, err := filepath.Glob("health/testdata/captures/*.txtar")
	if err != nil || len(paths) == 0 {
		t.Fatal("no captures", err)
	}
	for _, path := range paths {
		t.Run(filepath.Base(path), func(t *testing.T) {
			snapshot := readEditedCapture(t, path)
			result := analyze.Check(snapshot, nil, analyze.Options{})
			if result.FillLayout(); result.Layout == nil {
				t.Fatal("no layout")
			}
			var alone []analyze.Forecast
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
					after := remediation.Diagnose(snapshot, a.Nodes[0], b.Nodes[0])
					want := after.Partitions.Unavailable
					if majority != (after.Metadata.State != health.Unavailable) {
						t.Errorf("without %v and %v: majority %v, and the status is %+v", a.Nodes, b.Nodes, majority, after.Metadata)
					}
					if after.Partitions.Total > 0 && !slices.Equal(stops, want) {
						t.Errorf("without %v and %v: %v stop, and the status is %v", a.Nodes, b.Nodes, stops, want)
					}
				}
			}
		})
	}
}

// Eight times as many partitions must take about 8 times as long, not 64 times. Very large clusters
// get no forecasts.
func TestFillLayout_ScalesLinearly(t *testing.T) {
	took := func(c testcluster.Cluster, want bool) time.Duration {
		s, err := load.Read("made up", c.FS(), c.MetadataFiles()...)
		if err != nil {
			t.Fatal(err)
		}
		result := analyze.Check(s, nil, analyze.Options{})
		start := time.Now()
		if result.FillLayout(); len(result.Layout.Failures) > 0 != want || len(result.Layout.Partitions) != c.Logs {
			t.Errorf("%d nodes and %d partitions: %d forecasts", c.Nodes, c.Logs, len(result.Layout.Failures))
		}
		return time.Since(start)
	}
	few, many := testcluster.Cluster{Nodes: 9, Logs: 64}, testcluster.Cluster{Nodes: 9, Logs: 512}
	least, most := took(few, true), took(many, true)
	for range 5 { // retry, because other load on the machine can only increase the time
		if most >= 32*least {
			most = min(most, took(many, true))
		}
	}
	if most >= 32*least {
		t.Errorf("%d partitions take %v, and %d %v", few.Logs, least, many.Logs, most)
	}
	took(testcluster.Cluster{Nodes: 30, NodesetSize: 30, Segments: 1, Logs: 4000}, false)
}
