//go:build bench && unix

package benchmarks

import (
	"bytes"
	"io"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"
	"testing/fstest"

	"github.com/klauspost/compress/zstd"

	"restate-lint/internal/testing/testcluster"
)

// BenchmarkTenTimesTheMembers detects costs of check that grow faster than the length of a nodeset.
func BenchmarkTenTimesTheMembers(b *testing.B) {
	check := func(members int) command {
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
		return restateLint(b, "check", "--no-config", writeCapture(b, files))
	}
	comparison{subject: check(20_000), reference: check(2_000), maxTime: 15}.run(b)
}

// BenchmarkRefusals measures input that is too large, under a limit of 4 GiB of address space.
func BenchmarkRefusals(b *testing.B) {
	var bomb bytes.Buffer
	w, _ := zstd.NewWriter(&bomb)
	for range 2 << 10 { // 2 GiB
		_, _ = io.Copy(w, bytes.NewReader(bytes.Repeat([]byte(" "), 1<<20)))
	}
	_ = w.Close()
	dir := writeCapture(b, fstest.MapFS{"nodes_config.json.zst": {Data: bomb.Bytes()}})
	for name, script := range map[string]string{
		"standard input": `head -c 1073741825 /dev/zero | "$0" check --no-config -`,
		"bomb":           `"$0" check --no-config "$1"`,
	} {
		b.Run(name, func(b *testing.B) {
			c := command{mayBeUnchecked, "sh", "-c", "ulimit -v 4194304; " + script, restateLint(b)[0],
				filepath.Join(dir, "nodes_config.json.zst")}
			for b.Loop() {
				used := measure(b, c)
				b.ReportMetric(used.seconds, "cpu-s")
				b.ReportMetric(used.peakMB, "peak-MB")
				if used.seconds > 5 {
					b.Errorf("the refusal took %.1f s of processor time, want at most 5", used.seconds)
				}
			}
		})
	}
}
