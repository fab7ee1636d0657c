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
		outcome  outcome.Outcome
		lastLine string
	}{
		{outcome.Outcome{}, ""},
		{outcome.Fail("no"), ""},
		{outcome.Unchecked(outcome.Unreadable, "cut"), "NOT CHECKED: cut\n"},
	} {
		answer.Outcome = test.outcome
		if got := (Options{}).Render(answer); got != "YES\\x1b\ndetail\n"+test.lastLine || answer.Summary() != `YES\x1b` {
			t.Errorf("%v: got %q, summarized as %q", test.outcome, got, answer.Summary())
		}
		var encoded bytes.Buffer
		var decoded struct{ Outcome outcome.Outcome }
		if err := errors.Join(answer.WriteJSON(&encoded), json.Unmarshal(encoded.Bytes(), &decoded)); err != nil {
			t.Fatal(err)
		}
		if decoded.Outcome != test.outcome {
			t.Errorf("%v: got %s", test.outcome, &encoded)
		}
	}
}
