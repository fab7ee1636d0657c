package diagnosis_test

import (
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/page"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/rules"
)

func TestShortReport_Decisions(t *testing.T) {
	type change func(*page.Page, *diagnosis.Result)
	withError := func(steps ...actions.Step) change {
		return func(_ *page.Page, r *diagnosis.Result) {
			finding := &lint.Finding{Rule: "other", Fingerprint: "other@cluster", Severity: lint.Error, Steps: steps}
			r.Problems = append(r.Problems, &analyze.Problem{Severity: lint.Error, Causes: []*lint.Finding{finding}})
		}
	}
	words := message.New("Words.")
	for _, row := range []struct {
		name      string
		change    change
		wantSteps bool
	}{
		{"an export has a removed member in sealed segments", func(*page.Page, *diagnosis.Result) {}, false},
		{"another error needs an edit", withError(actions.Step{Action: actions.EditConfiguration, Do: words}), false},
		{"another error has a command", withError(actions.Step{Action: actions.ManageServices, Command: words}), true},
		{"another error needs a restart", withError(actions.Step{Action: actions.RestartWithChange, Do: words}), true},
		{"another error has no repair", withError(), true},
		{"the input cannot be read again", func(p *page.Page, _ *diagnosis.Result) { p.StepsCommand = "" }, true},
		{"the report is a comment", func(p *page.Page, _ *diagnosis.Result) { p.IsComment = true }, true},
		{"all details are wanted", func(p *page.Page, _ *diagnosis.Result) { p.ShowAll = true }, true},
		{"there is an outage", func(_ *page.Page, r *diagnosis.Result) { r.Health.Service = health.Outage }, true},
		{"data is lost", func(_ *page.Page, r *diagnosis.Result) { r.Health.Data = health.Lost }, true},
		{"liveness is known", func(_ *page.Page, r *diagnosis.Result) { r.Health.Basis = health.Observed }, true},
		{"the capture script got only the metadata",
			func(_ *page.Page, r *diagnosis.Result) { r.Snapshot.Origin.HasCaptureRecord = true }, true},
		{"the capture has other live state",
			func(_ *page.Page, r *diagnosis.Result) { r.Snapshot.Origin.HasLiveState = true }, true},
	} {
		t.Run(row.name, func(t *testing.T) {
			export := testcapture.Open(t, "exports/removed-node-1.7.12/4-tombstone/metadata")
			result := invariant.Check(t, export, rules.All(), analyze.Options{})
			p := &page.Page{Options: page.Options{MinSeverity: lint.Warning, StepsCommand: "COMMAND"}}
			row.change(p, result)
			diagnosis.AddResult(p, result)
			report := string(page.RenderText(p))
			if got := strings.Contains(report, "--trim-log"); got != row.wantSteps {
				t.Errorf("the report has the steps: %t, want %t:\n%s", got, row.wantSteps, report)
			}
		})
	}
}
