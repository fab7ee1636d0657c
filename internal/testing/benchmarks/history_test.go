//go:build bench && unix

package benchmarks

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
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

// BenchmarkPackedSeries compares timeline on a year of exports in one archive with the same exports
// unpacked.
func BenchmarkPackedSeries(b *testing.B) {
	b.Setenv("GOMAXPROCS", "2")
	program := restateLint(b)[0]
	exports := writeYearOfExports(b)
	archive := filepath.Join(b.TempDir(), "exports.tar.gz")
	if output, err := exec.Command("tar", "-czf", archive, "-C", exports, ".").CombinedOutput(); err != nil {
		b.Fatalf("cannot pack the exports: %v: %s", err, output)
	}
	unpacked := command{program, "timeline", exports}
	comparison{subject: command{program, "timeline", archive}, reference: unpacked}.run(b)
}

// BenchmarkAcceptSeries compares the first acceptance of a year of exports with their check.
func BenchmarkAcceptSeries(b *testing.B) {
	b.Setenv("GOMAXPROCS", "2")
	program, exports := restateLint(b)[0], writeYearOfExports(b)
	comparison{
		subject:   acceptAll(b, program, exports),
		reference: command{program, "check", exports},
		maxMemory: 2.1,
	}.run(b)
}

// BenchmarkRedactSeries compares the redaction of a year of exports with their check.
func BenchmarkRedactSeries(b *testing.B) {
	b.Setenv("GOMAXPROCS", "2")
	program, exports := restateLint(b)[0], writeYearOfExports(b)
	comparison{
		subject:   command{program, "redact", exports},
		reference: command{program, "check", exports},
		maxMemory: 1.4,
	}.run(b)
}

// BenchmarkSeriesOfFullCaptures compares timeline with check on 250 real full captures, each in a
// compressed archive. Both unpack and check each one, and timeline has to sort them first.
func BenchmarkSeriesOfFullCaptures(b *testing.B) {
	b.Setenv("GOMAXPROCS", "2")
	program := restateLint(b)[0]
	history := testcapture.Extract(b, testpath.Captures("history/two-outages.tar.zst"), "full")
	originals, err := filepath.Glob(filepath.Join(history, "full", "*.tar"))
	if err != nil || len(originals) == 0 {
		b.Fatalf("found no full captures: %v", err)
	}
	dir := b.TempDir()
	for i := range 250 {
		plain, readErr := os.ReadFile(originals[i%len(originals)])
		var packed bytes.Buffer
		compressed := gzip.NewWriter(&packed)
		_, writeErr := compressed.Write(plain)
		closeErr := compressed.Close()
		name := filepath.Join(dir, fmt.Sprint("c", i, ".tar.gz"))
		if err := errors.Join(readErr, writeErr, closeErr, os.WriteFile(name, packed.Bytes(), 0o600)); err != nil {
			b.Fatal(err)
		}
	}
	comparison{
		subject:   command{program, "timeline", dir},
		reference: command{program, "check", dir},
		maxMemory: 1.5,
	}.run(b)
}
