package statediff

import (
	"strconv"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/documents"
)

func TestHasChanges_Decisions(t *testing.T) {
	old, other := finding("a", lint.Error, 1), finding("b", lint.Error, 1)
	live := captured(documents.LiveNodes)
	service := func(value string) edit { return fact("health", ServiceFact, value) }
	undecided := ruleResult(analyze.RuleResult{State: analyze.Undecided})
	runComparisons(t, func(d *Difference) []string { return []string{strconv.FormatBool(d.HasChanges())} }, []comparisonTest{
		{"a whole export leaves a finding undecided", edits{old}, edits{undecided}, "true"},
		{"a failed export leaves it undecided", edits{old}, edits{undecided, unchecked}, "false"},
		{"a failed export has another finding in its place", edits{old}, edits{undecided, unchecked, other}, "false"},
		{"a failed full capture has another finding", edits{old}, edits{undecided, unchecked, other, live}, "true"},
		{"a failed export has a new finding", nil, edits{unchecked, other}, "true"},
		{"a finding follows a failed export", edits{unchecked}, edits{other}, "false"},
		{"a failed export shows a drain", edits{old}, edits{unchecked, fact("node N1", "storage", "read-only")}, "true"},
		{"a failed export is older", nil, edits{unchecked, olderLogs}, "true"},
		{"a whole capture leaves the health unknown", edits{service("available")}, edits{service("unknown")}, "true"},
		{"a failed capture leaves it unknown", edits{service("available")}, edits{unchecked, service("unknown")}, "false"},
		{"a failed capture shows an outage", edits{service("available")}, edits{unchecked, service("outage")}, "true"},
		{"an outage follows a failed capture", edits{unchecked, service("unknown")}, edits{service("outage")}, "false"},
		{"the outage of a failed capture ends", edits{unchecked, service("outage")}, edits{service("available")}, "true"},
	})
}
