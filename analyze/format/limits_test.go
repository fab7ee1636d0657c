package format

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/describe"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/analyze/timeline"
	"restate-lint/analyze/whatif"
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
	for state, skipped := range map[analyze.OutcomeState]bool{analyze.Passed: false, analyze.Suppressed: true} {
		got := junitRuleCase(new(diagnosis.Result), &analyze.Outcome{Rule: "r", State: state}, nil, lint.Error)
		if (got.Skipped != nil) != skipped || got.Failure != nil {
			t.Errorf("%s: %+v", state, got)
		}
	}
}

func TestPage_NarrowTableLosesNoCell(t *testing.T) {
	for width, wantLines := range map[int]int{0: 3, 40: 3, 39: 4} {
		got := TextOptions{Width: width}.Render(newAnswer(new(int), func(p *page, _ *int) {
			rows := [][]string{{"N1", strings.Repeat("a", 25), "alive"}, {"N2", "b", "-"}}
			p.addBlock(block{Kind: tableBlock, Header: []string{"NODE", "ADDRESS", "STATE"}, Rows: rows})
		}))
		if strings.Count(got, "\n") != wantLines || strings.Count(got, "alive") != 1 {
			t.Errorf("width %d:\n%s", width, got)
		}
	}
}

func TestDescribeRestatectlOutcome_DistinguishesPanicFromRefusals(t *testing.T) {
	for _, test := range []struct {
		reason         whatif.RestatectlReason
		refusals       []string
		word, sentence string
	}{
		{whatif.ReasonRestatectlPanics, []string{"A"}, "panics", "would panic"},
		{whatif.ReasonUsedByLoglet, []string{"A"}, "refuses", "refuse: A"},
		{whatif.ReasonUsedByLoglet, []string{"A", "B"}, "refuses", "2 loglets: A"},
	} {
		word, sentence := describeRestatectlOutcome(&whatif.NodeRemoval{
			Restatectl: whatif.RestatectlPrediction{Accepts: new(false), Reason: test.reason, Refusals: test.refusals},
		})
		if word != test.word || !strings.Contains(sentence, test.sentence) {
			t.Errorf("%+v: %s, %s", test, word, sentence)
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

func TestDescribeEvent_CountsEntitiesBeyondLimit(t *testing.T) {
	for count, want := range map[int]string{maxNamesShown: "partitions 0, 2, 4, 6, 8, 10", maxNamesShown + 1: "7 of 24 partitions"} {
		e := &statediff.Event{Kind: "partition", TotalEntities: 24}
		for i := range count {
			e.Entities = append(e.Entities, &statediff.FactChange{ID: uint32(2 * i)})
		}
		if got, _ := describeEvent(e); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestServiceTable_CountsOlderDeploymentsBeyondLimit(t *testing.T) {
	for _, extra := range []int{0, 3} {
		p, older := new(page), make([]describe.DeploymentRevision, maxMembersShown+extra)
		p.addServiceTable(&describe.Description{Services: []describe.Service{{Service: "Cart", Older: older}}})
		got := string(renderText(p))
		if strings.Count(got, "(revision") != maxMembersShown || strings.Contains(got, fmt.Sprint(extra, " more")) != (extra > 0) {
			t.Errorf("%d beyond the limit:\n%s", extra, got)
		}
	}
}

func TestMetadataChanges_OmitsOldestBeyondLimitUnlessAllAreRequested(t *testing.T) {
	for _, test := range []struct {
		extra          int
		showAll, omits bool
	}{{0, false, false}, {1, false, true}, {1, true, false}} {
		changes := slices.Repeat([]timeline.Event{{Title: "newer"}}, maxEventsShown+test.extra)
		changes[0].Title = "oldest"
		p := &page{TextOptions: TextOptions{ShowAll: test.showAll}}
		p.addMetadataChanges(&timeline.Timeline{MetadataChanges: changes})
		if got := string(renderText(p)); strings.Contains(got, "oldest") == test.omits || strings.Contains(got, "--all") != test.omits {
			t.Errorf("%+v:\n%s", test, got)
		}
	}
}

func TestNodeRemoval_ExplainsUndeterminedClass(t *testing.T) {
	for class, want := range map[cluster.Class]bool{cluster.Undetermined: true, cluster.Registered: false} {
		p := new(page)
		p.addNodeRemoval(&whatif.NodeRemoval{Node: 1, Class: class}, true)
		if got := string(renderText(p)); strings.Contains(got, "entry in the nodes configuration is unreadable") != want {
			t.Errorf("%v:\n%s", class, got)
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
