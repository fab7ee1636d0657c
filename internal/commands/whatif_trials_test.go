package commands_test

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze/health"
	"restate-lint/analyze/remediation"
	"restate-lint/internal/commands"
)

// Each trial records a real cluster in which some nodes were killed and every partition was then
// probed. The prediction of whatif must match the observed result.
func TestWhatIf_MatchesLiveClusterTrials(t *testing.T) {
	trials, err := filepath.Glob("../testing/testdata/health/trials/*.txtar")
	if err != nil || len(trials) == 0 {
		t.Fatal("no trials", err)
	}
	for _, path := range trials {
		t.Run(filepath.Base(path), func(t *testing.T) {
			archive, err := txtar.ParseFile(path)
			if err != nil {
				t.Fatal(err)
			}
			dir := t.TempDir()
			for _, file := range archive.Files {
				name := filepath.Join(dir, file.Name)
				if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(name, file.Data, 0o600); err != nil {
					t.Fatal(err)
				}
			}
			fact := func(name string) []string {
				return strings.Fields(strings.TrimPrefix(regexp.MustCompile(`(?m)^`+name+`:.*$`).FindString(string(archive.Comment)), name+":"))
			}
			var stdout, stderr bytes.Buffer
			code := commands.Run([]string{"whatif", "--without", strings.Join(fact("killed"), ","), "--format", "json", dir},
				commands.Environment{Stdout: &stdout, Stderr: &stderr, Getenv: func(string) string { return "" }})
			var answer struct{ Before, After remediation.Diagnosis }
			if err := json.Unmarshal(stdout.Bytes(), &answer); err != nil {
				t.Fatalf("%v: %s", err, stderr.String())
			}
			after := answer.After
			stopped, _ := json.Marshal(after.Partitions.Unavailable)
			if want := "[" + strings.Join(fact("stopped"), ",") + "]"; string(stopped) != want ||
				len(after.Partitions.Unknown) != len(fact("either")) {
				t.Errorf("partitions %s stop, want %s; undecided %v", stopped, want, after.Partitions.Unknown)
			}
			if majority := after.Metadata.State != health.Unavailable; majority != (fact("metadata")[0] == "true") {
				t.Errorf("metadata majority: %t", majority)
			}
			if (code == 1) != (after.Service == health.Outage) {
				t.Errorf("exit code %d, but %s", code, after.Service)
			}
		})
	}
}
