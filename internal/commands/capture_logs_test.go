package commands_test

import (
	stdcmp "cmp"
	"encoding/binary"
	"os"
	"os/exec"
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
func TestCaptureScript_CopiesOnlyLogThatItCanMask(t *testing.T) {
	t.Parallel()
	const notText, notRegular = "pass the log as plain text", "not a regular file"
	const secret = "ERROR restate_server: cannot reach https://me:hidden@etcd/\n"
	log := readFile(t, testpath.Captures("server-logs/secrets/token.log")) + secret
	packed, nuls := string(gzipOf([]byte(log))), strings.Repeat("\x00", 5000)
	_, script, _ := runCLI(t, nil, "capture")
	for name, test := range map[string]struct {
		content string // of the file "saved"
		setup   string // a command that makes server.log from that file, instead of renaming it
		why     string // empty if the log is copied
	}{
		"plain":                 {content: log},
		"link to a plain log":   {content: log, setup: "ln -s saved server.log"},
		"after copytruncate":    {content: nuls + secret + log},
		"after crashes":         {content: strings.Repeat(log+"IN"+nuls, 9) + secret},
		"export of the journal": {content: strings.Repeat("MESSAGE\n\x10\x01\x00\x00\x00\x00\x00\x00"+secret, 9)},
		"an error quotes gzip":  {content: "WARN restate_invoker: invalid JSON: \x1f\ufffd\x08\x00\x01\x02\x03\ufffd\x04\n" + log},

		"gzip":                     {content: packed, why: notText},
		"one line in gzip":         {content: string(gzipOf([]byte(secret))), why: notText},
		"compressed, with no mark": {content: packed[10:], why: notText},
		"lzma":                     {content: "\x5d\x00\x00\x80\x00" + packed[10:], why: notText},
		"gzip after a plain log":   {content: strings.Repeat(log, 50) + packed, why: notText},
		"gzip after such an error": {content: "invalid JSON: \x1f\ufffd" + packed, why: notText},
		"UTF-16":                   {content: encodeUTF16(log, binary.LittleEndian), why: notText},
		"UTF-16LE without a mark":  {content: encodeUTF16(log, binary.LittleEndian)[2:], why: notText},
		"UTF-16BE without a mark":  {content: encodeUTF16(log, binary.BigEndian)[2:], why: notText},
		"UTF-16 after UTF-8":       {content: log + encodeUTF16(secret, binary.LittleEndian)[2:], why: notText},
		"grep is missing":          {content: log, setup: "mv saved server.log && grep() { return 127; }", why: "left out"},

		"named pipe":     {setup: "mkfifo server.log", why: notRegular},
		"link to a pipe": {setup: "mkfifo pipe && ln -s pipe server.log", why: notRegular},
		"directory":      {setup: "mkdir server.log", why: notRegular},
	} {
		for _, shell := range []string{"dash", "bash", "busybox"} {
			t.Run(name+"/"+shell, func(t *testing.T) {
				work := t.TempDir()
				addFile(t, filepath.Join(work, "saved"), []byte(test.content))
				command := exec.Command(testpath.RequireTool(t, shell), "-s")
				applets := ""
				if shell == "busybox" {
					command.Args = []string{shell, "sh", "-s"}
					applets = `for applet in awk grep sed tail tr; do eval "$applet() { busybox $applet \"\$@\"; }"; done`
				}
				command.Dir = work
				command.Stdin = strings.NewReader(strings.Join([]string{
					strings.TrimSuffix(script, "main\n"), `export LC_ALL=C; within() { shift; "$@"; }; work=.`, applets,
					stdcmp.Or(test.setup, "mv saved server.log"), "server_log server.log",
				}, "\n"))
				printed, _ := command.CombinedOutput() // the results follow
				copied, err := os.ReadFile(filepath.Join(work, "capture/logs/server.log"))
				if got, want := err == nil, test.why == ""; got != want {
					t.Fatalf("the file is in the capture: %t, want %t\n%s", got, want, printed)
				}
				if strings.Contains(string(copied), "hidden") {
					t.Error("the copy has the password")
				}
				if test.why == "" && !strings.Contains(string(copied), "REDACTED@etcd") {
					t.Error("the copy lacks the line with the masked password")
				}
				if !strings.Contains(string(printed), test.why) {
					t.Errorf("the script prints %q, want %q", printed, test.why)
				}
				if manifest := readFile(t, work, "requests"); strings.Contains(manifest, `"exit": 0`) != (test.why == "") {
					t.Errorf("the manifest has the wrong exit code: %s", manifest)
				}
			})
		}
	}
}
