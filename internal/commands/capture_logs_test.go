package commands_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/internal/testing/sweep"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
)

// callServerLog calls the script's function server_log on a file with the given content. It returns
// the folder of the script's results, and what the function has printed.
func callServerLog(t *testing.T, content []byte) (work, problem string) {
	t.Helper()
	work = t.TempDir()
	addFile(t, filepath.Join(work, "server.log"), content)
	_, problem, _ = callScript(t, `within() { shift; "$@"; }; work=.`, "cd '"+work+"' && server_log server.log", "")
	return work, problem
}

func TestCaptureScript_LeavesOutLogWithoutOd(t *testing.T) {
	t.Parallel()
	work := t.TempDir()
	addFile(t, filepath.Join(work, "server.log"), gzipOf([]byte("hidden\n")))
	const setup = `within() { shift; "$@"; }; od() { return 127; }; work=.`
	_, problem, _ := callScript(t, setup, "cd '"+work+"' && server_log server.log", "")
	if _, err := os.Stat(filepath.Join(work, "capture/logs/server.log")); err == nil {
		t.Error("the file is in the capture")
	}
	if want := "install od"; !strings.Contains(problem, want) {
		t.Errorf("the script reports %q, want %q", problem, want)
	}
}

// The script empties lines twice here: where it cuts the file, and after the planted secret.
func TestCaptureScript_KeepsTheStoryOfEachSavedLog(t *testing.T) {
	t.Parallel()
	const secret = "calling http://me:hidden@a/: Client config error: pasword hidden\nhidden\n"
	saved := testcapture.Extract(t, testpath.Captures("server-logs/saved-logs/logs.tar.zst"))
	collectors, _ := filepath.Glob(saved + "/*/*")
	if len(collectors) < 12 {
		t.Fatalf("found the logs of %d collectors, want at least 12", len(collectors))
	}
	for i, original := range collectors {
		collector := filepath.Base(filepath.Dir(original))
		if collector != "rsyslog" && !sweep.Takes(i, 6) {
			continue
		}
		t.Run(collector, func(t *testing.T) {
			t.Parallel()
			copied := t.TempDir()
			files, _ := filepath.Glob(original + "/*/*")
			if len(files) == 0 { // no folder for each node
				files, _ = filepath.Glob(original + "/*")
			}
			for _, file := range files {
				log := readFile(t, file)
				work, _ := callServerLog(t, []byte(strings.Repeat(log, 2_000_000/len(log))+secret+log+log))
				masked := readFile(t, work, "capture/logs/server.log")
				if strings.Contains(masked, "hidden") {
					t.Errorf("the copy of %s has a secret", file)
				}
				// A timeline would take the repetitions for restarts, so it gets only the last one.
				lines := strings.SplitAfter(masked, "\n")
				start, count := len(lines)-1-strings.Count(log, "\n"), strings.Count(log, "\n")
				last := lines[start:]
				// The mask of the secret may take only what precedes the first message, such as the banner.
				const maxPreamble = 40
				if count > maxPreamble && !slices.Equal(lines[start-count+maxPreamble:start], last[maxPreamble:count]) {
					t.Errorf("in the copy of %s, the mask of the secret does not end at the next message", file)
				}
				addFile(t, copied+strings.TrimPrefix(file, original), []byte(strings.Join(last, "")))
			}
			asIs := strings.NewReplacer()
			if diff := cmp.Diff(storyOf(t, asIs, original), storyOf(t, asIs, copied)); diff != "" {
				t.Errorf("the timeline differs (-original +masked):\n%s", diff)
			}
		})
	}
}

func TestCapture_RefusesCompressedLog(t *testing.T) {
	t.Chdir(t.TempDir())
	addFile(t, "packed.log", gzipOf([]byte("Starting\n")))
	addFile(t, "plain.log", []byte("Starting\n"))
	for _, name := range []string{"n1.log.1.gz", "n1.log.ZST", "n1.log.2.xz", "n1.log.bz2", "logs.tar", "packed.log"} {
		expectRun(t, []string{"capture", "--server-log", name}, 2, "pass the plain text file", "not server_log")
	}
	for _, name := range []string{"plain.log", "n1.log.1", "/var/log/gz/syslog"} {
		expectRun(t, []string{"capture", "--server-log", name}, 0, "server_log "+name)
	}
}

// Only the script sees the content of a file on another machine.
func TestCaptureScript_LeavesOutLogThatItCannotMask(t *testing.T) {
	t.Parallel()
	for name, content := range map[string]string{
		"gzip": string(gzipOf([]byte("hidden\n"))), "xz": "\xfd7zXZ\x00\x00", "UTF-16": "\xff\xfeh\x00i\x00",
	} {
		t.Run(name, func(t *testing.T) {
			work, problem := callServerLog(t, []byte(content))
			if _, err := os.Stat(filepath.Join(work, "capture/logs/server.log")); err == nil {
				t.Error("the file is in the capture")
			}
			for _, got := range []string{problem, readFile(t, work, "requests")} {
				if want := "pass the log as plain text"; !strings.Contains(got, want) {
					t.Errorf("the script reports %q, want %q", got, want)
				}
			}
		})
	}
}
