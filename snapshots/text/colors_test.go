package text

import (
	"testing"

	"restate-lint/internal/testing/property"
)

func TestMayHaveColors_AcceptsEveryColorCode(t *testing.T) {
	parts := []string{"\x1b", "^", "[", "[", "(", "B", "N", "m", "0", "31", ";", "?", " "}
	random, colored := property.Rand(1), 0
	for range property.Cases(20000) {
		var line []byte
		for range random.IntN(7) {
			line = append(line, parts[random.IntN(len(parts))]...)
		}
		if !colorPattern().Match(line) {
			continue
		}
		if colored++; !mayHaveColors(line) {
			t.Fatalf("the prefilter rejects %q", line)
		}
	}
	if colored == 0 {
		t.Error("no line had a color code")
	}
}
