package statediff

import (
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
)

func TestWithoutTransient_KeepsWhatWasMoreSevere(t *testing.T) {
	for _, test := range []struct {
		before, after lint.Severity
		want          int
	}{
		{lint.Note, lint.Warning, 0},
		{lint.Warning, lint.Warning, 0},
		{lint.Warning, lint.Note, 1},
		{lint.Error, lint.Error, 1},
	} {
		earlier := State{Findings: []Record{{Fingerprint: "rule@cluster", Severity: test.before}}}
		finding := lint.Finding{Fingerprint: "rule@cluster", Severity: test.after, IsTransient: true}
		kept, hadAny := earlier.WithoutTransient(StateOf(&analyze.Result{Findings: []lint.Finding{finding}}))
		if len(kept) != test.want || hadAny != (test.want == 0) {
			t.Errorf("%+v: got %d findings and %v", test, len(kept), hadAny)
		}
	}
}
