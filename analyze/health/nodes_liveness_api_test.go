package health_test

import (
	"bytes"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze/health"
	"restate-lint/internal/testing/facts"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
)

// N4 runs at the address of N3, which N1 considers dead. The responses of N4 must not count for N3,
// whatever the table of nodes says about the two.
func TestAssess_SharedAddressDoesNotReviveTheOldNode(t *testing.T) {
	for name, change := range map[string]struct{ from, to string }{
		"old node is suspect":       {from: `"dead"`, to: `"suspect"`},
		"old node is alive":         {from: `"dead"`, to: `"alive"`},
		"running nodes are suspect": {from: `"alive"`, to: `"suspect"`},
	} {
		t.Run(name, func(t *testing.T) {
			archive, err := txtar.ParseFile(testpath.Captures("health/gray/renamed-node-1-renamed.txtar"))
			if err != nil {
				t.Fatal(err)
			}
			archive.Files = append(archive.Files, txtar.File{
				Name: "restatectl/seen-by-N1.json",
				Data: []byte(`[{"seen_by":"N1","plain_node_id":"N3","gen_node_id":"N3:5","state":"dead"}]`),
			})
			changed := false
			for i, file := range archive.Files {
				if strings.HasSuffix(file.Name, "sql-nodes.json") && bytes.Contains(file.Data, []byte(change.from)) {
					archive.Files[i].Data = bytes.ReplaceAll(file.Data, []byte(change.from), []byte(change.to))
					changed = true
				}
			}
			if !changed {
				t.Fatalf("sql-nodes.json has no state %s to replace", change.from)
			}
			status := health.Assess(testcapture.ReadArchive(t, "renamed", archive))
			if !status.IsUnresponsive(3) {
				t.Errorf("IsUnresponsive(N3) = false, want true: %s", facts.ConditionTexts(status))
			}
			if len(status.Impaired) > 0 {
				t.Errorf("impaired nodes are %v, want none: %s", status.Impaired, facts.ConditionTexts(status))
			}
		})
	}
}
