package format

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/whatif"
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
		got := junitRuleCase(new(analyze.Result), &analyze.Outcome{Rule: "r", State: state}, nil, lint.Error)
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
