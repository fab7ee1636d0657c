package blackbox_test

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

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/repair/planner"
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
		t.Run(s.name, func(t *testing.T) {
			known := health.Assess(s.read(t, false))
			changed := false
			c := health.Assess(networkSample(t, s.name, func(files fstest.MapFS) {
				record := files["capture.json"]
				record.Data = errorFieldPattern.ReplaceAllFunc(record.Data, func(errorField []byte) []byte {
					changed = true
					warnings := partialResultPattern.FindAllString(string(errorField), -1)
					return []byte(`"error":"` + strings.Join(append(warnings, ""), " it is late ") + `it is late"`)
				})
			}))
			if changed && known.Service != health.ServiceAvailable && c.Service == health.ServiceAvailable {
				t.Errorf("unrecognized errors improve the service from %s to available:\nbefore: %s\nafter: %s",
					known.Service, facts.ConditionTexts(known), facts.ConditionTexts(c))
			}
			startOrKill := []actions.Kind{actions.StartNodes, actions.StartAnyNode, actions.KillHungProcess}
			for _, step := range planner.Steps(c) {
				for _, id := range step.Args.Nodes {
					if slices.Contains(startOrKill, step.Action) && !known.IsUnresponsive(id) {
						t.Errorf("%v is running, but a step starts or kills it: %s", id, step.Do)
					}
				}
			}
		})
	}
}

// N3 and N4 are running behind a network partition. A timeout of the capture script does not show
// that they accepted a connection.
func TestAssess_TimedOutNodesMayBeRunning(t *testing.T) {
	c := health.Assess(networkSample(t, "two-against-two-1-asked-n1", func(files fstest.MapFS) {
		record := files["capture.json"]
		record.Data = errorFieldPattern.ReplaceAllFunc(record.Data, func(errorField []byte) []byte {
			if partialResultPattern.Match(errorField) {
				return errorField
			}
			return []byte(`"error":"no answer within 5 seconds"`)
		})
	}))
	if got, want := c.PossiblyRunning, []cluster.NodeID{3, 4}; !slices.Equal(got, want) {
		t.Errorf("possibly running nodes are %v, want %v: %s", got, want, facts.ConditionTexts(c))
	}
	if got := firstStep(t, c).Action; got != actions.ProbeNodes {
		t.Errorf("the first step is %s, want %s", got, actions.ProbeNodes)
	}
}

func TestAssess_NodeThatServedMetadataIsRunning(t *testing.T) {
	const answer = `{"command":"restatectl --single-address http://n3/ metadata get --key nodes_config",` +
		`"at":"2026-12-23T04:00:00Z","through":"N3","exit":0,"seconds":0},`
	c := health.Assess(networkSample(t, "two-against-two-1-asked-n1", func(files fstest.MapFS) {
		files["capture.json"].Data = bytes.Replace(files["capture.json"].Data,
			[]byte(`"asked":[`), []byte(`"asked":[`+answer), 1)
	}))
	if !slices.Equal(c.Unresponsive, []cluster.NodeID{4}) {
		t.Errorf("%v are unresponsive, want only N4: %s", c.Unresponsive, facts.ConditionTexts(c))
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
	if len(c.Impaired) != 1 {
		t.Errorf("impaired nodes are %v, want only N3: %s", c.Impaired, facts.ConditionTexts(c))
	}
	if got, want := c.ImpairmentsOf(3), []health.Kind{health.FaultMetadataStandby}; !slices.Equal(got, want) {
		t.Errorf("ImpairmentsOf(N3) = %v, want %v", got, want)
	}
	if c.FaultTolerance == health.ToleratesAnyNode {
		t.Error("Assess claims that any node may fail, want no such claim")
	}
}

// A metadata server whose status cannot be parsed may be on standby, so its vote must not be
// counted. Column widths must not depend on the user's locale.
func TestAssess_UnparsableStandbyDoesNotVote(t *testing.T) {
	defer func(was bool) { runewidth.DefaultCondition.EastAsianWidth = was }(runewidth.DefaultCondition.EastAsianWidth)
	runewidth.DefaultCondition.EastAsianWidth = true
	const head = ` NODE-ID  NAME  UPTIME  METADATA  ROLES
 N1:1     n1    24s     Member    admin
 N2:1     n2    24s     Member    admin
`
	for name, test := range map[string]struct {
		row      string
		impaired bool
	}{
		"name of ambiguous width": {row: " N3:1     узел  12s     Standby   admin\n", impaired: true},
		"misaligned columns":      {row: " N3:1     a much longer name 12s Standby admin\n"},
	} {
		t.Run(name, func(t *testing.T) {
			c := health.Assess(networkSample(t, "cut-one-node-1-whole", func(files fstest.MapFS) {
				files["restatectl/status.txt"] = &fstest.MapFile{Data: []byte(head + test.row)}
				delete(files, "restatectl/metadata-servers.txt")
			}))
			if c.FaultTolerance == health.ToleratesAnyNode {
				t.Error("Assess claims that any node may fail, want no such claim")
			}
			if got := c.IsImpaired(3); got != test.impaired {
				t.Errorf("IsImpaired(N3) = %t, want %t: %s", got, test.impaired, facts.ConditionTexts(c))
			}
		})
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
	if c.Service == health.Outage {
		t.Errorf("Assess reports an outage, want none: %s", facts.ConditionTexts(c))
	}
	if c.FaultTolerance == health.ToleratesAnyNode {
		t.Error("Assess claims that any node may fail, want no such claim")
	}
}

// The metadata store responded, although no link between two nodes is known to work. Failed nodes
// must still be subtracted from its votes.
func TestAssess_FailedNodesDoNotVote(t *testing.T) {
	s := networkSample(t, "loss-everywhere", func(fstest.MapFS) {})
	store := health.Assess(s, 1, 2).Metadata
	if store.State != health.Unavailable {
		t.Errorf("without N1 and N2, the metadata store is %s, want unavailable", store.State)
	}
	if store.Alive != 1 {
		t.Errorf("without N1 and N2, %d members are alive, want 1", store.Alive)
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
	if len(c.Unresponsive) > 0 {
		t.Errorf("unresponsive nodes are %v, want none", c.Unresponsive)
	}
	if got, want := c.Partitions.Unavailable, []cluster.PartitionID{1, 2, 3}; !slices.Equal(got, want) {
		t.Errorf("unavailable partitions are %v, want %v: %s", got, want, facts.ConditionTexts(c))
	}
	if got := firstStep(t, c).Action; got != actions.UnfreezeLeadership {
		t.Errorf("the first step is %s, want %s", got, actions.UnfreezeLeadership)
	}
}

// The error for N3 is unrecognized, and nothing else explains the failure. On the real cluster, two
// partitions became unavailable without N2.
func TestAssess_UnexplainedFailureIsNotRedundant(t *testing.T) {
	c := health.Assess(networkSample(t, "one-way-1-asked-n1", func(files fstest.MapFS) {
		files["capture.json"].Data = regexp.MustCompile(`"error":"(\\.|[^"])*"`).ReplaceAll(files["capture.json"].Data,
			[]byte(`"error":"something new"`))
	}))
	if !c.IsImpaired(3) {
		t.Errorf("impaired nodes are %v, want N3 among them: %s", c.Impaired, facts.ConditionTexts(c))
	}
	if c.FaultTolerance == health.ToleratesAnyNode {
		t.Error("Assess claims that any node may fail, want no such claim")
	}
	if !c.IsCritical(2) {
		t.Errorf("critical nodes are %v, want N2 among them", c.CriticalNodes())
	}
}

// A missing SQL table must not make a live capture look like a set of data directories, or a clock
// look years ahead.
func TestAssess_MissingTableCausesNoFalseFaults(t *testing.T) {
	for _, name := range []string{"clock-40s-ahead", "clock-set-back"} {
		for _, table := range []string{"nodes", "partition_state", "loglet_workers"} {
			t.Run(name+" without "+table, func(t *testing.T) {
				s := networkSample(t, name, func(files fstest.MapFS) { delete(files, "restatectl/sql-"+table+".json") })
				s.Markers = []*disks.Marker{{}}
				c := health.Assess(s)
				for _, node := range c.Evidence().NodeStates {
					if node.ClockLead > time.Hour {
						t.Errorf("the clock of %v is %v ahead, want at most an hour", node.ID, node.ClockLead)
					}
				}
				if got := plannedActions(c); slices.Contains(got, actions.CollectDataDirs) {
					t.Errorf("the steps are %v, want no %s", got, actions.CollectDataDirs)
				}
			})
		}
	}
}

// The warning of a step about one node lists all critical nodes, except those that need a restart.
func TestSteps_WarningListsCriticalNodes(t *testing.T) {
	c := health.Assess(networkSample(t, "lossy-node-1-asked-n5", func(fstest.MapFS) {}))
	warning := firstStep(t, c).Warning.String()
	for _, node := range c.Evidence().NodeStates {
		if got, want := strings.Contains(warning, node.ID.String()), c.IsCritical(node.ID); got != want {
			t.Errorf("the warning %q lists %v: %t, want %t", warning, node.ID, got, want)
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
	if len(c.Impaired) != 2 {
		t.Errorf("impaired nodes are %v, want two: %s", c.Impaired, facts.ConditionTexts(c))
	}
	if got := plannedActions(c); slices.Contains(got, actions.RejoinMetadataStore) {
		t.Errorf("the steps are %v, want no %s", got, actions.RejoinMetadataStore)
	}
}

// A wiped log server receives new records, whose segments are eventually sealed. Its older records
// are still lost.
func TestAssess_NewRecordsDoNotHideWipedLogServer(t *testing.T) {
	c := health.Assess(networkSample(t, "log-store-emptied", func(files fstest.MapFS) {
		table := files["restatectl/sql-loglet_workers.json"]
		row := regexp.MustCompile(`("gen_node_id":"N3:\d+","loglet_id":"0_1",[^}]*"local_tail":)1,`)
		if !row.Match(table.Data) {
			t.Fatal("N3 has no row for an empty loglet 0_1")
		}
		table.Data = row.ReplaceAll(table.Data, []byte("${1}161,"))
	}))
	if c.Data != health.DataUnknown {
		t.Errorf("data is %s, want unknown: %s", c.Data, facts.ConditionTexts(c))
	}
	if c.FaultTolerance == health.ToleratesAnyNode {
		t.Error("Assess claims that any node may fail, want no such claim")
	}
}

func TestStatus_NonObservers(t *testing.T) {
	for name, some := range map[string]bool{"cut-one-node-1-whole": false, "roles-worker-cut-from-log-servers": true} {
		t.Run(name, func(t *testing.T) {
			got := health.Assess(networkSample(t, name, func(fstest.MapFS) {})).NonObservers()
			if (len(got) > 0) != some {
				t.Errorf("NonObservers() = %v, want some nodes: %t", got, some)
			}
		})
	}
}
