//go:build bench && unix

package benchmarks

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testincident"
	"restate-lint/internal/testing/testpath"
)

// noiseMessages are routine messages of a busy server, each with a level, a module, a text and two
// fields. One of the four is a known message.
var noiseMessages = [][]any{
	{"INFO", "restate_partition_store::memory",
		"Rebalancing the memory budget over 3 open partitions. Budget per partition changed from 26.7 MiB -> 35.5 MiB",
		"db", "data", "partition_id", "2"},
	{"INFO", "restate_partition_store::snapshots", "Uploaded the files of a snapshot", "path",
		"/var/lib/restate/pp-snapshots/snap_122oOZ7iVd20ucNXPzyyM9z", "partition_id", "3"},
	{"WARN", "restate_invoker_impl", "Invocation error, retrying in 1s 200ms", "restate.invocation.id",
		"inv_1b8YcN0uP2Jh", "error", "[500] the service failed"},
	{"DEBUG", "restate_bifrost::providers::replicated_loglet::sequencer", "Appended a batch of records", "loglet_id",
		"7_31", "first_offset", "182734"},
}

// logFormats maps each log format to the incident log that uses it, and to a format string for
// noise messages.
var logFormats = map[string]struct{ incident, noise string }{
	"pretty": {"n1.log", "\x1b[2m%s\x1b[0m \x1b[32m%s\x1b[0m \x1b[1;3;32m%s\x1b[0m\x1b[32m\x1b[32m\n  \x1b[1;32m%s\x1b[0m\x1b[32m\n" +
		"    %s: %s\n    %s: %s\x1b[0m\x1b[32m\x1b[0m\n\x1b[2;3mon\x1b[0m rs:worker-0\n"},
	"json":    {"n2.log", `{"timestamp":"%s","level":"%s","fields":{"message":"%[4]s","%s":"%s","%s":"%s"},"target":"%[3]s"}` + "\n"},
	"compact": {"n3.log", "%s %5s %s: %s %s=%s %s=%s\n"},
}

// dockerLine and kubectlLine wrap a line as Docker's log file and `kubectl logs --prefix
// --timestamps` do.
func dockerLine(line string) string {
	wrapped, _ := json.Marshal(map[string]string{"log": line + "\n", "stream": "stdout", "time": "2026-12-22T07:19:37Z"})
	return string(wrapped)
}

func kubectlLine(line string) string { return "[pod/restate-2/restate] 2026-12-22T07:19:37.2Z " + line }

// incidentLogs are the server logs of a real incident.
var incidentLogs = testpath.Captures("server-logs/incidents/orders/logs.tar.gz")

var epochPattern = regexp.MustCompile(`epoch e\d+`)

// writeLogs writes size bytes of logs into the given number of files in dir, and returns their
// names. Each simulated hour has perHour noise messages and one incident. If wrap is not nil, it
// is applied to each line.
func writeLogs(b *testing.B, dir, format string, wrap func(string) string, perHour, size, files int) (names []string) {
	b.Helper()
	wrapped := func(text string) []byte {
		if wrap == nil {
			return []byte(text)
		}
		var all []byte
		for line := range strings.Lines(text) {
			all = append(all, wrap(strings.TrimSuffix(line, "\n"))+"\n"...)
		}
		return all
	}
	var quiet strings.Builder
	random, start := rand.New(rand.NewPCG(1, 2)), time.Date(2026, 12, 22, 7, 0, 0, 0, time.UTC)
	for i := range perHour {
		at := start.Add(time.Duration(i) * 51 * time.Millisecond).Format("2006-01-02T15:04:05.000000Z")
		fmt.Fprintf(&quiet, logFormats[format].noise, append([]any{at}, noiseMessages[random.IntN(len(noiseMessages))]...)...)
	}
	logs := testincident.ReadFiles(b, incidentLogs)
	i := slices.IndexFunc(logs, func(file testincident.File) bool { return path.Base(file.Name) == logFormats[format].incident })
	before, incident := wrapped(quiet.String()), wrapped(string(logs[i].Content))
	var hour []byte
	for round := 0; len(names) < files; {
		names = append(names, filepath.Join(dir, fmt.Sprintf("server.log.%d", files-len(names))))
		f, err := os.Create(names[len(names)-1])
		for left := size / files; err == nil && left > 0; {
			if len(hour) == 0 {
				hour = append(bytes.Clone(before), epochPattern.ReplaceAllFunc(incident, func(epoch []byte) []byte {
					n, _ := strconv.Atoi(string(epoch[len("epoch e"):]))
					return fmt.Append(nil, "epoch e", n+100*round)
				})...)
				hour = bytes.ReplaceAll(hour, []byte("2026-12-22T07"),
					[]byte(start.Add(time.Duration(round)*time.Hour).Format("2006-01-02T15")))
				round++
			}
			end := min(left, len(hour)) - 1
			end += bytes.IndexByte(hour[end:], '\n') + 1
			_, err = f.Write(hour[:end])
			hour, left = hour[end:], left-end
		}
		if err := errors.Join(err, f.Close()); err != nil {
			b.Fatal("cannot write the logs: ", err)
		}
	}
	return names
}

// BenchmarkLogFormats builds the timeline of 1 GB of logs (100 MB with -short), and compares the
// time with that of grep searching for the messages in testdata/log-messages.txt, which are those that
// the reader knows. Logs that consist only of incidents have a higher ratio, because every line must be
// parsed while grep stops at a line's first match.
func BenchmarkLogFormats(b *testing.B) {
	grep, err := exec.LookPath("grep")
	if err != nil {
		b.Skip("there is no grep")
	}
	if version, _ := exec.Command(grep, "--version").Output(); !bytes.Contains(version, []byte("(GNU grep)")) {
		b.Skip("the figures are those for GNU grep")
	}
	size := map[bool]int{false: 1e9, true: 1e8}[testing.Short()]
	const usual = 20_000
	for _, logs := range []struct {
		name, format   string
		wrap           func(string) string
		perHour, files int
	}{
		{"pretty", "pretty", nil, usual, 1},
		{"json", "json", nil, usual, 1},
		{"compact", "compact", nil, usual, 1},
		{"200 files", "compact", nil, usual, 200},
		{"docker, pretty", "pretty", dockerLine, usual, 1},
		{"docker, json", "json", dockerLine, usual, 1},
		{"kubectl, json", "json", kubectlLine, usual, 1},
		{"only incidents", "json", nil, 0, 1},
	} {
		b.Run(logs.name, func(b *testing.B) {
			dir := b.TempDir()
			files := writeLogs(b, dir, logs.format, logs.wrap, logs.perHour, size, logs.files)
			comparison{
				subject:   restateLint(b, "timeline", dir),
				reference: append(command{"env", "LC_ALL=C", grep, "-c", "-F", "-f", "testdata/log-messages.txt"}, files...),
				maxMB:     100,
			}.run(b)
		})
	}
}

// BenchmarkRetries reads the real logs of 48 replicas that start and fail every two seconds, and
// compares the time with that for the same logs without their failures. A failure must not cost
// much more than another known message, although it may have to be masked and quoted.
func BenchmarkRetries(b *testing.B) {
	// Each failure becomes a known message of the same length.
	withoutFailures := strings.NewReplacer(
		"Partition processor stopped due to a log gap", "Partition processor stopped for other reason",
		"Partition processor exited unexpectedly", "Partition processor stopped as expected",
		"A log trim gap was encountered", "Partition processor stopped at",
	)
	logs := testcapture.Unpack(b, testpath.Captures("server-logs/retries/crash.tar.zst"))
	// write returns a directory with the last maxBytes of each log, beside the given files.
	write := func(files fs.FS, maxBytes int, edit *strings.Replacer) string {
		dir := writeCapture(b, files)
		for _, name := range []string{"n1.log", "n2.log", "n3.log"} {
			log, err := os.ReadFile(filepath.Join(logs, name))
			if err != nil {
				b.Fatal(err)
			}
			end := edit.Replace(string(log[max(len(log)-maxBytes, 0):]))
			if err := os.WriteFile(filepath.Join(dir, name), []byte(end), 0o600); err != nil {
				b.Fatal(err)
			}
		}
		return dir
	}
	capture := testcapture.Unpack(b, testpath.Captures("server-logs/retries/log-ends.tar.gz"))
	capture = filepath.Join(capture, "capture")
	if err := os.RemoveAll(filepath.Join(capture, "logs")); err != nil { // longer ones replace them
		b.Fatal(err)
	}
	const copiedBytes = 2_000_000 // how much of each log the capture script copies
	for _, work := range []struct {
		command  string
		files    fs.FS
		maxBytes int
	}{
		{"timeline", fstest.MapFS{}, math.MaxInt},
		{"check", os.DirFS(capture), copiedBytes},
	} {
		b.Run(work.command, func(b *testing.B) {
			comparison{
				subject:   restateLint(b, work.command, write(work.files, work.maxBytes, strings.NewReplacer())),
				reference: restateLint(b, work.command, write(work.files, work.maxBytes, withoutFailures)),
				maxMB:     100,
			}.run(b)
		})
	}
}
