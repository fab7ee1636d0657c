package commands_test

import (
	"path/filepath"
	"strings"
	"testing"

	"restate-lint/internal/testing/testpath"
)

// A surrounding is the text that a shell or a tool has left before and after an exported document.
type surrounding struct {
	before, margin, after string // margin begins each line of the document
	hasError              bool
}

func (s surrounding) around(document string) string {
	return s.before + s.margin + strings.ReplaceAll(strings.TrimSpace(document), "\n", "\n"+s.margin) + "\n" + s.after
}

const debianPrompt = "\x1b[?2004h\x1b]0;me@acme: ~\a\x1b[01;32mme@acme\x1b[00m:\x1b[01;34m~\x1b[00m$ "

var surroundings = map[string]surrounding{
	"kubectl run": {after: "pod \"acme\" deleted\n"},
	"ssh":         {before: "Welcome to acme\r\n", after: "logout\r\nConnection to acme closed.\r\n"},
	"ECS Exec": {
		before: "\nStarting session with SessionId: acme\n",
		after:  "Cannot perform start session: EOF\n\nExiting session with sessionId: acme.\n",
	},
	"script":                  {before: "Script started on acme\n", after: "Script done on acme [COMMAND_EXIT_CODE=\"0\"]\n"},
	"prompt":                  {after: "me@acme:~$ "},
	"prompt in brackets":      {after: "[me@acme ~]$ "},
	"Debian's prompt":         {before: debianPrompt + "restatectl metadata get\r\n", after: debianPrompt},
	"Git Bash's prompt":       {before: "me@acme MINGW64 ~\n$ restatectl metadata get\n", after: "\nme@acme MINGW64 ~\n$ "},
	"prompt that reads true":  {after: "truenas-acme:~$ "},
	"prompt that reads null":  {after: "nullacme:~$ "},
	"prompt with a time":      {after: "[12:00:01] acme $ exit\n"},
	"command and prompt":      {before: "[me@acme ~]$ restatectl metadata get\n", after: "[me@acme ~]$ "},
	"prompt on the same line": {before: "me@acme:~$ "},
	"end of a color":          {after: "\x1b[0m"},
	"timestamps of a CI job":  {margin: "2027-01-05T08:00:00.0000000Z "},

	"error":                      {after: "Error: acme refused\n", hasError: true},
	"error without a known word": {after: "Killed\n", hasError: true},
	"error in brackets":          {after: "[ERROR] acme\n", hasError: true},
	"error behind a prompt":      {after: "[me@acme ~]$ Error: refused\n", hasError: true},
	"error behind Debian's":      {after: debianPrompt + "Error: refused\n", hasError: true},
	"error after a closing line": {before: "acme\n", after: "pod \"acme\" deleted\nError: refused\n", hasError: true},
}

func TestRedact_CopyOfTextWithPromptOrClosingLineKeepsExitCode(t *testing.T) {
	// expectCode checks the input, its copy, and a copy of that copy.
	expectCode := func(t *testing.T, want int, input ...string) {
		t.Helper()
		for _, output := range []string{"copy.tar", "second-copy.tar", ""} {
			if got, stdout, stderr := runCLI(t, nil, append([]string{"check"}, input...)...); got != want {
				t.Errorf("check %s exits with %d, want %d:\n%s%s", input, got, want, stdout, stderr)
			}
			if output == "" {
				return
			}
			output = filepath.Join(t.TempDir(), output)
			if code, _, stderr := runCLI(t, nil, append([]string{"redact", "-o", output}, input...)...); code != 0 {
				t.Fatalf("redact %s exits with %d:\n%s", input, code, stderr)
			}
			if strings.Contains(readFile(t, output), "acme") {
				t.Errorf("acme survived the redaction of %s", input)
			}
			input = []string{output}
		}
	}

	terminals, _ := filepath.Glob(testpath.Module("snapshots/evidence/pasted/testdata/terminals/*.txt"))
	if len(terminals) < 10 {
		t.Fatalf("found %d saved terminals, want at least 10", len(terminals))
	}
	for _, terminal := range append(terminals, testpath.Module("snapshots/examples/pasted")) {
		t.Run(filepath.Base(terminal), func(t *testing.T) {
			want, _, _ := runCLI(t, nil, "check", terminal)
			expectCode(t, want, terminal)
		})
	}

	for name, want := range map[string]int{"closing-line": 0, "prompt-in-brackets": 0, "error": 3} {
		t.Run("copy of 0.17.0/"+name, func(t *testing.T) {
			expectCode(t, want, "testdata/redacted-by-0.17.0/"+name+".tar.gz")
		})
	}

	nodes := readFile(t, testpath.Module("snapshots/examples/removed-node/before/nodes_config.json"))
	logs := readFile(t, testpath.Module("snapshots/examples/removed-node/before/bifrost_config.json"))
	for name, text := range surroundings {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			addFile(t, "prod/nodes_config.json", []byte(text.around(nodes)))
			addFile(t, "prod/bifrost_config.json", []byte(logs))
			addFile(t, "packed/metadata/nodes_config.json.gz", gzipOf([]byte(text.around(nodes))))
			addFile(t, "packed/metadata/bifrost_config.json", []byte(logs))
			addFile(t, "both.json", []byte(text.around(nodes)+text.around(logs)))
			want := 0
			if text.hasError {
				want = 3
			}
			for _, input := range []string{"prod", "prod/nodes_config.json prod/bifrost_config.json", "packed", "both.json"} {
				expectCode(t, want, strings.Fields(input)...)
			}
		})
	}
}
