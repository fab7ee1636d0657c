package commands_test

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/tidwall/gjson"
)

const (
	planActions = healthPath + "steps.#.action"
	// theTrim lists the steps of every trim.
	theTrim = `"trim-logs","repeat-trim","verify-logs-trimmed"`
)

// planChecks are on captures of clusters on which an earlier plan did harm, stalled or left an error.
var planChecks = []reportCheck{
	// N3 runs as N4 under another name. No finding may advise starting, killing or replacing N3.
	{"check renamed-node-1.tar.gz", 1, map[string]string{
		planActions: `["restore-node-name","remove-replaced-node"]`, healthPath + "steps.#.branch": `["disk-kept","disk-lost"]`,
		finding("node-dead", "steps.#.action"): `["restore-node-name","remove-replaced-node"]`,
	}},
	// N4 was disabled while segments need it. Making it readable comes before the trim.
	{"check plan-without-first-step-1.tar.gz", 1, map[string]string{
		planActions: `["check-nodes-online","enable-log-server-reads","check-snapshot-repository",` + theTrim + `]`,
		healthPath + `steps.#(branch=="disk-kept")#.args.nodes`: `[["N4"]]`,
	}},
	// The snapshots are newer than the logs. Restarting one worker at a time lost acknowledged writes.
	{"check abandon-mixes-histories.tar.gz", 1, map[string]string{
		healthPath + "steps.0.action": `"abandon-snapshots"`, healthPath + `steps.#(do%"*Stop all workers*").number`: "1",
	}},
	// After the restarts for a new, empty repository, the nodes no longer know that it has no snapshot.
	{"check snapshot-step-dropped.tar.gz", 0, map[string]string{healthPath + "steps.0.command": `"restatectl snapshots create 0-3"`}},
	// Each worker has its own destination. A trim left three partitions that could not be rebuilt.
	{"check trim-before-shared-destination.tar.gz", 1, map[string]string{
		planActions: `["move-log-writes","share-snapshot-repository",` + theTrim + `]`,
		finding("no-snapshot-repository", "steps.#.number"): `[2,3,4,5]`,
	}},
	{"removable N3 trim-before-shared-destination.tar.gz", 1, map[string]string{"nodes.0.steps.0.action": `"share-snapshot-repository"`}},
	// The first segments have the replication 3 on N1, N2 and the removed N3. Every trim failed.
	{"check trim-needs-write-quorum-before.tar.gz", 1, map[string]string{
		planActions: `["start-stand-in",` + theTrim + `,"remove-stand-in"]`, healthPath + "steps.0.args.nodes": `["N3"]`,
	}},
	{"check trim-needs-write-quorum.tar.gz", 0, map[string]string{
		finding("log-trim-blocked", "steps.0.action"): `"start-stand-in"`, `captures.0.findings.#(why%"*next trim removes*")`: "",
	}},
	{"removable N3 trim-needs-write-quorum.tar.gz", 1, map[string]string{"nodes.0.verdict": `"already removed too early"`}},
	// The open segment of log 3 has the replication 3 on N1, N2 and its removed sequencer N4. Without a
	// stand-in, `logs reconfigure` could not find its tail.
	{"check sequencer-removed-from-write-quorum.tar.gz", 1, map[string]string{
		planActions: `["start-stand-in","move-log-writes",` + theTrim + `,"remove-stand-in"]`,
	}},
	// The previous step has allowed N3 to start with an empty disk. The next report must not forbid that.
	{"check empty-disk-allowed.tar.gz", 1, map[string]string{
		healthPath + `steps.#(do%"*use an empty directory*").action`: `"start-nodes"`, healthPath + "steps.0.warning": `""`,
	}},
	// One worker is left for the partition replication {zone: 2}, so waiting alone never ended.
	{"check removed-worker-never-leaves.tar.gz", 1, map[string]string{
		planActions: `["add-worker","await-partitions-moved",` + theTrim + `]`,
		finding("removed-too-early", "steps.#.number"): `[1,2,3,4,5]`,
	}},
	{"removable N2 removed-worker-never-leaves.tar.gz", 1, map[string]string{"nodes.0.steps.#.action": `["add-worker","await-partitions-moved",` + theTrim + `]`}},
	// The only node has local logs. When a node was added before the trim, its replicas never caught up.
	{"removable N1 local-logs.tar.gz", 1, map[string]string{
		"nodes.0.steps.0.action": `"replicate-logs"`, `nodes.0.steps.#(action%"*trim*")#.number`: `[4,5,6]`, "nodes.0.steps.6.action": `"add-node"`,
	}},
	// The new node N4 is still starting. The next capture had a plan that ended well.
	{"removable N3 gone-member-and-starting-node.tar.gz", 1, map[string]string{`nodes.0.steps.#(action=="no-known-repair")`: ""}},
	// N2 was removed and N4 is lost, so the open segments of logs 1-3 have one member left. Restarts did not help.
	{"check open-segments-with-one-member.tar.gz", 1, map[string]string{
		healthPath + `steps.#(action=="recreate-lost-node").args.nodes`: `["N4"]`, healthPath + "steps.2.action": `"recreate-lost-node"`,
		healthPath + `steps.#(action=="restart-nodes")`: "", healthPath + `steps.#(action=="no-known-repair")`: "",
	}},
	// The same with the sequencer lost: `logs reconfigure` failed with "cannot find the tail of the loglet".
	{"check open-segment-without-sequencer.tar.gz", 1, map[string]string{
		healthPath + "logs.unknown": "[2,3]", healthPath + "steps.2.action": `"recreate-lost-node"`,
	}},
	// N3 and N4 were removed. Partition 0 waits for the tail of its log, and partition 2 for lost records. Restarts did not help.
	{"check two-members-removed.tar.gz", 1, map[string]string{
		planActions: `["diagnose-partition-start","await-partitions-moved","no-known-repair","no-known-repair"]`,
	}},
	// The upgrade follows only if a new capture shows that the repair has worked.
	{"upgrade --to 1.8 upgrade-step-order.tar.gz", 1, map[string]string{`steps.#(do%"*rerun restate-lint upgrade*").action`: `"capture-again"`}},
	// N4 was erased from the nodes configuration. The capture shows that this document is current.
	{"removable unknown-node-in-full-capture.tar.gz", 1, map[string]string{`nodes.#(node=="N4").verdict`: `"already removed too early"`}},
	{"check unknown-node-in-full-capture.tar.gz", 1, map[string]string{planActions: `[` + theTrim + `,"no-known-repair"]`}},
	// All four logs are long, and the disks stay full after a trim until they are compacted.
	{"check four-long-chains.tar.gz", 0, map[string]string{
		healthPath + `later_steps.#(action=="trim-logs").args.logs`: `[0,1,2,3]`, healthPath + "later_steps.@reverse.0.action": `"compact-storage"`,
	}},
}

func planCapture(name string) string { return filepath.Join("testdata", "plan", name) }

func TestPlan_MatchesRunningClusters(t *testing.T) { runReportChecks(t, planChecks, planCapture) }

// commandsAt returns the commands of the steps at the gjson paths in the JSON report of a command.
func commandsAt(t *testing.T, args []string, paths ...string) (commands []string) {
	t.Helper()
	_, report, _ := runCLI(t, nil, slices.Insert(args, 1, "--format", "json")...)
	for _, path := range paths {
		for _, command := range gjson.Get(report, path+`.#(command!="")#.command`).Array() {
			commands = append(commands, command.Str)
		}
	}
	return commands
}

// N4 was removed too early, which blocks an upgrade.
func TestPlan_IsTheSameInAllCommands(t *testing.T) {
	capture := planCapture("upgrade-step-order.tar.gz")
	want := commandsAt(t, []string{"check", capture}, healthPath+"steps")
	if len(want) < 3 {
		t.Fatalf("the plan has the commands %q", want)
	}
	if got := commandsAt(t, []string{"removable", "N4", capture}, "nodes.0.steps"); !slices.Equal(got, want) {
		t.Errorf("removable has the commands %q, and check %q", got, want)
	}
	if got := commandsAt(t, []string{"upgrade", "--to", "1.8", capture}, "steps"); !slices.Equal(got, want) {
		t.Errorf("upgrade has the commands %q, and check %q", got, want)
	}
}
