// Package goldentest holds captures against their goldens in Go tests.
package goldentest

import (
	"flag"
	"os"
	"strings"
	"testing"

	"github.com/sebdah/goldie/v2"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/golden"
	"restate-lint/rules"
	"restate-lint/snapshots/load"
)

// Run checks captures with all rules, and holds each against its golden below testdata. It takes paths as the program does:
// "captures/..." means every capture below a directory. "go test -update" accepts all reports, but not in CI. A test also fails if the report has
// facts that the golden lacks: a newer program may know more.
func Run(t *testing.T, captures ...string) {
	t.Helper()
	updates := flag.Lookup("update").Value.String() == "true"
	if updates && os.Getenv("CI") != "" {
		t.Fatal("goldens are not updated where CI is set")
	}
	found, err := load.Find(captures...)
	if err != nil {
		t.Fatal(err)
	}
	store := golden.Store{Dir: "testdata"}
	for _, capture := range found {
		t.Run(capture.Name, func(t *testing.T) {
			snapshot, err := capture.Read()
			if err != nil {
				t.Fatal(err)
			}
			result := analyze.Check(snapshot, rules.All(), analyze.Options{})
			for _, o := range result.Outcomes {
				if o.State == analyze.Crashed {
					t.Fatalf("the rule %s crashed: %s", o.Rule, o.Crash)
				}
			}
			current := golden.Of(result)
			verdict := store.Judge(current, "")
			file := verdict.Golden
			if updates {
				file = golden.File(capture.Name)
			}
			goldie.New(t, goldie.WithFixtureDir(store.Dir), goldie.WithNameSuffix(golden.Suffix),
				goldie.WithEqualFn(func(_, _ []byte) bool { return verdict.State == golden.Accepted && len(verdict.Added) == 0 }),
				goldie.WithDiffFn(func(_, _ string) string { return differences(verdict) }),
			).Assert(t, strings.TrimSuffix(file, golden.Suffix), current.Encode())
		})
	}
}

// differences says why a report does not pass for its golden.
func differences(v *golden.Verdict) string {
	if v.Problem != "" {
		return v.Problem
	}
	text := format.Text{}.Of(format.Difference(v.Difference.Difference))
	for _, fact := range v.Added {
		text += "not in the golden: " + fact + "\n"
	}
	return text
}
