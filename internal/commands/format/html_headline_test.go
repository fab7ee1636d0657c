package format

import (
	"strings"
	"testing"

	"restate-lint/analyze/outcome"
	"restate-lint/analyze/page"
)

func TestSplitHeadline(t *testing.T) {
	long := strings.Repeat("word ", 30)
	for _, test := range []struct{ name, explanation, wantHeading string }{
		{"short", ": N1 is down. N2 is down.", "Outage: N1 is down. N2 is down."},
		{"after a sentence", ": N1 is down. N2 is down. And, " + long, "Outage: N1 is down. N2 is down. "},
		{"a long first sentence", ": N1, N2 and " + long + "are down. Start them.", "Outage: N1, N2 and " + long + "are down. "},
		{"one long sentence", ": N1; N2, " + long, "Outage: N1; N2, " + long},
	} {
		t.Run(test.name, func(t *testing.T) {
			label := page.Red.Span("Outage")
			split := splitHeadline(page.Join(label, test.explanation))
			if got := split.Heading.String(); got != test.wantHeading {
				t.Fatalf("the heading is %q, want %q", got, test.wantHeading)
			}
			if got := split.Heading[0]; got != label {
				t.Errorf("the heading begins with %+v, want the styled label %+v", got, label)
			}
			if got := split.Heading.String() + split.Rest.String(); got != "Outage"+test.explanation {
				t.Errorf("the split changed the headline to %q, want %q", got, "Outage"+test.explanation)
			}
		})
	}
}

func TestAnswerBlocks_OnlyAnAlarmReplacesTheOutcome(t *testing.T) {
	for name, test := range map[string]struct {
		style   page.Style
		isAlarm bool
	}{"a plain alarm": {page.Plain, true}, "red, but no alarm": {page.Red, false}} {
		t.Run(name, func(t *testing.T) {
			p := new(page.Page)
			headline := p.AddLine(test.style.Span("answer"))
			headline.MarkHeadline(test.isAlarm)
			blocks := answerBlocks(p, outcome.Outcome{State: outcome.Failed})
			if got := blocks[0] == headline; got != test.isAlarm {
				t.Errorf("answerBlocks() keeps the headline first: %t, want %t", got, test.isAlarm)
			}
		})
	}
}
