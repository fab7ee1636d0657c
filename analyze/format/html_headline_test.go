package format_test

import (
	"regexp"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
)

// outageHeadlinePattern matches a main heading that starts with the styled label "Outage". It
// captures the rest of the heading, and the paragraph below it.
var outageHeadlinePattern = regexp.MustCompile(`<h1><span class="red">Outage</span>(.*)</h1>\s*<p class="lead">(.*)</p>`)

func TestHTML_SplitsLongHeadline(t *testing.T) {
	long := strings.Repeat("word ", 30)
	for _, test := range []struct{ explanation, wantHeading string }{
		{": N1 is down. N2 is down.", "Outage: N1 is down. N2 is down."},
		{": N1 is down. N2 is down. And, " + long, "Outage: N1 is down. N2 is down. "},
		{": " + long, "Outage: "},
		{" " + long, "Outage " + strings.Repeat("word ", 19)},
		{strings.Repeat("ä", 100), "Outage" + strings.Repeat("ä", 100)},
	} {
		r := smallResult(t)
		r.Verdict = analyze.Verdict{Label: "OUTAGE", Text: "OUTAGE" + test.explanation, Severity: lint.Error}
		match := outageHeadlinePattern.FindStringSubmatch(string(renderHTML(t, &analyze.Report{Captures: []*analyze.Result{r}})))
		if match == nil {
			t.Fatalf("%q: no heading with a styled label", test.explanation)
		}
		if got := "Outage" + match[1]; got != test.wantHeading {
			t.Errorf("the heading is %q, want %q", got, test.wantHeading)
		}
		if got := match[1] + match[2]; got != test.explanation {
			t.Errorf("the split changed the explanation to %q", got)
		}
	}
}
