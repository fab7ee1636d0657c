package partitions

import (
	"slices"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/internal/testing/ruletest"
)

// The number of partitions can be set only once, and the old table may still be migrated.
func TestNoPartitions_DoesNotSetCountDuringMigration(t *testing.T) {
	normal := ruletest.FindingsWithText(t, NoPartitions, "no-partitions/zero")
	migrating := ruletest.FindingsWithText(t, NoPartitions, "no-partitions/zero", `"worker","log-server"]`,
		`"metadata-server"],"metadata_server_config":{"metadata_server_state":"provisioning"}`)
	setsCount := func(step actions.Step) bool { return step.Action == actions.SetPartitionCount }
	if steps := normal[0].Steps; !slices.ContainsFunc(steps, setsCount) {
		t.Errorf("the steps are %q, want one that sets the count", actions.FormatSteps(steps, ""))
	}
	if steps := migrating[0].Steps; slices.ContainsFunc(steps, setsCount) {
		t.Errorf("during a migration, the steps are %q, want none that sets the count", actions.FormatSteps(steps, ""))
	}
}
