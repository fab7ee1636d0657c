package health_test

import (
	"bytes"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/mattn/go-runewidth"
	"golang.org/x/tools/txtar"

	"restate-lint/analyze/health"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/sim"
	"restate-lint/internal/testing/facts"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/disks"
)

var (
	errorFieldPattern    = regexp.MustCompile(`"error": ?"(?:[^"\\]|\\.)*"`)
	partialResultPattern = regexp.MustCompile(`WARNING \(partial results\): N\d+:`)
)

// Another release of Restate may word its connection errors differently. An unrecognized error must
// not make the cluster look healthy, or cause a running node to be started or killed.
func TestAssess_UnrecognizedErrorIsNotHealthy(t *testing.T) {
	for _, s := range loadSamples(t, "network") {
		known := health.Assess(s.read(t, false))
		changed := false
		c := health.Assess(networkSample(t, s.name, func(files fstest.MapFS) {
			files["capture.json"].Data = errorFieldPattern.ReplaceAllFunc(files["capture.json"].Data, func(errorField []byte) []byte {
				changed = true
				return []byte(`"error":"` +
					strings.Join(append(partialResultPattern.FindAllString(string(errorField), -1), ""), " it is late ") + `it is late"`)
			})
		}))
		if changed && known.Service != health.ServiceAvailable && c.Service == health.ServiceAvailable {
			t.Errorf("%s: %s\nand with unknown reasons: %s", s.name, facts.ConditionTexts(known), facts.ConditionTexts(c))
		}
		for _, step := range remediation.Steps(c) {
			touches := step.Action == actions.StartNodes || step.Action == actions.StartAnyNode ||
				step.Action == actions.KillHungProcess
			if touches && slices.ContainsFunc(step.Args.Nodes, func(id cluster.NodeID) bool { return !known.IsUnresponsive(id) }) {
				t.Errorf("%s: with unknown reasons a step is: %s", s.name, step.Do)
			}
		}
	}
}

// N3 and N4 are running behind a network partition. A timeout of the capture script does not show
// that they accepted a connection.
func TestAssess_TimedOutNodesMayBeRunning(t *testing.T) {
	c := health.Assess(networkSample(t, "two-against-two-1-asked-n1", func(files fstest.MapFS) {
		files["capture.json"].Data = errorFieldPattern.ReplaceAllFunc(files["capture.json"].Data, func(errorField []byte) []byte {
			if partialResultPattern.Match(errorField) {
				return errorField
			}
			return []byte(`"error":"no answer within 5 seconds"`)
		})
	}))
	if !slices.Equal(c.PossiblyRunning, []cluster.NodeID{3, 4}) || remediation.Steps(c)[0].Action != actions.ProbeNodes {
		t.Errorf("%v may run: %s", c.PossiblyRunning, renderDiagnosis(c))
	}
}

func TestAssess_NodeThatServedMetadataIsRunning(t *testing.T) {
	const answer = `{"command":"restatectl --single-address http://n3/ metadata get --key nodes_config","at":"2026-12-23T04:00:00Z","through":"N3","exit":0,"seconds":0},`
	c := health.Assess(networkSample(t, "two-against-two-1-asked-n1", func(files fstest.MapFS) {
		files["capture.json"].Data = bytes.Replace(files["capture.json"].Data, []byte(`"asked":[`), []byte(`"asked":[`+answer), 1)
	}))
	if !slices.Equal(c.Unresponsive, []cluster.NodeID{4}) {
		t.Errorf("%v are unresponsive: %s", c.Unresponsive, facts.ConditionTexts(c))
	}
}

func TestAssess_MetadataServerReportsStandby(t *testing.T) {
	const servers = `Metadata service
 NODE  STATUS   VERSION  LEADER  MEMBERS     APPLIED  COMMITTED  TERM  LOG-LENGTH  SNAP-INDEX  SNAP-SIZE
 N1    Member   v3       N1      [N1,N2,N3]  83       83         3     83          0           0 B
 N3    Standby  v0       -       []          0        0          0     0           0           0 B
`
	c := health.Assess(networkSample(t, "cut-one-node-1-whole", func(files fstest.MapFS) {
		files["servers.txt"] = &fstest.MapFile{Data: []byte(servers)}
	}))
	if len(c.Impaired) != 1 || !slices.Equal(c.ImpairmentsOf(3), []health.Kind{health.FaultMetadataStandby}) || c.FaultTolerance == health.ToleratesAnyNode {
		t.Errorf("impaired nodes are %v: %s", c.Impaired, facts.ConditionTexts(c))
	}
}

// A metadata server whose status cannot be parsed may be on standby, so its vote must not be
// counted. Column widths must not depend on the user's locale.
func TestAssess_UnparsableStandbyDoesNotVote(t *testing.T) {
	defer func(was bool) { runewidth.DefaultCondition.EastAsianWidth = was }(runewidth.DefaultCondition.EastAsianWidth)
	runewidth.DefaultCondition.EastAsianWidth = true
	const head = " NODE-ID  NAME  UPTIME  METADATA  ROLES\n N1:1     n1    24s     Member    admin\n N2:1     n2    24s     Member    admin\n"
	for row, known := range map[string]bool{
		" N3:1     узел  12s     Standby   admin\n":        true,
		" N3:1     a much longer name 12s Standby admin\n": false,
	} {
		c := health.Assess(networkSample(t, "cut-one-node-1-whole", func(files fstest.MapFS) {
			files["restatectl/status.txt"] = &fstest.MapFile{Data: []byte(head + row)}
			delete(files, "restatectl/metadata-servers.txt")
		}))
		if c.FaultTolerance == health.ToleratesAnyNode || c.IsImpaired(3) != known {
			t.Errorf("%s%s", row, facts.ConditionTexts(c))
		}
	}
}

// N1 considers all peers dead, although it can connect to them and they consider it alive. Its
// process may have paused briefly, so no partition is known to be unavailable.
func TestAssess_IsolatedViewProvesNoOutage(t *testing.T) {
	c := health.Assess(networkSample(t, "one-way-and-dead", func(files fstest.MapFS) {
		seen := files["restatectl/seen-by-N1.json"]
		seen.Data = regexp.MustCompile(`("N[2-4]:\d+","state":)"alive"`).ReplaceAll(seen.Data, []byte(`$1"dead"`))
		// remove the evidence that all partitions make progress
		state := files["restatectl/sql-partition_state.json"]
		state.Data = bytes.ReplaceAll(state.Data, []byte("last_record_applied_at"), []byte("left_out"))
	}))
	if c.Service == health.Outage || c.FaultTolerance == health.ToleratesAnyNode {
		t.Errorf("%s: %s", c.Service, facts.ConditionTexts(c))
	}
}

// The metadata store responded, although no link between two nodes is known to work. Failed nodes
// must still be subtracted from its votes.
func TestAssess_FailedNodesDoNotVote(t *testing.T) {
	s := networkSample(t, "loss-everywhere", func(fstest.MapFS) {})
	if store := health.Assess(s, 1, 2).Metadata; store.State != health.Unavailable || store.Alive != 1 {
		t.Errorf("with one node left, the metadata store is %+v", store)
	}
}

// N2 led three partitions whose leader election is frozen. In this test it has just restarted and
// does not report them yet. It will not become their leader again.
func TestAssess_FrozenPartitionLosesLeaderOnRestart(t *testing.T) {
	path := testpath.Captures("health/gray/leadership-frozen.txtar")
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	back := strings.NewReplacer(
		`"current_generation":[2,2]`, `"current_generation":[2,9]`, `"gen_node_id":"N2:2","state":"dead"`,
		`"gen_node_id":"N2:9","state":"alive"`,
		`"replica_set":[1,3]`, `"replica_set":[1,2,3]`, `"replica_set":[3,1]`, `"replica_set":[1,2,3]`,
	).Replace(string(data))
	archive := txtar.Parse([]byte(back))
	archive.Files = slices.DeleteFunc(archive.Files, func(f txtar.File) bool {
		return f.Name == "capture.json" || f.Name == "restatectl/status.txt"
	})
	c := health.Assess(newSample(t, path, archive).read(t, false))
	if len(c.Unresponsive) > 0 || !slices.Equal(c.Partitions.Unavailable, []cluster.PartitionID{1, 2, 3}) ||
		remediation.Steps(c)[0].Action != actions.UnfreezeLeadership {
		t.Errorf("partitions %v stop: %s", c.Partitions.Unavailable, renderDiagnosis(c))
	}
}

// The error for N3 is unrecognized, and nothing else explains the failure. On the real cluster, two
// partitions became unavailable without N2.
func TestAssess_UnexplainedFailureIsNotRedundant(t *testing.T) {
	c := health.Assess(networkSample(t, "one-way-1-asked-n1", func(files fstest.MapFS) {
		files["capture.json"].Data = regexp.MustCompile(`"error":"(\\.|[^"])*"`).ReplaceAll(files["capture.json"].Data,
			[]byte(`"error":"something new"`))
	}))
	if !c.IsImpaired(3) || c.FaultTolerance == health.ToleratesAnyNode || !c.IsCritical(2) {
		t.Errorf("impaired nodes are %v: %s", c.Impaired, facts.ConditionTexts(c))
	}
}

// A missing SQL table must not make a live capture look like a set of data directories, or a clock
// look years ahead.
func TestAssess_MissingTableCausesNoFalseFaults(t *testing.T) {
	for _, name := range []string{"clock-40s-ahead", "clock-set-back"} {
		for _, table := range []string{"nodes", "partition_state", "loglet_workers"} {
			s := networkSample(t, name, func(files fstest.MapFS) { delete(files, "restatectl/sql-"+table+".json") })
			s.Markers = []*disks.Marker{{}}
			c := health.Assess(s)
			if slices.ContainsFunc(c.Evidence().NodeStates, func(n sim.Node) bool { return n.ClockLead > time.Hour }) ||
				slices.ContainsFunc(remediation.Steps(c), func(step actions.Step) bool { return step.Action == actions.CollectDataDirs }) {
				t.Errorf("%s without %s: %s", name, table, facts.ConditionTexts(c))
			}
		}
	}
}

// The warning of a step about one node lists all critical nodes, except those that need a restart.
func TestSteps_WarningListsCriticalNodes(t *testing.T) {
	c := health.Assess(networkSample(t, "lossy-node-1-asked-n5", func(fstest.MapFS) {}))
	for _, node := range c.Evidence().NodeStates {
		if c.IsCritical(node.ID) != strings.Contains(remediation.Steps(c)[0].Warning.String(), node.ID.String()) {
			t.Errorf("%v is critical: %v, but the warning is %q", node.ID, c.IsCritical(node.ID), remediation.Steps(c)[0].Warning)
		}
	}
}

// With only one of three votes left, no member may be taken out of the metadata store, because
// there is no dependable quorum.
func TestSteps_NoRejoinWithMajorityOnStandby(t *testing.T) {
	const servers = `Metadata service
 NODE  STATUS   VERSION  LEADER  MEMBERS     APPLIED  COMMITTED  TERM  LOG-LENGTH  SNAP-INDEX  SNAP-SIZE
 N2    Standby  v0       -       []          0        0          0     0           0           0 B
 N3    Standby  v0       -       []          0        0          0     0           0           0 B
`
	c := health.Assess(networkSample(t, "cut-one-node-1-whole", func(files fstest.MapFS) {
		files["servers.txt"] = &fstest.MapFile{Data: []byte(servers)}
	}))
	if len(c.Impaired) != 2 || slices.ContainsFunc(remediation.Steps(c), func(step actions.Step) bool {
		return step.Action == actions.RejoinMetadataStore
	}) {
		t.Errorf("%s %+v", facts.ConditionTexts(c), remediation.Steps(c))
	}
}

// A wiped log server receives new records, whose segments are eventually sealed. Its older records
// are still lost.
func TestAssess_NewRecordsDoNotHideWipedLogServer(t *testing.T) {
	c := health.Assess(networkSample(t, "log-store-emptied", func(files fstest.MapFS) {
		table, row := files["restatectl/sql-loglet_workers.json"], regexp.MustCompile(`("gen_node_id":"N3:\d+","loglet_id":"0_1",[^}]*"local_tail":)1,`)
		if !row.Match(table.Data) {
			t.Fatal("N3 has no such row")
		}
		table.Data = row.ReplaceAll(table.Data, []byte("${1}161,"))
	}))
	if c.Data != health.DataUnknown || c.FaultTolerance == health.ToleratesAnyNode {
		t.Errorf("data is %s: %s", c.Data, facts.ConditionTexts(c))
	}
}

func TestStatus_NonObservers(t *testing.T) {
	for name, some := range map[string]bool{"cut-one-node-1-whole": false, "roles-worker-cut-from-log-servers": true} {
		if ids := health.Assess(networkSample(t, name, func(fstest.MapFS) {})).NonObservers(); (len(ids) > 0) != some {
			t.Errorf("%s: non-observers are %v", name, ids)
		}
	}
}
