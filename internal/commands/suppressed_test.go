package commands_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/bmatcuk/doublestar/v4"
	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/report"
	"restate-lint/internal/commands/format"
	"restate-lint/internal/testing/testpath"
)

// Suppressions must not remove findings from JSON reports. Matching findings are marked in JSON and
// SARIF, and only the other findings determine the exit code.
func TestCheck_SuppressedFindingsAreReportedButDoNotFail(t *testing.T) {
	captures, err := filepath.Abs(testpath.Captures("exports"))
	if err != nil {
		t.Fatal(err)
	}
	inputs := []string{
		filepath.Join(captures, "removed-node-1.7.12", "..."), filepath.Join(captures, "patched-faults-1.7.12", "..."),
	}
	dir := t.TempDir()
	check := func(t *testing.T, flags ...string) (output *format.Report, suppressed []string, code int) {
		t.Helper()
		saved := filepath.Join(dir, "report")
		arguments := slices.Concat([]string{"check", "--format", "json=" + saved + ".json", "--format",
			"sarif=" + saved + ".sarif", "--show-suppressed"}, flags, inputs)
		code, _, stderr := runCLI(t, nil, arguments...)
		content, err := os.ReadFile(saved + ".json")
		if err != nil {
			t.Fatalf("check wrote no report: %v\n%s", err, stderr)
		}
		if err := json.Unmarshal(content, &output); err != nil {
			t.Fatal(err)
		}
		return output, suppressedInSARIF(t, saved+".sarif"), code
	}
	plain, _, _ := check(t, "--no-config")
	for name, test := range map[string]struct{ rule, entity, capture string }{
		"everything":            {rule: "*", entity: "**", capture: "**"},
		"references to N4":      {rule: "nodeset-*", entity: "log/*/segment/*/node/N4", capture: "**"},
		"logs of some captures": {rule: "*", entity: "log/**", capture: "4-*"},
		"nodes and documents":   {rule: "*", entity: "{node,document}/**", capture: "**"},
		"segments of two logs":  {rule: "*-node", entity: "log/[13]/segment/?/**", capture: "**"},
	} {
		config := filepath.Join(dir, "config.yaml")
		text := fmt.Sprintf("version: 1\nsuppressions:\n- {rule: %q, entity: %q, capture: %q, reason: known}\n",
			test.rule, test.entity, test.capture)
		if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, failOn := range []string{"error", "note"} {
			t.Run(name+"/fail on "+failOn, func(t *testing.T) {
				output, inSARIF, code := check(t, "--config", config, "--fail-on", failOn)
				least, err := lint.ParseSeverity(failOn)
				if err != nil {
					t.Fatal(err)
				}
				want, suppressesAny := 0, false
				var expected []string
				for i, result := range output.Captures {
					if len(result.Findings) != len(plain.Captures[i].Findings) {
						t.Fatalf("%s has %d findings, want %d as without suppressions", result.Name,
							len(result.Findings), len(plain.Captures[i].Findings))
					}
					for _, f := range result.Findings {
						matches := func(entity string) bool {
							return doublestar.MatchUnvalidated(test.capture, string(result.Name)) &&
								doublestar.MatchUnvalidated(test.rule, f.Rule) &&
								doublestar.MatchUnvalidated(test.entity, entity)
						}
						_, own, _ := strings.Cut(f.Fingerprint, "@")
						own, _, _ = strings.Cut(own, "#")
						isWhollySuppressed := matches(own) || f.Affected.Count > 0
						for element := range decodedSet(f.Affected).Elements {
							entity := lint.Subject(f.Subject).WithElement(f.Affected.Unit, element).Key()
							if got, want := element.Suppressed != nil, matches(own) || matches(entity); got != want {
								t.Errorf("%s of %s is suppressed: %t, want %t", entity, f.Fingerprint, got, want)
							}
							isWhollySuppressed = isWhollySuppressed && element.Suppressed != nil
							suppressesAny = suppressesAny || element.Suppressed != nil
						}
						switch {
						case (f.Suppressed != nil) != isWhollySuppressed:
							t.Errorf("%s is suppressed: %t, want %t", f.Fingerprint, f.Suppressed != nil, isWhollySuppressed)
						case isWhollySuppressed:
							expected, suppressesAny = append(expected, string(result.Name)+" "+f.Fingerprint), true
						case f.Severity >= least:
							want = 1
						}
						if !slices.ContainsFunc(plain.Captures[i].Findings, func(other report.Finding) bool {
							return other.Fingerprint == f.Fingerprint && other.Affected.Count == f.Affected.Count
						}) {
							t.Errorf("check reports %s with %d elements, but not without suppressions",
								f.Fingerprint, f.Affected.Count)
						}
					}
				}
				if !suppressesAny {
					t.Errorf("the suppression %+v matches nothing, want at least one match", test)
				}
				if code != want {
					t.Errorf("check exits with %d, want %d", code, want)
				}
				slices.Sort(expected)
				if diff := cmp.Diff(expected, inSARIF); diff != "" {
					t.Errorf("suppressed findings mismatch (-JSON +SARIF):\n%s", diff)
				}
			})
		}
	}
}

// suppressedInSARIF returns "capture fingerprint" for each suppressed result in a SARIF file,
// sorted.
func suppressedInSARIF(t *testing.T, name string) []string {
	t.Helper()
	var sarif struct {
		Runs []struct {
			Results []struct {
				Suppressions []any
				Properties   struct{ Capture, Fingerprint string }
			}
		}
	}
	text, err := os.ReadFile(name)
	if err == nil {
		err = json.Unmarshal(text, &sarif)
	}
	if err != nil {
		t.Fatal(err)
	}
	marked := make(map[string]bool)
	for _, run := range sarif.Runs {
		for _, result := range run.Results {
			if len(result.Suppressions) > 0 {
				marked[result.Properties.Capture+" "+result.Properties.Fingerprint] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(marked))
}
