package commands_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"
)

// Each gray failure capture starts with assertions about the cluster's true state. This test checks
// the assertions about the report and the exit code; package health checks the rest.
func TestCheck_MatchesGrayFailureGroundTruth(t *testing.T) {
	samples, err := filepath.Glob("../testing/testdata/health/gray/*.txtar")
	if err != nil {
		t.Fatal(err)
	}
	statement, checked := regexp.MustCompile(`(?m)^(report says|report never|rule|no rule|exit): (.*)$`), 0
	for _, sample := range samples {
		archive, err := txtar.ParseFile(sample)
		if err != nil {
			t.Fatal(err)
		}
		statements := statement.FindAllStringSubmatch(string(archive.Comment), -1)
		if statements == nil {
			continue
		}
		files, err := txtar.FS(archive)
		capture := t.TempDir()
		if err == nil {
			err = os.CopyFS(capture, files)
		}
		if err != nil {
			t.Fatal(err)
		}
		code, report, _ := runCLI(t, nil, "check", capture)
		_, all, _ := runCLI(t, nil, "check", "--all", capture)
		for _, found := range statements {
			want := found[2]
			inReport := regexp.MustCompile("(?i)" + want).MatchString(strings.Join(strings.Fields(report), " "))
			finds := strings.Contains(all, "["+want+"]")
			holds := map[string]bool{
				"report says":  inReport,
				"report never": !inReport,
				"rule":         finds,
				"no rule":      !finds,
				"exit":         fmt.Sprint(code) == want,
			}
			if !holds[found[1]] {
				t.Errorf("%s: %s\n%s", filepath.Base(sample), found[0], report)
			}
			checked++
		}
	}
	if checked < 15 {
		t.Errorf("there are only %d statements", checked)
	}
}
