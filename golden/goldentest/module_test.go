package goldentest_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"restate-lint/internal/commands"
)

// The scripts in testdata/script run the tests of a user's module, which imports this module
// through a replace directive, and compare their outcome with that of the command line.
func TestRun_FromSeparateModule(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles another module")
	}
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	binary := buildUserTests(t, root)
	testscript.Run(t, testscript.Params{
		Dir: "testdata/script",
		Setup: func(env *testscript.Env) error {
			env.Setenv("TESTS", binary)
			env.Setenv("CAPTURES", filepath.Join(root, "internal", "testing", "testdata", "exports"))
			return nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"restate-lint": runProgram, "copy-metadata": copyMetadata, "delete-text": deleteText,
		},
	})
}

// buildUserTests compiles the files in testdata/module in a new module that requires the module at
// root, and returns the path of the test binary. It uses no network: the module gets the
// requirements and checksums of this module, whose dependencies are in the module cache.
func buildUserTests(t *testing.T, root string) string {
	t.Helper()
	read := func(path string) string {
		content, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return string(content)
	}
	dir := t.TempDir()
	goMod := read(filepath.Join(root, "go.mod"))
	goMod = strings.Replace(goMod, "module restate-lint", "module example.com/clusters", 1)
	goMod += fmt.Sprintf("\nrequire restate-lint v0.0.0\n\nreplace restate-lint => %q\n", root)
	for name, content := range map[string]string{
		"go.mod":       goMod,
		"go.sum":       read(filepath.Join(root, "go.sum")),
		"user_test.go": read("testdata/module/user_test.go"),

		"clusters_test.go": read("testdata/module/clusters_test.go"), // the file of the guide to the Go API
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	binary := filepath.Join(dir, "user.test.exe")
	build := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-ldflags=-s -w", "-c", "-o", binary)
	build.Dir, build.Env = dir, append(os.Environ(), "GOPROXY=off", "GOWORK=off")
	if output, err := build.CombinedOutput(); err != nil {
		t.Fatalf("compiling the user's tests: %v\n%s", err, output)
	}
	return binary
}

// runProgram implements the script command "restate-lint ARGUMENT...". It runs the program as a
// child process, so that the working directory of the script applies.
func runProgram(ts *testscript.TestScript, wantFailure bool, arguments []string) {
	self, err := os.Executable()
	ts.Check(err)
	if err := ts.Exec(self, append([]string{runProgramArgument}, arguments...)...); (err != nil) != wantFailure {
		ts.Fatalf("restate-lint %q returned %v, want a failure: %t", arguments, err, wantFailure)
	}
}

// runProgramArgument, as the first argument, makes the test binary act as restate-lint.
const runProgramArgument = "run-restate-lint"

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == runProgramArgument {
		environment := commands.Environment{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Getenv: os.Getenv}
		os.Exit(commands.Run(os.Args[2:], environment))
	}
	os.Exit(m.Run())
}

// copyMetadata implements the script command "copy-metadata CAPTURE DIR". It copies the nodes
// configuration and the log metadata of a test capture to DIR.
func copyMetadata(ts *testscript.TestScript, _ bool, arguments []string) {
	dir := ts.MkAbs(arguments[1])
	ts.Check(os.MkdirAll(dir, 0o700))
	for _, name := range []string{"nodes_config.json", "bifrost_config.json"} {
		content := ts.ReadFile(filepath.Join(ts.Getenv("CAPTURES"), arguments[0], "metadata", name))
		ts.Check(os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
}

// deleteText implements the script command "delete-text FILE TEXT". It deletes the first occurrence
// of TEXT from FILE.
func deleteText(ts *testscript.TestScript, _ bool, arguments []string) {
	content := strings.Replace(ts.ReadFile(arguments[0]), arguments[1], "", 1)
	ts.Check(os.WriteFile(ts.MkAbs(arguments[0]), []byte(content), 0o600))
}
