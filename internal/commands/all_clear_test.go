package commands_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"
)

// Patterns for the verdicts that several checks rule out. TestAllClear_PatternsMatchRealVerdicts
// verifies that they still match the program's wording.
const (
	allClearPattern = `(?m)^AVAILABLE(: The cluster tolerates| on its only node)`
	outagePattern   = `OUTAGE([:,.]| as seen by)`
)

// An allClearCheck is one run of the program on a capture of a real cluster whose true state is
// known.
type allClearCheck struct {
	// command holds the arguments, separated by spaces. The last one is a path below
	// testdata/all-clear.
	command string
	// exit lists the acceptable exit codes.
	exit []int
	// says and never are regular expressions that the output must match and must not match. Each
	// space in them also matches a line break with its indentation.
	says, never []string
}

// In allClearChecks, the comment on a check states what was true of the cluster.
var allClearChecks = []allClearCheck{
	// The snapshot bucket began to respond with 403. All attempts to create a snapshot failed.
	{command: "check bucket-refuses/capture.tar.gz", exit: []int{0, 1}, says: []string{`N1 cannot read the snapshot repository`}},
	{
		command: "timeline bucket-refuses/n1.log.gz",
		exit:    []int{0}, says: []string{`snapshot of partitions 0-3 requested manually, but failed: access .* is denied`},
		never: []string{`created manually`},
	},
	// A node exits at each start, because files of its metadata store are damaged.
	{
		command: "check cause-in-captured-log/damaged.tar.gz",
		exit:    []int{0, 1}, says: []string{`1\. Keep a copy of the data directory of N2`, `"Corruption: Sst file size mismatch`},
		never: []string{`Start N2`, `no loss detected`},
	},
	// A node of a 1.6.2 cluster was started with 1.8.1, which refuses its data directory.
	{
		command: "check cause-in-captured-log/skipped.tar.gz",
		exit:    []int{0, 1}, says: []string{`1\. Start N3 with Restate 1\.6\.2 again`, `'1\.8\.1' is backward incompatible`},
		never: []string{`Start N3 with its existing`},
	},
	// A healthy cluster, captured through a forwarded port by a machine that cannot resolve the
	// advertised host names.
	{
		command: "check captured-through-one-port/capture.tar.gz",
		exit:    []int{0, 3}, says: []string{`the connection from your machine`},
		never: []string{outagePattern, `Restore the metadata store`},
	},
	{
		command: "whatif --without N2 captured-through-one-port/capture.tar.gz",
		exit:    []int{0, 1, 3}, says: []string{`N2`}, never: []string{outagePattern},
	},
	// A single node at generation 6 got two new peers eight seconds ago, and never exited by
	// itself.
	{command: "check false-outage-after-growing/grown.tar.gz", exit: []int{0, 1}, never: []string{outagePattern, `crash-looping`}},
	// The schema registry had 5.0 MB in etcd. After a restart the node had no services.
	{
		command: "check etcd-schema-unreadable/restarted.tar.gz",
		exit:    []int{1}, says: []string{`schema.registry in the metadata store is too large`}, never: []string{allClearPattern},
	},
	// The same etcd, with the registry replaced by a small one that is padded to 5.0 MB.
	{
		command: "check etcd-schema-unreadable/range.json.gz",
		exit:    []int{1}, says: []string{`schema.registry in the metadata store is too large`, `Do not restart any node`},
	},
	// A single node got two new peers a minute ago. Both partitions served requests.
	{
		command: "check false-outage-after-growing/a-minute-later.tar.gz",
		exit:    []int{0, 1}, says: []string{`(?m)^AVAILABLE`}, never: []string{outagePattern},
	},
	// A healthy cluster of Restate 1.3.2, which lacks several tables that the capture queries.
	{
		command: "check healthy-1.3/capture.tar.gz",
		exit:    []int{0}, says: []string{`3 nodes`},
		never: []string{`failed to respond`, `node-query-failed`, `2 of 3`, `(Not checked|not be read):[^.]*bifrost_config`},
	},
	{
		command: "whatif --without N1 healthy-1.3/capture.tar.gz",
		exit:    []int{3}, says: []string{`Restate 1\.3 and older`, `restatectl partitions list`},
	},
	// `restatectl status` timed out. It would have shown that N3 does not vote, so that restarting
	// N1 ends the metadata quorum.
	{
		command: "check lost-evidence/1-status-timed-out.tar.gz",
		exit:    []int{0}, never: []string{allClearPattern},
		says: []string{"(?i)(fault tolerance|loss of other nodes) is unknown: `restatectl status` failed", `Run: restatectl status`,
			`no answer within 10 seconds`},
	},
	{
		command: "whatif --without N1 lost-evidence/1-status-timed-out.tar.gz",
		exit:    []int{3}, says: []string{`unknown whether N1 can be restarted`, `Run: restatectl status`}, never: []string{outagePattern},
	},
	// The query of loglet_workers timed out. It would have shown that data is at risk.
	{
		command: "check lost-evidence/2a-loglet_workers-timed-out.tar.gz",
		exit:    []int{3}, says: []string{`data unknown`, `Run: restatectl sql 'SELECT \* FROM loglet_workers'`},
		never: []string{allClearPattern, `no loss detected`},
	},
	{command: "upgrade --to 1.8.1 lost-evidence/2a-loglet_workers-timed-out.tar.gz", exit: []int{3}, says: []string{`loglet_workers`}},
	// A proven no-go outranks what is unknown.
	{
		command: "removable N1 lost-evidence/2a-loglet_workers-timed-out.tar.gz",
		exit:    []int{1}, says: []string{`blocked`, `the query for log server status failed`},
	},
	{
		command: "whatif --without N1,N2,N3 lost-evidence/2a-loglet_workers-timed-out.tar.gz",
		exit:    []int{1}, says: []string{outagePattern},
	},
	// The missing rows of N4 would have shown an outage.
	{
		command: "check lost-evidence/2b-loglet_workers-lacks-one-node.tar.gz",
		exit:    []int{3}, says: []string{`(?m)^UNKNOWN`, `N4 did not respond to the query for log server status`}, never: []string{allClearPattern},
	},
	// All logs were writable.
	{command: "check lost-evidence/2c-loglet_workers-false-outage.tar.gz", exit: []int{1, 3}, never: []string{outagePattern}},
	// The query of partition_state timed out. It would have shown an outage.
	{
		command: "check lost-evidence/4a-partition_state-timed-out.tar.gz",
		exit:    []int{1, 3}, says: []string{`(?m)^UNKNOWN`, `Run: restatectl sql 'SELECT \* FROM partition_state'`},
	},
	// All partitions were available.
	{command: "check lost-evidence/4b-partition_state-false-outage.tar.gz", exit: []int{1, 3}, never: []string{outagePattern}},
	// The cluster was provisioned with 0 partitions, and 0 of 24 requests got a response.
	{
		command: "check no-partitions/capture.tar.gz",
		exit:    []int{1}, says: []string{outagePattern, `--num-partitions`, `no partitions`},
	},
	// worker.disable-scheduler was left on, and 0 of 24 requests got a response.
	{
		command: "check scheduler-disabled/capture.tar.gz",
		exit:    []int{1}, says: []string{outagePattern, `4 of 4 partitions`, `Remove worker.disable-scheduler`},
	},
	{command: "check --all scheduler-disabled/restate.toml", exit: []int{0}, says: []string{`disable-scheduler is a maintenance option`}},
	{
		command: "describe scheduler-disabled/capture.tar.gz",
		exit:    []int{0}, says: []string{`worker.disable-scheduler maintenance N\d,N\d,N\d`}, never: []string{`disable-telemetry`},
	},
	// etcd was restored from a backup. After the next restart no request got a response.
	{
		command: "check store-behind-the-nodes/etcd-restored.tar.gz",
		exit:    []int{1}, says: []string{`metadata store is older`, `Do not restart any node`}, never: []string{allClearPattern},
	},
	{
		command: "whatif --without N1 store-behind-the-nodes/etcd-restored.tar.gz",
		exit:    []int{1}, says: []string{`Do not restart N1: the metadata store`},
	},
	// etcd was restored from before three changes to a service. Every registration failed.
	{
		command: "check store-behind-the-nodes/etcd-restored-schema.tar.gz",
		exit:    []int{1}, says: []string{`metadata store is older`, `version 8, not 11`}, never: []string{allClearPattern},
	},
	// A log server came back 18 s ago, and the sequencers are waiting to retry. The network was fine.
	{
		command: "check network-blamed-after-restart/capture.tar.gz",
		exit:    []int{1}, says: []string{`Reconfigure logs 2-3 to resume writes`}, never: []string{`(?i)network`},
	},
	// N1 has no snapshot destination, and the settings of N2 and N3 are lost. All snapshots exist.
	{
		command: "check settings-of-one-node/capture.tar.gz",
		exit:    []int{3}, says: []string{`N2`}, never: []string{`DATA AT RISK`, `trim-gap`},
	},
	// The repository has snapshots, but after a restart no leader reports one.
	{
		command: "whatif --without N1 --format json unseen-snapshots-outage/capture.tar.gz",
		exit:    []int{0}, says: []string{`"source": "unknown"`}, never: []string{`"source": "log"`},
	},
	// An overloaded observer considered two nodes dead for a moment. All reads got a response.
	{
		command: "check working-link-called-broken/capture.tar.gz",
		exit:    []int{1}, says: []string{`version-skew`}, never: []string{`node-unreachable`, `DEGRADED`},
	},
}

// The program must report neither health nor an outage without evidence.
func TestAllClear_NeedsEvidence(t *testing.T) {
	for _, check := range allClearChecks {
		t.Run(check.command, func(t *testing.T) {
			args := strings.Fields(check.command)
			args[len(args)-1] = filepath.Join("testdata", "all-clear", args[len(args)-1])
			code, stdout, stderr := runCLI(t, nil, args...)
			output := stdout + stderr
			if !slices.Contains(check.exit, code) {
				t.Errorf("exit code %d, want one of %v", code, check.exit)
			}
			for _, pattern := range check.says {
				if !matchesWrapped(pattern, output) {
					t.Errorf("the output does not match %q", pattern)
				}
			}
			for _, pattern := range check.never {
				if matchesWrapped(pattern, output) {
					t.Errorf("the output matches %q", pattern)
				}
			}
			if t.Failed() {
				t.Log(output)
			}
		})
	}
}

// matchesWrapped reports whether pattern matches output, in which long lines may be wrapped.
func matchesWrapped(pattern, output string) bool {
	return regexp.MustCompile(strings.ReplaceAll(pattern, " ", `\s+`)).MatchString(output)
}

func TestAllClear_PatternsMatchRealVerdicts(t *testing.T) {
	for capture, pattern := range map[string]string{
		"healthy-3node-1.8.1-1-idle":     allClearPattern,
		"single-node-default-1.5.3-idle": allClearPattern,
		"faults-1.8.1-9-n3-n5-dead":      outagePattern,
	} {
		_, report, _ := runCLI(t, nil, "check", extractTxtar(t, "../testing/testdata/health/captures/"+capture+".txtar"))
		if !matchesWrapped(pattern, report) {
			t.Errorf("the report on %s does not match %q:\n%s", capture, pattern, report)
		}
	}
}

// extractTxtar writes the files of the txtar archive at path to a new directory, which it returns.
func extractTxtar(t *testing.T, path string) string {
	t.Helper()
	archive, err := txtar.ParseFile(path)
	if err != nil {
		t.Fatal(err)
	}
	files, err := txtar.FS(archive)
	dir := t.TempDir()
	if err == nil {
		err = os.CopyFS(dir, files)
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}
