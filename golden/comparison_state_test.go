package golden

import (
	"path/filepath"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/outcome"
	"restate-lint/analyze/statediff"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

func TestStoreCompare_DecidesStateAndOutcome(t *testing.T) {
	unchecked := func(cause outcome.Cause) edit {
		return func(g *Golden) { g.Unchecked = &analyze.Unchecked{Cause: cause, Reason: "why"} }
	}
	partial, other := unchecked(outcome.PartialExport), named("other")
	const changed, fresh = "failed: findings changed: 1 new", "failed: new report: 0 errors, 1 warning, 0 notes"
	store := storeOf(t, reportAfter())
	for name, test := range map[string]struct {
		current   edits
		filter    ChangeFilter
		state     ComparisonState
		outcome   string
		canAccept bool
	}{
		"same":             {nil, OnlyResolved, Matching, "passed", true},
		"changed":          {edits{warning}, "", Different, changed, true},
		"change filtered":  {edits{warning}, OnlyResolved, Matching, "passed", true},
		"new":              {edits{other, warning}, OnlyNew, Missing, fresh, true},
		"new, filtered":    {edits{other}, OnlyResolved, Missing, "failed: no golden file", false},
		"partial":          {edits{partial}, "", Unreadable, "not checked: why", false},
		"partial, new":     {edits{partial, other}, "", Unreadable, "not checked: why", false},
		"partial, changed": {edits{partial, warning}, "", Different, changed + "; not checked: why", false},
		"damaged, changed": {edits{unchecked(outcome.Unreadable), warning}, "", Unreadable, "not checked: why", false},
	} {
		c := store.Compare(reportAfter(test.current...), nil)
		c.ApplyFilter(test.filter)
		if c.State != test.state || c.Outcome().String() != test.outcome || c.CanAccept() != test.canAccept {
			t.Errorf("%s: got %s, %q, %t", name, c.State, c.Outcome(), c.CanAccept())
		}
		if c.State == Unreadable && c.Difference != nil {
			t.Errorf("%s: an unreadable capture has a difference", name)
		}
	}
}

func TestSummary_NamesMostImportantChange(t *testing.T) {
	log := func(g *Golden) { g.Facts.Of(analyze.NumberedEntity("log", cluster.LogID(0))) }
	findings := FromResult(&analyze.Result{Findings: []lint.Finding{
		{Rule: "a", Fingerprint: "a", Severity: lint.Error},
		{Rule: "b", Fingerprint: "b", Severity: lint.Warning, CausedBy: []string{"a"}},
		{Rule: "c", Fingerprint: "c", Severity: lint.Note, Suppressed: &lint.Suppression{}},
	}})
	for _, test := range []struct {
		accepted, current *Golden
		want              string
	}{
		{reportAfter(clusterFact("name", "a"), log), reportAfter(clusterFact("name", "b")), "a different cluster"},
		{reportAfter(log), reportAfter(), "logs have vanished"},
		{reportAfter(service(statediff.Available)), reportAfter(), "the health became unknown"},
		{nil, findings, "new report: 1 error, 0 warnings, 0 notes · 1 suppressed finding"},
		{nil, reportAfter(), "new report: 0 errors, 0 warnings, 0 notes"},
	} {
		d := compare(test.accepted, test.current)
		d.ApplyFilter(OnlyNew) // it keeps all of these
		if got := d.Summary(); got != test.want || !d.HasChanges() || d.LinterChange != nil {
			t.Errorf("got %q, want %q: %+v", got, test.want, d.Difference)
		}
	}
}

func TestDifference_IsOutdatedIfItHidesAChange(t *testing.T) {
	transient := FromResult(&analyze.Result{
		Findings:    []lint.Finding{{Fingerprint: "a@cluster", Severity: lint.Warning, IsTransient: true}},
		RuleResults: []analyze.RuleResult{{Rule: "a"}},
	})
	transient.Facts = reportAfter().Facts
	laterLinter := func(g *Golden) { g.LinterVersion = "9" }
	for name, test := range map[string]struct {
		current                  *Golden
		filter                   ChangeFilter
		isOutdated, needsRewrite bool
	}{
		"same":               {reportAfter(warning), OnlyNew, false, false},
		"resolved":           {reportAfter(), OnlyResolved, false, false},
		"resolved, filtered": {reportAfter(laterLinter), OnlyNew, true, false},
		"now transient":      {transient, "", true, true},
	} {
		d := compare(reportAfter(warning), test.current)
		d.ApplyFilter(test.filter)
		if (d.Outdated != "") != test.isOutdated || d.needsRewrite != test.needsRewrite || d.LinterChange != nil {
			t.Errorf("%s: got %+v", name, d)
		}
	}
}

func TestDescribeAddedFacts_OmitsSettingsAndUnknownHealth(t *testing.T) {
	current := reportAfter(service(statediff.Unknown))
	current.Facts.Of(analyze.NamedEntity("setting", "a")).Add("value", 1)
	for id := range cluster.NodeID(2) {
		current.Facts.Of(analyze.NumberedEntity("node", id)).Add("release", "unknown")
	}
	if got, want := compare(reportAfter(), current).DescribeAddedFacts(), "the release of nodes"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestCompareResult_ReconfiguresFindingOfReusedID(t *testing.T) {
	const rule = "nodeset-removed-node"
	accepted := reportAfter()
	accepted.Findings = []statediff.Record{
		{Fingerprint: rule + "@node/N4", Affected: lint.NewSet(lint.SegmentUnit, lint.Range{Severity: lint.Error})},
	}
	nodes := (&snapshots.NodesConfiguration{Document: new(documents.Document)}).WithNodes(&snapshots.Node{ID: 4})
	result := &analyze.Result{
		Name: "prod", Snapshot: &snapshots.Snapshot{Nodes: nodes}, RuleResults: []analyze.RuleResult{{Rule: rule}},
	}
	lower := func(_ string, f *lint.Finding) {
		f.SetSeverity(func(lint.Severity) lint.Severity { return lint.Warning })
	}
	c, err := storeOf(t, accepted).CompareResult(result, filepath.FromSlash("/captures/prod"), nil, Config{Reconfigure: lower})
	if err != nil {
		t.Fatal(err)
	}
	c.ApplyFilter(OnlyNew)
	if len(c.Findings) != 1 || c.Findings[0].Severity != lint.Warning || c.Current.Source != "captures" {
		t.Errorf("got %+v from %q", c.Findings, c.Current.Source)
	}
	result.Coverage.Unchecked = &analyze.Unchecked{Cause: outcome.Unreadable}
	if c, err := storeOf(t).CompareResult(result, "", nil, Config{Reconfigure: lower}); err != nil || c.State != Unreadable {
		t.Errorf("a damaged capture is %s: %v", c.State, err)
	}
}

func secretRedactions(t *testing.T) Redactions {
	t.Helper()
	redactions, err := decodeRedactions([]byte("redactions: [{match: secret, placeholder: hidden, reason: r}]"))
	if err != nil {
		t.Fatal(err)
	}
	return redactions
}

func TestStoreCompare_RedactsSourceAndPrintedFinding(t *testing.T) {
	original := &lint.Finding{Rule: "a", Fingerprint: "a@part/secret", Title: "secret", Severity: lint.Note}
	current := reportAfter(foundIn("secret"))
	current.Findings = []statediff.Record{statediff.RecordOf(original)}
	c := storeOf(t).Compare(current, secretRedactions(t))
	printed := c.Findings[0].Finding
	if got := c.Current.Source + printed.Title + printed.Fingerprint; strings.Contains(got, "secret") {
		t.Errorf("got %q", got)
	}
	if original.Title != "secret" {
		t.Error("the result of the check was changed")
	}
}

func TestCheckRedactionsUsed_NeedsAllCapturesOfStore(t *testing.T) {
	for name, test := range map[string]struct {
		stored  edits
		isError bool
	}{
		"unused":                  {nil, true},
		"placeholder in the file": {edits{clusterFact("name", "hidden")}, false},
		"another capture":         {edits{named("other")}, false},
	} {
		store, redactions := storeOf(t, reportAfter(test.stored...)), secretRedactions(t)
		err := store.CheckRedactionsUsed(redactions, []*Comparison{store.Compare(reportAfter(), redactions)})
		if (err != nil) != test.isError {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
