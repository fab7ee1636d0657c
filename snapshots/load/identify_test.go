package load_test

import (
	"os"
	"path/filepath"
	"testing"

	"restate-lint/snapshots/load"
)

// The output of restatectl and of the capture script is evidence. The reports of restate-lint are
// not, even if they look similar.
func TestIsEvidence_DistinguishesTablesFromReports(t *testing.T) {
	dir := t.TempDir()
	for name, test := range map[string]struct {
		content string
		want    bool
	}{
		"lists.txt":      {"NODE  GEN  NAME  ADDRESS     ROLES\nN1    2    n1    http://n1/  worker\n", true},
		"servers.txt":    {"NODE  STATUS  VERSION  LEADER  MEMBERS\nN1    Member  v3       N1      [N1]\n", true},
		"reads.json":     {`[{"plain_node_id":"N1","partition_id":0,"ingress_read":"responded"}]`, true},
		"sample.json":    {`[{"sampled_by":"N1","sample":1,"log_id":1,"loglet_id":"1_5","local_tail":6}]`, true},
		"sql-report.txt": {"AVAILABLE: no findings.\n", false},
		"describe.txt":   {"NODE  NAME  CLASS       GEN\nN1    n1    registered  2\n", false},
		"gitlab.json":    {"[]\n", false},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(dir, name)
			if err := os.WriteFile(path, []byte(test.content), 0o600); err != nil {
				t.Fatal(err)
			}
			if got := load.IsEvidence(path); got != test.want {
				t.Errorf("IsEvidence(%s) = %t, want %t", name, got, test.want)
			}
		})
	}
}
