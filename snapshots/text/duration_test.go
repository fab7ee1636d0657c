package text

import "testing"

func TestCutDuration(t *testing.T) {
	for _, test := range []struct{ input, want, rest string }{
		{"4s 706ms ago", "4s 706ms", "ago"},
		{"1.5 minutes", "1m 30s", ""},
		{"1w 25h", "8d 1h", ""},
		{"1s 5 nodes", "1s", "5 nodes"},
		{"40000d 40000d", "40000d", "40000d"},
		{"soon", "0s", "soon"},
	} {
		t.Run(test.input, func(t *testing.T) {
			duration, rest := CutDuration(test.input)
			if got := FormatDuration(duration); got != test.want {
				t.Errorf("CutDuration(%q) = %s, want %s", test.input, got, test.want)
			}
			if rest != test.rest {
				t.Errorf("CutDuration(%q) leaves %q, want %q", test.input, rest, test.rest)
			}
		})
	}
}
