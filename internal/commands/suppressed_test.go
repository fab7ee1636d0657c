package commands_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/bmatcuk/doublestar/v4"

	"restate-lint/analyze/format"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/report"
	"restate-lint/internal/commands"
	"restate-lint/internal/testing/testpath"
)

// Suppressions must not remove findings from JSON reports. Matching findings are marked in JSON and
// SARIF, and only the other findings determine the exit code.
func TestCheck_SuppressedFindingsAreReportedButDoNotFail(t *testing.T) {
	captures, err := filepath.Abs(testpath.Captures("exports"))
	if err != nil {
		t.Fatal(err)
	}
	inputs := []string{filepath.Join(captures, "removed-node-1.7.12", "..."), filepath.Join(captures, "patched-faults-1.7.12", "...")}
	dir := t.TempDir()
	check := func(flags ...string) (output *format.Report, suppressed []string, code int) {
		t.Helper()
		saved := filepath.Join(dir, "report")
		arguments := slices.Concat([]string{"check", "--format", "json=" + saved + ".json", "--format",
			"sarif=" + saved + ".sarif", "--show-suppressed"}, flags, inputs)
		var stderr bytes.Buffer
		code = commands.Run(arguments, commands.Environment{
			Stdin: strings.NewReader(""), Stdout: &bytes.Buffer{}, Stderr: &stderr, Getenv: func(string) string { return "" },
		})
		file, err := os.Open(saved + ".json")
		if err != nil {
			t.Fatal(err, stderr.String())
		}
		defer func() { _ = file.Close() }()
		if err := json.NewDecoder(file).Decode(&output); err != nil {
			t.Fatal(err)
		}
		return output, suppressedInSARIF(t, saved+".sarif"), code
	}
	plain, _, _ := check("--no-config")
	for _, test := range []struct{ rule, entity, capture string }{
		{"*", "**", "**"},
		{"nodeset-*", "log/*/segment/*/node/N4", "**"},
		{"*", "log/**", "4-*"},
		{"*", "{node,document}/**", "**"},
		{"*-node", "log/[13]/segment/?/**", "**"},
	} {
		config := filepath.Join(dir, "config.yaml")
		text := fmt.Sprintf("version: 1\nsuppressions:\n- {rule: %q, entity: %q, capture: %q, reason: known}\n",
			test.rule, test.entity, test.capture)
		if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, failOn := range []string{"error", "note"} {
			output, inSARIF, code := check("--config", config, "--fail-on", failOn)
			least, err := lint.ParseSeverity(failOn)
			if err != nil {
				t.Fatal(err)
			}
			want, suppressesAny := 0, false
			var expected []string
			for i, result := range output.Captures {
				if len(result.Findings) != len(plain.Captures[i].Findings) {
					t.Fatalf("%v: %s has %d findings, %d without suppressions", test, result.Name,
						len(result.Findings), len(plain.Captures[i].Findings))
				}
				for _, f := range result.Findings {
					matches := func(entity string) bool {
						return doublestar.MatchUnvalidated(test.capture, string(result.Name)) &&
							doublestar.MatchUnvalidated(test.rule, f.Rule) && doublestar.MatchUnvalidated(test.entity, entity)
					}
					_, own, _ := strings.Cut(f.Fingerprint, "@")
					own, _, _ = strings.Cut(own, "#")
					isWhollySuppressed := matches(own) || f.Affected.Count > 0
					for element := range decodedSet(f.Affected).Elements {
						entity := lint.Subject(f.Subject).WithElement(f.Affected.Unit, element).Key()
						if (element.Suppressed != nil) != (matches(own) || matches(entity)) {
							t.Errorf("%v: %s: %s is suppressed by %v", test, f.Fingerprint, entity, element.Suppressed)
						}
						isWhollySuppressed = isWhollySuppressed && element.Suppressed != nil
						suppressesAny = suppressesAny || element.Suppressed != nil
					}
					switch {
					case (f.Suppressed != nil) != isWhollySuppressed:
						t.Errorf("%v: %s: suppressed is %v", test, f.Fingerprint, f.Suppressed)
					case isWhollySuppressed:
						expected, suppressesAny = append(expected, string(result.Name)+" "+f.Fingerprint), true
					case f.Severity >= least:
						want = 1
					}
					if !slices.ContainsFunc(plain.Captures[i].Findings, func(other report.Finding) bool {
						return other.Fingerprint == f.Fingerprint && other.Affected.Count == f.Affected.Count
					}) {
						t.Errorf("%v: %s is another finding", test, f.Fingerprint)
					}
				}
			}
			if !suppressesAny {
				t.Errorf("%v suppresses nothing", test)
			}
			slices.Sort(expected)
			if code != want || !slices.Equal(inSARIF, expected) {
				t.Errorf("%v: exit code %d, want %d; SARIF marks\n%q, want\n%q", test, code, want, inSARIF, expected)
			}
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
