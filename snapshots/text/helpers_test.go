package text

import (
	"testing"
)

// facts maps the name of each checked result to its actual and its expected value.
type facts map[string]struct{ got, want any }

func checkFacts(t *testing.T, all facts) {
	t.Helper()
	for name, fact := range all {
		if fact.got != fact.want {
			t.Errorf("%s: got %#v, want %#v", name, fact.got, fact.want)
		}
	}
}

// mustParse parses raw as the value "root", with the pointer "/root", at byte 100 of a source.
func mustParse(t *testing.T, raw string, anomalies *[]Anomaly) Value {
	t.Helper()
	value, err := Parse([]byte(raw), FromBytes("input", nil), 100, "/root", "root", anomalies)
	if err != nil {
		t.Fatal(err)
	}
	return value
}
