package commands

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sebdah/goldie/v2"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/internal/testing/facts"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots/load"
)

// TestCheck_FactsOfRealCaptures pins what check decides about every real capture, without any
// sentence. After a change, the diff of ../testing/testdata/facts shows exactly which decisions it affected,
// and a change of wording affects none.
func TestCheck_FactsOfRealCaptures(t *testing.T) {
	for _, set := range testcapture.RealSets(t) {
		t.Run(set.Name, func(t *testing.T) {
			var sheet strings.Builder
			for _, capture := range set.Find(t) {
				fmt.Fprintf(&sheet, "== %s\n", capture.Name)
				if snapshot, err := load.Read(capture); err != nil {
					sheet.WriteString("unreadable\n")
				} else {
					result := invariant.Check(t, snapshot, rules.All(), analyze.Options{})
					fmt.Fprintf(&sheet, "exit %d\n%s", defaultExitCode(result), facts.OfResult(result))
				}
				sheet.WriteString("\n")
			}
			goldie.New(t, goldie.WithFixtureDir(testpath.Captures("facts")), goldie.WithNameSuffix(".txt")).Assert(t, set.Name, []byte(sheet.String()))
		})
	}
}

// defaultExitCode returns the code with which check exits on r, without flags or configuration.
func defaultExitCode(r *diagnosis.Result) exitCode {
	if code := exitCodeOf(r.Outcome); code != exitUnknown {
		return code
	}
	return exitUnreadable // the process has one code for both
}
