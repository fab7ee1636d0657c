package outcome

import (
	"testing"
)

func TestCombine_KeepsFirstOfEqualPrecedence(t *testing.T) {
	partial, failedExport := Unchecked(PartialExport, "a"), Unchecked(FailedExport, "b")
	for _, test := range []struct {
		parts []Outcome
		want  Outcome
	}{
		{nil, Outcome{State: Passed}},
		{[]Outcome{Fail("a"), Fail("b")}, Outcome{State: Failed, Reason: "a"}},
		{[]Outcome{partial, failedExport}, Outcome{NotChecked, PartialExport, "a"}},
		{[]Outcome{partial, failedExport, Fail("c")}, Outcome{Failed, PartialExport, "c; not checked: a"}},
	} {
		if got := Combine(test.parts...); got != test.want {
			t.Errorf("%q: got %#v, want %#v", test.parts, got, test.want)
		}
	}
}

func TestOutcome_String(t *testing.T) {
	for want, o := range map[string]Outcome{
		"passed": Pass(), "failed: why": Fail("why"), "not checked: why": Unchecked(Crashed, "why"),
	} {
		if got := o.String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
