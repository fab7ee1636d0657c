package golden

import (
	"path/filepath"
	"testing"
)

// The source is the last element that is left of the path after cutting off the capture's name, in
// whole elements. Standard input has no path, and the source "-".
func TestSourceOf_IsDirectoryAboveName(t *testing.T) {
	for _, test := range []struct{ name, capture, path, want string }{
		{"standard input", "prod", "", "-"},
		{"nested folder", "eu/prod", "/captures/eu/prod", "captures"},
		{"inside an archive", "all.tar/prod", "/captures/all.tar", "captures"},
		{"name is only a part of the folder's name", "prod", "/captures/preprod", "preprod"},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := SourceOf(test.capture, filepath.FromSlash(test.path)); got != test.want {
				t.Errorf("SourceOf(%q, %q) = %q, want %q", test.capture, test.path, got, test.want)
			}
		})
	}
}
