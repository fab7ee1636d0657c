package format_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/format"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/page"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/testing/invariant"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/load"
)

func renderAs(t *testing.T, name string, report *checkRun) string {
	t.Helper()
	i := slices.IndexFunc(format.Formats(), func(f format.Format) bool { return f.Name == name })
	return string(renderReport(t, format.Formats()[i], report))
}

func TestText_NamesOnlyFirstErrorOfEachDamagedFile(t *testing.T) {
	r := smallResult(t)
	r.Gaps = []analyze.ListedGap{
		{Kind: "nodes_config", Source: "a.json", Reason: "error A1", Damaged: true},
		{Kind: "nodes_config", Source: "a.json", Reason: "error A2", Damaged: true},
		{Kind: "nodes_config", Source: "b.json", Reason: "error B1", Damaged: true},
	}
	got := string(renderTextReport(t, page.Options{}, r))
	if !strings.Contains(got, "error A1") || strings.Contains(got, "rror A2") || !strings.Contains(got, "error B1") {
		t.Error(got)
	}
}

func TestText_PartialExportListsUncheckedRulesOnlyOnRequest(t *testing.T) {
	s := smallResult(t).Capture
	s.Logs, s.Documents = nil, slices.DeleteFunc(s.Documents, func(d *documents.Document) bool { return d.Kind == documents.BifrostConfig })
	for _, all := range []bool{false, true} {
		r := invariant.Check(t, s, rules.All(), analyze.Options{})
		got := string(renderTextReport(t, page.Options{ShowAllMissingDocuments: all}, r))
		if strings.Contains(got, "rules that need") != all {
			t.Errorf("all missing documents %t:\n%s", all, got)
		}
	}
}

func TestPrometheus_CaptureIsIncompleteIfRuleCrashed(t *testing.T) {
	for _, crashed := range []bool{false, true} {
		r, want := smallResult(t), "1"
		if crashed {
			r.RuleResults, want = []analyze.RuleResult{{Rule: "a", State: analyze.Crashed}}, "0"
			r.Decide(diagnosis.Criteria{})
		}
		got := renderAs(t, "prometheus", &checkRun{Captures: []*diagnosis.Result{r}})
		if !regexp.MustCompile(`(?m)^\w+_complete\{.*\} ` + want + `$`).MatchString(got) {
			t.Errorf("crashed %t:\n%s", crashed, got)
		}
	}
}

func TestText_UnknownReasonNamesOnlyItsOwnParts(t *testing.T) {
	r := smallResult(t)
	r.Health.Service, r.Health.UnknownReasons = health.Degraded, []health.UnknownReason{
		{Reason: message.New("A."), Metadata: true},
		{Reason: message.New("B."), Logs: []cluster.LogID{1}},
		{Reason: message.New("C."), Partitions: []cluster.PartitionID{2}},
		{Reason: message.New("D."), Data: true},
	}
	got := string(renderTextReport(t, page.Options{}, r))
	for _, want := range []string{"(metadata): A.", "(log 1): B.", "(partition 2): C.", "(data): D."} {
		if !strings.Contains(got, "Why unknown "+want) {
			t.Errorf("no %q in\n%s", want, got)
		}
	}
}

// A configuration file that came with a capture can hide findings, so the report itself says so.
func TestText_ShowsOnlyNoticeOfBundledConfiguration(t *testing.T) {
	for _, kind := range []analyze.ConfigNoticeKind{analyze.BundledWithCapture, analyze.UnusedEntry} {
		got := renderAs(t, "text", &checkRun{
			Captures: []*diagnosis.Result{smallResult(t)}, ConfigNotices: []analyze.ConfigNotice{{Kind: kind, Message: "the notice"}},
		})
		if strings.Contains(got, "the notice") != (kind == analyze.BundledWithCapture) {
			t.Errorf("%s:\n%s", kind, got)
		}
	}
}

// The step for a warning must not compete with the first step of a remediation plan.
func TestText_DefersStepOfWarningOnlyBehindPlan(t *testing.T) {
	for _, severity := range []lint.Severity{lint.Warning, lint.Error} {
		for _, plan := range [][]actions.Step{nil, {{Do: message.New("Start N2.")}}} {
			r := smallResult(t)
			f := smallFinding(r, 0, 0)
			f.Severity, f.Steps = severity, []actions.Step{{Do: message.New("Trim the log.")}}
			addFindings(r, f)
			r.Steps = plan
			got, later := string(renderTextReport(t, page.Options{}, r)), severity == lint.Warning && plan != nil
			if strings.Contains(got, "Later:") != later || strings.Contains(got, "Fix:") == later {
				t.Errorf("%v, plan %v:\n%s", severity, plan, got)
			}
		}
	}
}

func TestText_DataRowDistinguishesLossFromRisk(t *testing.T) {
	for data, want := range map[health.Data]string{health.AtRisk: "at risk", health.Lost: "records lost"} {
		r := invariant.Check(t, must(load.Open(capturesDir+"faults-1.8.1/9-n3-n5-dead")), nil, analyze.Options{})
		r.Health.Data = data
		if got := renderTextReport(t, page.Options{}, r); !regexp.MustCompile(`(?m)^  data +` + want).Match(got) {
			t.Errorf("%s:\n%s", data, got)
		}
	}
}
