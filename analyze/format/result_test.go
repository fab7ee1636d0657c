package format_test

import (
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/page"
	"restate-lint/internal/testing/invariant"
	"restate-lint/rules"
	"restate-lint/snapshots/load"
)

// textReportOn returns the text report of all rules on a capture under capturesDir.
func textReportOn(t *testing.T, capture string, options page.Options) string {
	t.Helper()
	s, err := load.Open(capturesDir + capture)
	if err != nil {
		t.Fatal(err)
	}
	return string(renderTextReport(t, options, invariant.Check(t, s, rules.All(), analyze.Options{})))
}

const outageCapture, removedNodeCapture = "faults-1.8.1/9-n3-n5-dead", "removed-node-1.7.12/4-tombstone"

func TestText_LongReportRepeatsVerdictOnTerminal(t *testing.T) {
	paragraphs := strings.Split(strings.TrimSpace(textReportOn(t, outageCapture, page.Options{Width: 120})), "\n\n")
	if first, last := paragraphs[1], paragraphs[len(paragraphs)-1]; !strings.HasPrefix(first, "OUTAGE: ") || last != first {
		t.Errorf("the report begins with %q and ends with %q", first, last)
	}
	if piped := textReportOn(t, outageCapture, page.Options{}); strings.Count(piped, "OUTAGE: ") != 1 {
		t.Errorf("the verdict is repeated in a pipe:\n%s", piped)
	}
}

func TestText_RemediationComesFirstOnlyIfUrgent(t *testing.T) {
	const restartIsHarmful = "patched-faults-1.7.12/02-partition_table-overlap"
	for capture, want := range map[string]bool{outageCapture: true, restartIsHarmful: true, removedNodeCapture: false} {
		report := textReportOn(t, capture, page.Options{})
		steps, findings := strings.Index(report, "\nRemediation\n"), strings.Index(report, "\nFindings\n")
		if steps < 0 || findings < 0 || steps < findings != want {
			t.Errorf("%s:\n%s", capture, report)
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
		t.Errorf("the missing input cannot change the answer:\n%s", report)
	}
	report := textReportOn(t, removedNodeCapture, page.Options{ShowAllMissingDocuments: true})
	if !strings.Contains(report, "Not checked") || !strings.Contains(report, " --snapshots BUCKET") {
		t.Errorf("the report does not name the flag that captures the missing input:\n%s", report)
	}
}
