package format

import (
	"strings"
	"testing"

	"restate-lint/analyze/page"
)

func TestSplitHeadline(t *testing.T) {
	long := strings.Repeat("word ", 30)
	for _, test := range []struct{ explanation, wantHeading string }{
		{": N1 is down. N2 is down.", "Outage: N1 is down. N2 is down."},
		{": N1 is down. N2 is down. And, " + long, "Outage: N1 is down. N2 is down. "},
		{": " + long, "Outage: "},
		{" " + long, "Outage " + strings.Repeat("word ", 19)},
		{strings.Repeat("ä", 100), "Outage" + strings.Repeat("ä", 100)},
	} {
		label := page.Red.Span("Outage")
		split := splitHeadline(page.Join(label, test.explanation))
		if split.Heading.String() != test.wantHeading || split.Heading[0] != label {
			t.Errorf("the heading is %+v, want %q with a styled label", split.Heading, test.wantHeading)
		}
		if got := split.Heading.String() + split.Rest.String(); got != "Outage"+test.explanation {
			t.Errorf("the split changed the headline to %q, want %q", got, "Outage"+test.explanation)
		}
	}
}
