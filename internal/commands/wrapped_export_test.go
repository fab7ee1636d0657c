package commands_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/internal/testing/testcluster"
	"restate-lint/internal/testing/testpath"
)

// exampleDocuments returns the two documents of a real healthy cluster with an external metadata store.
func exampleDocuments(t *testing.T) (nodes, logs string) {
	dir := testpath.Captures("exports/etcd-backend-1.7.12/1-healthy/metadata")
	return readFile(t, dir+"/nodes_config.json"), readFile(t, dir+"/bifrost_config.json")
}

// A file beside the export of another cluster, with the same name, is a failed export unless it is the
// data of another program.
func TestCheck_FindsFailedExportInsideLongJSON(t *testing.T) {
	nodes, logs := exampleDocuments(t)
	for name, test := range map[string]struct {
		fields string
		want   int
	}{
		"Ansible, a failed command":    {`"plays": [{"hosts": {"n1": {"rc": 1, "stderr": "refused"}}}]`, 3},
		"Ansible, an unreachable host": {`"plays": [{"hosts": {"n1": {"msg": "no route", "unreachable": true}}}]`, 3},
		"AWS Systems Manager":          {`"results": [{"StandardErrorContent": "refused"}]`, 3},
		"a message at the top":         {`"message": "refused"`, 3},
		"the log of another program":   {`"data": [{"level": "info", "msg": "ready", "errors": 0, "stderr": "", "failed": false}]`, 0},
		"the nodes of Kubernetes":      {`"items": [{"conditions": [{"message": "no error", "type": "error"}]}]`, 0},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			if err := os.CopyFS(dir, fstest.MapFS{
				"prod/export.json":    {Data: []byte(nodes + logs)},
				"staging/export.json": {Data: fmt.Appendf(nil, `{"details": %q, %s}`, strings.Repeat("x", 3000), test.fields)},
			}); err != nil {
				t.Fatal(err)
			}
			if got, stdout, stderr := runCLI(t, nil, "check", dir+"/..."); got != test.want {
				t.Errorf("check exits with %d, want %d:\n%s%s", got, test.want, stdout, stderr)
			}
		})
	}
}

// The size of a document is its own, in the original and in redacted copies, whatever follows it.
func TestCheck_OversizeCountsOnlyTheDocument(t *testing.T) {
	const dynamoDB = "[metadata-client]\ntype = 'dynamo-db'\ntable = 'metadata'\n" // with a limit of 400 KiB
	nodes, small := exampleDocuments(t)
	large := string(testcluster.Cluster{Nodes: 3, Logs: 24, Segments: 200}.LogsConfig())
	jobLog := "$ make test\n" + strings.Repeat("test orders::checkout ... ok\n", 25_000)
	for name, test := range map[string]struct {
		content    string
		isOversize bool
	}{
		"small, before a long log":    {nodes + small + jobLog, false},
		"small, before a quoted line": {nodes + small + `"make" starts` + "\n" + jobLog, false},
		"large, before a long log":    {nodes + large + jobLog, true},
		"large, before the nodes":     {large + nodes, true},
	} {
		t.Run(name, func(t *testing.T) {
			input := filepath.Join(t.TempDir(), "prod")
			if err := os.CopyFS(input, fstest.MapFS{
				"job.txt": {Data: []byte(test.content)}, "restate.toml": {Data: []byte(dynamoDB)},
			}); err != nil {
				t.Fatal(err)
			}
			for copies := range 3 {
				_, stdout, _ := runCLI(t, nil, "check", "--format", "json", input)
				if got := strings.Contains(stdout, `"metadata-oversize@`); got != test.isOversize {
					t.Errorf("after %d redactions, check reports metadata-oversize: %t, want %t", copies, got, test.isOversize)
				}
				output := filepath.Join(t.TempDir(), "copy.tar")
				if code, _, stderr := runCLI(t, nil, "redact", "-o", output, input); code != 0 {
					t.Fatalf("redact exits with %d: %s", code, stderr)
				}
				input = output
			}
		})
	}
}
