package commands_test

import (
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
	_ "github.com/sebdah/goldie/v2"

	"restate-lint/internal/commands"
	_ "restate-lint/internal/testing/lazygc"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
)

// TestMain puts the test binary into $PATH as restate-lint, for the scripts and for the other tests
// that run the program as a subprocess.
func TestMain(m *testing.M) {
	if strings.TrimSuffix(filepath.Base(os.Args[0]), ".exe") == commands.Name {
		env := commands.Environment{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Getenv: os.Getenv}
		os.Exit(commands.Run(os.Args[1:], env))
	}
	dir, err := os.MkdirTemp("", "program")
	if err != nil {
		log.Fatal(err)
	}
	if err := installProgram(dir); err != nil {
		log.Fatal(err)
	}
	m.Run()
	_ = os.RemoveAll(dir)
}

// installProgram copies the test binary to dir as restate-lint, and puts dir first in $PATH.
func installProgram(dir string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	binary, err := os.ReadFile(self)
	if err != nil {
		return err
	}
	program := filepath.Join(dir, commands.Name)
	if filepath.Ext(self) == ".exe" {
		program += ".exe"
	}
	if err := os.WriteFile(program, binary, 0o700); err != nil { //nolint:gosec // a program is executable
		return err
	}
	return os.Setenv("PATH", dir+string(os.PathListSeparator)+os.Getenv("PATH"))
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
//	unpack ARCHIVE                unpacks a compressed tar into the current directory
//	cut FILE BYTES                removes BYTES bytes from the end of FILE
//	sha256 FILE                   prints the checksum of FILE, as sha256sum does
//
// A script that runs another program asks for it with the condition [tool:NAME].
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
		Dir:                filepath.Join(repository, "internal/commands/testdata/script"),
		RequireUniqueNames: true,
		Condition:          testpath.ScriptCondition,
		ContinueOnError:    true,
		UpdateScripts:      update != nil && update.Value.String() == "true" && os.Getenv("CI") == "",
		Setup: func(e *testscript.Env) error {
			e.Vars = slices.Concat(e.Vars, []string{
				"CAPTURES=" + captures, "INCIDENTS=" + filepath.Join(captures, "../server-logs/incidents"),
				"REPOSITORY=" + repository, "PROGRAM=" + programPath(t), "LF=\n", "CR=\r",
			})
			return nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"pack": func(ts *testscript.TestScript, _ bool, arguments []string) {
				ts.Check(packArchive(ts.MkAbs(arguments[0]),
					ts.MkAbs(arguments[1])+strings.TrimPrefix(arguments[1], strings.TrimSuffix(arguments[1], "/."))))
			},
			"unpack": func(ts *testscript.TestScript, _ bool, arguments []string) {
				ts.Check(os.CopyFS(ts.MkAbs("."), os.DirFS(testcapture.Extract(t, ts.MkAbs(arguments[0])))))
			},
			"cut": func(ts *testscript.TestScript, _ bool, arguments []string) {
				file := ts.MkAbs(arguments[0])
				bytes, err := strconv.ParseInt(arguments[1], 10, 64)
				ts.Check(err)
				info, err := os.Stat(file)
				ts.Check(err)
				ts.Check(os.Truncate(file, info.Size()-bytes))
			},
			"sha256": func(ts *testscript.TestScript, _ bool, arguments []string) {
				fmt.Fprintf(ts.Stdout(), "%x  %s\n", sha256.Sum256([]byte(ts.ReadFile(arguments[0]))), arguments[0])
			},
			commands.Name: func(ts *testscript.TestScript, wantFailure bool, arguments []string) {
				if code := runInScript(ts, arguments); (code != 0) != wantFailure {
					ts.Fatalf("exit code %d, want a failure: %t", code, wantFailure)
				}
			},
			"exits": func(ts *testscript.TestScript, not bool, arguments []string) {
				if not {
					ts.Fatalf("exits cannot be negated")
				}
				if len(arguments) < 2 || arguments[1] != "restate-lint" {
					ts.Fatalf("usage: exits CODE restate-lint ARGUMENTS")
				}
				want, err := strconv.Atoi(arguments[0])
				ts.Check(err)
				if code := runInScript(ts, arguments[2:]); code != want {
					ts.Fatalf("exit code %d, want %d", code, want)
				}
			},
		},
	})
}

// workingDirLock is held while the process is in the directory of a script. Scripts run in parallel
// with each other, but TestScripts must not do so with other tests.
var workingDirLock sync.Mutex

// runInScript runs the program in the directory and environment of a script, and returns its exit
// code. Starting a process costs more than most commands, so only those that need one get one.
func runInScript(ts *testscript.TestScript, arguments []string) int {
	mayDefaultToStdin := len(arguments) == 1
	if mayDefaultToStdin || slices.ContainsFunc(arguments, needsProcess) {
		err := ts.Exec(commands.Name, arguments...)
		if failed, ok := errors.AsType[*exec.ExitError](err); ok {
			return failed.ExitCode()
		}
		ts.Check(err)
		return 0
	}
	workingDirLock.Lock()
	defer workingDirLock.Unlock()
	previous, err := os.Getwd()
	ts.Check(err)
	ts.Check(os.Chdir(ts.MkAbs(".")))
	defer func() { ts.Check(os.Chdir(previous)) }()
	return commands.Run(arguments, commands.Environment{
		Stdin: strings.NewReader(""), Stdout: ts.Stdout(), Stderr: ts.Stderr(), Getenv: ts.Getenv,
	})
}

// needsProcess reports whether argument makes the program open a device or read standard input,
// which testscript passes only to a process.
func needsProcess(argument string) bool {
	namesStdin := argument == "-" || strings.HasPrefix(argument, "-/")
	return namesStdin || argument == "review" || strings.Contains(argument, "/dev/")
}
