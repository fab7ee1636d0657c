//go:build unix

package serverlog_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"restate-lint/analyze/timeline"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/serverlog"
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

var epochPattern = regexp.MustCompile(`epoch e\d+`)

// writeLogs writes size bytes of logs into the given number of files in dir, and returns their
// names. Each simulated hour has perHour noise messages and one incident. If tool is not empty,
// each line is wrapped as that tool would.
func writeLogs(b *testing.B, dir, format, tool string, perHour, size, files int) (names []string) {
	b.Helper()
	wrapped := func(text string) []byte {
		if tool == "" {
			return []byte(text)
		}
		var all []byte
		for line := range strings.Lines(text) {
			all = append(all, serverlog.LineWrappers[tool](1, strings.TrimSuffix(line, "\n"))+"\n"...)
		}
		return all
	}
	var quiet strings.Builder
	random, start := rand.New(rand.NewPCG(1, 2)), time.Date(2026, 12, 22, 7, 0, 0, 0, time.UTC)
	for i := range perHour {
		at := start.Add(time.Duration(i) * 51 * time.Millisecond).Format("2006-01-02T15:04:05.000000Z")
		fmt.Fprintf(&quiet, logFormats[format].noise, append([]any{at}, noiseMessages[random.IntN(len(noiseMessages))]...)...)
	}
	before, incident := wrapped(quiet.String()), wrapped(string(serverlog.ReadIncidentLogs(b, "orders")[logFormats[format].incident]))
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
		if err != nil || f.Close() != nil {
			b.Fatal("cannot write the logs: ", err)
		}
	}
	return names
}

// BenchmarkTimeline builds the timeline of 1 GB of logs (100 MB with -short), and compares the time
// with that of grep searching for the same messages. Logs that consist only of incidents get a
// higher limit, because every line must be parsed while grep stops at a line's first match.
func BenchmarkTimeline(b *testing.B) {
	grep, err := exec.LookPath("grep")
	if err != nil {
		b.Skip("there is no grep")
	}
	if version, _ := exec.Command(grep, "--version").Output(); !bytes.Contains(version, []byte("(GNU grep)")) {
		b.Skip("the bounds are those for GNU grep")
	}
	list := filepath.Join(b.TempDir(), "messages")
	if err := os.WriteFile(list, []byte(strings.Join(serverlog.KnownTexts(), "\n")+"\n"), 0o600); err != nil {
		b.Fatal(err)
	}
	size := map[bool]int{false: 1e9, true: 1e8}[testing.Short()]
	const usual, docker = 20_000, "docker's file"
	for _, logs := range []struct {
		name, format, tool string
		perHour, files     int
		maxRatios          [2]float64 // highest allowed ratio to grep, on one core and on two
	}{
		{"pretty", "pretty", "", usual, 1, [2]float64{2, 1.2}},
		{"json", "json", "", usual, 1, [2]float64{2, 1.2}},
		{"compact", "compact", "", usual, 1, [2]float64{2, 1.2}},
		{"200 files", "compact", "", usual, 200, [2]float64{2, 1.2}},
		{"docker, pretty", "pretty", docker, usual, 1, [2]float64{2, 1.2}},
		{"docker, json", "json", docker, usual, 1, [2]float64{2, 1.2}},
		{"kubectl, json", "json", "kubectl --prefix --timestamps", usual, 1, [2]float64{2, 1.2}},
		{"only incidents", "json", "", 0, 1, [2]float64{9, 9}},
	} {
		b.Run(logs.name, func(b *testing.B) {
			dir := b.TempDir()
			files := writeLogs(b, dir, logs.format, logs.tool, logs.perHour, size, logs.files)
			grepTime, peak := time.Hour, 0.0
			for b.Loop() {
				for i, maxRatio := range logs.maxRatios {
					// Background load only ever slows a run, so the fastest run counts. Runs are
					// repeated while the limit is exceeded.
					timelineTime := time.Hour
					for round := 0; round < 2 || round < 10 && float64(timelineTime) > maxRatio*float64(grepTime); round++ {
						took, _ := measureProgram(b, 1, grep, append([]string{"-c", "-F", "-f", list}, files...)...)
						grepTime = min(grepTime, took)
						took, memory := measureProgram(b, i+1, os.Args[0], dir)
						timelineTime, peak = min(timelineTime, took), max(peak, memory)
					}
					ratio := float64(timelineTime) / float64(grepTime)
					b.ReportMetric(ratio, fmt.Sprintf("x-grep-%d-cores", i+1))
					if ratio > maxRatio || peak > 100 {
						b.Errorf("on %d cores it takes %.2f times as long as grep, and %.0f MB", i+1, ratio, peak)
					}
				}
			}
			b.ReportMetric(peak, "peak-MB")
		})
	}
}

const inputPathEnv = "RESTATE_LINT_READS"

// measureProgram runs program on the given number of cores. It returns the duration and, if the
// program prints it, the peak memory in MB. The duration is the smaller of wall time and CPU time,
// because wall time is inflated on a busy machine.
func measureProgram(b *testing.B, cores int, program string, arguments ...string) (took time.Duration, peak float64) {
	b.Helper()
	process := exec.Command(program, arguments...)
	process.Env = append(os.Environ(), "LC_ALL=C", fmt.Sprint("GOMAXPROCS=", cores), inputPathEnv+"="+arguments[len(arguments)-1])
	start := time.Now()
	output, err := process.Output() // grep stops at the first match if its output is discarded
	if err != nil {
		b.Fatalf("%s: %v", program, err)
	}
	took = min(time.Since(start), process.ProcessState.UserTime()+process.ProcessState.SystemTime())
	_, _ = fmt.Sscanf(string(output), "VmHWM: %f kB", &peak) // available only on Linux
	return took, peak / 1024
}

func init() {
	file := os.Getenv(inputPathEnv)
	if file == "" {
		return
	}
	logs, _, err := load.ReadAll(nil, file)
	stories := timeline.NewPerCluster(logs)
	if err != nil || len(stories) != 1 || len(stories[0].CondensedEvents(35)) == 0 {
		fmt.Fprintln(os.Stderr, len(stories), err)
		os.Exit(1)
	}
	status, _ := os.ReadFile("/proc/self/status")
	if at := strings.Index(string(status), "VmHWM:"); at >= 0 {
		fmt.Println(string(status[at:]))
	}
	os.Exit(0)
}
