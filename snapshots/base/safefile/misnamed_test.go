package safefile

import (
	"os"
	"path/filepath"
	"testing"
)

func TestCheckSpelling_RefusesNearMissesOnly(t *testing.T) {
	for name, files := range map[string]map[string]bool{
		"redactions.yaml": {
			"redactions.yml": true, "redactions.yaml.txt": true, "redactions.yml.txt": true, "redactions.txt": true,
			"redactions.yaml.yaml": true, "Redactions.YML": true, "redaction.yaml": true, ".redactions.yaml": true,
			"redactions.yaml": false, "redactions.yaml.bak": false, "redactions": false, "redactions.golden.json": false,
		},
		".restate-lint.yaml": {
			".restate-lint.yml": true, ".restate-lint.yaml.txt": true,
			// A workflow, a report and the program itself may have these names.
			"restate-lint.yml": false, "restate-lint.txt": false, "restate-lint": false, ".restate-lint.yaml~": false,
		},
	} {
		for file, isRefused := range files {
			dir := t.TempDir()
			if err := os.WriteFile(filepath.Join(dir, file), nil, 0o600); err != nil {
				t.Fatal(err)
			}
			if err := CheckSpelling(dir, name); (err != nil) != isRefused {
				t.Errorf("CheckSpelling(%q) with the file %q = %v, want an error: %t", name, file, err, isRefused)
			}
		}
	}
}
