package serverlog

import "testing"

func TestCause_PhraseHasTheSameReason(t *testing.T) {
	for name, test := range map[string]struct {
		table  []reasonEntry
		lookup func(string) Reason
	}{
		"any error":   {reasonTable, lookupReason},
		"write error": {writeReasonTable, lookupWriteReason},
	} {
		for _, entry := range test.table {
			t.Run(name+"/"+entry.contains, func(t *testing.T) {
				phrase := (&Message{Reason: entry.reason}).Cause().Phrase
				if got := test.lookup(phrase); got != entry.reason {
					t.Errorf("%q has the reason %q, want %q", phrase, got, entry.reason)
				}
			})
		}
	}
}
