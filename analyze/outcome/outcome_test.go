package outcome

import "testing"

func TestCombine_PrecedenceIsIndependentOfOrder(t *testing.T) {
	failed, inconclusive := Fail("1 error"), Unchecked(Inconclusive, "a request failed")
	partial, unreadable := Unchecked(PartialExport, "no logs"), Unchecked(Unreadable, "truncated")
	crashed := Unchecked(Crashed, "panic")
	for _, test := range []struct{ a, b, want Outcome }{
		{Pass(), Pass(), Pass()},
		{Pass(), inconclusive, inconclusive},
		{inconclusive, partial, partial},
		{inconclusive, failed, failed},
		{partial, failed, Outcome{Failed, PartialExport, "1 error; not checked: no logs"}},
		{failed, unreadable, unreadable},
		{unreadable, crashed, crashed},
	} {
		for _, got := range []Outcome{Combine(test.a, test.b), Combine(test.b, test.a)} {
			if got != test.want {
				t.Errorf("%q and %q give %#v, want %#v", test.a, test.b, got, test.want)
			}
		}
	}
}
