package format_test

import (
	"html"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze/page"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/internal/testing/testresult"
	"restate-lint/snapshots/load"
)

var healthSamples = testpath.Captures("health/*/*.txtar")

// A setting value in a remediation step must be printed verbatim, even if it looks like a node id.
func TestSteps_QuoteSettingValuesVerbatim(t *testing.T) {
	name, value := regexp.MustCompile(`(")n(\d")`), regexp.MustCompile(`-name = \\"(.*?)\\"`)
	values := 0
	for _, sample := range must(filepath.Glob(healthSamples)) {
		s := testcapture.ReadArchive(t, sample, txtar.Parse(name.ReplaceAll(must(os.ReadFile(sample)), []byte("${1}N$2"))))
		for _, found := range value.FindAllStringSubmatch(renderAs(t, "json", newReport("1", checkWithAllRules(t, s))), -1) {
			if values++; !regexp.MustCompile(`^[\w-]+$`).MatchString(found[1]) {
				t.Errorf("%s: a step has the setting %s, want a plain name as its value", sample, found[0])
			}
		}
	}
	if values == 0 {
		t.Error("no step names a value")
	}
}

// Each format that prints the plan has all its commands, in order.
func TestPlan_IsTheSameInAllFormats(t *testing.T) {
	isSeries := func(path string) bool { return filepath.Base(filepath.Dir(path)) == "history" }
	captures := slices.DeleteFunc(must(filepath.Glob(testpath.Captures("*/*.tar.gz"))), isSeries)
	if len(captures) < 200 {
		t.Fatalf("found %d captures, want at least 200", len(captures))
	}
	for _, capture := range captures {
		result := checkWithAllRules(t, must(load.Open(capture)))
		for name, report := range map[string]string{
			"text":      string(testresult.Text(t, page.Options{}, result)),
			"full text": string(testresult.Text(t, page.Options{ShowAll: true}, result)),
			"markdown":  renderAs(t, "markdown", newReport("1", result)),
			"html":      renderAs(t, "html", newReport("1", result)),
		} {
			_, rest, _ := strings.Cut(html.UnescapeString(report), "Remediation")
			for _, step := range slices.Concat(result.Steps, result.LaterSteps) {
				var found bool
				if _, rest, found = strings.Cut(rest, step.Command.String()); !found {
					t.Errorf("%s: the %s report lacks %q, or has it too early", capture, name, step.Command)
					break
				}
			}
		}
	}
}
