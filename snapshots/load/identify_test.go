package load_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"restate-lint/snapshots/load"
)

// The output of restatectl and of the capture script is evidence. The reports of restate-lint are
// not, even if they look similar.
func TestIsEvidence_DistinguishesTablesFromReports(t *testing.T) {
	dir := t.TempDir()
	for name, test := range map[string]struct {
		file, content string
		want          bool
	}{
		"restatectl's list of nodes": {
			file: "lists.txt", want: true,
			content: "NODE  GEN  NAME  ADDRESS     ROLES\nN1    2    n1    http://n1/  worker\n",
		},
		"restatectl's list of metadata servers": {
			file: "servers.txt", want: true,
			content: "NODE  STATUS  VERSION  LEADER  MEMBERS\nN1    Member  v3       N1      [N1]\n",
		},
		"the capture script's ingress reads": {
			file: "reads.json", want: true,
			content: `[{"plain_node_id":"N1","partition_id":0,"ingress_read":"responded"}]`,
		},
		"the capture script's sample of log tails": {
			file: "sample.json", want: true,
			content: `[{"sampled_by":"N1","sample":1,"log_id":1,"loglet_id":"1_5","local_tail":6}]`,
		},
		"a server log after much other output": {
			file: "n1.log", want: true,
			content: strings.Repeat("waiting\n", 10_000) +
				"2026-01-01T10:00:00.000000Z  INFO restate_server: Starting Restate Server 1.7.12\n",
		},
		"restate-lint's report, named like a SQL table": {
			file: "sql-report.txt", want: false,
			content: "AVAILABLE: no findings.\n",
		},
		"restate-lint's description in JSON": {
			file: "describe.json", want: false,
			content: `{"schema_version":4,"tool":{},"nodes":[{"id":1}],"logs":[{"nodeset":[1]}]}`,
		},
		"restate-lint's table of nodes": {
			file: "describe.txt", want: false,
			content: "NODE  NAME  CLASS       GEN\nN1    n1    registered  2\n",
		},
		"restate-lint's empty report for GitLab": {file: "gitlab.json", want: false, content: "[]\n"},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(dir, test.file)
			if err := os.WriteFile(path, []byte(test.content), 0o600); err != nil {
				t.Fatal(err)
			}
			if got := load.IsEvidence(path); got != test.want {
				t.Errorf("IsEvidence(%s) = %t, want %t", test.file, got, test.want)
			}
		})
	}
}
