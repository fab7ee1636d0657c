package commands_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/evidence"
)

// Each new leader adds a segment, which etcd may reject near its request limit. No capture shows that
// limit, unless a larger document is stored.
func TestGates_DoubtLogMetadataAtAssumedLimitOfEtcd(t *testing.T) {
	const limit = 1536 << 10
	for name, test := range map[string]struct {
		logs, registry int // percent of the limit
		store          string
		isDoubted      bool
	}{
		"below the limit":         {94, 0, "etcd", false},
		"at the limit":            {96, 0, "etcd", true},
		"larger log metadata":     {120, 0, "etcd", false},
		"a larger registry":       {99, 120, "etcd", false},
		"a registry at the limit": {0, 99, "etcd", false},
		"another store":           {99, 0, "object-store", false},
	} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "prod")
			if err := os.CopyFS(dir, os.DirFS(testpath.Captures("exports/etcd-backend-1.7.12/1-healthy/metadata"))); err != nil {
				t.Fatal(err)
			}
			for file, percent := range map[string]int{"bifrost_config.json": test.logs, "schema_registry.json": test.registry} {
				document := readFile(t, filepath.Join(dir, file))
				if lacking := limit*percent/100*8/7 - int(evidence.CompactJSONSize(strings.NewReader(document))); lacking > 0 {
					addFile(t, filepath.Join(dir, file), fmt.Appendf(nil, "%s\n%q\n", document, strings.Repeat("x", lacking))) // as redact pads
				}
			}
			key := map[string]string{"etcd": "addresses = ['etcd:2379']", "object-store": "path = 's3://metadata'"}[test.store]
			addFile(t, filepath.Join(dir, "restate.toml"), fmt.Appendf(nil,
				"roles = ['http-ingress', 'admin', 'worker', 'log-server']\n[metadata-client]\ntype = %q\n%s\n", test.store, key))
			for _, gate := range []string{"whatif --without N2", "whatif --replication 2", "upgrade --to 1.7.14", "removable N2"} {
				code, stdout, stderr := runCLI(t, nil, append(strings.Fields(gate), "--assume-healthy", dir)...)
				words := strings.Join(strings.Fields(stdout), " ")
				if got := strings.Contains(words, "is at etcd's default request limit"); got != test.isDoubted {
					t.Errorf("%s doubts the store: %t, want %t:\n%s%s", gate, got, test.isDoubted, stdout, stderr)
				}
				if isRemoval := strings.HasPrefix(gate, "removable"); !isRemoval && (code == 3) != test.isDoubted {
					t.Errorf("%s exits with %d, want 3 only if it doubts the store:\n%s%s", gate, code, stdout, stderr)
				}
			}
		})
	}
}
