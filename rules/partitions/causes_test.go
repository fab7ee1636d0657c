package partitions

import (
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/ruletest"
	"restate-lint/snapshots/evidence"
)

// Each replacement changes the cause of a finding, and the finding must name the new cause.
func TestRules_NameCauseOfVariant(t *testing.T) {
	for _, test := range []struct {
		rule        *lint.Rule
		name, cause string
		oldNew      []string
	}{
		{PolicyFrozen, "policy-frozen/frozen-on-a-dead-node", "empty replica set", []string{
			`"replica_set":[1]`, `"replica_set":[]`,
		}},
		{PolicyFrozen, "policy-frozen/frozen-on-a-dead-node", "there is no leader", []string{
			`{"partition_id":1,"node_id":[2,1]}`, "null",
		}},
		{PartitionNotWorking, "partition-not-working/ahead-of-log", "parked: disk_failure", []string{
			"ahead_of_log", "disk_failure",
		}},
		{KeyRangesBroken, "key-ranges-broken/one-partition", "No key belongs to a partition", []string{
			`"start":0,"end":18446744073709551615`, `"start":1,"end":0`,
		}},
		{TrimGap, "trim-gap/different-destinations", "newer than the log", []string{
			"bucket/b", "bucket/a", `"archived_log_lsn":100`, `"archived_log_lsn":9000`,
		}},
		{TrimGap, "trim-gap/different-destinations", evidence.SettingSnapshotEndpoint, []string{
			`bucket/b"}`, `bucket/a"},{"plain_node_id":"N2","gen_node_id":"N2:1","key":"` +
				evidence.SettingSnapshotEndpoint + `","value":"http://b"}`,
			`"durable_log_lsn":100,"archived_log_lsn":100`, `"durable_log_lsn":50,"archived_log_lsn":50`,
		}},
	} {
		t.Run(test.cause, func(t *testing.T) {
			original := ruletest.FindingsWithText(t, test.rule, test.name)
			if ruletest.HasText(original, test.cause) {
				t.Errorf("the findings of %s have %q, want it only in the variant: %+v", test.name, test.cause, original)
			}
			variant := ruletest.FindingsWithText(t, test.rule, test.name, test.oldNew...)
			if !ruletest.HasText(variant, test.cause) {
				t.Errorf("the findings of the variant of %s lack %q: %+v", test.name, test.cause, variant)
			}
		})
	}
}
