package goldentest

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"testing"

	"restate-lint/analyze/page"
	"restate-lint/snapshots/base/wording"
)

// A narrowTest wraps a testing.T so that its messages fit a terminal of 80 columns. Its logging
// methods replace those of testing.T. They wrap long lines, and omit the source position that would
// precede each message.
type narrowTest struct {
	*testing.T
	width int // the columns that remain after the indentation of "go test"
}

// newNarrowTest returns t with a width that also suits its subtests. "go test" indents the messages
// of a test by 4 columns, and by 4 more for each level of subtests.
func newNarrowTest(t *testing.T) narrowTest {
	return narrowTest{t, 80 - 4*(strings.Count(t.Name(), "/")+2)}
}

// Log prints a message, and wraps its long lines. It leaves an indented line as it is, because such
// a line is either laid out already, or is a command that must stay on one line to be copied.
func (t narrowTest) Log(args ...any) {
	for line := range strings.SplitSeq(strings.TrimRight(fmt.Sprint(args...), "\n"), "\n") {
		if page.DisplayWidth(line) > t.width && !strings.HasPrefix(line, " ") {
			line = strings.Join(page.Wrap(line, t.width), "\n")
		}
		_, _ = fmt.Fprintln(t.Output(), line) // the output of a test returns no error
	}
}

func (t narrowTest) Error(args ...any) { t.Log(args...); t.Fail() }
func (t narrowTest) Fatal(args ...any) { t.Log(args...); t.FailNow() }

func (t narrowTest) Logf(format string, args ...any)   { t.Log(fmt.Sprintf(format, args...)) }
func (t narrowTest) Errorf(format string, args ...any) { t.Error(fmt.Sprintf(format, args...)) }
func (t narrowTest) Fatalf(format string, args ...any) { t.Fatal(fmt.Sprintf(format, args...)) }

// updateCommand returns the "go test -update" command to suggest in a message, indented and
// preceded by a line break. The command includes the import path of the running test's package, so
// that it works in any directory of the module. A plain "go test -update" at the root would do
// nothing. With an import path, go test prints the output of a passing test only under -v.
func updateCommand() string {
	pkg := "."
	if info, ok := debug.ReadBuildInfo(); ok && strings.HasSuffix(info.Path, ".test") &&
		info.Path != "command-line-arguments.test" { // what "go test FILE.go" builds has no import path
		pkg = strings.TrimSuffix(info.Path, ".test")
	}
	return "\n  go test " + wording.ShellQuote(pkg) + " -update -v"
}

// moduleRoot returns the nearest directory at or above dir that contains a go.mod, or dir itself if
// there is none.
func moduleRoot(dir string) string {
	for root := dir; root != filepath.Dir(root); root = filepath.Dir(root) {
		if _, err := os.Stat(filepath.Join(root, "go.mod")); err == nil {
			return root
		}
	}
	return dir
}
