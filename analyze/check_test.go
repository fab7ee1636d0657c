package analyze

import (
	"fmt"
	"slices"
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/outcome"
	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// plainModel knows only the nodes configuration. In it, the rule "cause" explains the rule
// "effect".
type plainModel struct {
	Model
	nodes *snapshots.NodesConfiguration
}

func (m plainModel) Members(segment *snapshots.Segment) []cluster.Member {
	return m.nodes.Members(segment.Placement.Nodeset)
}

func (plainModel) Causes(_ []*lint.Rule, findings []*lint.Finding) CauseMap {
	causes := make(CauseMap)
	all := lists.Filter(findings, func(f *lint.Finding) bool { return f.Rule == "cause" })
	for _, f := range findings {
		if f.Rule == "effect" {
			causes[f] = slices.Concat(all, all) // a cause may be listed twice
		}
	}
	return causes
}

type fixedChecks lint.Checks

func (c fixedChecks) Bind(lint.Model) lint.Checks { return lint.Checks(c) }

func (fixedChecks) IsEmpty() bool { return false }

// completed returns rule with the required fields that it lacks.
func completed(rule lint.Rule) *lint.Rule {
	rule.ID, rule.Severity = "rule", lint.Note
	if rule.Run == nil && rule.WithModel == nil {
		rule.Run = func(*lint.Pass) {}
	}
	return &rule
}

func runRules(s *snapshots.Snapshot, options Options, rules ...*lint.Rule) *Result {
	return NewChecker(s, plainModel{nodes: s.Nodes}, rules, options).Check(cluster.Release{})
}

// ruleReporting returns a rule of the severity warning that reports the findings.
func ruleReporting(id string, findings ...lint.Finding) *lint.Rule {
	return &lint.Rule{ID: id, Severity: lint.Warning, Run: func(pass *lint.Pass) {
		for _, f := range findings {
			pass.ReportAs(lint.Predicate{One: "is bad", Many: "are bad"}, f)
		}
	}}
}

func TestCheck_ClassifiesRuleResults(t *testing.T) {
	table := []documents.Kind{documents.PartitionTable}
	finds := func(pass *lint.Pass) { pass.Report(lint.Finding{}) }
	doubts := func(pass *lint.Pass) { pass.MarkUndecided("why") }
	future := cluster.Release{Major: 9}
	for name, test := range map[string]struct {
		rule   lint.Rule
		origin snapshots.Origin
		want   RuleResult
	}{
		"passes":  {want: RuleResult{State: Passed}},
		"too new": {rule: lint.Rule{Since: future, Run: finds}, want: RuleResult{State: NotApplicable}},
		"too new, but the model has a fault": {
			rule: lint.Rule{Since: future, WithModel: fixedChecks{ReportFaults: finds}},
			want: RuleResult{State: Found, UsesModel: true, Findings: 1},
		},
		"marks a document": {
			rule: lint.Rule{Run: func(pass *lint.Pass) { pass.MarkMissing(documents.PartitionTable) }},
			want: RuleResult{State: Undecided, Incomplete: true, Lacked: table, Missing: table},
		},
		"finds without a document": {
			rule: lint.Rule{Requires: table, RunPartial: finds},
			want: RuleResult{State: Found, Findings: 1, Incomplete: true, Lacked: table},
		},
		"crashes": {
			rule: lint.Rule{Run: func(*lint.Pass) { panic("bug") }},
			want: RuleResult{State: Crashed, Incomplete: true, Crash: "bug"},
		},
		"crashes without a document": {
			rule: lint.Rule{Requires: table, RunPartial: func(*lint.Pass) { panic("bug") }},
			want: RuleResult{State: Crashed, Incomplete: true, Crash: "bug", Lacked: table, Missing: table},
		},
		"doubts without a document": {
			rule: lint.Rule{Requires: table, RunPartial: doubts},
			want: RuleResult{State: Undecided, Incomplete: true, Reason: "why", Lacked: table, Missing: table},
		},
		"no response": {
			origin: snapshots.Origin{NoNodeResponded: true},
			want:   RuleResult{State: Undecided, Incomplete: true, Reason: "no node responded"},
		},
		"doubts settings": {
			rule: lint.Rule{Run: doubts}, origin: snapshots.Origin{HasOnlySettings: true},
			want: RuleResult{State: Undecided, Incomplete: true, Reason: "why"},
		},
		"needs more than settings": {
			rule: lint.Rule{Requires: table}, origin: snapshots.Origin{HasOnlySettings: true},
			want: RuleResult{State: NotApplicable, Incomplete: true, Lacked: table},
		},
	} {
		got := runRules(exportWith(t, withOrigin(test.origin)), Options{}, completed(test.rule)).RuleResults[0]
		test.want.Rule, test.want.Severity = "rule", lint.Note
		if fmt.Sprint(got) != fmt.Sprint(test.want) {
			t.Errorf("%s: got %+v, want %+v", name, got, test.want)
		}
	}
}

func TestCheck_UnknownValueCountsOnlyIfRulesMayDependOnIt(t *testing.T) {
	unparsed := func(s *snapshots.Snapshot) { s.UnknownValues = []snapshots.UnknownValue{{IsUnparsed: true}} }
	doubts := func(pass *lint.Pass) { pass.MarkUndecided("why") }
	for name, test := range map[string]struct {
		edit edit
		rule lint.Rule
		want outcome.State
	}{
		"independent rule": {withUnknownValue, lint.Rule{}, outcome.Passed},
		"model":            {withUnknownValue, lint.Rule{WithModel: fixedChecks{}}, outcome.NotChecked},
		"undecided rule":   {withUnknownValue, lint.Rule{Run: doubts}, outcome.NotChecked},
		"unparsed value":   {unparsed, lint.Rule{}, outcome.NotChecked},
		"another cause":    {withoutLogs, lint.Rule{}, outcome.NotChecked},
	} {
		if got := runRules(exportWith(t, test.edit), Options{}, completed(test.rule)).Outcome; got.State != test.want {
			t.Errorf("%s: got %v, want %s", name, got, test.want)
		}
	}
}

func TestCheck_AppliesSettingsAndLinksCauses(t *testing.T) {
	options := Options{Settings: map[string]lint.Settings{"effect": {Severity: lint.Error}}}
	result := runRules(exportWith(t), options, ruleReporting("effect", lint.Finding{}),
		ruleReporting("cause", lint.Finding{}, lint.Finding{}), ruleReporting("another", lint.Finding{}))
	got := lists.Map(result.Findings, func(f lint.Finding) string {
		return fmt.Sprintf("%v %s %v", f.Severity, f.Fingerprint, f.CausedBy)
	})
	want := []string{
		"error cause@cluster []",
		"error cause@cluster#2 []",
		"error effect@cluster [cause@cluster cause@cluster#2]",
		"warning another@cluster []",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if last := result.RuleResults[2]; last.Rule != "effect" || last.Severity != lint.Error {
		t.Errorf("the last rule is %+v", last)
	}
}

func TestRaiseSeverities_FollowsChainsOfUnsuppressedFindings(t *testing.T) {
	for _, test := range []struct {
		findings []string
		want     lint.Severity
	}{
		{[]string{"note a@1", "note b@1 < a@1", "error c@1 < b@1"}, lint.Error},
		{[]string{"error a@1", "note b@1 < a@1"}, lint.Error},
		{[]string{"-note a@1", "error b@1 < a@1"}, lint.Note},
		{[]string{"note a@1", "-error b@1 < a@1"}, lint.Note},
	} {
		result := parseFindings(t, test.findings...)
		result.raiseSeverities()
		cause := slices.IndexFunc(result.Findings, func(f lint.Finding) bool { return f.Rule == "a" })
		if got := result.Findings[cause].Severity; got != test.want {
			t.Errorf("%+v: got %v, want %v", test, got, test.want)
		}
	}
}

func TestCompareFindings_OrdersByMemberOrFirstElement(t *testing.T) {
	ofLog := func(log cluster.LogID) lint.Set { return lint.NewSet(lint.SegmentUnit, lint.Range{Log: log}) }
	ascending := []*lint.Finding{
		{Observed: "a"},
		{Observed: "b"},
		{Subject: lint.Subject{Node: new(cluster.NodeID(1))}, Affected: ofLog(9)},
		{Subject: lint.Subject{Node: new(cluster.NodeID(2))}, Affected: ofLog(8)},
		{Affected: ofLog(1)},
		{Affected: ofLog(2)},
	}
	for i, next := range ascending[1:] {
		if compareFindings(ascending[i], next) >= 0 {
			t.Errorf("finding %d does not precede the next", i)
		}
	}
}

func TestCheck_SettingsChangeOrderButNotFingerprints(t *testing.T) {
	rule := ruleReporting("rule", lint.Finding{Title: "a"}, lint.Finding{Title: "b", Severity: lint.Error})
	options := Options{Settings: map[string]lint.Settings{"rule": {Severity: lint.Note}}}
	first := runRules(exportWith(t), options, rule).Findings[0]
	if first.Title != "a" || first.Fingerprint != "rule@cluster#2" {
		t.Errorf("the first finding is %+v", first)
	}
}

func TestCheck_MergedFindingHasDetailsOfMostSevereMember(t *testing.T) {
	severe := aboutPartition(2)
	severe.Severity = lint.Error
	severe.Why = "severe"
	merged := runRules(exportWith(t), Options{}, ruleReporting("rule", aboutPartition(1), severe)).Findings[0]
	if merged.Why != severe.Why {
		t.Errorf("got %+v", merged)
	}
}

func TestChecker_SharesNoMemoryWithItsCaller(t *testing.T) {
	rules := []*lint.Rule{ruleReporting("rule", lint.Finding{Evidence: []lint.Evidence{{Message: "original"}}})}
	checker := NewChecker(exportWith(t), plainModel{}, rules, Options{})
	clear(rules)
	clear(checker.Check(cluster.Release{}).Findings[0].Evidence)
	if got := checker.Check(cluster.Release{}).Findings[0].Evidence[0].Message; got != "original" {
		t.Errorf("got %q, want %q", got, "original")
	}
}

func TestIsApplicable_MissingSchemaConcernsOnlyItsRules(t *testing.T) {
	snapshot := exportWith(t, withGap(documents.Gap{Kind: documents.SchemaRegistry, KeyNotFound: true}))
	for kind, want := range map[documents.Kind]bool{documents.SchemaRegistry: false, documents.NodesConfig: true} {
		if got := isApplicable(&lint.Rule{Requires: []documents.Kind{kind}}, snapshot); got != want {
			t.Errorf("%s: got %t, want %t", kind, got, want)
		}
	}
}

func TestCheck_InvalidRulesDoNotRun(t *testing.T) {
	rule := ruleReporting("rule", lint.Finding{})
	result := runRules(exportWith(t), Options{}, rule, rule)
	if result.Outcome.Cause != outcome.InvalidRules || len(result.Findings) > 0 {
		t.Errorf("the outcome is %v, with %d findings", result.Outcome, len(result.Findings))
	}
}

func TestCheck_ResolvesPositionsUnlessDeferred(t *testing.T) {
	rule := ruleReporting("rule", lint.Finding{Pos: text.FromBytes("a.json", []byte("[\n1]")).Pos(2, "/0")})
	for isDeferred, want := range map[bool]int64{false: 2, true: 0} {
		if got := runRules(exportWith(t), Options{DeferPositions: isDeferred}, rule).Findings[0].Pos.Line; got != want {
			t.Errorf("deferred: %t: got line %d, want %d", isDeferred, got, want)
		}
	}
}
