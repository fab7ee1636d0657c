package commands_test

import (
	"crypto/sha256"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze/format"
	"restate-lint/internal/commands"
	"restate-lint/internal/testing/exhaustive"
	"restate-lint/rules"
)

// completionsFor requests completion candidates as the bash script does. The last word is the one
// at the cursor.
func completionsFor(t *testing.T, words ...string) []string {
	t.Helper()
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	before, prefix := slices.Clone(words[:len(words)-1]), words[len(words)-1]
	if strings.HasPrefix(prefix, "-") {
		before = append(before, "-")
	}
	// a subprocess, because urfave/cli reads os.Args
	cmd := exec.Command(program, append(before, "--generate-bash-completion")...)
	cmd.Env = append(os.Environ(), "RESTATE_LINT_AS_PROGRAM=1")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Errorf("%q: %v: %s", words, err, out)
	}
	var list []string
	for line := range strings.Lines(string(out)) {
		if word, _, _ := strings.Cut(strings.TrimSpace(line), ":"); strings.HasPrefix(word, prefix) {
			list = append(list, word)
		}
	}
	return list
}

func TestCompletion_OffersCommandsFlagsAndValues(t *testing.T) {
	exhaustive.Only(t, "starts a process for each completion")
	has := func(want string, words ...string) {
		t.Helper()
		if got := completionsFor(t, words...); !slices.Contains(got, want) {
			t.Errorf("%q: %q, want %q", words, got, want)
		}
	}
	only := func(want string, words ...string) {
		t.Helper()
		if got := strings.Join(completionsFor(t, words...), " "); got != want {
			t.Errorf("%q: %q, want %q", words, got, want)
		}
	}
	has("check", "")
	has("golden", "")
	only("describe", "des")
	only("check", "help", "che")
	only("--version", "--v")
	has("accept", "golden", "")
	only("accept", "golden", "acc")
	has("--dir", "golden", "accept", "x/...", "--")
	has("--format", "check", "somewhere", "-")
	only("--fail-on", "check", "--fail")
	only("sarif", "check", "--format", "s")
	only("", "check", "--format", "sarif=o") // the shell completes file names
	only("", "check", "--all", "")
	only("note never", "check", "--fail-on", "n")
	only("ci", "check", "--profile", "c")
	only("log-not-writable", "check", "--all", "--rule", "log-not-w")
	only("nodeset-removed-node", "explain", "nodeset-removed")
	only("nodeset-unknown-node", "explain", "nodeset-removed-node", "nodeset-u")
	only("zsh", "completion", "z")
	only("", "completion", "bash", "")
	only("", "check", "") // the shell completes file names
	only("", "frobnicate", "")
	only("", "check", "--config", "")
}

// Every completion candidate of an enum flag must be accepted by that flag.
func TestCompletion_OffersOnlyValidEnumValues(t *testing.T) {
	exhaustive.Only(t, "starts a process for each flag")
	program := commands.CommandTree()
	checked := 0
	walkCommands(program.Subcommands, nil, func(path []string, command *cli.Command) {
		for _, choice := range command.Flags {
			if !isEnumFlag(choice) {
				continue
			}
			checked++
			name := choice.Names()[0]
			offered := completionsFor(t, append(path, "--"+name, "")...)
			if len(offered) < 2 {
				t.Errorf("%q: --%s offers %q", path, name, offered)
			}
			for _, word := range offered {
				values := flag.NewFlagSet("", flag.ContinueOnError)
				values.String(name, word, "")
				if err := choice.(cli.ActionableFlag).RunAction(cli.NewContext(nil, values, nil)); err != nil {
					t.Errorf("%q: --%s offers %q: %v", path, name, word, err)
				}
			}
		}
	})
	if checked < 10 {
		t.Errorf("%d flags were looked at", checked)
	}
	if offered := completionsFor(t, "whatif", "--format", ""); len(offered) != len(format.AnswerFormats()) {
		t.Errorf("whatif --format offers %q", offered)
	}
	if offered := completionsFor(t, "check", "--format", ""); len(offered) != len(format.Formats()) {
		t.Errorf("--format offers %q", offered)
	}
}

func walkCommands(list []*cli.Command, path []string, do func([]string, *cli.Command)) {
	for _, command := range list {
		path := append(slices.Clone(path), command.Name)
		do(path, command)
		walkCommands(command.Subcommands, path, do)
	}
}

// The completion scripts are run in bash and, if installed, in fish. Every installed shell checks
// the syntax of its script.
func TestCompletion_WorksInShells(t *testing.T) {
	exhaustive.Only(t, "starts a shell many times")
	bash, err := exec.LookPath("bash")
	if err != nil {
		t.Log("no bash on this machine: its script cannot be run here")
		return
	}
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	bin := t.TempDir()
	if err := os.WriteFile(filepath.Join(bin, "restate-lint"),
		[]byte("#!/bin/sh\nRESTATE_LINT_AS_PROGRAM=1 exec '"+program+"' \"$@\"\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	// After "--", the completion flag would count as a positional argument and the command would
	// run.
	const writing = "restate-lint check -o written -- zzz"
	defer func() {
		if os.Remove("written") == nil {
			t.Error("a script ran the command")
		}
	}()
	for line, want := range map[string]string{
		"restate-lint des":                "describe",
		"restate-lint check --format = s": "sarif",
		"restate-lint check --fail":       "--fail-on",
		"restate-lint check --format =":   "text json ndjson sarif junit github gitlab line markdown html",
		writing:                           "",
		"restate-lint golden r":           "review",
		"restate-lint check ''":           "",
	} {
		cmd := exec.Command(bash, "-c", `source <(restate-lint completion bash)
			COMP_WORDS=(`+line+`); COMP_CWORD=$((${#COMP_WORDS[@]} - 1)); COMPREPLY=()
			_restate_lint restate-lint "${COMP_WORDS[COMP_CWORD]}" ''
			echo "${COMPREPLY[*]}"`)
		cmd.Env = append(os.Environ(), "PATH="+bin+string(os.PathListSeparator)+os.Getenv("PATH"))
		out, err := cmd.CombinedOutput()
		if got := strings.TrimSpace(string(out)); err != nil || got != want {
			t.Errorf("%s: %q %v, want %q", line, got, err, want)
		}
	}
	if fish, err := exec.LookPath("fish"); err == nil {
		for line, want := range map[string]string{
			"restate-lint des":                  "describe",
			"restate-lint golden r":             "review",
			"restate-lint check --format ":      "github gitlab html json junit markdown ndjson sarif text",
			writing:                             "",
			"restate-lint check --format=s":     "--format=sarif",
			"restate-lint check ./completion_t": "./completion_test.go", // a file name
		} {
			cmd := exec.Command(fish, "--no-config", "-c", "restate-lint completion fish | source; complete -C $argv", line)
			cmd.Env = append(os.Environ(), "PATH="+bin+string(os.PathListSeparator)+os.Getenv("PATH"))
			out, err := cmd.CombinedOutput()
			var words []string
			for candidate := range strings.Lines(string(out)) {
				word, _, _ := strings.Cut(strings.TrimSuffix(candidate, "\n"), "\t")
				words = append(words, word)
			}
			if got := strings.Join(words, " "); err != nil || got != want {
				t.Errorf("%s: %q %v, want %q", line, got, err, want)
			}
		}
	}
	shells := completionsFor(t, "completion", "")
	if !slices.Contains(shells, "bash") {
		t.Errorf("the supported shells are %q", shells)
	}
	for _, shell := range shells {
		path, err := exec.LookPath(shell)
		if err != nil {
			continue
		}
		code, script, stderr := runBuffered([]string{"completion", shell})
		if code != exitOK || script == "" {
			t.Fatalf("completion %s: exit code %d: %s", shell, code, stderr)
		}
		cmd := exec.Command(path, "-n")
		cmd.Stdin = strings.NewReader(script)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("%s -n: %v\n%s", shell, err, out)
		}
	}
}

func TestMan_ListsEveryCommandAndFlag(t *testing.T) {
	program := commands.CommandTree()
	_, page, _ := runBuffered([]string{"man"})
	plain := strings.NewReplacer(`\-`, "-", `\fB`, "", `\fP`, "", `\&`, "").Replace(page)
	walkCommands(program.Subcommands, nil, func(path []string, command *cli.Command) {
		_, section, ok := strings.Cut(plain, "usage: "+commands.Name+" "+strings.Join(path, " "))
		if !ok {
			t.Errorf("no section on %q", path)
		}
		section, _, _ = strings.Cut(section, "\n.S")
		for _, flag := range command.VisibleFlags() {
			if !strings.Contains(section, "\n--"+flag.Names()[0]) {
				t.Errorf("the section on %q has nothing on --%s", path, flag.Names()[0])
			}
		}
	})
	groff, err := exec.LookPath("groff")
	if err != nil {
		t.Log("no groff on this machine: the page cannot be rendered")
		return
	}
	cmd := exec.Command(groff, "-man", "-Tascii", "-ww", "-z")
	cmd.Stdin = strings.NewReader(page)
	if out, err := cmd.CombinedOutput(); err != nil || len(out) > 0 {
		t.Errorf("groff: %v\n%s", err, out)
	}
}

// The rule set in the output of --version must depend on the id and the severity of every rule.
func TestVersion_IdentifiesRuleSet(t *testing.T) {
	hash := sha256.New()
	for _, rule := range rules.All() {
		fmt.Fprintln(hash, rule.ID, rule.Severity)
	}
	want := fmt.Sprintf("rule set  %d, %.6x\n", len(rules.All()), hash.Sum(nil))
	if _, out, _ := runBuffered([]string{"--version"}); !strings.Contains(out, want) {
		t.Errorf("got %q, want the line %q", out, want)
	}
}
