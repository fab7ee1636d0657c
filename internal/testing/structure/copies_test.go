package structure

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/go/packages"
)

// maxCopies is the number of packages that "go test ./..." may compile again for the tests of
// another package. Lower it when a copy goes away.
const maxCopies = 9

// If a folder has a white-box test, Go compiles again every package that lies between the folder's
// black-box tests and the package itself.
func TestTests_CompileFewPackagesAgain(t *testing.T) {
	const mode = packages.NeedName | packages.NeedImports | packages.NeedDeps | packages.NeedForTest
	all, err := packages.Load(&packages.Config{Mode: mode, Dir: root, Tests: true}, "./...")
	if err != nil {
		t.Fatal(err)
	}
	var copies []string
	variants := 0
	packages.Visit(all, nil, func(p *packages.Package) {
		if p.ForTest == "" {
			return
		}
		variants++
		if strings.TrimSuffix(p.PkgPath, "_test") != p.ForTest {
			copies = append(copies, fmt.Sprintf("the tests of %s compile %s", p.ForTest, p.PkgPath))
		}
	})
	if variants == 0 {
		t.Fatal("found no package that is compiled for a test, want at least one")
	}
	if len(copies) > maxCopies {
		slices.Sort(copies)
		t.Errorf("%d packages are compiled again, want at most %d. Move the tests that import them, as "+
			"docs/contributing/testing.md describes:\n%s", len(copies), maxCopies, strings.Join(copies, "\n"))
	}
}
