package golden

import (
	"path/filepath"
	"testing"
)

func TestSourceOf_IsDirectoryAboveName(t *testing.T) {
	for _, test := range []struct{ name, path, want string }{
		{"prod", "", "-"},
		{"eu/prod", "/captures/eu/prod", "captures"},
		{"all.tar/prod", "/captures/all.tar", "captures"},
		{"prod", "/captures/preprod", "preprod"},
	} {
		if got := SourceOf(test.name, filepath.FromSlash(test.path)); got != test.want {
			t.Errorf("%+v: got %v, want %v", test, got, test.want)
		}
	}
}
