package outcome

import (
	"testing"
)

func TestCombine_KeepsFirstOfEqualPrecedence(t *testing.T) {
	partial, failedExport := Unchecked(PartialExport, "a"), Unchecked(FailedExport, "b")
	for _, test := range []struct {
		name  string
		parts []Outcome
		want  Outcome
	}{
		{"no parts", nil, Outcome{State: Passed}},
		{"two failures", []Outcome{Fail("a"), Fail("b")}, Outcome{State: Failed, Reason: "a"}},
		{"two unchecked", []Outcome{partial, failedExport}, Outcome{State: NotChecked, Cause: PartialExport, Reason: "a"}},
		{"two unchecked and a failure", []Outcome{partial, failedExport, Fail("c")},
			Outcome{State: Failed, Cause: PartialExport, Reason: "c; not checked: a"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := Combine(test.parts...); got != test.want {
				t.Errorf("Combine(%v) = %#v, want %#v", test.parts, got, test.want)
			}
		})
	}
}

func TestOutcome_String(t *testing.T) {
	for want, o := range map[string]Outcome{
		"passed": Pass(), "failed: why": Fail("why"), "not checked: why": Unchecked(Crashed, "why"),
	} {
		if got := o.String(); got != want {
			t.Errorf("%#v.String() = %q, want %q", o, got, want)
		}
	}
}
