package text

import "testing"

// A lineColumn is the part of a Position that Source.Lines computes.
type lineColumn struct{ line, column int64 }

// lineAt returns the line of source at pos, or fails the test.
func lineAt(t *testing.T, source *Source, pos Position) Line {
	t.Helper()
	lines, err := source.Lines([]Position{pos})
	if err != nil {
		t.Fatalf("Lines(offset %d) failed: %v", pos.Offset, err)
	}
	return lines[0]
}

// mustParse parses raw as the value "root", with the pointer "/document", at byte 100 of a source.
func mustParse(t *testing.T, raw string, anomalies *[]Anomaly) Value {
	t.Helper()
	value, err := Parse([]byte(raw), FromBytes("input", nil), 100, "/document", "root", anomalies)
	if err != nil {
		t.Fatal(err)
	}
	return value
}
