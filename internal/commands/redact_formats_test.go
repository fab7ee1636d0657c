package commands_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"restate-lint/internal/testing/testpath"
)

func TestRedact_WritesTheFormatThatTheNameImplies(t *testing.T) {
	const tar, gzip, zstd, refused = "ustar", "\x1f\x8b", "\x28\xb5\x2f\xfd", ""
	capture := testpath.Captures("exports/healthy-3node-1.7.12/metadata")
	for name, magic := range map[string]string{
		"s.tar": tar, "s": tar, "s.tar.gz": gzip, "s.TGZ": gzip, "s.tar.zst": zstd, "s.tzst": zstd,
		"s.zip": refused, "s.tar.xz": refused, "s.tar.bz2": refused,
	} {
		t.Run(name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), name)
			code, _, stderr := runCLI(t, nil, "redact", "-o", file, capture)
			if magic == refused {
				if _, err := os.Stat(file); code != 2 || err == nil || !strings.Contains(stderr, "use .tar, .tar.gz") {
					t.Errorf("redact exits with %d, want 2, advice and no file:\n%s", code, stderr)
				}
				return
			}
			content := readFile(t, file)
			if magic == tar {
				content = content[257:]
			}
			if !strings.HasPrefix(content, magic) {
				t.Errorf("the file has %.8q, want %q", content, magic)
			}
			if code, _, stderr := runCLI(t, nil, "check", file); code != 0 {
				t.Errorf("check exits with %d on the copy, want 0:\n%s", code, stderr)
			}
		})
	}
}
