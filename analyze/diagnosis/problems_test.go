package diagnosis_test

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/tools/txtar"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/facts"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// readEditedCapture loads the capture in the txtar archive at path after applying the edits.
func readEditedCapture(t *testing.T, path string, edits ...edit) *evidence.Capture {
	t.Helper()
	archive, err := txtar.ParseFile(path)
	if err != nil {
		t.Fatal(err)
	}
	text := txtar.Format(archive)
	for _, e := range edits {
		changed := regexp.MustCompile(e.old).ReplaceAll(text, []byte(e.new))
		if string(changed) == string(text) {
			t.Fatalf("the edit %s matches nothing", e.old)
		}
		text = changed
	}
	// an edit may have removed the last row
	archive = txtar.Parse(regexp.MustCompile(`,\s*\]`).ReplaceAll(text, []byte("]")))
	return testcapture.ReadArchive(t, filepath.Base(path), archive)
}

// significantCauses returns the rule id of the root cause of each problem that is more severe than
// a note.
func significantCauses(r *diagnosis.Result) (ids []string) {
	for _, problem := range r.Problems {
		if problem.Severity > lint.Note {
			ids = append(ids, problem.Rule())
		}
	}
	return ids
}

// An edit replaces every match of a regular expression.
type edit struct{ old, new string }

// injectedFaults are independent faults, each with the rule that must report its root cause.
var injectedFaults = []struct {
	rule  string
	edits []edit
}{
	{"node-dead", []edit{{`("N2:1","state":)"alive"`, `$1"dead"`}, {`(?m)^\{"partition_id":\d+,"plain_node_id":"N2".*\n`, ""}}},
	{"log-server-data-loss", []edit{
		{`("N3:1","state":)"alive"`, `$1"dead"`}, {`(?m)^\{"partition_id":\d+,"plain_node_id":"N3".*\n`, ""},
		{`("N3:1".*"storage_state":)"read-write"`, `$1"data-loss"`},
		{`(\[3,\{"Node":[^]]*\][^]]*"storage_state":)"read-write"`, `$1"data-loss"`},
	}},
	{"nodeset-removed-node", []edit{{`\[4,\{"Node":.*?"worker_state":"\w+"\}\}\}\]`, `[4,"Tombstone"]`}, {`,"n4":4`, ""},
		{`(?m)^\{.*"plain_node_id":"N4".*\n`, ""}}},
	{"replication-unsatisfiable", []edit{{`("replication_property":)"\{node: 2\}"`, `$1"{node: 7}"`}}},
	{"key-ranges-broken", []edit{{`"start":4611686018427387904`, `"start":4611686018427386904`}}},
	{"node-name-conflict", []edit{{`"n1":1`, `"n1":2`}}},
	{"version-skew", []edit{{`(\[1,\{"Node":[^}]*"binary_version":)"1.8.1"`, `$1"1.7.12"`}}},
	{"nodeset-unknown-node", []edit{{`\[3,4,2\]`, `[3,4,2,9]`}}},
	{"role-missing", []edit{{`"admin",`, ``}}},
}

func TestProblems_TwoInjectedFaultsAreTwoProblems(t *testing.T) {
	healthy := testpath.Captures("health/captures/faults-1.8.1-0-healthy.txtar")
	for i, one := range injectedFaults {
		for _, other := range injectedFaults[:i+1] {
			want := []string{one.rule}
			edits := one.edits
			if other.rule != one.rule {
				want, edits = append(want, other.rule), slices.Concat(one.edits, other.edits)
			}
			t.Run(strings.Join(want, " and "), func(t *testing.T) {
				result := invariant.Check(t, readEditedCapture(t, healthy, edits...), rules.All(), analyze.Options{})
				got := significantCauses(result)
				slices.Sort(want)
				slices.Sort(got)
				if !slices.Equal(got, want) {
					t.Errorf("the root causes are %q, want %q", got, want)
					for _, p := range result.Problems {
						for _, f := range p.Findings() {
							t.Log(p.Rule(), f.Severity, f.Fingerprint, f.Title, f.CausedBy)
						}
					}
				}
			})
		}
	}
}

// addDeadNode returns the edits that add a dead, unused node N5 to the healthy capture.
func addDeadNode(name, address string) []edit {
	return []edit{
		{`"nodes":\[\[3,`, `"nodes":[[5,{"Node":{"address":"` + address +
			`","binary_version":"1.8.1","current_generation":[5,1],"location":"",` +
			`"log_server_config":{"storage_state":"read-write"},"metadata_server_config":{"metadata_server_state":"standby"},"name":"` + name +
			`","roles":["worker","log-server"],"worker_config":{"worker_state":"active"}}}],[3,`},
		{`"n4":4\}`, `"n4":4,"` + name + `":5}`},
		{`(?m)^\{"plain_node_id":"N2"`,
			`{"plain_node_id":"N5","gen_node_id":"N5:1","state":"dead","nodes_configuration_version":15},` + "\n$0"},
	}
}

func TestProblems_InjectedFaultIsOneProblem(t *testing.T) {
	storage := func(state string) []edit {
		return []edit{{`(\[4,\{"Node":[^]]*\][^]]*"storage_state":)"read-write"`, `$1"` + state + `"`}}
	}
	follower := edit{`("partition_id":2,"plain_node_id":"N3".*)"effective_mode":"leader"`, `$1"effective_mode":"follower"`}
	dead := []edit{{`("N3:1","state":)"alive"`, `$1"dead"`}, {`(?m)^\{"partition_id":\d+,"plain_node_id":"N3".*\n`, ""}}
	for _, test := range []struct {
		name, want string
		service    health.Service
		edits      []edit
	}{
		{"no node leads a partition", "partition-not-working", health.Outage, []edit{follower}},
		{"no node may lead a partition", "policy-frozen", health.Outage,
			[]edit{follower, {`("partition_id":2\},"next":null)`, `$1,"leadership_policy":{"freeze":{"reason":"x"}}`}}},
		{"two nodes lead a partition", "partition-not-working", health.ServiceAvailable,
			[]edit{{`("partition_id":2,"plain_node_id":"N4".*"effective_mode":)"follower"`, `$1"leader"`}}},
		{"a leader stopped", "partition-not-working", health.Outage,
			[]edit{{`("partition_id":2,"plain_node_id":"N4".*"applied_log_lsn":)319`, `${1}900319`}}},
		{"a replica does not start", "replica-not-ready", health.ServiceAvailable,
			[]edit{{`("partition_id":2,"plain_node_id":"N4".*"replay_status":)"active"`, `$1"starting"`}}},
		{"a partition without replicas", "replica-not-ready", health.ServiceAvailable,
			[]edit{{`"replica_set":\[4,3\]`, `"replica_set":[]`}}},
		{"an unknown node in a nodeset", "nodeset-unknown-node", health.ServiceAvailable, []edit{{`\[3,4,2\]`, `[3,4,2,9]`}}},
		{"an unknown node in a replica set", "absent-node-referenced", health.ServiceAvailable,
			[]edit{{`"replica_set":\[4,3\]`, `"replica_set":[4,9]`}}},
		{"a node advertises a loopback address", "advertised-address-unreachable", health.Degraded,
			append(dead, edit{`http://127.0.0.1:302([124])0/`, `http://10.0.0.$1:5122/`})},
		{"a container registered again", "duplicate-address", health.Degraded, addDeadNode("3f2a9c01b7de", "http://127.0.0.1:30210/")},
		{"a log server leaves", "drain-incomplete", health.ServiceAvailable, storage("read-only")},
		{"a log server is gone", "log-server-data-loss", health.ServiceAvailable, storage("gone")},
		{"a log server was disabled", "nodeset-removed-node", health.ServiceAvailable, storage("disabled")},
		{"a log was deleted", "partition-without-log", health.ServiceUnknown,
			[]edit{{`,\[2,\{"chain":\[\[1,[^]]*nodeset\\":\[3,4,2\]\}"\}\]\]\}\]`, ``}}},
		{"no node is an admin", "role-missing", health.ServiceAvailable, []edit{{`"admin",`, ``}}},
		{"two nodes have one name", "node-name-conflict", health.ServiceAvailable, []edit{{`"name":"n3"`, `"name":"n2"`}}},
	} {
		t.Run(test.name, func(t *testing.T) {
			capture := readEditedCapture(t, testpath.Captures("health/captures/faults-1.8.1-0-healthy.txtar"), test.edits...)
			result := invariant.Check(t, capture, rules.All(), analyze.Options{})
			if got := significantCauses(result); !slices.Equal(got, []string{test.want}) {
				t.Errorf("the root causes are %q, want only %q", got, test.want)
			}
			if got := result.Health.Service; got != test.service {
				t.Errorf("the service is %s, want %s: %s", got, test.service, facts.ConditionTexts(result.Health))
			}
		})
	}
}

// Partitions 0 and 1 are frozen on N1 and go down with it. Restarting N1 or unfreezing would each
// help, but the report must show one problem.
func TestProblems_DeadNodeExplainsFrozenPartition(t *testing.T) {
	snapshot := readEditedCapture(t, testpath.Captures("health/trials/frozen.txtar"),
		edit{`("N1:\d","state":)"alive"`, `$1"dead"`},
		edit{`\{"partition_id":\d+,"plain_node_id":"N1"[^}]*\},?`, ""},
		edit{`\{"plain_node_id":"N1"[^}]*"loglet_id"[^}]*\},?`, ""})
	problem := invariant.Check(t, snapshot, rules.All(), analyze.Options{}).Problems[0]
	if got := problem.Rule(); got != "node-dead" {
		t.Errorf("the first problem has the root cause %s, want node-dead", got)
	}
	if problem.Severity != lint.Error {
		t.Errorf("the first problem has the severity %v, want error", problem.Severity)
	}
	if got := len(problem.Causes); got != 1 {
		t.Errorf("the first problem has %d causes, want 1", got)
	}
	var effects []string
	for _, f := range problem.Findings()[1:] {
		effects = append(append(effects, f.Fingerprint), f.Affected.Lines()...)
	}
	want := []string{
		"partition-not-working@partitions", "error: partitions 0-1",
		"policy-frozen@part/placement-freeze", "error: partitions 0-1",
		"replication-drift@document/partition_table/part/frozen",
	}
	if diff := cmp.Diff(want, effects); diff != "" {
		t.Errorf("effects of the first problem mismatch (-want +got):\n%s", diff)
	}
}

// wantCausesByCapture lists the expected root causes, apart from notes, in the captures of real
// clusters with injected faults. Healthy captures have no entry.
var wantCausesByCapture = map[string]string{
	"faults-1.8.1-1-n2-killed":                           "node-dead",
	"faults-1.8.1-9-n3-n5-dead":                          "node-dead",
	"faults-1.8.1-10-log-store-wiped":                    "log-server-data-loss",
	"faults-1.8.1-16-trimmed-beyond-snapshot":            "trim-gap",
	"faults-1.8.1-20-rollback-outage":                    "schema-unreadable",
	"new-cluster-old-snapshots-1.8.1":                    "partition-not-working",
	"faults-1.8.1-4-n4-removed-too-early":                "nodeset-removed-node",
	"impossible-replication-1.7.12-1-after-config-set":   "replication-unsatisfiable",
	"patched-faults-1.7.12-05-bifrost-log3-missing":      "partition-not-working",
	"removed-node-1.7.12-4-tombstone":                    "nodeset-removed-node",
	"sealed-chain-1.7.12-1-sealed-at-once":               "log-not-writable",
	"snapshots-trim-1.7.12-3-trimmed-beyond-snapshot":    "trim-gap",
	"storage-dataloss-1.7.12-3-data-loss-state":          "log-server-data-loss",
	"upgrade-3node-1.7.12-to-1.8.1-2-mixed-1.7.12-1.8.1": "version-skew",
	"zone-aware-1.7.12-4-impossible-replication":         "replication-unsatisfiable",
	"patched-faults-1.7.12-02-partition_table-overlap":   "key-ranges-broken",
	"patched-faults-1.7.12-10-bifrost-params-not-json":   "metadata-corrupt",
	"patched-faults-1.7.12/12-pp_epoch-unknown-leader":   "absent-node-referenced",
	"patched-faults-1.7.12/14-nodes_config-name_lookup":  "node-name-conflict",
	"removed-node-1.7.12/2-gone":                         "log-server-data-loss",
	"removed-node-1.7.12/3-disabled":                     "nodeset-removed-node",
	"sealed-chain-1.7.12/5-not-enough-workers":           "drain-incomplete",
	"unknown-node-1.7.12/a-sealed-segment":               "nodeset-unknown-node",
	"unknown-node-1.7.12/b-tail-segment":                 "nodeset-unknown-node",
	"placement-policies-1.7.12/1-policies":               "policy-frozen",
	"zone-aware-1.7.12/1-reconfigured":                   "replication-drift",
}

func TestProblems_RealCapturesHaveExpectedCause(t *testing.T) {
	all := testcapture.ReadAll(t)
	for name, s := range all {
		t.Run(name, func(t *testing.T) {
			result := invariant.Check(t, s, rules.All(), analyze.Options{})
			if got := strings.Join(significantCauses(result), ", "); got != wantCausesByCapture[name] {
				t.Errorf("the root causes are %q, want %q", got, wantCausesByCapture[name])
			}
		})
	}
	for name := range wantCausesByCapture {
		if all[name] == nil {
			t.Errorf("there is no capture %s", name)
		}
	}
}

func TestCheck_LinksCauseOnlyToEffectsInSameLogOrDocument(t *testing.T) {
	s := testcapture.ReadFile(t, testpath.Captures("health/network/cut-one-node-1-whole.txtar"))
	about := func(subject lint.Subject) func(*lint.Pass) {
		return func(pass *lint.Pass) { pass.Report(lint.Finding{Subject: subject, Title: "Broken"}) }
	}
	log := func(id cluster.LogID) func(*lint.Pass) { return about(lint.Subject{Log: &id}) }
	document := func(kind documents.Kind) func(*lint.Pass) { return about(lint.DocumentSubject(kind, "")) }
	node := about(lint.Subject{Node: new(cluster.NodeID(1))})
	segmentsOfLogs0And1 := func(pass *lint.Pass) {
		pass.Report(lint.Finding{Title: "Broken", Affected: lint.NewSet(lint.SegmentUnit, lint.Range{Log: 0}, lint.Range{Log: 1})})
	}
	for name, test := range map[string]struct {
		link          lint.Link
		cause, effect func(*lint.Pass)
		want          bool
	}{
		"segments and their log":       {lint.SameLog, segmentsOfLogs0And1, log(1), true},
		"segments and another log":     {lint.SameLog, segmentsOfLogs0And1, log(2), false},
		"segments and their document":  {lint.SameDocument, segmentsOfLogs0And1, document(documents.BifrostConfig), true},
		"node and nodes configuration": {lint.SameDocument, node, document(documents.NodesConfig), true},
		"node and partition table":     {lint.SameDocument, node, document(documents.PartitionTable), false},
		"cluster and any document":     {lint.SameDocument, about(lint.Subject{}), document(documents.NodesConfig), false},
	} {
		t.Run(name, func(t *testing.T) {
			explains := []lint.Explanation{lint.Explain(test.link, "effect")}
			r := diagnosis.Check(s, []*lint.Rule{
				{ID: "cause", Severity: lint.Error, Run: test.cause, Explains: explains},
				{ID: "effect", Severity: lint.Error, Run: test.effect},
			}, analyze.Options{})
			if causes := r.Findings[1].CausedBy; (len(causes) > 0) != test.want {
				t.Errorf("the effect has the causes %q, want a cause: %t", causes, test.want)
			}
		})
	}
}
