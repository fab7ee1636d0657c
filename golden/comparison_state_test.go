package golden

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/outcome"
	"restate-lint/analyze/statediff"
	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

func TestStoreCompare_DecidesStateAndOutcome(t *testing.T) {
	unchecked := func(cause outcome.Cause) edit {
		return func(g *Golden) { g.Unchecked = &analyze.Unchecked{Cause: cause, Reason: "why"} }
	}
	partial := unchecked(outcome.PartialExport)
	other := named("other") // a capture without a golden file
	const changed, fresh = "failed: findings changed: 1 new", "failed: new report: 0 errors, 1 warning, 0 notes"
	store := storeOf(t, reportWith())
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
		t.Run(name, func(t *testing.T) {
			c := store.Compare(reportWith(test.current...), nil)
			c.ApplyFilter(test.filter)
			if c.State != test.state {
				t.Errorf("State = %s, want %s", c.State, test.state)
			}
			if got := c.Outcome().String(); got != test.outcome {
				t.Errorf("Outcome() = %q, want %q", got, test.outcome)
			}
			if got := c.CanAccept(); got != test.canAccept {
				t.Errorf("CanAccept() = %t, want %t", got, test.canAccept)
			}
			if c.State == Unreadable && c.Difference != nil {
				t.Errorf("Difference = %+v, want nil for an unreadable capture", c.Difference)
			}
		})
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
		name              string
		accepted, current *Golden
		want              string
	}{
		{"another name and a log gone",
			reportWith(clusterFact("name", "a"), log), reportWith(clusterFact("name", "b")), "a different cluster"},
		{"a log gone", reportWith(log), reportWith(), "logs have vanished"},
		{"health gone", reportWith(serviceHealth(statediff.Available)), reportWith(), "the health became unknown"},
		{"new report with a cause and its effect",
			nil, findings, "new report: 1 error, 0 warnings, 0 notes · 1 suppressed finding"},
		{"new report without findings", nil, reportWith(), "new report: 0 errors, 0 warnings, 0 notes"},
	} {
		t.Run(test.name, func(t *testing.T) {
			d := compare(test.accepted, test.current)
			d.ApplyFilter(OnlyNew) // it keeps all of these
			if got := d.Summary(); got != test.want {
				t.Errorf("Summary() = %q, want %q", got, test.want)
			}
			if !d.HasChanges() {
				t.Error("HasChanges() = false, want true")
			}
			if d.LinterChange != nil {
				t.Errorf("LinterChange = %+v, want nil", d.LinterChange)
			}
		})
	}
}

// The accepted report has a warning. Its file is outdated if the warning no longer belongs there,
// although the comparison shows no change.
func TestDifference_IsOutdatedIfItHidesAChange(t *testing.T) {
	transient := FromResult(&analyze.Result{
		Findings:    []lint.Finding{{Fingerprint: "a@cluster", Severity: lint.Warning, IsTransient: true}},
		RuleResults: []analyze.RuleResult{{Rule: "a"}},
	})
	transient.Facts = reportWith().Facts
	laterLinter := func(g *Golden) { g.LinterVersion = "9" }
	for name, test := range map[string]struct {
		current                  *Golden
		filter                   ChangeFilter
		isOutdated, needsRewrite bool
	}{
		"same":               {reportWith(warning), OnlyNew, false, false},
		"resolved":           {reportWith(), OnlyResolved, false, false},
		"resolved, filtered": {reportWith(laterLinter), OnlyNew, true, false},
		"now transient":      {transient, "", true, true},
	} {
		t.Run(name, func(t *testing.T) {
			d := compare(reportWith(warning), test.current)
			d.ApplyFilter(test.filter)
			if got := d.Outdated != ""; got != test.isOutdated {
				t.Errorf("Outdated = %q, want a reason: %t", d.Outdated, test.isOutdated)
			}
			if d.needsRewrite != test.needsRewrite {
				t.Errorf("needsRewrite = %t, want %t", d.needsRewrite, test.needsRewrite)
			}
			if d.LinterChange != nil {
				t.Errorf("LinterChange = %+v, want nil", d.LinterChange)
			}
		})
	}
}

func TestDescribeAddedFacts_OmitsSettingsAndUnknownHealth(t *testing.T) {
	current := reportWith(serviceHealth(statediff.Unknown))
	current.Facts.Of(analyze.NamedEntity("setting", "a")).Add("value", 1)
	for id := range cluster.NodeID(2) {
		current.Facts.Of(analyze.NumberedEntity("node", id)).Add("release", "unknown")
	}
	if got, want := compare(reportWith(), current).DescribeAddedFacts(), "the release of nodes"; got != want {
		t.Errorf("DescribeAddedFacts() = %q, want %q", got, want)
	}
}

// resultWithN4 returns the result for a capture "prod" in which N4 is registered, and in which the
// rule nodeset-removed-node finds nothing.
func resultWithN4() *analyze.Result {
	nodes := (&snapshots.NodesConfiguration{Document: new(documents.Document)}).WithNodes(&snapshots.Node{ID: 4})
	return &analyze.Result{
		Name:        "prod",
		Snapshot:    &snapshots.Snapshot{Nodes: nodes},
		RuleResults: []analyze.RuleResult{{Rule: "nodeset-removed-node"}},
	}
}

// lowerToWarning is a Config.Reconfigure that makes every finding a warning.
func lowerToWarning(_ string, f *lint.Finding) {
	f.SetSeverity(func(lint.Severity) lint.Severity { return lint.Warning })
}

// A new node under the id of the removed N4 conceals the accepted error. The comparison still
// reports that finding, with the severity that is configured now.
func TestCompareResult_ReconfiguresFindingOfReusedID(t *testing.T) {
	accepted := reportWith()
	accepted.Findings = []statediff.Record{{
		Fingerprint: "nodeset-removed-node@node/N4",
		Affected:    lint.NewSet(lint.SegmentUnit, lint.Range{Severity: lint.Error}),
	}}
	path := filepath.FromSlash("/captures/prod")
	c, err := storeOf(t, accepted).CompareResult(resultWithN4(), path, nil, Config{Reconfigure: lowerToWarning})
	if err != nil {
		t.Fatal(err)
	}
	c.ApplyFilter(OnlyNew)
	got := lists.Map(c.Findings, func(change statediff.FindingChange) lint.Severity { return change.Severity })
	if want := []lint.Severity{lint.Warning}; !slices.Equal(got, want) {
		t.Errorf("the changes have the severities %v, want %v", got, want)
	}
	if got, want := c.Current.Source, "captures"; got != want {
		t.Errorf("Current.Source = %q, want %q", got, want)
	}
}

func TestCompareResult_DamagedCaptureIsUnreadable(t *testing.T) {
	result := resultWithN4()
	result.Coverage.Unchecked = &analyze.Unchecked{Cause: outcome.Unreadable}
	c, err := storeOf(t).CompareResult(result, "", nil, Config{Reconfigure: lowerToWarning})
	if err != nil {
		t.Fatal(err)
	}
	if c.State != Unreadable {
		t.Errorf("State = %s, want %s", c.State, Unreadable)
	}
}

// secretRedactions returns one redaction, which replaces "secret" with "hidden".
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
	current := reportWith(foundIn("secret"))
	current.Findings = []statediff.Record{statediff.RecordOf(original)}
	c := storeOf(t).Compare(current, secretRedactions(t))
	printed := c.Findings[0].Finding
	for field, got := range map[string]string{
		"source": c.Current.Source, "title": printed.Title, "fingerprint": printed.Fingerprint,
	} {
		if strings.Contains(got, "secret") {
			t.Errorf("the %s is %q, want the secret redacted", field, got)
		}
	}
	if original.Title != "secret" {
		t.Errorf("the title of the original finding is %q, want it unchanged", original.Title)
	}
}

// The redaction of "secret" to "hidden" matches nothing in the compared capture. That is an error,
// unless a golden file has the placeholder, or belongs to a capture that was not compared.
func TestCheckRedactionsUsed_NeedsAllCapturesOfStore(t *testing.T) {
	for name, test := range map[string]struct {
		stored  edits
		isError bool
	}{
		"unused":                  {nil, true},
		"placeholder in the file": {edits{clusterFact("name", "hidden")}, false},
		"another capture":         {edits{named("other")}, false},
	} {
		t.Run(name, func(t *testing.T) {
			store, redactions := storeOf(t, reportWith(test.stored...)), secretRedactions(t)
			err := store.CheckRedactionsUsed(redactions, []*Comparison{store.Compare(reportWith(), redactions)})
			if (err != nil) != test.isError {
				t.Errorf("CheckRedactionsUsed() = %v, want an error: %t", err, test.isError)
			}
		})
	}
}
