package format_test

import (
	"archive/tar"
	"bytes"
	"errors"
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

// redirectionPattern matches the target of a shell redirection in a suggested command.
var redirectionPattern = regexp.MustCompile(`\s>\s+([\w{}-]+\.(?:json|tar|new|saved))\b`)

// Each capture is checked as capture.tar, with a file for every name that a command would otherwise
// write to. No output of any command may redirect into one of those files.
func TestSuggestedCommands_DoNotOverwriteInputs(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	samples, err := filepath.Glob(healthSamples)
	if err != nil {
		t.Fatal(err)
	}
	ruleCases, err := filepath.Glob(testpath.Module("rules/metadata/testdata/capture-damaged/*.txtar"))
	if err != nil {
		t.Fatal(err)
	}
	targets := make(map[string]bool)
	for _, sample := range append(samples, ruleCases...) {
		archive, err := txtar.ParseFile(sample)
		if err != nil {
			t.Fatal(err)
		}
		inputs := map[string]bool{"capture.tar": true}
		for _, name := range []string{"nodes.saved", "logs.saved", "partitions.saved", "nodes_config.new"} {
			archive.Files = append(archive.Files, txtar.File{Name: "sql/" + name, Data: []byte("[]\n")})
		}
		for _, file := range archive.Files {
			inputs[filepath.Base(file.Name)] = true
		}
		output := suggestionsFor(t, archive)
		for _, match := range redirectionPattern.FindAllStringSubmatch(output, -1) {
			targets[match[1]] = true
			if inputs[match[1]] {
				t.Errorf("%s: a suggested command overwrites %s", sample, match[1])
			}
		}
	}
	for _, want := range []string{"capture-2.tar", "nodes_config-2.new", "logs-2.saved"} {
		if !targets[want] {
			t.Errorf("no command writes to %s; the targets are %v", want, targets)
		}
	}
}

// suggestionsFor packs the files of archive as capture.tar, and returns the text and the HTML report
// on it, or the reason why it is unreadable.
func suggestionsFor(t *testing.T, archive *txtar.Archive) string {
	t.Helper()
	var packed bytes.Buffer
	w, file := tar.NewWriter(&packed), filepath.Join(t.TempDir(), "capture.tar")
	if err := errors.Join(w.AddFS(must(txtar.FS(archive))), w.Close(), os.WriteFile(file, packed.Bytes(), 0o600)); err != nil {
		t.Fatal(err)
	}
	s, err := load.Open(file)
	if err != nil {
		return err.Error()
	}
	result := checkWithAllRules(t, s)
	return string(testresult.Text(t, page.Options{ShowAll: true}, result)) +
		html.UnescapeString(renderAs(t, "html", newReport("1", result)))
}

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
	captures := must(filepath.Glob(testpath.Captures("repairs/*.tar.gz")))
	if len(captures) == 0 {
		t.Fatal("found no capture in repairs, want at least one")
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
