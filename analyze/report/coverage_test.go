package report_test

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/page"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/testresult"
	"restate-lint/rules"
	"restate-lint/snapshots/documents"
)

func TestText_NamesOnlyFirstErrorOfEachDamagedFile(t *testing.T) {
	r := testresult.Small(t)
	r.Gaps = []analyze.ListedGap{
		{Kind: "nodes_config", Source: "a.json", Reason: "error A1", Damaged: true},
		{Kind: "nodes_config", Source: "a.json", Reason: "error A2", Damaged: true},
		{Kind: "nodes_config", Source: "b.json", Reason: "error B1", Damaged: true},
	}
	got := string(testresult.Text(t, page.Options{}, r))
	if !strings.Contains(got, "error A1") || strings.Contains(got, "rror A2") || !strings.Contains(got, "error B1") {
		t.Error(got)
	}
}

func TestText_PartialExportListsUncheckedRulesOnlyOnRequest(t *testing.T) {
	s := testresult.Small(t).Capture
	s.Logs, s.Documents = nil, slices.DeleteFunc(s.Documents, func(d *documents.Document) bool { return d.Kind == documents.BifrostConfig })
	for _, all := range []bool{false, true} {
		r := invariant.Check(t, s, rules.All(), analyze.Options{})
		got := string(testresult.Text(t, page.Options{ShowAllMissingDocuments: all}, r))
		if strings.Contains(got, "rules that need") != all {
			t.Errorf("all missing documents %t:\n%s", all, got)
		}
	}
}
