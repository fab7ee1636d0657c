package commands_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/testing/testcapture"
)

// upgradeCaptures has captures of real clusters from before and after a change of release.
const upgradeCaptures = "../testing/testdata/upgrades/captures.tar.zst"

// upgradeChecks are runs of the program on upgradeCaptures. The comment on a check states what
// happened when the change was made. An argument with a slash is a path in the archive. In says and
// never, each space also matches a line break.
var upgradeChecks = []struct {
	command     string
	exit        int
	says, never []string
}{
	// An empty node of 1.6.2 joined a cluster of 1.8.1. After a restart, repeated requests ran
	// twice.
	{
		command: "diff cluster-features-erased/before cluster-features-erased/after",
		exit:    1, says: []string{`error The cluster lost controlled-idempotent-sharding`},
	},
	{command: "diff cluster-features-erased/after cluster-features-erased/after", never: []string{`The cluster lost`}},
	{command: "check cluster-features-erased/joined", exit: 1, says: []string{`idempotency key can run twice`}},
	// 1.8.1 started on the data of 1.7.2. Only the release notes ask for 1.7.3.
	{
		command: "upgrade --to 1.8.1 from-1.7.2/before",
		exit:    1, says: []string{`release notes require 1\.7\.3`, `not measured`}, never: []string{`cannot start on data`},
	},
	// 1.8.1 refused the data directory of 1.6.2.
	{
		command: "upgrade --to 1.8 go-from-marker/cluster-marker.json",
		exit:    1, says: []string{`^no-go`, `cannot start on data`, `1\.7\.3 or newer`},
	},
	// restate.toml sets the old default, which then applied to the node instead of each partition.
	{command: "upgrade --to 1.8.1 limit-set-to-old-default/before", says: []string{`concurrent-invocations-limit applies`}},
	// 1.6.2 could not decode retained invocations of protocol 7, although all had completed.
	{
		command: "upgrade --rollback-to 1.6.2 rollback-after-protocol-7/option-on",
		exit:    1, says: []string{`even if they have completed`, `Stay on 1\.7 or newer`}, never: []string{`status != 'completed'`},
	},
	{
		command: "upgrade --rollback-to 1.6.2 rollback-after-protocol-7/option-off",
		says:    []string{`(?s)Not checked.*experimental-enable-protocol-v7`},
	},
	{command: "upgrade --rollback-to 1.6.2 --uses protocol-7 rollback-after-protocol-7/option-off", exit: 1},
	// No partition started in the first three cases. The fourth worked, with the same features.
	{command: "upgrade --rollback-to 1.6.2 rollback-after-scoped-tables/both-to-1.6", exit: 1, says: []string{`blocker .* scoped`}},
	{command: "upgrade --rollback-to 1.7.6 rollback-after-scoped-tables/state-only", exit: 1, says: []string{`scoped-state-table`}},
	{command: "upgrade --rollback-to 1.7.6 rollback-after-scoped-tables/one-then-both", exit: 3, says: []string{`^unknown`, `scoped`}},
	{
		command: "upgrade --rollback-to 1.7.6 rollback-after-scoped-tables/both-at-once",
		exit:    3, says: []string{`order of the migrations`}, never: []string{`Restart N1`},
	},
	{command: "upgrade --rollback-to 1.7.9 rollback-after-scoped-tables/one-then-both", says: []string{`^go`, `Restart N1`}},
	// 1.6.2 erased the Kafka cluster. In the last capture it was removed from restate.toml instead.
	{command: "upgrade --rollback-to 1.6.2 rollback-with-kafka-cluster/before", says: []string{`(?s)Copy each Kafka cluster.*Restart N1`}},
	{command: "upgrade --rollback-to 1.6.2 rollback-with-kafka-cluster/before", says: []string{`warning Restate 1\.6\.2 cannot replay`}},
	{command: "check rollback-with-kafka-cluster/before", never: []string{`subscription-dangling`}},
	{command: "check rollback-with-kafka-cluster/after", says: []string{`subscription-dangling`}},
	{command: "check rollback-with-kafka-cluster/taken-out-of-toml", says: []string{`subscription-dangling`}},
	// Nodes of 1.6.2 and 1.8.1 were in one cluster. 1.8.1 exited on the data of the old node.
	{
		command: "check skew-advice-skips-a-release/new-node",
		exit:    1,
		says:    []string{`Upgrade N1 to 1\.7\.14`},
		never:   []string{`N1 to 1\.8`},
	},
	{command: "upgrade --to 1.7.12 skew-advice-skips-a-release/new-node", says: []string{`Restart N1 with Restate 1\.7\.12`}},
	{
		command: "upgrade --to 1.8.1 skew-advice-skips-a-release/old-node",
		exit:    1, says: []string{`(?s)blocker.*Steps.*Restart N2 with Restate 1\.7\.14`},
	},
	// The migration dropped a state change that waited for a locked object.
	{
		command: "upgrade --to 1.8.1 upgrade-drops-state-change/before",
		says:    []string{`drops state changes`, `backing-off`, `(?s)Restart N1.*Ignoring inboxed state mutation`},
		never:   []string{`concurrent-invocations-limit applies`, `judged as`},
	},
	{command: "upgrade --to 1.8.2 upgrade-drops-state-change/before", says: []string{`^go`, `judged as 1\.8\.1`}},
	{command: "upgrade --to 1.9 upgrade-drops-state-change/before", exit: 3, says: []string{`^unknown`}, never: []string{`Restart N1`}},
	{command: "check --target-version 1.8 upgrade-drops-state-change/before", exit: 2, says: []string{`restate-lint upgrade --to 1\.8\.1`}},
	// All nodes were healthy halfway from 1.7.12 to 1.6.2, and the change lost no write.
	{
		command: "upgrade --rollback-to 1.6.2 --uses none halfway-to-1.6/capture",
		says:    []string{`done N3 \(restate-2\) next N1 \(restate-0\), then N2`},
		never:   []string{`node-query-failed`, `failed to respond`},
	},
	// The node on 1.6 that was queried does not show whether concurrency rules were set.
	{command: "upgrade --rollback-to 1.6.2 halfway-to-1.6/capture", exit: 3, says: []string{`whether rules were set`}},
	{command: "upgrade --rollback-to 1.7.12 halfway-to-1.6/capture", says: []string{`already run 1\.7\.12 or older`}},
	{
		command: "upgrade --to 1.7.12 halfway-to-1.6/capture",
		says:    []string{`next N3`, `Alternative: unknown`, `Set no concurrency rule`}, never: []string{`failed to respond`},
	},
	{command: "check halfway-to-1.6/capture", says: []string{`version-skew`}, never: []string{`node-query-failed`, `DEGRADED`}},
	// A new replica on 1.6.2 did not start until the log was trimmed past the rule.
	{command: "upgrade --rollback-to 1.6.2 --uses none rule-book/capture", exit: 3, says: []string{`concurrency rules`, `--trim-log`}},
	{command: "upgrade --rollback-to 1.6.2 --uses rules-trimmed rule-book/capture", never: []string{`cannot replay`}},
	{command: "upgrade --rollback-to 1.7.4 rule-book/capture", never: []string{`concurrency rules`}},
	// 1.6.2 ignored these three settings, and a service that needs the headers rejected all calls.
	{
		command: "upgrade --rollback-to 1.6.2 moved-settings/capture",
		says: []string{
			`sets additional-request-headers, which`, `ignores the setting worker.invoker.connect-timeout`,
			`ignores the setting default-idempotency-retention`,
		},
		never: []string{`(?s)(setting-ignored.*){4}`, `cannot replay`},
	},
	{command: "upgrade --to 1.8.1 moved-settings/capture", never: []string{`setting-ignored`}},
	// The canary had led no partition, and went back without the option for vqueues.
	{
		command: "upgrade --rollback-to 1.7.12 canary/capture",
		says:    []string{`next N3`, `Only if one has`}, never: []string{`has migrated partitions`, `Do not start Restate 1\.7 without`},
	},
	// A follower on 1.7.12 applied a state change again when it became the leader.
	{
		command: "upgrade --rollback-to 1.7.12 migrated/capture",
		says:    []string{`has migrated partitions`, `do not edit state`, `Choose 1\.7\.13`, `#5416`},
		never:   []string{`accepts scoped calls`},
	},
	{command: "upgrade --rollback-to 1.7.13 migrated/capture", never: []string{`#5416`}},
	// With log replication 1, partitions paused during the restarts, and no write was lost.
	{command: "upgrade --to 1.7.12 single-copy/before", says: []string{`warning Each record has only one copy`, `causes downtime`}},
	{
		command: "upgrade --to 1.8.1 single-copy/halfway",
		says:    []string{`Restart N2, N3 and N4`, `#5416`, `accepts scoped calls`}, never: []string{`\d\. Start a third node`},
	},
	// 1.7.4 ran on partition stores that 1.8.1 had created.
	{command: "upgrade --rollback-to 1.7.4 new-stores/all", exit: 3, says: []string{`rerun with --uses none`}},
	{command: "upgrade --rollback-to 1.7.4 --uses none new-stores/all", says: []string{`Restart N1`}},
	{command: "upgrade --rollback-to 1.7.4 --uses none new-stores/one-replica", never: []string{`(?m)^unknown`}},
	{command: "upgrade --rollback-to 1.7.4 --uses scoped-state-table-migration,none new-stores/all", exit: 3},
	{command: "upgrade --rollback-to 1.7.6 --uses none rollback-after-scoped-tables/one-then-both", exit: 3},
}

func TestUpgrade_MatchesRealChanges(t *testing.T) {
	dir := testcapture.Extract(t, upgradeCaptures)
	for _, check := range upgradeChecks {
		t.Run(check.command, func(t *testing.T) {
			args := strings.Fields(check.command)
			for i, arg := range args {
				if strings.Contains(arg, "/") {
					args[i] = filepath.Join(dir, arg)
				}
			}
			code, stdout, stderr := runCLI(t, nil, args...)
			if code != check.exit {
				t.Errorf("exit code %d, want %d", code, check.exit)
			}
			for _, pattern := range slices.Concat(check.says, check.never) {
				if want := slices.Contains(check.says, pattern); matchesWrapped(pattern, stdout+stderr) != want {
					t.Errorf("the output matches %q: %v, want %v", pattern, !want, want)
				}
			}
			if t.Failed() {
				t.Log(stdout + stderr)
			}
		})
	}
}

// Every format for CI systems passes for "go" alone, and the exit code does not depend on the
// format.
func TestUpgrade_CIFormatsFollowVerdict(t *testing.T) {
	capture := filepath.Join(testcapture.Extract(t, upgradeCaptures, "rollback-after-scoped-tables"), "rollback-after-scoped-tables", "one-then-both")
	for format, failure := range map[string]string{
		"sarif": `"level": "error",\s+"locations"`, "junit": `<failure`, "github": `::error`, "ndjson": `"severity":"error"`,
		"gitlab": `"severity": "critical"`,
	} {
		for target, want := range map[string]int{"1.7.9": 0, "1.6.2": 1, "1.7.6": 3} {
			code, stdout, _ := runCLI(t, nil, "upgrade", "--rollback-to", target, "--format", format, capture)
			if code != want || stdout == "" || matchesWrapped(failure, stdout) != (want != 0) {
				t.Errorf("%s, rollback to %s: exit code %d, want %d:\n%s", format, target, code, want, stdout)
			}
		}
	}
}
