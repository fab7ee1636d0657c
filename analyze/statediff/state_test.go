package statediff

import (
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
)

func TestVersions_IsBehindIgnoresUnknownVersions(t *testing.T) {
	for _, test := range []struct {
		versions Versions
		want     bool
	}{
		{Versions{5, 7}, false},
		{Versions{0, 0}, false},
		{Versions{4, 8}, true},
		{Versions{6, 6}, true},
	} {
		if got := test.versions.IsBehind(Versions{5, 7}); got != test.want {
			t.Errorf("%+v: got %v", test, got)
		}
	}
}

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
