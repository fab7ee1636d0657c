//go:build bench && unix

package benchmarks

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/archives"
)

type jsonObject = map[string]any

// yearNodes returns the nodes configuration of six nodes. Those above registered are removed.
func yearNodes(registered int) jsonObject {
	var nodes []any
	names := make(jsonObject)
	for id := 1; id <= 6; id++ {
		if id > registered {
			nodes = append(nodes, []any{id, "Tombstone"})
			continue
		}
		name := fmt.Sprint("n", id)
		names[name] = id
		nodes = append(nodes, []any{id, jsonObject{"Node": jsonObject{
			"name":                   name,
			"address":                "http://" + name + ".example:5122/",
			"binary_version":         "1.7.12",
			"current_generation":     []int{id, 1},
			"location":               "",
			"roles":                  []string{"admin", "http-ingress", "worker", "log-server"},
			"log_server_config":      jsonObject{"storage_state": "read-write"},
			"worker_config":          jsonObject{"worker_state": "active"},
			"metadata_server_config": jsonObject{"metadata_server_state": "standby"},
		}}})
	}
	return jsonObject{
		"version": 36 - registered, "cluster_name": "prod", "cluster_fingerprint": 4711,
		"name_lookup": names, "nodes": nodes,
	}
}

func yearSegment(log, index, registered int) any {
	member := func(k int) int { return (log+index+k)%registered + 1 }
	params := fmt.Sprintf(`{"loglet_id":%d,"sequencer":"N%d:1","replication":{"node":2},"nodeset":[%d,%d,%d]}`,
		log<<32|index, min(member(0), member(1), member(2)), member(0), member(1), member(2))
	return []any{1 + 1000*index, jsonObject{"created_at": nil, "index": index, "kind": "replicated", "params": params}}
}

// yearLogs returns the log metadata with the last four segments of each chain.
func yearLogs(version int, chains [][]any) jsonObject {
	var logs []any
	for log, chain := range chains {
		logs = append(logs, []any{log, jsonObject{"chain": chain[len(chain)-4:]}})
	}
	provider := jsonObject{"replicated": jsonObject{"replication_property": "{node: 2}", "target_nodeset_size": 0}}
	return jsonObject{"version": version, "config": jsonObject{"default_provider": provider}, "logs": logs}
}

// writeYearOfExports writes 8,760 hourly exports. One of 24 logs gets a segment every sixth hour.
// After a third of the year, N6 is removed while nodesets still name it.
func writeYearOfExports(b *testing.B) (dir string) {
	b.Helper()
	const hours, hoursPerChange = 8760, 6
	dir = b.TempDir()
	registered := 6
	chains := make([][]any, 24)
	for log := range chains {
		for index := range 4 {
			chains[log] = append(chains[log], yearSegment(log, index, registered))
		}
	}
	for change := range hours / hoursPerChange {
		if change == hours/hoursPerChange/3 {
			registered--
		}
		log := change % len(chains)
		chains[log] = append(chains[log], yearSegment(log, len(chains[log]), registered))
		nodes, nodesErr := json.MarshalIndent(yearNodes(registered), "", "  ")
		logs, logsErr := json.MarshalIndent(yearLogs(100+2*change, chains), "", "  ")
		for hour := range hoursPerChange {
			taken := time.Date(2026, 1, 1, change*hoursPerChange+hour, 0, 0, 0, time.UTC)
			export := filepath.Join(dir, "prod-"+taken.Format("20060102T1504Z"))
			err := errors.Join(nodesErr, logsErr, os.Mkdir(export, 0o700),
				os.WriteFile(filepath.Join(export, "nodes_config.json"), nodes, 0o600),
				os.WriteFile(filepath.Join(export, "bifrost_config.json"), logs, 0o600))
			if err != nil {
				b.Fatal(err)
			}
		}
	}
	return dir
}

// BenchmarkYearOfHistory compares timeline with commit ad188aee, which ran no rules and kept
// all exports in memory. RESTATE_LINT_BASELINE is the path of a binary of that commit. It needs
// 1.6 GB, and runs only once.
func BenchmarkYearOfHistory(b *testing.B) {
	baseline := os.Getenv("RESTATE_LINT_BASELINE")
	if baseline == "" {
		b.Skip("RESTATE_LINT_BASELINE is not set")
	}
	b.Setenv("GOMAXPROCS", "2")
	program := restateLint(b)[0]
	exports := writeYearOfExports(b)
	answer, err := exec.Command(program, "timeline", exports).Output()
	if err != nil {
		b.Fatalf("timeline failed: %v:\n%s", err, answer)
	}
	if lines := bytes.Count(answer, []byte("\n")); lines > 60 {
		b.Fatalf("timeline printed %d lines, want at most 60:\n%s", lines, answer)
	}
	if want := "nodeset-removed-node"; !bytes.Contains(answer, []byte(want)) {
		b.Fatalf("the output of timeline lacks %q:\n%s", want, answer)
	}
	reference := measure(b, command{baseline, "timeline", exports})
	for b.Loop() {
		subject := measure(b, command{program, "timeline", exports})
		timeRatio := subject.seconds / reference.seconds
		memoryRatio := subject.peakMB / reference.peakMB
		b.Logf("%+v against %+v", subject, reference)
		b.ReportMetric(timeRatio, "x-time")
		b.ReportMetric(memoryRatio, "x-memory")
		if timeRatio > withNoise(0.5) {
			b.Errorf("timeline used %.3g times the time of the baseline, want at most 0.5", timeRatio)
		}
		if memoryRatio > withNoise(0.05) {
			b.Errorf("timeline used %.3g times the memory of the baseline, want at most 0.05", memoryRatio)
		}
	}
}

// BenchmarkPackedSeries compares timeline on a year of exports in one archive with the same exports
// unpacked. If RESTATE_LINT_BASELINE is the path of a binary of commit ad2f3aab, it also compares
// the unpacked exports with that commit, which had no list of incidents.
func BenchmarkPackedSeries(b *testing.B) {
	b.Setenv("GOMAXPROCS", "2")
	program := restateLint(b)[0]
	exports := writeYearOfExports(b)
	archive := filepath.Join(b.TempDir(), "exports.tar.gz")
	if output, err := exec.Command("tar", "-czf", archive, "-C", exports, ".").CombinedOutput(); err != nil {
		b.Fatalf("cannot pack the exports: %v: %s", err, output)
	}
	unpacked := command{program, "timeline", exports}
	b.Run("packed", comparison{subject: command{program, "timeline", archive}, reference: unpacked, maxTime: 1.5}.run)
	if baseline := os.Getenv("RESTATE_LINT_BASELINE"); baseline != "" {
		reference := command{baseline, "timeline", exports}
		b.Run("unpacked", comparison{subject: unpacked, reference: reference, maxTime: withNoise(1)}.run)
	}
}

// BenchmarkYearOfExports compares check and the golden commands with commit 1b7f5e50, which analyzed
// every export, even if it equaled the one before. RESTATE_LINT_BASELINE is the path of a binary of
// that commit.
func BenchmarkYearOfExports(b *testing.B) {
	baseline := os.Getenv("RESTATE_LINT_BASELINE")
	if baseline == "" {
		b.Skip("RESTATE_LINT_BASELINE is not set")
	}
	b.Setenv("GOMAXPROCS", "2")
	program := restateLint(b)[0]
	exports := writeYearOfExports(b) + "/..."
	compare := func(name string, maxTime float64, commandOf func(b *testing.B, binary string) command) {
		b.Run(name, func(b *testing.B) {
			comparison{
				subject:   commandOf(b, program),
				reference: commandOf(b, baseline),
				maxTime:   withNoise(maxTime),
				maxMemory: withNoise(1),
			}.run(b)
		})
	}
	compare("check", 0.35, func(_ *testing.B, binary string) command { return command{binary, "check", exports} })
	compare("golden accept", 0.3, func(b *testing.B, binary string) command { return acceptAll(b, binary, exports) })
	compare("golden check", 0.3, func(b *testing.B, binary string) command {
		goldens := b.TempDir()
		measure(b, command{binary, "golden", "accept", "--force", "--dir", goldens, exports})
		return command{binary, "golden", "check", "--dir", goldens, exports}
	})
}

// BenchmarkSeriesOnTwoCores compares the elapsed time of timeline with commit bfc3b29d, which ran
// the rules on one core. RESTATE_LINT_BASELINE is the path of a binary of that commit. The machine
// must be idle.
func BenchmarkSeriesOnTwoCores(b *testing.B) {
	baseline := os.Getenv("RESTATE_LINT_BASELINE")
	if baseline == "" {
		b.Skip("RESTATE_LINT_BASELINE is not set")
	}
	b.Setenv("GOMAXPROCS", "2")
	program := restateLint(b)[0]
	compare := func(b *testing.B, series string, aim float64) {
		run := func(binary string) (elapsed, peakMB float64) {
			start := time.Now()
			used := measure(b, command{binary, "timeline", series})
			return time.Since(start).Seconds(), used.peakMB
		}
		for b.Loop() {
			oldElapsed, oldMB := run(baseline)
			elapsed, peakMB := run(program)
			b.ReportMetric(elapsed/oldElapsed, "x-elapsed")
			b.ReportMetric(peakMB/oldMB, "x-memory")
			if ratio := elapsed / oldElapsed; ratio > withNoise(aim) {
				b.Errorf("took %.2f times as long, want at most %.2f", ratio, aim)
			}
			if ratio := peakMB / oldMB; ratio > 1.3 {
				b.Errorf("used %.2f times the memory, want at most 1.3", ratio)
			}
		}
	}
	b.Run("exports", func(b *testing.B) { compare(b, writeYearOfExports(b), 0.75) })
	b.Run("full captures", func(b *testing.B) {
		history := archives.NewFS(os.DirFS(testpath.Captures("history")))
		capture, err := fs.Sub(history, "single.tar.zst/captures/single-20261231T120350Z.tar")
		if err != nil {
			b.Fatal(err)
		}
		compare(b, writeDirectories(b, 250, func(int) fs.FS { return capture }), 0.6)
	})
}
