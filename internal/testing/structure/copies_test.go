package structure

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// maxCopies is the number of packages that "go test ./..." may compile again for the tests of
// another package. Lower it when a copy goes away.
const maxCopies = 10

// If a folder has a white-box test, Go compiles again every package that lies between the folder's
// black-box tests and the package itself.
func TestTests_CompileFewPackagesAgain(t *testing.T) {
	var copies []string
	variants := 0
	for _, p := range listPackages(t, "-test", "-deps", "./...") {
		if p.ForTest == "" {
			continue
		}
		variants++
		if strings.TrimSuffix(p.path(), "_test") != p.ForTest {
			copies = append(copies, fmt.Sprintf("the tests of %s compile %s", p.ForTest, p.path()))
		}
	}
	if variants == 0 {
		t.Fatal("found no package that is compiled for a test, want at least one")
	}
	if len(copies) > maxCopies {
		slices.Sort(copies)
		t.Errorf("%d packages are compiled again, want at most %d. Move the tests that import them, as "+
			"docs/contributing/testing.md describes:\n%s", len(copies), maxCopies, strings.Join(copies, "\n"))
	}
}
