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
	"restate-lint/analyze/sim"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/disks"
)

var (
	complaint = regexp.MustCompile(`"error": ?"(?:[^"\\]|\\.)*"`)
	missed    = regexp.MustCompile(`WARNING \(partial results\): N\d+:`)
)

// Another release may say in other words why a node did not answer. The cluster looks no better then, and no node is started or ended on that ground.
func TestAnUnknownReasonIsNoSignOfHealth(t *testing.T) {
	for _, s := range samples(t, "network") {
		known := remediation.Diagnose(s.read(t, false))
		changed := false
		c := remediation.Diagnose(networkSample(t, s.name, func(files fstest.MapFS) {
			files["capture.json"].Data = complaint.ReplaceAllFunc(files["capture.json"].Data, func(said []byte) []byte {
				changed = true
				return []byte(`"error":"` + strings.Join(append(missed.FindAllString(string(said), -1), ""), " it is late ") + `it is late"`)
			})
		}))
		if changed && known.Service != health.Working && c.Service == health.Working {
			t.Errorf("%s: %s\nand with unknown reasons: %s", s.name, known.Headline, c.Headline)
		}
		for _, step := range c.Steps {
			touches := step.Action == remediation.StartNodes || step.Action == remediation.StartAnyNode || step.Action == remediation.KillHungProcess
			if touches && slices.ContainsFunc(step.Args.Nodes, func(id cluster.NodeID) bool { return !known.IsUnresponsive(id) }) {
				t.Errorf("%s: with unknown reasons somebody is told: %s", s.name, step.Do)
			}
		}
	}
}

// N3 and N4 run behind a cut. That the capture gave up on them does not show that they took a connection.
func TestNodesThatWereWaitedForInVainMayRun(t *testing.T) {
	c := remediation.Diagnose(networkSample(t, "two-against-two-1-asked-n1", func(files fstest.MapFS) {
		files["capture.json"].Data = complaint.ReplaceAllFunc(files["capture.json"].Data, func(said []byte) []byte {
			if missed.Match(said) {
				return said
			}
			return []byte(`"error":"no answer within 5 seconds"`)
		})
	}))
	if !slices.Equal(c.PossiblyRunning, []cluster.NodeID{3, 4}) || c.Steps[0].Action != remediation.ProbeNodes {
		t.Errorf("%v may run: %s", c.PossiblyRunning, words(c))
	}
}

func TestANodeThatPassedOnMetadataRuns(t *testing.T) {
	const answer = `{"command":"restatectl --single-address http://n3/ metadata get --key nodes_config","at":"2026-12-23T04:00:00Z","through":"N3","exit":0,"seconds":0},`
	c := remediation.Diagnose(networkSample(t, "two-against-two-1-asked-n1", func(files fstest.MapFS) {
		files["capture.json"].Data = bytes.Replace(files["capture.json"].Data, []byte(`"asked":[`), []byte(`"asked":[`+answer), 1)
	}))
	if !slices.Equal(c.Unresponsive, []cluster.NodeID{4}) {
		t.Errorf("%v are silent: %s", c.Unresponsive, c.Headline)
	}
}

func TestAMetadataServerSaysItselfThatItIsOnStandby(t *testing.T) {
	const servers = `Metadata service
 NODE  STATUS   VERSION  LEADER  MEMBERS     APPLIED  COMMITTED  TERM  LOG-LENGTH  SNAP-INDEX  SNAP-SIZE
 N1    Member   v3       N1      [N1,N2,N3]  83       83         3     83          0           0 B
 N3    Standby  v0       -       []          0        0          0     0           0           0 B
`
	c := remediation.Diagnose(networkSample(t, "cut-one-node-1-whole", func(files fstest.MapFS) {
		files["restatectl/metadata-servers.txt"] = &fstest.MapFile{Data: []byte(servers)}
	}))
	if !slices.Equal(c.Impaired, []health.Impairment{{Node: 3, Fault: health.FaultMetadataStandby}}) || c.ToleratesNodeFailure() {
		t.Errorf("weak are %v: %s", c.Impaired, c.Headline)
	}
}

// Whoever cannot read that a server is on standby must not count its vote. The locale of the reader makes no column wider.
func TestAStandbyIsNotOverlooked(t *testing.T) {
	defer func(was bool) { runewidth.DefaultCondition.EastAsianWidth = was }(runewidth.DefaultCondition.EastAsianWidth)
	runewidth.DefaultCondition.EastAsianWidth = true
	const head = " NODE-ID  NAME  UPTIME  METADATA  ROLES\n N1:1     n1    24s     Member    admin\n N2:1     n2    24s     Member    admin\n"
	for row, known := range map[string]bool{" N3:1     узел  12s     Standby   admin\n": true, " N3:1     a long name  12s     Standby   admin\n": false} {
		c := remediation.Diagnose(networkSample(t, "cut-one-node-1-whole", func(files fstest.MapFS) {
			files["restatectl/status.txt"] = &fstest.MapFile{Data: []byte(head + row)}
			delete(files, "restatectl/metadata-servers.txt")
		}))
		if c.ToleratesNodeFailure() || c.IsImpaired(3) != known {
			t.Errorf("%s%s", row, c.Headline)
		}
	}
}

// N1 takes all others for dead, though it reaches them and they take it for alive. It may have stood still for a moment, and no partition is known to stop.
func TestANodeThatSeesNobodyAliveProvesNoOutage(t *testing.T) {
	c := remediation.Diagnose(networkSample(t, "one-way-and-dead", func(files fstest.MapFS) {
		seen := files["restatectl/seen-by-N1.json"]
		seen.Data = regexp.MustCompile(`("N[2-4]:\d+","state":)"alive"`).ReplaceAll(seen.Data, []byte(`$1"dead"`))
		state := files["restatectl/sql-partition_state.json"] // the last records do not show that all go on
		state.Data = bytes.ReplaceAll(state.Data, []byte("last_record_applied_at"), []byte("left_out"))
	}))
	if c.Service == health.Outage || c.ToleratesNodeFailure() {
		t.Errorf("%s: %s", c.Service, c.Headline)
	}
}

// The metadata store answered, though no two nodes reach each other for sure. Nodes that stop take their votes with them all the same.
func TestNodesThatStopDoNotVote(t *testing.T) {
	s := networkSample(t, "loss-everywhere", func(fstest.MapFS) {})
	if store := remediation.Diagnose(s, 1, 2).Metadata; store.State != health.Stopped || store.Alive != 1 {
		t.Errorf("with one node left, the metadata store is %+v", store)
	}
}

// N2 led three partitions whose leader election is frozen. Here it has just restarted, and says nothing of them yet. It will not lead them again.
func TestAFrozenPartitionLosesItsLeaderByARestart(t *testing.T) {
	const path = "testdata/gray/leadership-frozen.txtar"
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	back := strings.NewReplacer(
		`"current_generation":[2,2]`, `"current_generation":[2,9]`, `"gen_node_id":"N2:2","state":"dead"`, `"gen_node_id":"N2:9","state":"alive"`,
		`"replica_set":[1,3]`, `"replica_set":[1,2,3]`, `"replica_set":[3,1]`, `"replica_set":[1,2,3]`,
	).Replace(string(data))
	archive := txtar.Parse([]byte(back))
	archive.Files = slices.DeleteFunc(archive.Files, func(f txtar.File) bool { return f.Name == "capture.json" || f.Name == "restatectl/status.txt" })
	c := remediation.Diagnose(newSample(t, path, archive).read(t, false))
	if len(c.Unresponsive) > 0 || !slices.Equal(c.Partitions.Stopped, []cluster.PartitionID{1, 2, 3}) || c.Steps[0].Action != remediation.UnfreezeLeadership {
		t.Errorf("partitions %v stop: %s", c.Partitions.Stopped, words(c))
	}
}

// What restatectl said of N3 is not known, and nothing else explains it. On the real cluster, two partitions stopped without N2.
func TestAnUnknownFailureIsNoReserve(t *testing.T) {
	c := remediation.Diagnose(networkSample(t, "one-way-1-asked-n1", func(files fstest.MapFS) {
		files["capture.json"].Data = regexp.MustCompile(`"error":"(\\.|[^"])*"`).ReplaceAll(files["capture.json"].Data, []byte(`"error":"something new"`))
	}))
	if !c.IsImpaired(3) || c.ToleratesNodeFailure() || !c.IsCritical(2) {
		t.Errorf("weak are %v: %s", c.Impaired, c.Headline)
	}
}

// Whatever table is missing, a cluster that answers is not taken for copies of its disks, and no clock is years ahead.
func TestAMissingTableInventsNothing(t *testing.T) {
	for _, name := range []string{"clock-40s-ahead", "clock-set-back"} {
		for _, table := range []string{"nodes", "partition_state", "loglet_workers"} {
			s := networkSample(t, name, func(files fstest.MapFS) { delete(files, "restatectl/sql-"+table+".json") })
			s.Markers = []*disks.Marker{{}}
			c := remediation.Diagnose(s)
			if slices.ContainsFunc(c.Evidence().NodeStates, func(n sim.Node) bool { return n.Ahead > time.Hour }) ||
				slices.ContainsFunc(c.Steps, func(step remediation.Step) bool { return step.Action == remediation.CollectDataDirs }) {
				t.Errorf("%s without %s: %s", name, table, c.Headline)
			}
		}
	}
}

// A step that is about one node leaves out no other that the cluster needs, unless that one has to restart.
func TestStepsNameAllNodesThatMustKeepRunning(t *testing.T) {
	c := remediation.Diagnose(networkSample(t, "lossy-node-1-asked-n5", func(fstest.MapFS) {}))
	for _, node := range c.Evidence().NodeStates {
		if c.IsCritical(node.ID) != strings.Contains(c.Steps[0].Warning.String(), node.ID.String()) {
			t.Errorf("%v is needed: %v; and the danger is %q", node.ID, c.IsCritical(node.ID), c.Steps[0].Warning)
		}
	}
}

// With a single vote of three, no server may leave the store: whoever answered, nobody can count on a majority.
func TestNobodyLeavesAStoreWithMostServersOnStandby(t *testing.T) {
	const servers = `Metadata service
 NODE  STATUS   VERSION  LEADER  MEMBERS     APPLIED  COMMITTED  TERM  LOG-LENGTH  SNAP-INDEX  SNAP-SIZE
 N2    Standby  v0       -       []          0        0          0     0           0           0 B
 N3    Standby  v0       -       []          0        0          0     0           0           0 B
`
	c := remediation.Diagnose(networkSample(t, "cut-one-node-1-whole", func(files fstest.MapFS) {
		files["restatectl/metadata-servers.txt"] = &fstest.MapFile{Data: []byte(servers)}
	}))
	if len(c.Impaired) != 2 || slices.ContainsFunc(c.Steps, func(step remediation.Step) bool { return step.Action == remediation.RejoinMetadataStore }) {
		t.Errorf("%s %+v", c.Headline, c.Steps)
	}
}

// A log server that was emptied gets new records, and their segments are sealed sooner or later. The older ones are still gone.
func TestNewRecordsDoNotClearAnEmptiedLogServer(t *testing.T) {
	c := remediation.Diagnose(networkSample(t, "log-store-emptied", func(files fstest.MapFS) {
		table, row := files["restatectl/sql-loglet_workers.json"], regexp.MustCompile(`("gen_node_id":"N3:\d+","loglet_id":"0_1",[^}]*"local_tail":)1,`)
		if !row.Match(table.Data) {
			t.Fatal("N3 has no such row")
		}
		table.Data = row.ReplaceAll(table.Data, []byte("${1}161,"))
	}))
	if c.Data != health.UndecidedData || c.ToleratesNodeFailure() {
		t.Errorf("data is %s: %s", c.Data, c.Headline)
	}
}

func TestNodesWithoutTheRoleAdminAreNoWitnesses(t *testing.T) {
	for name, some := range map[string]bool{"cut-one-node-1-whole": false, "roles-worker-cut-from-log-servers": true} {
		if ids := remediation.Diagnose(networkSample(t, name, func(fstest.MapFS) {})).NonObservers(); (len(ids) > 0) != some {
			t.Errorf("%s: nobody tells of cuts between %v", name, ids)
		}
	}
}
