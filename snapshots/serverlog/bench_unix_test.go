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

// noise is what a server with many services writes all day: a level, a module, a text and two fields. One in four is a known message.
var noise = [][]any{
	{"INFO", "restate_partition_store::memory", "Rebalancing the memory budget over 3 open partitions. Budget per partition changed from 26.7 MiB -> 35.5 MiB", "db", "data", "partition_id", "2"},
	{"INFO", "restate_partition_store::snapshots", "Uploaded the files of a snapshot", "path", "/var/lib/restate/pp-snapshots/snap_122oOZ7iVd20ucNXPzyyM9z", "partition_id", "3"},
	{"WARN", "restate_invoker_impl", "Invocation error, retrying in 1s 200ms", "restate.invocation.id", "inv_1b8YcN0uP2Jh", "error", "[500] the service failed"},
	{"DEBUG", "restate_bifrost::providers::replicated_loglet::sequencer", "Appended a batch of records", "loglet_id", "7_31", "first_offset", "182734"},
}

// formats have the log of an incident in that format, and say how it writes a time and noise.
var formats = map[string]struct{ incident, noise string }{
	"pretty": {"n1.log", "\x1b[2m%s\x1b[0m \x1b[32m%s\x1b[0m \x1b[1;3;32m%s\x1b[0m\x1b[32m\x1b[32m\n  \x1b[1;32m%s\x1b[0m\x1b[32m\n" +
		"    %s: %s\n    %s: %s\x1b[0m\x1b[32m\x1b[0m\n\x1b[2;3mon\x1b[0m rs:worker-0\n"},
	"json":    {"n2.log", `{"timestamp":"%s","level":"%s","fields":{"message":"%[4]s","%s":"%s","%s":"%s"},"target":"%[3]s"}` + "\n"},
	"compact": {"n3.log", "%s %5s %s: %s %s=%s %s=%s\n"},
}

var epochs = regexp.MustCompile(`epoch e\d+`)

// writeLogs makes so many bytes of logs in so many files. Each hour has so many messages of noise, and an incident. A tool may wrap each line.
func writeLogs(b *testing.B, dir, format, tool string, perHour, size, files int) (names []string) {
	b.Helper()
	wrapped := func(text string) []byte {
		if tool == "" {
			return []byte(text)
		}
		var all []byte
		for line := range strings.Lines(text) {
			all = append(all, serverlog.Wraps[tool](1, strings.TrimSuffix(line, "\n"))+"\n"...)
		}
		return all
	}
	var quiet strings.Builder
	random, start := rand.New(rand.NewPCG(1, 2)), time.Date(2026, 12, 22, 7, 0, 0, 0, time.UTC)
	for i := range perHour {
		at := start.Add(time.Duration(i) * 51 * time.Millisecond).Format("2006-01-02T15:04:05.000000Z")
		fmt.Fprintf(&quiet, formats[format].noise, append([]any{at}, noise[random.IntN(len(noise))]...)...)
	}
	before, incident := wrapped(quiet.String()), wrapped(string(serverlog.LogsOf(b, "orders")[formats[format].incident]))
	var hour []byte
	for round := 0; len(names) < files; {
		names = append(names, filepath.Join(dir, fmt.Sprintf("server.log.%d", files-len(names))))
		f, err := os.Create(names[len(names)-1])
		for left := size / files; err == nil && left > 0; {
			if len(hour) == 0 {
				hour = append(bytes.Clone(before), epochs.ReplaceAllFunc(incident, func(epoch []byte) []byte {
					n, _ := strconv.Atoi(string(epoch[len("epoch e"):]))
					return fmt.Append(nil, "epoch e", n+100*round)
				})...)
				hour = bytes.ReplaceAll(hour, []byte("2026-12-22T07"), []byte(start.Add(time.Duration(round)*time.Hour).Format("2006-01-02T15")))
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

// BenchmarkTimeline tells the story of 1 GB of logs, or of 100 MB with -short, and compares with grep, which only finds the same messages.
// Logs of nothing but incidents take longer than that: every line has to be taken apart, while grep leaves a line at its first match.
func BenchmarkTimeline(b *testing.B) {
	grep, err := exec.LookPath("grep")
	if err != nil {
		b.Skip("there is no grep")
	}
	if version, _ := exec.Command(grep, "--version").Output(); !bytes.Contains(version, []byte("(GNU grep)")) {
		b.Skip("the bounds are those for GNU grep")
	}
	list := filepath.Join(b.TempDir(), "messages")
	if err := os.WriteFile(list, []byte(strings.Join(serverlog.Known(), "\n")+"\n"), 0o600); err != nil {
		b.Fatal(err)
	}
	size := map[bool]int{false: 1e9, true: 1e8}[testing.Short()]
	const usual, docker = 20_000, "docker's file"
	for _, logs := range []struct {
		name, format, tool string
		perHour, files     int
		most               [2]float64 // on one core and on two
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
			searched, peak := time.Hour, 0.0
			for b.Loop() {
				for i, most := range logs.most {
					// Whatever else runs only ever adds to a time: the fastest runs count, and there are more where the bound is not met.
					told := time.Hour
					for round := 0; round < 2 || round < 10 && float64(told) > most*float64(searched); round++ {
						took, _ := run(b, 1, grep, append([]string{"-c", "-F", "-f", list}, files...)...)
						searched = min(searched, took)
						took, memory := run(b, i+1, os.Args[0], dir)
						told, peak = min(told, took), max(peak, memory)
					}
					ratio := float64(told) / float64(searched)
					b.ReportMetric(ratio, fmt.Sprintf("x-grep-%d-cores", i+1))
					if ratio > most || peak > 100 {
						b.Errorf("on %d cores it takes %.2f times as long as grep, and %.0f MB", i+1, ratio, peak)
					}
				}
			}
			b.ReportMetric(peak, "peak-MB")
		})
	}
}

const fileToRead = "RESTATE_LINT_READS"

// run runs a program on so many cores. It returns how long that takes, and the MB at which its memory peaks if it says so. On a busy machine
// the clock says too much. The processor time counts then: a program that waits for nothing cannot take longer.
func run(b *testing.B, cores int, program string, arguments ...string) (took time.Duration, peak float64) {
	b.Helper()
	process := exec.Command(program, arguments...)
	process.Env = append(os.Environ(), "LC_ALL=C", fmt.Sprint("GOMAXPROCS=", cores), fileToRead+"="+arguments[len(arguments)-1])
	start := time.Now()
	said, err := process.Output() // grep stops early if nobody listens
	if err != nil {
		b.Fatalf("%s: %v", program, err)
	}
	took = min(time.Since(start), process.ProcessState.UserTime()+process.ProcessState.SystemTime())
	_, _ = fmt.Sscanf(string(said), "VmHWM: %f kB", &peak) // only Linux tells
	return took, peak / 1024
}

func init() {
	file := os.Getenv(fileToRead)
	if file == "" {
		return
	}
	logs, _, err := load.ReadAll(nil, file)
	stories := timeline.Each(logs)
	if err != nil || len(stories) != 1 || len(stories[0].Told(35)) == 0 {
		fmt.Fprintln(os.Stderr, len(stories), err)
		os.Exit(1)
	}
	status, _ := os.ReadFile("/proc/self/status")
	if at := strings.Index(string(status), "VmHWM:"); at >= 0 {
		fmt.Println(string(status[at:]))
	}
	os.Exit(0)
}
