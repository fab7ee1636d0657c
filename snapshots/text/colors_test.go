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
			t.Fatalf("mayHaveColors(%q) = false, want true", line)
		}
	}
	if colored == 0 {
		t.Error("no line had a color code")
	}
}

func TestStripColors_KeepsOtherBrackets(t *testing.T) {
	for line, codes := range map[string]int{
		"[N1] [2]": 0, "\x1b[1m[N1]\x1b(B [2]": 2, "[N1] ^[[K[2]": 1, "[N1] [1;31m[2]": 1,
	} {
		if got, want := string(StripColors([]byte(line))), "[N1] [2]"; got != want {
			t.Errorf("StripColors(%q) = %q, want %q", line, got, want)
		}
		if got := FindColors([]byte(line)); len(got) != codes {
			t.Errorf("FindColors(%q) = %v, want %d codes", line, got, codes)
		}
	}
}
