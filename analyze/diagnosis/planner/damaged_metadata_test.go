package planner

import (
	"testing"

	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/analyze/message"
	"restate-lint/internal/testing/given"
)

func TestMetadataIsIntact_Decisions(t *testing.T) {
	checkPrecondition(t, metadataIsIntact, message.Args{}, "", []preconditionRow{
		{"both documents are intact", nil, nil, sim.Yes},
		{"the log metadata was not captured", given.Without(given.LogsFile), nil, sim.Yes},
		{"a location is malformed", given.Location(".zone", 2), nil, sim.No},
		{"a storage state is not understood", given.Storage("paused", 2), nil, sim.No},
	})
}

func TestCatalog_EveryChangeNeedsIntactMetadata(t *testing.T) {
	for i := range catalog {
		entry := &catalog[i]
		if IsMaintenance(entry.kind) && !entry.onlyPreserves && !entry.needsIntactMetadata() {
			t.Errorf("%s changes the cluster, but does not need intact metadata", entry.kind)
		}
	}
}
