package testoutput

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/sebdah/goldie/v2"
)

// assertedGoldens records the golden files that this run compared, so that Main can report
// unused ones.
var assertedGoldens sync.Map

// AssertGolden compares got with the named file in testdata/golden. The -update flag rewrites the
// file.
func AssertGolden(t *testing.T, name string, got []byte) {
	t.Helper()
	assertedGoldens.Store(name, true)
	if os.Getenv("CI") != "" && flag.Lookup("update").Value.String() == "true" {
		t.Fatal("goldens are not to be updated in continuous integration")
	}
	goldie.New(t,
		goldie.WithFixtureDir("testdata/golden"),
		goldie.WithNameSuffix(""),
		goldie.WithDiffEngine(goldie.ClassicDiff),
	).Assert(t, name, got)
}

// Main runs the tests of a package and exits. A complete run fails if testdata/golden has a file
// that no test passed to AssertGolden.
func Main(m *testing.M) {
	code := m.Run()
	isSet := func(name string) bool { return flag.Lookup(name).Value.String() != "" }
	ranAll := !isSet("test.run") && !isSet("test.skip") && !isSet("test.list")
	if ranAll && code == 0 {
		files, _ := filepath.Glob("testdata/golden/*")
		for _, file := range files {
			if _, isAsserted := assertedGoldens.Load(filepath.Base(file)); !isAsserted {
				fmt.Println(file, "is compared by no test")
				code = 1
			}
		}
	}
	os.Exit(code)
}
