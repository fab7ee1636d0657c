package commands_test

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
	_ "github.com/sebdah/goldie/v2"

	"restate-lint/internal/commands"
	"restate-lint/internal/testing/exhaustive"
)

// runAsProgramEnv is the environment variable that makes the test binary act as restate-lint, so
// that tests can run the program as a subprocess.
const runAsProgramEnv = "RESTATE_LINT_AS_PROGRAM"

func init() {
	if os.Getenv(runAsProgramEnv) != "" {
		os.Exit(commands.Run(os.Args[1:], commands.Environment{
			Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Getenv: os.Getenv,
		}))
	}
}

// needsProcess reports whether the script's next command has a standard input, which testscript
// passes only to subprocesses, or asks for shell completion, for which urfave/cli reads os.Args.
func needsProcess(ts *testscript.TestScript, arguments []string) bool {
	stdin := reflect.ValueOf(ts).Elem().FieldByName("stdin") // testscript has no accessor
	return stdin.Len() > 0 || slices.Contains(arguments, "--generate-bash-completion")
}

// runAsProcess runs the program as a subprocess of a script, and returns its exit code.
func runAsProcess(ts *testscript.TestScript, program string, arguments []string) int {
	err := ts.Exec(program, arguments...)
	if failed := (*exec.ExitError)(nil); errors.As(err, &failed) {
		return failed.ExitCode()
	}
	ts.Check(err)
	return 0
}

// workingDirMutex serializes runInProcess, because scripts run in parallel.
var workingDirMutex sync.Mutex

// runInProcess is like runAsProcess with an empty standard input, and saves the cost of starting a
// process.
func runInProcess(ts *testscript.TestScript, arguments []string) int {
	workingDirMutex.Lock()
	defer workingDirMutex.Unlock()
	ts.Check(os.Chdir(ts.MkAbs(".")))
	return commands.Run(arguments, commands.Environment{
		Stdin: strings.NewReader(""), Stdout: ts.Stdout(), Stderr: ts.Stderr(), Getenv: ts.Getenv,
	})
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
// the files that cmp compares with are rewritten. The condition [exhaustive] is
// exhaustive.EnabledOrUpdating.
func TestScripts(t *testing.T) {
	captures, err := filepath.Abs("../../snapshots/testdata/captures")
	if err != nil {
		t.Fatal(err)
	}
	repository, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	scripts := filepath.Join(repository, "internal/commands/testdata/script")
	// runInProcess changes the working directory. t.Chdir would forbid the parallel scripts.
	t.Cleanup(func() {
		if err := os.Chdir(filepath.Join(repository, "internal/commands")); err != nil {
			t.Fatal(err)
		}
	})
	run := func(ts *testscript.TestScript, want int, arguments []string) {
		var code int
		if exhaustive.Enabled() || needsProcess(ts, arguments) {
			code = runAsProcess(ts, program, arguments)
		} else {
			code = runInProcess(ts, arguments)
		}
		if code != want {
			ts.Fatalf("exit code %d, want %d", code, want)
		}
	}
	update := flag.Lookup("update")
	testscript.Run(t, testscript.Params{
		Dir:                scripts,
		RequireUniqueNames: true,
		UpdateScripts:      update != nil && update.Value.String() == "true" && os.Getenv("CI") == "",
		Setup: func(e *testscript.Env) error {
			e.Vars = slices.Concat(e.Vars, []string{runAsProgramEnv + "=1", "CAPTURES=" + captures,
				"INCIDENTS=" + filepath.Join(captures, "../incidents"), "REPOSITORY=" + repository, "PROGRAM=" + program, "LF=\n", "CR=\r"})
			return nil
		},
		Condition: func(name string) (bool, error) {
			if name != "exhaustive" {
				return false, fmt.Errorf("unknown condition %q", name)
			}
			return exhaustive.EnabledOrUpdating(), nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"restate-lint": func(ts *testscript.TestScript, not bool, arguments []string) {
				if not {
					ts.Fatalf("say which code: exits CODE restate-lint ...")
				}
				run(ts, 0, arguments)
			},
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
				code, err := strconv.Atoi(arguments[0])
				if err != nil || not || len(arguments) < 2 || arguments[1] != "restate-lint" {
					ts.Fatalf("usage: exits CODE restate-lint ARGUMENTS")
				}
				run(ts, code, arguments[2:])
			},
		},
	})
}
