package commands_test

import (
	"errors"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
	_ "github.com/sebdah/goldie/v2"

	"restate-lint/internal/commands"
	"restate-lint/internal/testing/testpath"
)

// TestMain puts the test binary into $PATH as restate-lint, for the scripts and for the other tests
// that run the program as a subprocess.
func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){commands.Name: func() {
		os.Exit(commands.Run(os.Args[1:], commands.Environment{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Getenv: os.Getenv}))
	}})
}

// programPath returns the absolute path of the program that TestMain installed.
func programPath(t *testing.T) string {
	t.Helper()
	program, err := exec.LookPath(commands.Name)
	if err != nil {
		t.Fatal(err)
	}
	return program
}

// TestScripts runs the testscript files in testdata/script, with these additional commands:
//
//	restate-lint ARGUMENTS        runs the program, which must exit with 0
//	exits CODE restate-lint ...   runs the program, which must exit with CODE
//	pack ARCHIVE PATH             packs a file or directory; see packArchive
//	cut FILE BYTES                removes BYTES bytes from the end of FILE
//
// $CAPTURES and $INCIDENTS are the directories of test captures, $REPOSITORY is the repository
// root, $PROGRAM is the path of the program, and $LF and $CR are line terminators. With -update,
// the files that cmp compares with are rewritten.
func TestScripts(t *testing.T) {
	captures, err := filepath.Abs(testpath.Captures("exports"))
	if err != nil {
		t.Fatal(err)
	}
	repository, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	update := flag.Lookup("update")
	testscript.Run(t, testscript.Params{
		Dir:                "testdata/script",
		RequireUniqueNames: true,
		ContinueOnError:    true,
		UpdateScripts:      update != nil && update.Value.String() == "true" && os.Getenv("CI") == "",
		Setup: func(e *testscript.Env) error {
			e.Vars = slices.Concat(e.Vars, []string{"CAPTURES=" + captures,
				"INCIDENTS=" + filepath.Join(captures, "../server-logs/incidents"), "REPOSITORY=" + repository, "PROGRAM=" + programPath(t), "LF=\n", "CR=\r"})
			return nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"pack": func(ts *testscript.TestScript, _ bool, arguments []string) {
				ts.Check(packArchive(ts.MkAbs(arguments[0]),
					ts.MkAbs(arguments[1])+strings.TrimPrefix(arguments[1], strings.TrimSuffix(arguments[1], "/."))))
			},
			"cut": func(ts *testscript.TestScript, _ bool, arguments []string) {
				file := ts.MkAbs(arguments[0])
				bytes, err := strconv.ParseInt(arguments[1], 10, 64)
				ts.Check(err)
				info, err := os.Stat(file)
				ts.Check(err)
				ts.Check(os.Truncate(file, info.Size()-bytes))
			},
			"exits": func(ts *testscript.TestScript, not bool, arguments []string) {
				want, err := strconv.Atoi(arguments[0])
				if err != nil || not || len(arguments) < 2 || arguments[1] != "restate-lint" {
					ts.Fatalf("usage: exits CODE restate-lint ARGUMENTS")
				}
				code, err := 0, ts.Exec(commands.Name, arguments[2:]...)
				if failed, ok := errors.AsType[*exec.ExitError](err); ok {
					code, err = failed.ExitCode(), nil
				}
				ts.Check(err)
				if code != want {
					ts.Fatalf("exit code %d, want %d", code, want)
				}
			},
		},
	})
}
