package partitions

import (
	"slices"
	"testing"

	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/testing/ruletest"
)

// The number of partitions can be set only once, and the old table may still be migrated.
func TestNoPartitions_DoesNotSetCountDuringMigration(t *testing.T) {
	normal := ruletest.FindingsWithText(t, NoPartitions, "no-partitions/zero")
	migrating := ruletest.FindingsWithText(t, NoPartitions, "no-partitions/zero", `"worker","log-server"]`,
		`"metadata-server"],"metadata_server_config":{"metadata_server_state":"provisioning"}`)
	setsCount := func(step actions.Step) bool { return step.Action == actions.SetPartitionCount }
	if !slices.ContainsFunc(normal[0].Steps, setsCount) || slices.ContainsFunc(migrating[0].Steps, setsCount) {
		t.Errorf("got %+v, and during a migration %+v", normal[0].Steps, migrating[0].Steps)
	}
}
