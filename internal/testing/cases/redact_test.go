package cases_test

import (
	"path/filepath"
	"testing"

	"restate-lint/internal/testing/testpath"
)

// A damaged export is a common reason to ask for help.
func TestRedact_AcceptsDamagedExports(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	export, names := exportsWithAbsentMember[0].dir, []string{"nodes_config.json", "bifrost_config.json"}
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, output := t.TempDir(), filepath.Join(t.TempDir(), "shared.tar")
			for _, file := range names {
				mustWrite(t, filepath.Join(dir, file), testpath.ReadFile(t, filepath.Join(export, file)))
			}
			for damage, content := range damagedCopies(t, name, testpath.ReadFile(t, filepath.Join(export, name))) {
				mustWrite(t, filepath.Join(dir, name), content)
				if got := run("redact", "-o", output, dir); got.exit != 0 {
					t.Errorf("%s: redact exits with %d, want 0:\n%s", damage, got.exit, got.text)
				}
			}
		})
	}
}
