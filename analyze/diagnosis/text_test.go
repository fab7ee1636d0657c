package diagnosis_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/page"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/internal/testing/testresult"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
)

// textReportOn returns the text report of all rules on a capture in the folder "exports".
func textReportOn(t *testing.T, capture string, options page.Options) string {
	t.Helper()
	s, err := load.Open(testpath.Captures("exports/" + capture))
	if err != nil {
		t.Fatal(err)
	}
	return string(testresult.Text(t, options, invariant.Check(t, s, rules.All(), analyze.Options{})))
}

const outageCapture, removedNodeCapture = "faults-1.8.1/9-n3-n5-dead", "removed-node-1.7.12/4-tombstone"

func TestText_HasOneOrder(t *testing.T) {
	const restartIsHarmful = "patched-faults-1.7.12/02-partition_table-overlap"
	for capture, lines := range map[string][]string{
		outageCapture:      {"OUTAGE", "Findings", "  metadata ", "Remediation"},
		restartIsHarmful:   {"Do not restart any node", "Findings", "Remediation"},
		removedNodeCapture: {"Findings", "  error ", "Remediation"},
	} {
		report := textReportOn(t, capture, page.Options{})
		if !regexp.MustCompile("(?ms)^" + strings.Join(lines, ".*^")).MatchString(report) {
			t.Errorf("%s: want lines that begin with %q in\n%s", capture, lines, report)
		}
	}
}

func TestText_ColoursStates(t *testing.T) {
	for capture, state := range map[string]string{outageCapture: "no quorum", removedNodeCapture: "(removed)"} {
		report := textReportOn(t, capture, page.Options{Palette: page.Palette{Enabled: true}})
		if !strings.Contains(report, "\x1b[1;31m"+state+"\x1b[0m") {
			t.Errorf("%s: %q is not red in\n%q", capture, state, report)
		}
	}
}

func TestText_NamesIrrelevantMissingInputOnlyOnRequest(t *testing.T) {
	if report := textReportOn(t, removedNodeCapture, page.Options{}); strings.Contains(report, "Not checked") {
		t.Errorf("the default report lists input that cannot change the answer, want no \"Not checked\":\n%s", report)
	}
	report := textReportOn(t, removedNodeCapture, page.Options{ShowAllMissingDocuments: true})
	for _, want := range []string{"Not checked", " --snapshots BUCKET"} {
		if !strings.Contains(report, want) {
			t.Errorf("with ShowAllMissingDocuments, the report lacks %q:\n%s", want, report)
		}
	}
}

func TestText_UnknownReasonNamesOnlyItsOwnParts(t *testing.T) {
	r := testresult.Small(t)
	r.Health.Service, r.Health.UnknownReasons = health.Degraded, []health.UnknownReason{
		{Reason: message.New("A."), Metadata: true},
		{Reason: message.New("B."), Logs: []cluster.LogID{1}},
		{Reason: message.New("C."), Partitions: []cluster.PartitionID{2}},
		{Reason: message.New("D."), Data: true},
	}
	got := string(testresult.Text(t, page.Options{}, r))
	for _, want := range []string{"(metadata): A.", "(log 1): B.", "(partition 2): C.", "(data): D."} {
		if !strings.Contains(got, "Why unknown "+want) {
			t.Errorf("the report lacks the reason %q:\n%s", want, got)
		}
	}
}

// The step for a warning must not compete with the first step of a remediation plan.
func TestText_DefersStepOfWarningOnlyBehindPlan(t *testing.T) {
	plan := []actions.Step{{Do: message.New("Start N2.")}}
	for name, test := range map[string]struct {
		severity lint.Severity
		plan     []actions.Step
		canWait  bool
	}{
		"warning without a plan": {severity: lint.Warning},
		"warning with a plan":    {severity: lint.Warning, plan: plan, canWait: true},
		"error without a plan":   {severity: lint.Error},
		"error with a plan":      {severity: lint.Error, plan: plan},
	} {
		t.Run(name, func(t *testing.T) {
			r := testresult.Small(t)
			worst, f := testresult.Finding(r, 1, 0), testresult.Finding(r, 0, 0)
			worst.Severity, worst.Rule = lint.Error, "node-dead"
			f.Severity, f.Steps = test.severity, []actions.Step{{Do: message.New("Trim the log.")}}
			testresult.AddFindings(r, worst, f)
			r.Steps = test.plan
			report := string(testresult.Text(t, page.Options{}, r))
			_, later, _ := strings.Cut(report, "Can wait")
			if got := strings.Contains(later, "Trim the log."); got != test.canWait {
				t.Errorf("the trim is listed under \"Can wait\": %t, want %t:\n%s", got, test.canWait, report)
			}
		})
	}
}

func TestText_DataRowDistinguishesLossFromRisk(t *testing.T) {
	for data, want := range map[health.Data]string{health.AtRisk: "at risk", health.Lost: "records lost"} {
		t.Run(want, func(t *testing.T) {
			r := invariant.Check(t, testcapture.Open(t, "exports/"+outageCapture), nil, analyze.Options{})
			r.Health.Data = data
			if got := testresult.Text(t, page.Options{}, r); !regexp.MustCompile(`(?m)^  data +` + want).Match(got) {
				t.Errorf("the report lacks a data row with %q:\n%s", want, got)
			}
		})
	}
}

func TestText_HealthyCapture(t *testing.T) {
	dir := os.DirFS(testpath.Captures("exports/zone-aware-1.7.12/0-healthy/metadata"))
	s, err := load.ReadFS("healthy", dir, "nodes_config.json", "bifrost_config.json", "partition_table.json",
		"pp_epoch_0.json", "pp_epoch_1.json", "pp_epoch_2.json", "schema_registry.json")
	if err != nil {
		t.Fatal(err)
	}
	text := string(testresult.Text(t, page.Options{}, invariant.Check(t, s, nil, analyze.Options{})))
	want := `cap-zone-aware-1-7-12 · Restate 1.7.12 · 6 nodes, 3 logs, 3 partitions
NO PROBLEMS FOUND in the metadata.
Checked the metadata only (6 nodesets). For live state, run on a node: restate-lint capture | sh | restate-lint check -
`
	if diff := cmp.Diff(want, text); diff != "" {
		t.Errorf("text report mismatch (-want +got):\n%s", diff)
	}
}
