package text

import "testing"

func TestStripColors_KeepsOtherBrackets(t *testing.T) {
	const want = "[N1] (B) [2] ["
	for _, line := range []string{
		want,
		"\x1b[1m[N1]\x1b(B (B) [2] [",
		"[N1] (B) ^[[K[2] [",
		"[N1] (B) [1;31m[2] [",
		"\x1b[?25l\x1b[m[N1] (B) [2] [",
		`\u001b[2m[N1]\\\u001B[0m (B) #033[32m[2]\x1b[0m\033[0m [`,
	} {
		if got := string(StripColors([]byte(line))); got != want {
			t.Errorf("StripColors(%q) = %q, want %q", line, got, want)
		}
		inPlace := []byte(line)
		if got := string(AppendWithoutColors(inPlace[:0], inPlace)); got != want {
			t.Errorf("AppendWithoutColors(%q) in place = %q, want %q", line, got, want)
		}
	}
}
