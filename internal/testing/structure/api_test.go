package structure

import (
	"path"
	"strings"
	"testing"
)

// Readers of a package's documentation do not see the manual.
func TestPublicPackages_SayThatTheyMayChange(t *testing.T) {
	const notice = "The API of this package may change in any release."
	forEachSourceFile(t, func(name string, source []byte) {
		isExempt := strings.Contains(name, "internal/") || path.Dir(name) == "golden/goldentest"
		if path.Base(name) == "doc.go" && !isExempt && !strings.Contains(string(source), notice) {
			t.Errorf("%s lacks the sentence %q", name, notice)
		}
	})
}
