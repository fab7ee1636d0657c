package golden

import (
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/outcome"
)

func TestComparison_PassesOnlyIfCheckedAndMatching(t *testing.T) {
	crashed := &analyze.Result{Name: "prod", RuleResults: []analyze.RuleResult{{State: analyze.Crashed}}}
	ofCrash, err := Store{Dir: t.TempDir()}.CompareResult(crashed, "", nil, Config{})
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		comparison *Comparison
		want       outcome.State
	}{
		{&Comparison{State: Matching}, outcome.Passed},
		{&Comparison{State: Missing}, outcome.Failed},
		{&Comparison{State: Unreadable, ReadErr: ErrConflict}, outcome.NotChecked},
		{ofCrash, outcome.NotChecked},
	} {
		if got := test.comparison.Outcome().State; got != test.want {
			t.Errorf("%+v: got %v, want %v", test, got, test.want)
		}
	}
}
