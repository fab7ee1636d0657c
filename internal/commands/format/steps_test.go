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

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/page"
	"restate-lint/analyze/report"
	"restate-lint/internal/testing/sweep"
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
	for _, capture := range sweep.OnePerKind(captures, filepath.Dir) {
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

// A plan that only prevents damage does nothing about the findings that can wait.
func TestSteps_FindingThatCanWaitHasNoStepOfAnother(t *testing.T) {
	result := checkWithAllRules(t, must(load.Open("../../../snapshots/examples/unsafe-start.tar.gz")))
	minor := diagnosis.NewOutline(result).Minor
	if len(minor) == 0 {
		t.Fatal("no problem can wait")
	}
	for _, entry := range minor {
		for _, f := range entry.Problem.Findings() { // all formats print these steps
			if steps := report.NamePlanSteps(f.Steps); steps != "" {
				t.Errorf("%s has %s, want no step of the plan", f.Fingerprint, steps)
			}
		}
	}
	urgent, rest, _ := strings.Cut(string(testresult.Text(t, page.Options{ShowAll: true}, result)), "Can wait")
	if !strings.Contains(urgent, "steps 1 and 3 of the remediation") || strings.Contains(rest, "of the remediation") {
		t.Errorf("want steps of the plan only for the urgent findings:\n%s\nCan wait%s", urgent, rest)
	}
}

func TestSteps_FindingThatCanWaitKeepsTheStepThatItAsksFor(t *testing.T) {
	path := must(filepath.Glob(testpath.Captures("*/one-of-three-removed.tar.gz")))[0]
	result := checkWithAllRules(t, must(load.Open(path)))
	for name, full := range map[string]string{
		"text": string(testresult.Text(t, page.Options{ShowAll: true}, result)),
		"html": renderAs(t, "html", newReport("1", result)),
	} {
		const want = "step 2 of the remediation" // sets the snapshot destination; the trims follow
		if _, rest, _ := strings.Cut(full, "Can wait"); !strings.Contains(rest, want) {
			t.Errorf("the %s report lacks %q under Can wait", name, want)
		}
	}
}

func TestHTML_ForbidsAStartBeforeTheFindings(t *testing.T) {
	result := checkWithAllRules(t, must(load.Open("../../../snapshots/examples/unsafe-start.tar.gz")))
	top, _, _ := strings.Cut(renderAs(t, "html", newReport("1", result)), `<pre class="plain-text"`)
	if !strings.Contains(top, "Do not start or restart any node") {
		t.Error("the header of the page lacks the prohibition")
	}
}

func TestHTML_AdvisesOnDamagedAndMissingExports(t *testing.T) {
	for path, want := range map[string]string{
		testpath.Captures("damaged/invalid-last-segment"):         "restatectl metadata get -k bifrost_config",
		testpath.Captures("mistakes/shop"):                        "also save the copy that running servers have",
		"../../../snapshots/examples/minimal/bifrost_config.json": "No nodeset was checked: nodes_config is missing",
		"../../../snapshots/examples/pasted":                      "Not checked: quorums",
	} {
		result := checkWithAllRules(t, must(load.Open(path)))
		copied, shown, _ := strings.Cut(renderAs(t, "html", newReport("1", result)), "</pre></header>")
		if !strings.Contains(shown, want) || !strings.Contains(copied, want) {
			t.Errorf("%s: the page or its text to copy lacks %q", path, want)
		}
	}
}
