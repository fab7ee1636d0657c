package commands_test

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"restate-lint/internal/testing/testpath"
)

func TestTimeline_ReportsCompressedLogThatEndsEarly(t *testing.T) {
	var packed bytes.Buffer
	// gzip cannot pack tightly enough to reach the limit. The format is recognized under any name.
	compressor, _ := zstd.NewWriter(&packed, zstd.WithWindowSize(2<<20))
	// a buffer cannot fail
	_, _ = io.WriteString(compressor, strings.Repeat("2026-12-27T09:28:29.572852Z  INFO restate_node: noise\n", 3_000_000))
	_ = compressor.Close()
	whole, err := os.ReadFile(testpath.Captures("server-logs/slow-start/n1.log.gz"))
	if err != nil {
		t.Fatal(err)
	}
	for reason, content := range map[string][]byte{"restate-lint's limit": packed.Bytes(), "is truncated": whole[:len(whole)/2]} {
		name := filepath.Join(t.TempDir(), "n1.log.gz")
		addFile(t, name, content)
		for _, argument := range []string{name, filepath.Dir(name)} {
			expectRun(t, []string{"timeline", argument}, 3, `n1\.log(\.gz)?: .*`+reason, " UTC")
		}
	}
}
