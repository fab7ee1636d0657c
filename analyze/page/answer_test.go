package page

import (
	"bytes"
	"encoding/json"
	"errors"
	"testing"

	"restate-lint/analyze/outcome"
)

func TestAnswer_StatesUncheckedInputInTextAndJSON(t *testing.T) {
	type value struct{ Title string }
	answer := NewAnswer(&value{"YES\x1b"}, func(p *Page, v *value) {
		p.AddLine(v.Title).IsHeadline = true
		p.AddLine("detail")
	})
	for _, test := range []struct {
		name     string
		outcome  outcome.Outcome
		lastLine string
	}{
		{"no outcome", outcome.Outcome{}, ""},
		{"failed", outcome.Fail("no"), ""},
		{"unchecked", outcome.Unchecked(outcome.Unreadable, "cut"), "NOT CHECKED: cut\n"},
	} {
		t.Run(test.name, func(t *testing.T) {
			answer.Outcome = test.outcome
			if got, want := (Options{}).Render(answer), "YES\\x1b\ndetail\n"+test.lastLine; got != want {
				t.Errorf("Render() = %q, want %q", got, want)
			}
			if got, want := answer.Summary(), `YES\x1b`; got != want {
				t.Errorf("Summary() = %q, want %q", got, want)
			}
			var encoded bytes.Buffer
			var decoded struct{ Outcome outcome.Outcome }
			if err := errors.Join(answer.WriteJSON(&encoded), json.Unmarshal(encoded.Bytes(), &decoded)); err != nil {
				t.Fatal(err)
			}
			if decoded.Outcome != test.outcome {
				t.Errorf("WriteJSON() wrote the outcome %+v, want %+v", decoded.Outcome, test.outcome)
			}
		})
	}
}
