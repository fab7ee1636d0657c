package format

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/cluster"
)

func TestJUnitFindings_CountsThoseBeyondLimit(t *testing.T) {
	for _, extra := range []int{0, 7} {
		got := junitFindings(slices.Repeat([]*lint.Finding{{Severity: lint.Error, Title: "broken"}}, maxJUnitFindings+extra))
		if strings.Count(got, "broken") != maxJUnitFindings || strings.Contains(got, fmt.Sprint(extra, " more")) != (extra > 0) {
			t.Errorf("%d beyond the limit: %s", extra, got)
		}
	}
}

func TestJUnitRuleCase_SkipsSuppressedRule(t *testing.T) {
	for state, skipped := range map[analyze.RuleState]bool{analyze.Passed: false, analyze.Suppressed: true} {
		got := junitRuleCase(new(diagnosis.Result), &analyze.RuleResult{Rule: "r", State: state}, nil)
		if (got.Skipped != nil) != skipped || got.Failure != nil {
			t.Errorf("%s: %+v", state, got)
		}
	}
}

func TestHTMLMap_SummaryCountsManySinglePointsOfFailure(t *testing.T) {
	for critical, want := range map[int]string{
		0: "too large to simulate", 6: "N5 and N6 are single points", 7: "7 nodes are single points", 8: "Every node that is up",
	} {
		layout := &diagnosis.Layout{Partitions: make([]diagnosis.PartitionPlacement, 1)}
		for id := cluster.NodeID(1); id <= 8; id++ {
			layout.Nodes = append(layout.Nodes, diagnosis.NodeDescription{Node: id, Class: cluster.Registered})
			if int(id) <= critical {
				forecast := diagnosis.Forecast{Nodes: []cluster.NodeID{id}}
				forecast.Partitions = []cluster.PartitionID{0}
				layout.Failures = append(layout.Failures, forecast)
			}
		}
		if got := newHTMLMap(&diagnosis.Result{Layout: layout, Health: new(health.Status)}).Summary; !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestEditorPath_DoesNotPointIntoArchive(t *testing.T) {
	for want, r := range map[string]*diagnosis.Result{
		"dir/c.tar.gz":     {Result: analyze.Result{LocalPath: "dir/c.tar.gz", Archive: "c.tar.gz"}},
		"dir/c/nodes.json": {Result: analyze.Result{LocalPath: "dir/c"}},
	} {
		if got := editorPath(r, "nodes.json"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
