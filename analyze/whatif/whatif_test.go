package whatif_test

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/page"
	"restate-lint/analyze/whatif"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// smallCluster returns a cluster of three nodes in two zones, with one log and one partition.
func smallCluster() *syntheticCluster {
	m := &syntheticCluster{logReplication: "{node: 2}", partitionReplication: "{node: 2}"}
	for id, location := range []string{"eu.a", "eu.a", "eu.b"} {
		m.nodes = append(m.nodes, syntheticNode{
			id:       uint32(id + 1),
			storage:  "read-write",
			worker:   "active",
			metadata: "member",
			location: location,
			roles:    []string{"worker", "log-server", "metadata-server"},
		})
	}
	m.logs = [][]syntheticSegment{{{cluster.Replication{Node: 2}, []uint32{1, 2, 3, 7}}}}
	m.replicas = [][]uint32{{1, 2}}
	return m
}

func TestWhatIf_ResolvesSelectors(t *testing.T) {
	for _, example := range []struct {
		words, want string
	}{
		{"N3 N1 N3", "N1 N3"},
		{"2", "N2"},
		{"zone:eu.a", "N1 N2"},
		{"region:eu", "N1 N2 N3"},
		{"zone:eu.b N1", "N1 N3"},
		{"N7", "N7"}, // not registered, but referenced by a nodeset
		{"N8 N9", `error: N8 and N9: not in the nodes configuration or in any nodeset; known nodes: n1 (N1), n2 (N2) and n3 (N3)`},
		{"zone:a", "error: zone:a: no node is in that zone; known zones: eu.a and eu.b"},
		{"region:us", "error: region:us: no node is in that region; known regions: eu"},
		{"n3 n1", "N1 N3"},
		{"n9 Nx", `error: "n9" is not a node name or a selector such as N3, zone:eu.a, region:eu or @FILE; "Nx" is not a node name or a selector such as N3, zone:eu.a, region:eu or @FILE; known nodes: n1 (N1), n2 (N2) and n3 (N3)`},
	} {
		w, err := whatif.NewWhatIf("", smallCluster().snapshot(t), rules.All(), strings.Fields(example.words))
		got := ""
		if err != nil {
			got = "error: " + err.Error()
		} else {
			got = strings.Join(nodeSelectors(w.AssumedDown), " ")
		}
		if got != example.want {
			t.Errorf("%q: got %s\nwant %s", example.words, got, example.want)
		}
	}
}

func TestWhatIf_ReportsMissingEvidence(t *testing.T) {
	without := func(t *testing.T, documents ...string) (*whatif.WhatIf, error) {
		t.Helper()
		files := smallCluster().files()
		for _, name := range documents {
			delete(files, name)
		}
		var names []string
		for name := range files {
			names = append(names, name)
		}
		s, err := load.ReadFS("made up", files, names...)
		if err != nil {
			t.Fatal(err)
		}
		return whatif.NewWhatIf("", s, rules.All(), []string{"N1"})
	}
	if _, err := without(t, "nodes_config.json"); !errors.Is(err, diagnosis.ErrNoNodes) {
		t.Errorf("without nodes: %v", err)
	}
	if w, err := without(t); err != nil || whatif.HasUndecidedParts(w.After) {
		t.Errorf("complete: %v, %+v", err, w)
	}
	for _, name := range []string{"bifrost_config.json", "partition_table.json"} {
		if w, err := without(t, name); err != nil || !whatif.HasUndecidedParts(w.After) {
			t.Errorf("without %s: %v, %+v", name, err, w)
		}
	}
}

// Read-only log servers accept writes since Restate 1.4.3.
func TestWhatIf_ReadOnlyWritabilityDependsOnRelease(t *testing.T) {
	for release, want := range map[string]bool{"1.7.12": true, "1.4.3": true, "1.4.2": false} {
		m := smallCluster()
		m.logs[0][0].nodeset = []uint32{1, 2}
		m.nodes[1].storage = "read-only"
		m.nodes[2].storage = "read-only" // otherwise the log would move to N3
		files := m.files()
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
	m := smallCluster()
	m.logs[0][0].nodeset = []uint32{1, 2, 3}
	m.frozenPartitions = []int{0} // the last leader is the first replica, N1
	for word, want := range map[string]bool{"N1": false, "N2": true} {
		w, err := whatif.NewWhatIf("", m.snapshot(t), rules.All(), []string{word})
		if err != nil {
			t.Fatal(err)
		}
		if got := len(w.After.Partitions.Unavailable) == 0; got != want {
			t.Errorf("without %s: works %v, want %v", word, got, want)
		}
	}
}

func TestReplication_SmallCluster(t *testing.T) {
	for _, example := range []struct {
		replication, without string
		logs, partitions     bool
		size                 int
		missing              string
		survives             whatif.ToleranceByScope
	}{
		{
			replication: "1",
			logs:        true,
			partitions:  true,
			size:        2,
			survives:    whatif.ToleranceByScope{Nodes: whatif.ToleratedFailures{Writes: 1}},
		},
		{
			replication: "2",
			logs:        true,
			partitions:  true,
			size:        3,
			survives:    whatif.ToleranceByScope{Nodes: whatif.ToleratedFailures{Writes: 1, Sealing: 1}},
		},
		{
			replication: "3",
			logs:        true,
			partitions:  true,
			size:        3,
			survives:    whatif.ToleranceByScope{Nodes: whatif.ToleratedFailures{Sealing: 2}},
		},
		{replication: "4", missing: "3 of 4 nodes"},
		{replication: "3", without: "N2", missing: "2 of 3 nodes"},
		{
			replication: "{zone: 2}",
			logs:        true,
			partitions:  true,
			size:        3,
			survives:    whatif.ToleranceByScope{Nodes: whatif.ToleratedFailures{Writes: 0, Sealing: 1}},
		},
		{replication: "{zone: 2}", without: "N3", missing: "1 of 2 zones"},
		{replication: "{zone: 3}", missing: "2 of 3 zones"},
		{replication: "{region: 2}", missing: "1 of 2 regions"},
	} {
		replication, err := cluster.ParseReplication(example.replication)
		if err != nil {
			t.Fatal(err)
		}
		answer, err := whatif.NewReplicationReport("", smallCluster().snapshot(t), replication, strings.Fields(example.without))
		if err != nil {
			t.Fatal(err)
		}
		logs := answer.Logs
		if logs.Possible != example.logs || answer.Partitions.Possible != example.partitions || logs.Size != example.size ||
			strings.Join(logs.Shortfalls, ", ") != example.missing ||
			logs.Possible && logs.Tolerance.Nodes != example.survives.Nodes || len(logs.ExampleNodeset) != logs.Size {
			t.Errorf("%+v:\n got %+v\n and %+v", example, logs, answer.Partitions)
		}
	}
}

// The computed fault tolerance of the example nodeset must match an exhaustive search with the
// nodeset checker.
func TestReplication_ToleranceAgreesWithBruteForce(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		m := smallCluster()
		m.nodes = nil
		for id := range uint32(rapid.IntRange(1, 8).Draw(t, "nodes")) {
			m.nodes = append(m.nodes, syntheticNode{
				id: id + 1, storage: "read-write", worker: "active", roles: []string{"worker", "log-server"},
				location: rapid.SampledFrom([]string{"r.a", "r.b", "s.a", "s.c"}).Draw(t, "location"),
			})
		}
		r := cluster.Replication{Node: uint8(rapid.IntRange(1, 4).Draw(t, "copies"))}
		if rapid.Bool().Draw(t, "zones") {
			r.Zone = uint8(rapid.IntRange(1, int(r.Node)).Draw(t, "zone"))
		}
		if rapid.Bool().Draw(t, "regions") {
			r.Region = uint8(rapid.IntRange(1, int(max(1, min(r.Node, r.Zone)))).Draw(t, "region"))
		}
		s := m.snapshot(t)
		answer, err := whatif.NewReplicationReport("", s, r, nil)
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
		if got := answer.Logs.Tolerance.Nodes; got.Writes != writes || got.Sealing != seals {
			t.Errorf("%v of %v: got %+v, want writes %d, sealing %d", r, answer.Logs.ExampleNodeset, got, writes, seals)
		}
	})
}

// Steps for the captured cluster turn a yes into a no only if they forbid the restart.
func TestWhatIf_AdviceFollowsDecision(t *testing.T) {
	operations := testcapture.Extract(t, testpath.Captures("maintenance/captures.tar.zst"), "new-name")
	drained := testcapture.FindAll(t, filepath.Join(operations, "new-name/3-old-node-drained"))[0]
	read := func(name string) *evidence.Capture {
		return testcapture.ReadFile(t, testpath.Captures("health/"+name+".txtar"))
	}
	for _, c := range []struct {
		capture *evidence.Capture
		node    string
		want    health.Decision
		advice  string
	}{
		{drained, "N1", health.Decision{Answer: health.Yes}, "YES: you may stop restate-0 (N1)."},
		{read("network/etcd-cut-off-from-n1"), "N2", health.Decision{Answer: health.Yes},
			"\nNot checked: whether the other nodes can reach the external metadata store."},
		{read("gray/gap-and-restart-2-all-restarted"), "N1", health.Decision{Answer: health.Yes},
			"\nNot checked: the snapshots of partitions 1 and 3."},
		{read("network/renamed"), "N1", health.Decision{Answer: health.No, Obstacle: health.PredictedOutage}, "For the remediation"},
		{read("network/two-against-three-three-copies"), "N1", health.Decision{Answer: health.No, Obstacle: health.RestartForbidden},
			"For the remediation"},
	} {
		w, err := whatif.NewWhatIf("", c.capture, invariant.IdleRules(), []string{c.node})
		if err != nil {
			t.Fatal(err)
		}
		text := page.Options{}.Render(whatif.Printable(w))
		if w.Answer != c.want.Answer || w.Obstacle != c.want.Obstacle || !strings.Contains(text, c.advice) {
			t.Errorf("%s without %s: got %+v, want %+v and %q\n%s", c.capture.Name, c.node, w.Decision, c.want, c.advice, text)
		}
	}
}

// With one node in each zone, a nodeset for five zones survives the loss of four zones. Above 12
// zones, at most three failures are tried.
func TestReplication_LimitsZoneFailuresTriedAboveTwelveZones(t *testing.T) {
	for zones, want := range map[int]int{12: 4, 13: 3} {
		m := smallCluster()
		template := m.nodes[0]
		m.nodes = nil
		for i := range zones {
			template.id, template.location = uint32(i+1), "eu."+string(rune('a'+i))
			m.nodes = append(m.nodes, template)
		}
		report, err := whatif.NewReplicationReport("", m.snapshot(t), cluster.Replication{Zone: 5}, nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := report.Logs.Tolerance.Zones.Sealing; got != want || report.Logs.Size != zones {
			t.Errorf("%d zones: a nodeset of %d can be sealed without %d zones, want %d", zones, report.Logs.Size, got, want)
		}
	}
}
