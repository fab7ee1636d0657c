package statediff

import (
	"testing"

	"restate-lint/analyze"
	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
)

// A node that is missing from a truncated document must not look removed.
func TestAddNodes_IsCompleteOnlyIfTheDocumentIs(t *testing.T) {
	for _, isComplete := range []bool{true, false} {
		table := make(analyze.FactTable)
		addNodes(table, &snapshots.NodesConfiguration{Document: &documents.Document{Complete: isComplete}})
		if got := table.IsComplete("node"); got != isComplete {
			t.Errorf("the table is complete: %t, want %t", got, isComplete)
		}
	}
}
