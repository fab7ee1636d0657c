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
	for _, change := range [][2]string{{`"dead"`, `"suspect"`}, {`"dead"`, `"alive"`}, {`"alive"`, `"suspect"`}} {
		archive, err := txtar.ParseFile(testpath.Captures("health/gray/renamed-node-1-renamed.txtar"))
		if err != nil {
			t.Fatal(err)
		}
		archive.Files = append(archive.Files, txtar.File{
			Name: "restatectl/seen-by-N1.json", Data: []byte(`[{"seen_by":"N1","plain_node_id":"N3","gen_node_id":"N3:5","state":"dead"}]`),
		})
		changed := false
		for i, file := range archive.Files {
			if strings.HasSuffix(file.Name, "sql-nodes.json") && bytes.Contains(file.Data, []byte(change[0])) {
				archive.Files[i].Data, changed = bytes.ReplaceAll(file.Data, []byte(change[0]), []byte(change[1])), true
			}
		}
		status := health.Assess(testcapture.ReadArchive(t, "renamed", archive))
		if !changed || !status.IsUnresponsive(3) || len(status.Impaired) > 0 {
			t.Errorf("%s as %s (changed: %v): %s", change[0], change[1], changed, facts.ConditionTexts(status))
		}
	}
}
