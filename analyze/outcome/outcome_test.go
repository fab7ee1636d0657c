package outcome

import "testing"

func TestCombine_PrecedenceIsIndependentOfOrder(t *testing.T) {
	failed, inconclusive := Fail("1 error"), Unchecked(Inconclusive, "a request failed")
	partial, unreadable := Unchecked(PartialExport, "no logs"), Unchecked(Unreadable, "truncated")
	crashed := Unchecked(Crashed, "panic")
	for _, test := range []struct {
		name       string
		a, b, want Outcome
	}{
		{"both passed", Pass(), Pass(), Pass()},
		{"inconclusive over passed", Pass(), inconclusive, inconclusive},
		{"partial over inconclusive", inconclusive, partial, partial},
		{"failed over inconclusive", inconclusive, failed, failed},
		{"failed over partial", partial, failed, Outcome{State: Failed, Cause: PartialExport, Reason: "1 error; not checked: no logs"}},
		{"unreadable over failed", failed, unreadable, unreadable},
		{"crashed over unreadable", unreadable, crashed, crashed},
	} {
		t.Run(test.name, func(t *testing.T) {
			for _, parts := range [][]Outcome{{test.a, test.b}, {test.b, test.a}} {
				if got := Combine(parts...); got != test.want {
					t.Errorf("Combine(%q) = %#v, want %#v", parts, got, test.want)
				}
			}
		})
	}
}
