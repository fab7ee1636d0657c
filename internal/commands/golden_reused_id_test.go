package commands_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/testing/testpath"
)

func TestGoldenCheck_ReusedIDResolvesNothing(t *testing.T) {
	dir := t.TempDir()
	capture := filepath.Join(dir, "prod.tar.gz")
	golden := func(name string, args ...string) (int, string) {
		content, err := os.ReadFile(testpath.Captures("nodesets/id-reused-empty-disk/" + name))
		if err != nil || os.WriteFile(capture, content, 0o600) != nil {
			t.Fatal("the capture cannot be copied:", err)
		}
		code, stdout, _ := runCLI(t, nil, slices.Concat([]string{"golden"}, args, []string{"--dir", filepath.Join(dir, "golden"), capture})...)
		return code, stdout
	}
	golden("before-documents.tar.gz", "accept", "--allow-new-errors")
	code, report := golden("after-documents.tar.gz", "check")
	if code != 1 || !strings.Contains(report, "[node-id-reused]") || strings.Contains(report, "Resolved") {
		t.Errorf("exit code %d:\n%s", code, report)
	}
}
