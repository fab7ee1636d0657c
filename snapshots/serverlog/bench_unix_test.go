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

	"restate-lint/snapshots/reading"
	"restate-lint/snapshots/serverlog"
	"restate-lint/snapshots/timeline"
)

// noise is what a server with many services writes all day.
var noise = []string{
	"  INFO run: restate_partition_store::memory: Rebalancing the memory budget over 3 open partitions. Budget per partition changed from 26.7 MiB -> 35.5 MiB",
	"  INFO restate_partition_store::snapshots: Uploaded the files of a snapshot path=/var/lib/restate/pp-snapshots/snap_122oOZ7iVd20ucNXPzyyM9z partition_id=3",
	"  WARN restate_invoker_impl: Invocation error, retrying in 1s 200ms restate.invocation.id=inv_1b8YcN0uP2Jh restate.error.code=RT0007 error=[500] the service failed",
	" DEBUG restate_bifrost::providers::replicated_loglet::sequencer: Appended a batch of records log_id=7 loglet_id=7_31 first_offset=182734 to_offset=182741",
}

// moved matches what is new each time that an incident repeats: its minutes, and the epochs of its leaders.
var moved = regexp.MustCompile(`2026-12-22T07:\d\d|epoch e\d+`)

// writeLogs makes 96 MB of logs in so many files: noise with an incident behind every so many lines of it. A tool may wrap each line.
func writeLogs(b *testing.B, dir string, incident []byte, between, files int, wrap func(i int, line string) string) (names []string) {
	b.Helper()
	const size = 96 << 20
	var content bytes.Buffer
	write := func(line string) {
		if wrap != nil {
			line = wrap(0, line)
		}
		content.WriteString(line + "\n")
		if content.Len() >= size/files && len(names) < files {
			names = append(names, filepath.Join(dir, fmt.Sprintf("server.log.%d", files-len(names))))
			if err := os.WriteFile(names[len(names)-1], content.Bytes(), 0o600); err != nil {
				b.Fatal(err)
			}
			content.Reset()
		}
	}
	random, at := rand.New(rand.NewPCG(1, 2)), time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	for round := 0; len(names) < files; round++ {
		for range between {
			at = at.Add(time.Duration(random.IntN(100)) * time.Millisecond)
			write(at.Format("2006-01-02T15:04:05.000000Z") + noise[random.IntN(len(noise))])
		}
		again := moved.ReplaceAllStringFunc(string(incident), func(text string) string {
			if epoch, found := strings.CutPrefix(text, "epoch e"); found {
				n, _ := strconv.Atoi(epoch)
				return fmt.Sprint("epoch e", n+100*round)
			}
			minute, _ := strconv.Atoi(text[len(text)-2:])
			return at.Add(time.Duration(minute-18) * time.Minute).Format("2006-01-02T15:04")
		})
		for line := range strings.Lines(again) {
			write(strings.TrimSuffix(line, "\n"))
		}
		at = at.Add(8 * time.Minute)
	}
	return names
}

// BenchmarkTimeline tells the story of logs on one core, in one file and in 200. That takes at most twice the processor time that grep takes to find
// the same messages; small files have a fixed cost. It takes more where a tool wrapped each line in JSON, and for logs that are one incident after
// another, where more than half of all messages are known. The bounds are half as much again as was measured, since processors differ.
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
	for _, logs := range []struct {
		name, incident, tool string
		between, files       int
		most                 float64
	}{
		{"pretty", "n1.log", "", 20_000, 1, 2},
		{"json", "n2.log", "", 20_000, 1, 2},
		{"compact", "n3.log", "", 20_000, 1, 2},
		{"200 files", "n3.log", "", 20_000, 200, 2.5},
		{"docker", "n2.log", "docker's file", 20_000, 1, 4},
		{"only incidents, pretty", "n1.log", "", 0, 1, 6},
		{"only incidents, json", "n2.log", "", 0, 1, 9},
		{"only incidents, compact", "n3.log", "", 0, 1, 6},
		{"only incidents, docker", "n2.log", "docker's file", 0, 1, 14},
	} {
		b.Run(logs.name, func(b *testing.B) {
			dir := b.TempDir()
			files := writeLogs(b, dir, serverlog.LogsOf(b, "orders")[logs.incident], logs.between, logs.files, serverlog.Wraps[logs.tool])
			told, searched, peak := time.Hour, time.Hour, 0.0
			for b.Loop() {
				// Whatever else runs only ever adds to a time: the fastest runs count, and there are more where the bound is not met.
				for round := 0; round < 3 || round < 15 && float64(told) > logs.most*float64(searched); round++ {
					took, _ := alone(b, grep, append([]string{"-c", "-F", "-f", list}, files...)...)
					searched = min(searched, took)
					took, memory := alone(b, os.Args[0], dir)
					told, peak = min(told, took), max(peak, memory)
				}
			}
			ratio := float64(told) / float64(searched)
			b.ReportMetric(ratio, "x-grep")
			b.ReportMetric(peak, "peak-MB")
			if ratio > logs.most || peak > 100 {
				b.Errorf("it takes %.1f times as long as grep, and %.0f MB", ratio, peak)
			}
		})
	}
}

const fileToRead = "RESTATE_LINT_READS"

// alone runs a program on one core. It returns the processor time that this takes, and the MB at which its memory peaks if it says so.
func alone(b *testing.B, program string, arguments ...string) (took time.Duration, peak float64) {
	b.Helper()
	process := exec.Command(program, arguments...)
	process.Env = append(os.Environ(), "LC_ALL=C", "GOMAXPROCS=1", fileToRead+"="+arguments[len(arguments)-1])
	said, err := process.Output() // grep stops early if nobody listens
	if err != nil {
		b.Fatalf("%s: %v", program, err)
	}
	_, _ = fmt.Sscanf(string(said), "VmHWM: %f kB", &peak) // only Linux tells
	return process.ProcessState.UserTime() + process.ProcessState.SystemTime(), peak / 1024
}

func init() {
	file := os.Getenv(fileToRead)
	if file == "" {
		return
	}
	logs, _, err := reading.Gather(nil, file)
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
