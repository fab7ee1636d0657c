package statediff

import (
	"fmt"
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
		t.Run(fmt.Sprintf("%v to %v", test.before, test.after), func(t *testing.T) {
			earlier := State{Findings: []Record{{Fingerprint: "rule@cluster", Severity: test.before}}}
			finding := lint.Finding{Fingerprint: "rule@cluster", Severity: test.after, IsTransient: true}
			kept, hadAny := earlier.WithoutTransient(StateOf(&analyze.Result{Findings: []lint.Finding{finding}}))
			if len(kept) != test.want {
				t.Errorf("WithoutTransient() kept %d findings, want %d", len(kept), test.want)
			}
			if want := test.want == 0; hadAny != want {
				t.Errorf("WithoutTransient() reports a dropped finding: %t, want %t", hadAny, want)
			}
		})
	}
}
