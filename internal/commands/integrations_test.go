package commands_test

import (
	"bytes"
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"text/template"

	"github.com/goccy/go-yaml"

	"restate-lint/internal/commands"
	"restate-lint/internal/testing/testpath"
	"restate-lint/internal/testing/testtool"
)

// readStrictYAML decodes a YAML file, named relative to the repository root. Unknown and duplicate
// keys fail the test.
func readStrictYAML(t *testing.T, name string, into any) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("../..", name))
	if err != nil {
		t.Fatal(err)
	}
	if err := yaml.NewDecoder(bytes.NewReader(text), yaml.Strict()).Decode(into); err != nil {
		t.Fatalf("%s: %v", name, err)
	}
}

// Each pre-commit hook must work in the root of a repository with its default arguments.
func TestPreCommitHooks_RunAtRepositoryRoot(t *testing.T) {
	var hooks []struct {
		ID, Name, Description, Language, Entry, Files string
		Args                                          []string
		PassFilenames                                 *bool `yaml:"pass_filenames"`
		AlwaysRun                                     bool  `yaml:"always_run"`
	}
	readStrictYAML(t, ".pre-commit-hooks.yaml", &hooks)
	captures, err := filepath.Abs(testpath.Captures("exports"))
	if err != nil {
		t.Fatal(err)
	}
	repository := func(capture string) string {
		dir := t.TempDir()
		if err := os.CopyFS(filepath.Join(dir, "captures", "a"), os.DirFS(filepath.Join(captures, capture))); err != nil {
			t.Fatal(err)
		}
		return dir
	}
	healthy, faulty := repository("healthy-3node-1.7.12"), repository("removed-node-1.7.12/4-tombstone")
	run := func(dir string, arguments ...string) (int, string) {
		t.Chdir(dir)
		var out bytes.Buffer
		code := commands.Run(arguments, commands.Environment{
			Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out, Getenv: func(string) string { return "" },
		})
		return code, out.String()
	}
	for _, hook := range hooks {
		if hook.ID == "restate-lint-config" {
			continue // see TestPreCommitHooks_CheckServerConfigs
		}
		words := strings.Fields(hook.Entry)
		if hook.ID == "" || hook.Name == "" || hook.Description == "" || hook.Language != "golang" ||
			words[0] != commands.Name || hook.PassFilenames == nil || *hook.PassFilenames {
			t.Errorf("the hook %+v is incomplete, or is given the files one by one", hook)
		}
		if !hook.AlwaysRun {
			t.Errorf("%s does not run for a commit that only deletes files", hook.ID)
		}
		call := slices.Concat(words[1:], hook.Args)
		if hook.ID == "restate-lint-golden" {
			if code, out := run(healthy, call...); code != 1 || !strings.Contains(out, "no golden") {
				t.Errorf("%s exits with %d where no report was accepted: %s", hook.ID, code, out)
			}
			if code, out := run(healthy, "golden", "accept", "captures/..."); code != 0 {
				t.Fatal(out)
			}
		} else if code, out := run(faulty, call...); code != 1 {
			t.Errorf("%s exits with %d where there is an error: %s", hook.ID, code, out)
		}
		if code, out := run(healthy, call...); code != 0 {
			t.Errorf("%s exits with %d: %s", hook.ID, code, out)
		}
	}
	if len(hooks) != 3 {
		t.Errorf("%d hooks", len(hooks))
	}
}

// The restate-lint-config hook receives the changed files as arguments. It must accept compose
// files that are unrelated to Restate.
func TestPreCommitHooks_CheckServerConfigs(t *testing.T) {
	var hooks []struct{ ID, Name, Description, Language, Entry, Files string }
	text, err := os.ReadFile("../../.pre-commit-hooks.yaml")
	if err == nil {
		err = yaml.Unmarshal(text, &hooks)
	}
	if err != nil || len(hooks) != 3 {
		t.Fatal(err, hooks)
	}
	hook, dir := hooks[2], t.TempDir()
	t.Chdir(dir)
	for name, c := range map[string]struct {
		text string
		code int
	}{
		"restate.toml":       {"cluster-name = \"orders\"\n", 0},
		"restate-eu.toml":    {"advertised-address = \"http://<IP>:5122\"\n", 1},
		"docker-compose.yml": {"services:\n  restate:\n    image: restatedev/restate\n    environment: {RESTATE_AUTO_PROVISION: 'no'}\n", 1},
		// fails on a warning
		"compose.yaml":           {"services:\n  restate:\n    image: restatedev/restate:1.8.1\n    environment: {RESTATE_BIFROST_PROVIDER: local}\n", 1},
		"compose.override.yaml":  {"services:\n  app:\n    image: example/orders\n", 0},
		"docker-compose.dev.yml": {"version: '3'\nvolumes: {}\n", 0},
	} {
		if err := os.WriteFile(name, []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		var out bytes.Buffer
		code := commands.Run(append(strings.Fields(hook.Entry)[1:], name), commands.Environment{
			Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out, Getenv: func(string) string { return "" },
		})
		if code != c.code || !regexp.MustCompile(hook.Files).MatchString("deploy/"+name) {
			t.Errorf("%s of %s exits with %d: %s", hook.ID, name, code, out.String())
		}
	}
	if regexp.MustCompile(hook.Files).MatchString("pyproject.toml") || hook.Name == "" || hook.Description == "" ||
		hook.Language != "golang" {
		t.Errorf("%+v", hook)
	}
}

// To prevent script injection, the GitHub action must pass its inputs through environment
// variables, never as expressions in a script. Every variable that a script reads must be set.
func TestGitHubAction_PassesInputsThroughEnvironment(t *testing.T) {
	var action struct {
		Name, Description string
		Inputs            map[string]struct {
			Description, Default string
			Required             bool
		}
		Outputs map[string]struct{ Description, Value string }
		Runs    struct {
			Using string
			Steps []struct {
				ID, Shell, Run string
				Env            map[string]string
			}
		}
	}
	const dir = ".github/actions/check"
	readStrictYAML(t, dir+"/action.yml", &action)
	given := regexp.MustCompile(`^\$\{\{ (inputs\.[a-z-]+|github\.[a-z_]+) \}\}$`)
	script := regexp.MustCompile(`^bash "\$ACTION/([a-z]+\.sh)"$`)
	variable := regexp.MustCompile(`\$\{?#?([A-Z][A-Z_]*)`)
	used := make(map[string]bool)
	for _, step := range action.Runs.Steps {
		name := script.FindStringSubmatch(step.Run)
		if name == nil || step.Shell != "bash" {
			t.Errorf("the step %q of the shell %q", step.Run, step.Shell)
			continue
		}
		text, err := os.ReadFile(filepath.Join("../..", dir, name[1]))
		if err != nil {
			t.Fatal(err)
		}
		for _, read := range variable.FindAllStringSubmatch(string(text), -1) {
			_, ok := step.Env[read[1]]
			if !ok && !regexp.MustCompile(`^(GITHUB|RUNNER|BASH)_`).MatchString(read[1]) {
				t.Errorf("%s reads %s, which it is not given", name[1], read[1])
			}
		}
		for key, value := range step.Env {
			expression := given.FindStringSubmatch(value)
			if expression == nil || key != "ACTION" && !strings.Contains(string(text), key) {
				t.Errorf("%s is given %s=%s", name[1], key, value)
				continue
			}
			used[expression[1]] = true
		}
	}
	for name, input := range action.Inputs {
		if input.Description == "" || !used["inputs."+name] || input.Required == (input.Default != "") && name == "captures" {
			t.Errorf("the input %s is not described, or nothing uses it", name)
		}
	}
	if action.Runs.Using != "composite" || len(action.Runs.Steps) != 2 || len(action.Inputs) != 5 ||
		len(action.Outputs) != 2 || action.Name == "" || action.Description == "" {
		t.Errorf("%+v", action)
	}
}

// A release must contain an archive for every platform that the GitHub action supports, under the
// file name that the action downloads.
func TestRelease_ProvidesArchivesThatActionDownloads(t *testing.T) {
	type info struct{ Mtime string }
	var release struct {
		Version     int
		ProjectName string `yaml:"project_name"`
		Before      struct{ Hooks []string }
		Builds      []struct {
			Env, Flags, Ldflags, Goos, Goarch []string
			ModTimestamp                      string `yaml:"mod_timestamp"`
		}
		Archives []struct {
			NameTemplate    string `yaml:"name_template"`
			Formats         []string
			FormatOverrides []struct {
				Goos    string
				Formats []string
			} `yaml:"format_overrides"`
			BuildsInfo info `yaml:"builds_info"`
			Files      []struct {
				Src         string
				Info        info
				StripParent bool `yaml:"strip_parent"`
			}
		}
		Checksum struct {
			NameTemplate string `yaml:"name_template"`
			Algorithm    string
		}
		Changelog struct{ Use, Sort string }
	}
	readStrictYAML(t, ".goreleaser.yaml", &release)
	build, archive := release.Builds[0], release.Archives[0]
	if !slices.Contains(build.Env, "CGO_ENABLED=0") || !slices.Contains(build.Flags, "-trimpath") ||
		build.ModTimestamp == "" || archive.BuildsInfo.Mtime == "" {
		t.Errorf("not the same bytes every time: %+v", build)
	}
	name := template.Must(template.New("").Option("missingkey=error").Parse(archive.NameTemplate))
	var names []string
	for _, system := range build.Goos {
		format := archive.Formats[0]
		for _, other := range archive.FormatOverrides {
			if other.Goos == system {
				format = other.Formats[0]
			}
		}
		for _, processor := range build.Goarch {
			var text strings.Builder
			err := name.Execute(&text, map[string]string{
				"ProjectName": release.ProjectName,
				"Version":     commands.Version,
				"Os":          system,
				"Arch":        processor,
			})
			if err != nil {
				t.Fatal(err)
			}
			names = append(names, text.String()+"."+format)
		}
	}
	// Derive the download names from the install script.
	script, err := os.ReadFile("../../.github/actions/check/install.sh")
	if err != nil {
		t.Fatal(err)
	}
	systems := regexp.MustCompile(`(?m)^  \w+\) os=(\w+) ending=([a-z.]+) ;;$`).FindAllStringSubmatch(string(script), -1)
	processors := regexp.MustCompile(`(?m)^  \w+\) arch=(\w+) ;;$`).FindAllStringSubmatch(string(script), -1)
	var asked []string
	for _, system := range systems {
		for _, processor := range processors {
			asked = append(asked, strings.NewReplacer("${version}", commands.Version, "${os}", system[1], "${arch}",
				processor[1], "$ending", system[2]).
				Replace(regexp.MustCompile(`(?m)^archive=(.*)$`).FindStringSubmatch(string(script))[1]))
		}
	}
	if len(names) != 6 || !slices.Equal(names, asked) {
		t.Errorf("the release has %q, and the action asks for %q", names, asked)
	}
	if !strings.Contains(string(script), " "+release.Checksum.NameTemplate+" ") || release.Checksum.Algorithm != "sha256" {
		t.Errorf("the action asks for other checksums than %+v", release.Checksum)
	}
	nightly, err := os.ReadFile("../../.ci/nightly")
	if err != nil {
		t.Fatal(err)
	}
	for _, loop := range []string{"for os in " + strings.Join(build.Goos, " ") + ";",
		"for architecture in " + strings.Join(build.Goarch, " ") + ";"} {
		if !strings.Contains(string(nightly), loop) {
			t.Errorf(".ci/nightly does not build %q", loop)
		}
	}
	// The linker silently ignores -X for an unknown variable, so .ci/nightly also checks that the
	// built program reports its commit.
	const commit = "-X restate-lint/internal/commands.commit="
	for _, file := range []string{".goreleaser.yaml", ".ci/nightly", ".github/actions/check/install.sh"} {
		if text, err := os.ReadFile(filepath.Join("../..", file)); err != nil || !bytes.Contains(text, []byte(commit)) {
			t.Errorf("%s does not tell the program its commit: %v", file, err)
		}
	}
}

// The example workflow's steps run as on GitHub: the action installs and runs the program, prints
// annotations, and writes a job summary if there are findings. A fake go command provides the
// program, because the action's build shares no cache with the tests. The nightly run has the real
// build.
func TestGitHubAction_RunsExampleWorkflow(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a shell many times")
	}
	testtool.Require(t, "bash")
	var workflow struct {
		Jobs map[string]struct {
			Steps []struct {
				Uses string
				With map[string]string
			}
		}
	}
	text, err := os.ReadFile("../../docs/github-workflow.yml")
	if err != nil {
		t.Fatal(err)
	}
	if err := yaml.Unmarshal(text, &workflow); err != nil {
		t.Fatal(err)
	}
	workspace, used := t.TempDir(), 0 // another repository
	for dir, capture := range map[string]string{"captures/prod": "removed-node-1.7.12/3-disabled", "broken": "removed-node-1.7.12/4-tombstone"} {
		if err := os.CopyFS(filepath.Join(workspace, dir), os.DirFS(exampleCaptures+capture)); err != nil {
			t.Fatal(err)
		}
	}
	expectRun(t, []string{"golden", "accept", "--dir", workspace + "/goldens", workspace + "/captures/..."}, 0)
	for _, step := range workflow.Jobs["check"].Steps {
		if step.Uses != "./.restate-lint/.github/actions/check" {
			continue
		}
		used++
		// The capture has an error, which was accepted.
		if code, log, summary := runAction(t, workspace, step.With); code != "0" {
			t.Errorf("%v exits with %s: %s\n%s", step.With, code, log, summary)
		}
	}
	if used != 2 {
		t.Errorf("it uses the action %d times", used)
	}
	code, log, summary := runAction(t, workspace, map[string]string{"captures": "broken"})
	if code != "1" || !strings.Contains(log, "::error file=broken/metadata/bifrost_config.json,line=90,") {
		t.Errorf("exit code %s: %s", code, log)
	}
	if !strings.HasPrefix(summary, "# restate-lint: 1 error") || !strings.Contains(summary, "N4 was removed") {
		t.Errorf("the summary is %s", summary)
	}
}

// runAction runs the steps of the GitHub action in the directory workspace, as a runner would. It
// returns the exit-code output, the log, and the job summary.
func runAction(t *testing.T, workspace string, with map[string]string) (code, log, summary string) {
	t.Helper()
	var action struct {
		Inputs map[string]struct{ Default string }
		Runs   struct {
			Steps []struct {
				Run string
				Env map[string]string
			}
		}
	}
	text, err := os.ReadFile("../../.github/actions/check/action.yml")
	if err != nil {
		t.Fatal(err)
	}
	if err := yaml.Unmarshal(text, &action); err != nil {
		t.Fatal(err)
	}
	repository, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	known := []string{"${{ github.action_path }}", filepath.Join(repository, ".github/actions/check"),
		"${{ github.action_repository }}", "", "${{ github.action_ref }}", ""}
	for name, input := range action.Inputs {
		known = append(known, "${{ inputs."+name+" }}", cmp.Or(with[name], input.Default))
	}
	runner, tools := t.TempDir(), t.TempDir()
	fakeGo := "#!/bin/sh\nwhile [ \"$1\" != -o ]; do shift; done\nln -s '" + programPath(t) + "' \"$2\"\n"
	if err := os.WriteFile(filepath.Join(tools, "go"), []byte(fakeGo), 0o700); err != nil { //nolint:gosec // scripts are executable
		t.Fatal(err)
	}
	output, page := filepath.Join(runner, "output"), filepath.Join(runner, "summary")
	for _, step := range action.Runs.Steps {
		command := exec.Command("bash", "-c", step.Run) //nolint:gosec // the command comes from this repository
		command.Dir = workspace
		command.Env = append(os.Environ(), "RUNNER_TEMP="+runner, "GITHUB_WORKSPACE="+workspace,
			"GITHUB_OUTPUT="+output, "GITHUB_STEP_SUMMARY="+page, "PATH="+tools+":"+os.Getenv("PATH"))
		for name, value := range step.Env {
			command.Env = append(command.Env, name+"="+strings.NewReplacer(known...).Replace(value))
		}
		stepOutput, err := command.CombinedOutput()
		if log += string(stepOutput); err != nil {
			break
		}
	}
	outputs, _ := os.ReadFile(output) // a failed step may write neither file
	written, _ := os.ReadFile(page)
	code, _, _ = strings.Cut(strings.TrimPrefix(string(outputs), "exit-code="), "\n")
	return code, log, string(written)
}

// The guides must refer only to action inputs, action outputs and pre-commit hooks that exist.
func TestReadme_NamesExistingActionInputsAndHooks(t *testing.T) {
	var action struct{ Inputs, Outputs map[string]any }
	metadata, err := os.ReadFile("../../.github/actions/check/action.yml")
	if err != nil {
		t.Fatal(err)
	}
	if err := yaml.Unmarshal(metadata, &action); err != nil {
		t.Fatal(err)
	}
	hooks, err := os.ReadFile("../../.pre-commit-hooks.yaml")
	if err != nil {
		t.Fatal(err)
	}
	actions, named := 0, 0
	for _, block := range readmeCodeBlocks(t) {
		if block.language != "yaml" || !strings.HasPrefix(block.lines[0], "- ") {
			continue
		}
		var items []struct {
			Uses, If string
			With     map[string]string
			Hooks    []struct{ ID string }
		}
		if err := yaml.Unmarshal([]byte(strings.Join(block.lines, "\n")), &items); err != nil {
			t.Fatalf("%s: %v", block.pos, err)
		}
		for _, item := range items {
			if strings.HasPrefix(item.Uses, "OWNER/restate-lint/.github/actions/check@v"+commands.Version) {
				actions++
				for input := range item.With {
					if _, ok := action.Inputs[input]; !ok {
						t.Errorf("the action has no input %s", input)
					}
				}
			}
			for _, output := range regexp.MustCompile(`outputs\.([a-z-]+)`).FindAllStringSubmatch(item.If, -1) {
				if _, ok := action.Outputs[output[1]]; !ok {
					t.Errorf("the action has no output %s", output[1])
				}
			}
			for _, hook := range item.Hooks {
				named++
				if !bytes.Contains(hooks, []byte("- id: "+hook.ID+"\n")) {
					t.Errorf("there is no hook %s", hook.ID)
				}
			}
		}
	}
	if actions != 1 || named != 1 {
		t.Errorf("it uses %d actions and %d hooks", actions, named)
	}
}
