package whatif_test

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/page"
	"restate-lint/internal/gates/whatif"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/smallcluster"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

func TestWhatIf_ResolvesSelectors(t *testing.T) {
	for _, example := range []struct {
		name, words, want string
	}{
		{"repeated ids", "N3 N1 N3", "N1 N3"},
		{"number", "2", "N2"},
		{"zone", "zone:eu.a", "N1 N2"},
		{"region", "region:eu", "N1 N2 N3"},
		{"zone and id", "zone:eu.b N1", "N1 N3"},
		{"id that only a nodeset references", "N7", "N7"},
		{"unknown ids", "N8 N9", `error: N8 and N9: not in the nodes configuration or in any nodeset; ` +
			`known nodes: n1 (N1), n2 (N2) and n3 (N3)`},
		{"unknown zone", "zone:a", "error: zone:a: no node is in that zone; known zones: eu.a and eu.b"},
		{"unknown region", "region:us", "error: region:us: no node is in that region; known regions: eu"},
		{"names", "n3 n1", "N1 N3"},
		{"unknown names", "n9 Nx",
			`error: "n9" is not a node name or a selector such as N3, zone:eu.a, region:eu or @FILE; ` +
				`"Nx" is not a node name or a selector such as N3, zone:eu.a, region:eu or @FILE; ` +
				`known nodes: n1 (N1), n2 (N2) and n3 (N3)`},
	} {
		t.Run(example.name, func(t *testing.T) {
			w, err := whatif.NewWhatIf("", smallcluster.New().Capture(t), rules.All(), strings.Fields(example.words))
			got := ""
			if err != nil {
				got = "error: " + err.Error()
			} else {
				got = strings.Join(nodeSelectors(w.AssumedDown), " ")
			}
			if got != example.want {
				t.Errorf("NewWhatIf(%q) selects %q, want %q", example.words, got, example.want)
			}
		})
	}
}

func TestWhatIf_ReportsMissingEvidence(t *testing.T) {
	for name, test := range map[string]struct {
		without       string
		wantErr       error
		wantUndecided bool
	}{
		"complete":           {},
		"no nodes":           {without: "nodes_config.json", wantErr: diagnosis.ErrNoNodes},
		"no logs":            {without: "bifrost_config.json", wantUndecided: true},
		"no partition table": {without: "partition_table.json", wantUndecided: true},
	} {
		t.Run(name, func(t *testing.T) {
			files := smallcluster.New().Files()
			delete(files, test.without)
			w, err := whatif.NewWhatIf("", readFiles(t, files), rules.All(), []string{"N1"})
			if !errors.Is(err, test.wantErr) {
				t.Fatalf("NewWhatIf(N1) error = %v, want %v", err, test.wantErr)
			}
			if err != nil {
				return
			}
			if got := whatif.HasUndecidedParts(w.After); got != test.wantUndecided {
				t.Errorf("HasUndecidedParts() = %t, want %t", got, test.wantUndecided)
			}
		})
	}
}

// Read-only log servers accept writes since Restate 1.4.3.
func TestWhatIf_ReadOnlyWritabilityDependsOnRelease(t *testing.T) {
	for release, want := range map[string]bool{"1.7.12": true, "1.4.3": true, "1.4.2": false} {
		m := smallcluster.New()
		m.Logs[0][0].Nodeset = []uint32{1, 2}
		m.Nodes[1].Storage = "read-only"
		m.Nodes[2].Storage = "read-only" // otherwise the log would move to N3
		files := m.Files()
		config := strings.ReplaceAll(string(files["nodes_config.json"].Data), "1.7.12", release)
		files["nodes_config.json"].Data = []byte(config)
		s, err := load.ReadFS("made up", files, "nodes_config.json", "bifrost_config.json")
		if err != nil {
			t.Fatal(err)
		}
		w, err := whatif.NewWhatIf("", s, rules.All(), []string{"N3"})
		if err != nil {
			t.Fatal(err)
		}
		if got := len(w.After.Logs.Unavailable) == 0; got != want {
			t.Errorf("Restate %s: writable %v, want %v", release, got, want)
		}
	}
}

// If leadership is frozen, only the last leader can lead the partition.
func TestWhatIf_FrozenPartitionNeedsLastLeader(t *testing.T) {
	m := smallcluster.New()
	m.Logs[0][0].Nodeset = []uint32{1, 2, 3}
	m.FrozenPartitions = []int{0} // the last leader is the first replica, N1
	for word, want := range map[string]bool{"N1": false, "N2": true} {
		w, err := whatif.NewWhatIf("", m.Capture(t), rules.All(), []string{word})
		if err != nil {
			t.Fatal(err)
		}
		if got := len(w.After.Partitions.Unavailable) == 0; got != want {
			t.Errorf("without %s: works %v, want %v", word, got, want)
		}
	}
}

func TestReplication_SmallCluster(t *testing.T) {
	type failures = whatif.ToleratedFailures
	for name, example := range map[string]struct {
		replication, without string
		possible             bool // for both logs and partitions
		size                 int
		missing              string
		survives             failures
	}{
		"one copy":     {replication: "1", possible: true, size: 2, survives: failures{Writes: 1}},
		"two copies":   {replication: "2", possible: true, size: 3, survives: failures{Writes: 1, Sealing: 1}},
		"three copies": {replication: "3", possible: true, size: 3, survives: failures{Sealing: 2}},
		"two zones":    {replication: "{zone: 2}", possible: true, size: 3, survives: failures{Sealing: 1}},

		"four copies":             {replication: "4", missing: "3 of 4 nodes"},
		"three copies, node down": {replication: "3", without: "N2", missing: "2 of 3 nodes"},
		"two zones, zone down":    {replication: "{zone: 2}", without: "N3", missing: "1 of 2 zones"},
		"three zones":             {replication: "{zone: 3}", missing: "2 of 3 zones"},
		"two regions":             {replication: "{region: 2}", missing: "1 of 2 regions"},
	} {
		t.Run(name, func(t *testing.T) {
			replication, err := cluster.ParseReplication(example.replication)
			if err != nil {
				t.Fatal(err)
			}
			down := strings.Fields(example.without)
			answer, err := whatif.NewReplicationReport("", smallcluster.New().Capture(t), invariant.IdleRules(), replication, down)
			if err != nil {
				t.Fatal(err)
			}
			logs := answer.Logs
			if logs.Possible != example.possible {
				t.Errorf("Logs.Possible = %t, want %t", logs.Possible, example.possible)
			}
			if got := answer.Partitions.Possible; got != example.possible {
				t.Errorf("Partitions.Possible = %t, want %t", got, example.possible)
			}
			if logs.Size != example.size {
				t.Errorf("the nodeset size is %d, want %d", logs.Size, example.size)
			}
			if len(logs.ExampleNodeset) != example.size {
				t.Errorf("the example nodeset is %v, want %d members", logs.ExampleNodeset, example.size)
			}
			if got := strings.Join(logs.Shortfalls, ", "); got != example.missing {
				t.Errorf("the shortfalls are %q, want %q", got, example.missing)
			}
			if logs.Possible && logs.Tolerance.Nodes != example.survives {
				t.Errorf("the tolerated node failures are %+v, want %+v", logs.Tolerance.Nodes, example.survives)
			}
		})
	}
}

// The computed fault tolerance of the example nodeset must match an exhaustive search with the
// nodeset checker.
func TestReplication_ToleranceAgreesWithBruteForce(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		m := smallcluster.New()
		m.Nodes = nil
		for id := range uint32(rapid.IntRange(1, 8).Draw(t, "nodes")) {
			m.Nodes = append(m.Nodes, smallcluster.Node{
				ID: id + 1, Storage: "read-write", Worker: "active", Roles: []string{"worker", "log-server"},
				Location: rapid.SampledFrom([]string{"r.a", "r.b", "s.a", "s.c"}).Draw(t, "location"),
			})
		}
		r := cluster.Replication{Node: uint8(rapid.IntRange(1, 4).Draw(t, "copies"))}
		if rapid.Bool().Draw(t, "zones") {
			r.Zone = uint8(rapid.IntRange(1, int(r.Node)).Draw(t, "zone"))
		}
		if rapid.Bool().Draw(t, "regions") {
			r.Region = uint8(rapid.IntRange(1, int(max(1, min(r.Node, r.Zone)))).Draw(t, "region"))
		}
		s := m.Capture(t)
		answer, err := whatif.NewReplicationReport("", s, invariant.IdleRules(), r, nil)
		if err != nil {
			t.Fatal(err)
		}
		if !answer.Logs.Possible {
			return
		}
		ids := answer.Logs.ExampleNodeset
		var members []cluster.Member
		for _, id := range ids {
			members = append(members, s.Nodes.Member(id))
		}
		checker := cluster.NewChecker(members, r)
		writes, seals := len(ids), len(ids)
		for _, set := range subsets(ids) {
			left := func(m cluster.Member) bool { return !slices.Contains(set, m.Node) }
			if !checker.WriteQuorum(left) {
				writes = min(writes, len(set)-1)
			}
			if !checker.FMajority(left).Passed() {
				seals = min(seals, len(set)-1)
			}
		}
		// If both zones and regions are constrained, Restate may select a nodeset without a write
		// quorum, which it then rejects.
		if writes < 0 {
			return
		}
		want := whatif.ToleratedFailures{Writes: writes, Sealing: seals}
		if got := answer.Logs.Tolerance.Nodes; got != want {
			t.Errorf("with %v on %v, the tolerated node failures are %+v, want %+v", r, ids, got, want)
		}
	})
}

// Steps for the captured cluster turn a yes into a no only if they forbid the restart.
func TestWhatIf_AdviceFollowsDecision(t *testing.T) {
	operations := testcapture.Extract(t, testpath.Captures("maintenance/captures.tar.zst"), "new-name")
	drained := testcapture.FindAll(t, filepath.Join(operations, "new-name/3-old-node-drained"))[0]
	for name, c := range map[string]struct {
		capture  *evidence.Capture
		node     cluster.NodeID
		answer   health.Answer
		obstacle health.Obstacle
		advice   string
	}{
		"old node drained": {capture: drained, node: 1, answer: health.Yes, advice: "YES: you may stop restate-0 (N1)."},
		"external store": {
			capture: healthCapture(t, "network/etcd-cut-off-from-n1"), node: 2, answer: health.Yes,
			advice: "\nNot checked: whether the other nodes can reach the external metadata store.",
		},
		"snapshots unknown": {
			capture: healthCapture(t, "gray/gap-and-restart-2-all-restarted"), node: 1, answer: health.Yes,
			advice: "\nNot checked: the snapshots of partitions 1 and 3.",
		},
		"node renamed": {
			capture: healthCapture(t, "network/renamed"), node: 1,
			answer: health.No, obstacle: health.PredictedOutage, advice: "For the remediation",
		},
		"network partition": {
			capture: healthCapture(t, "network/two-against-three-three-copies"), node: 1,
			answer: health.No, obstacle: health.RestartForbidden, advice: "For the remediation",
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := whatIf(t, c.capture, c.node)
			if w.Answer != c.answer {
				t.Errorf("the answer for %v is %s, want %s", c.node, w.Answer, c.answer)
			}
			if w.Obstacle != c.obstacle {
				t.Errorf("the obstacle for %v is %q, want %q", c.node, w.Obstacle, c.obstacle)
			}
			if text := (page.Options{}).Render(whatif.Printable(w)); !strings.Contains(text, c.advice) {
				t.Errorf("the report lacks %q:\n%s", c.advice, text)
			}
		})
	}
}

// With one node in each zone, a nodeset for five zones survives the loss of four zones. Above 12
// zones, at most three failures are tried.
func TestReplication_LimitsZoneFailuresTriedAboveTwelveZones(t *testing.T) {
	for zones, want := range map[int]int{12: 4, 13: 3} {
		t.Run(fmt.Sprintf("%d zones", zones), func(t *testing.T) {
			m := smallcluster.New()
			template := m.Nodes[0]
			m.Nodes = nil
			for i := range zones {
				template.ID, template.Location = uint32(i+1), "eu."+string(rune('a'+i))
				m.Nodes = append(m.Nodes, template)
			}
			report, err := whatif.NewReplicationReport("", m.Capture(t), invariant.IdleRules(), cluster.Replication{Zone: 5}, nil)
			if err != nil {
				t.Fatal(err)
			}
			if report.Logs.Size != zones {
				t.Errorf("the nodeset size is %d, want %d", report.Logs.Size, zones)
			}
			if got := report.Logs.Tolerance.Zones.Sealing; got != want {
				t.Errorf("the nodeset can be sealed without %d zones, want %d", got, want)
			}
		})
	}
}

func TestNewReplicationReport_RejectsUnknownNode(t *testing.T) {
	_, err := whatif.NewReplicationReport("", smallcluster.New().Capture(t), invariant.IdleRules(), cluster.Replication{Node: 2}, []string{"N99"})
	if err == nil {
		t.Error("NewReplicationReport(N99) succeeded, want an error")
	}
}
