//go:build bench && unix

package benchmarks

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/internal/testing/oversized"
	"restate-lint/internal/testing/testcluster"
)

// BenchmarkTenTimesTheMembers detects costs of check that grow faster than the length of a nodeset.
func BenchmarkTenTimesTheMembers(b *testing.B) {
	check := func(b *testing.B, members int, hasTable bool) command {
		nodeset := []byte("[1")
		for id := 2; id <= members; id++ {
			nodeset = strconv.AppendInt(append(nodeset, ','), int64(id), 10)
		}
		c := testcluster.Cluster{Logs: 1, Segments: 1}
		logs := regexp.MustCompile(`(nodeset\\":)\[[\d,]+`).ReplaceAll(c.LogsConfig(), append([]byte("${1}"), nodeset...))
		if len(logs) < len(nodeset) {
			b.Fatal("found no nodeset to replace")
		}
		files := fstest.MapFS{"nodes_config.json": {Data: c.NodesConfig()}, "bifrost_config.json": {Data: logs}}
		if hasTable {
			row := `[{"log_id":0,"segment_index":0,"base_lsn":1,"kind":"replicated","loglet_id":"0_0","sequencer":"N1:1",` +
				`"replication":"{node: 2}","nodeset":"[N` + strings.ReplaceAll(string(nodeset[1:]), ",", ", N") +
				`]","logs_metadata_version":1000}]`
			files["sql-logs.json"] = &fstest.MapFile{Data: []byte(row)}
		}
		return restateLint(b, "check", "--no-config", writeCapture(b, files))
	}
	b.Run("documents", func(b *testing.B) {
		comparison{subject: check(b, 80_000, false), reference: check(b, 8_000, false), timesLarger: 10}.run(b)
	})
	b.Run("documents and the table logs", func(b *testing.B) {
		comparison{subject: check(b, 80_000, true), reference: check(b, 8_000, true), timesLarger: 10}.run(b)
	})
}

// BenchmarkRefusal feeds the program input just past each limit, and decompression bombs. It limits
// the memory of each refusal, and reports its time.
func BenchmarkRefusal(b *testing.B) {
	const maxMB = 300e6 / (1 << 20)
	for _, input := range oversized.Inputs {
		b.Run(input.Name, func(b *testing.B) {
			// The limit on the address space protects the machine.
			shell := command{"sh", "-c", `ulimit -v 4194304 && cat "$0" | env "$@"`, input.File}
			refusal := slices.Concat(shell, input.Env(), restateLint(b, strings.Fields(input.Command)...))
			b.Chdir(input.Write(b))
			for b.Loop() {
				u, exitCode, output := measureAny(b, refusal)
				input.CheckRefusal(b, exitCode, output)
				if strings.Contains(output, "goroutine ") { // the runtime exits with 2 as well
					b.Errorf("the program crashed:\n%.500s", output)
				}
				b.ReportMetric(u.seconds, "CPU-s")
				if b.ReportMetric(u.peakMB, "peak-MB"); u.peakMB > maxMB {
					b.Errorf("the refusal took %.0f MB, want at most %.0f", u.peakMB, maxMB)
				}
			}
			b.ReportMetric(0, "ns/op")
		})
	}
}
