package removable_test

import (
	"testing"

	"restate-lint/internal/gates/removable"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testoutput"
	"restate-lint/rules"
	"restate-lint/snapshots/evidence"
)

func TestJSON_MatchesSchema(t *testing.T) {
	schema := testoutput.LoadSchema(t, "removable.schema.json")
	check := func(t *testing.T, capture *evidence.Capture) {
		nodes := []string{"N1"}
		if capture.Nodes.Get(2) != nil {
			nodes = append(nodes, "N2")
		}
		for _, selected := range [][]string{nil, nodes} {
			report, err := removable.NewRemovalReport("1", capture, rules.All(), selected)
			if err != nil {
				t.Fatal(err)
			}
			testoutput.AssertValidAnswer(t, schema, removable.Printable(report, selected == nil))
		}
	}
	testcapture.ForEachExport(t, check)
	for _, entry := range []string{`"Tombstone"`, `{"Witness":{}}`} {
		for _, capture := range testcapture.Sparse(entry) {
			check(t, capture)
		}
	}
}
