// Package goldentest compares the reports of captures with golden files in Go tests, as
// "restate-lint golden check" does on the command line.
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

// Run checks each capture with all rules in a subtest, and compares the report with its golden in
// the directory testdata. captures are paths as on the command line: "captures/..." means every
// capture below that directory.
//
// A subtest also fails if the report has facts that the golden lacks, as may happen after upgrading
// restate-lint. "go test -update" rewrites the goldens; it fails if the environment variable CI is
// set.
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
			current := golden.FromResult(result)
			verdict := store.CompareWithBaseline(current, "")
			file := verdict.Golden
			if updates {
				file = golden.RelativePath(capture.Name)
			}
			goldie.New(t, goldie.WithFixtureDir(store.Dir), goldie.WithNameSuffix(golden.FileSuffix),
				goldie.WithEqualFn(func(_, _ []byte) bool { return verdict.State == golden.Matching && len(verdict.AddedFacts) == 0 }),
				goldie.WithDiffFn(func(_, _ string) string { return describeMismatch(verdict) }),
			).Assert(t, strings.TrimSuffix(file, golden.FileSuffix), current.Encode())
		})
	}
}

// describeMismatch returns the failure message for a report that does not match its golden.
func describeMismatch(v *golden.Verdict) string {
	if v.Problem != "" {
		return v.Problem
	}
	text := format.TextOptions{}.Render(format.Difference(v.Difference.Difference))
	for _, fact := range v.AddedFacts {
		text += "not in the golden: " + fact + "\n"
	}
	return text
}
