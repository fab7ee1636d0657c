package commands_test

import (
	"html"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"golang.org/x/tools/txtar"
)

// redirectionPattern matches the target of a shell redirection in a suggested command.
var redirectionPattern = regexp.MustCompile(`\s>\s+([\w{}-]+\.(?:json|tar))\b`)

// Each capture is checked as capture.tar, with a file for every name that a command would otherwise
// write to. No output of any command may redirect into one of those files.
func TestSuggestedCommands_DoNotOverwriteInputs(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	samples, err := filepath.Glob("../../analyze/health/testdata/*/*.txtar")
	if err != nil {
		t.Fatal(err)
	}
	ruleCases, err := filepath.Glob("../../rules/testdata/capture-damaged/*.txtar")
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
		for _, name := range []string{"nodes.json", "logs.json", "partitions.json"} {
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
	for _, want := range []string{"capture-2.tar", "nodes_config-2.json", "logs-2.json"} {
		if !targets[want] {
			t.Errorf("no command writes to %s; the targets are %v", want, targets)
		}
	}
}

// suggestionsFor packs the files of archive as capture.tar, and returns the text and the HTML that
// check prints about it.
func suggestionsFor(t *testing.T, archive *txtar.Archive) string {
	t.Helper()
	files, err := txtar.FS(archive)
	if err != nil {
		t.Fatal(err)
	}
	root := t.TempDir()
	dir, page := filepath.Join(root, "capture"), filepath.Join(root, "report.html")
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	if err := packArchive(dir+".tar", dir); err != nil {
		t.Fatal(err)
	}
	_, stdout, stderr := runCLI(t, nil, "check", "--all", "--format=text", "--format=html="+page, dir+".tar")
	content, _ := os.ReadFile(page) // there is no page for an unreadable capture
	return stdout + stderr + html.UnescapeString(string(content))
}
