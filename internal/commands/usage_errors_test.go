package commands

import (
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/urfave/cli/v2"
)

// filesBelow returns the content of each file at or below the working directory, by its path.
func filesBelow(t *testing.T) map[string]string {
	t.Helper()
	files := make(map[string]string)
	err := fs.WalkDir(os.DirFS("."), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(name)
		files[name] = string(content)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// outputRequests returns each way to make the command write to file, and one request for no file.
func outputRequests(command *cli.Command, file string) [][]string {
	requests := [][]string{nil}
	for _, name := range []string{"output", "names", "dir"} {
		if findFlag(command, name) != nil {
			requests = append(requests, []string{"--" + name, file})
		}
	}
	if flag, ok := findFlag(command, "format").(formatFlag); ok {
		for _, name := range formatNames(flag.formats) {
			requests = append(requests, []string{"--format", name + "=" + file}, []string{"--format", name, "-o", file})
		}
	}
	return requests
}

// If the name of the report is forgotten, as in "timeline -o syslog", the input takes its place.
func TestRun_UnknownFlagOrMissingArgumentChangesNoFile(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir+"/prod", os.DirFS("../../snapshots/examples/minimal")); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	if err := os.WriteFile("syslog", []byte("nothing that restate-lint recognizes"), 0o600); err != nil {
		t.Fatal(err)
	}
	tooFewArguments := map[string][]string{
		"diff": {"prod"}, "upgrade": {"prod", "--to=1.8"}, "whatif": {"--without=N1"},
		"removable": {"N1", "--survey N1 prod", "prod", "prod/nodes_config.json prod/bifrost_config.json"},
	}
	wrongValues := map[string]string{
		"since": "yesterday", "until": "x", "partition": "x", "node": ",", "without": ",", "rule": "nope", "skip": "nope",
		"only": "x", "fail-on": "x", "config": "", "no-config": "true --config=c.yaml",
	}
	want := filesBelow(t)
	forEachCommand(func(path []string, command *cli.Command) {
		mistakes := []string{
			"--no-such-flag", "--no-such-flag prod", "prod --color=blue", "prod --format=jsno", "prod --format",
		}
		arguments := " prod" + map[string]string{"diff": " prod"}[command.Name]
		for name, value := range wrongValues {
			if findFlag(command, name) != nil {
				mistakes = append(mistakes, "--"+name+"="+value+arguments)
			}
		}
		if isOptional := strings.HasPrefix(command.ArgsUsage, "[CAPTURE"); command.ArgsUsage != "" && !isOptional {
			mistakes = append(append(mistakes, ""), tooFewArguments[command.Name]...)
		}
		for _, request := range slices.Concat(outputRequests(command, "syslog"), outputRequests(command, "new")) {
			for _, mistake := range mistakes {
				words := slices.Concat(path, request, strings.Fields(mistake))
				if code, _, stderr := runBuffered(words); code != int(exitUsage) {
					t.Errorf("%q exits with %d, want %d:\n%s", words, code, exitUsage, stderr)
				}
				if diff := cmp.Diff(want, filesBelow(t)); diff != "" {
					t.Fatalf("%q has changed files (-before +after):\n%s", words, diff)
				}
			}
		}
	})
}
