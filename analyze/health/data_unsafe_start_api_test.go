package health_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/stores"
)

// An openSegment describes a cluster of five nodes with one log. N5 is its only metadata server.
type openSegment struct {
	// states has, by node id, "removed", "unknown", "down", a storage state of a node that is down,
	// or "" for a working node. All nodes are registered at generation 2.
	states             [6]string
	nodeset, sequencer string
	copies             int
	// liveGeneration is that of all nodes in the live state. 0 leaves out the live state.
	liveGeneration int
	isFromDataDirs bool
}

func (s openSegment) capture(t *testing.T) *evidence.Capture {
	var nodes, rows []string
	for id := 1; id < len(s.states); id++ {
		storage, live, vote := s.states[id], "dead", "standby"
		switch storage {
		case "unknown":
			continue
		case "removed":
			nodes = append(nodes, fmt.Sprintf(`[%d,"Tombstone"]`, id))
			continue
		case "down":
			storage = "read-write"
		case "":
			storage, live = "read-write", "alive"
		}
		if id == 5 {
			vote = "member"
		}
		nodes = append(nodes, fmt.Sprintf(`[%[1]d,{"Node":{"name":"n%[1]d","current_generation":[%[1]d,2],`+
			`"address":"http://n%[1]d:5122/","roles":["admin","http-ingress","worker","log-server","metadata-server"],`+
			`"log_server_config":{"storage_state":%q},"metadata_server_config":{"metadata_server_state":%q}}}]`,
			id, storage, vote))
		rows = append(rows, fmt.Sprintf(`{"plain_node_id":"N%d","name":"n%[1]d","gen_node_id":"N%[1]d:%d","state":%q}`,
			id, s.liveGeneration, live))
	}
	params := fmt.Sprintf(`{"loglet_id":0,"sequencer":%q,"replication":{"node":%d},"nodeset":[%s]}`,
		s.sequencer, s.copies, s.nodeset)
	files := fmt.Sprintf(`-- nodes_config.json --
{"version":9,"cluster_name":"test","name_lookup":{},"nodes":[%s]}
-- bifrost_config.json --
{"version":9,"config":{"default_provider":{"replicated":{"replication_property":"{node: 2}"}}},
"logs":[[0,{"chain":[[1,{"index":0,"kind":"replicated","params":%q}]]}]]}
`, strings.Join(nodes, ","), params)
	if s.liveGeneration > 0 {
		files += "-- sql-nodes.json --\n[" + strings.Join(rows, ",") + "]"
	}
	capture := testcapture.ReadArchive(t, "open-segment", txtar.Parse([]byte(files)))
	if s.isFromDataDirs {
		capture.Stores = append(capture.Stores, &stores.Store{Kind: stores.MetadataServer})
	}
	return capture
}

// N3 is disabled, so only the sequencer N1 is certain to know the tail.
func TestAssess_ImpairedSequencerMakesStartUnsafe(t *testing.T) {
	for _, row := range []struct {
		name string
		fact given.Fact
		want bool
	}{
		{"the sequencer works", nil, false},
		{"the sequencer runs without its log server", given.LacksRole("log-server", 1), true},
		{"a bystander runs without its log server", given.LacksRole("log-server", 5), false},
	} {
		t.Run(row.name, func(t *testing.T) {
			capture := given.Cluster(t,
				given.Nodesets([]int{1, 2, 3, 4}), given.Storage("disabled", 3), given.Down(3), row.fact)
			status := health.Assess(capture)
			if got := status.Has(health.StartUnsafe); got != row.want {
				t.Errorf("Has(StartUnsafe) = %t, want %t", got, row.want)
			}
			if got := status.CoveredLogs(); slices.Contains(got, 0) == row.want {
				t.Errorf("CoveredLogs() = %v, want log 0 among them: %t", got, !row.want)
			}
		})
	}
}

// In each group, a start is safe in the state base, and each row changes one fact of that state.
func TestAssess_StartUnsafe(t *testing.T) {
	type row struct {
		name   string
		change func(*openSegment)
		want   string // the cause and the nodes, or "" if a start is safe
	}
	type states = [6]string
	node := func(id int, state string) func(*openSegment) { return func(s *openSegment) { s.states[id] = state } }
	sequencer := func(id string) func(*openSegment) { return func(s *openSegment) { s.sequencer = id } }
	for name, group := range map[string]struct {
		base openSegment
		rows []row
	}{
		"one of three members is removed": {openSegment{
			states: states{3: "removed"}, nodeset: "1,2,3", sequencer: "N1:2", copies: 2, liveGeneration: 2,
		}, []row{
			{"it was the sequencer", sequencer("N3:2"), "member-missing [N3]"},
			{"the sequencer has restarted", sequencer("N1:1"), "member-missing [N3]"},
			{"a second is down", node(2, "down"), "member-missing [N3]"},
			{"a second is removed", node(2, "removed"), "member-missing [N2 N3]"},
			{"a second is unknown", node(2, "unknown"), "member-missing [N2 N3]"},
			{"a second is disabled", node(2, "disabled"), "member-missing [N2 N3]"},
			{"a second lost its data", node(2, "data-loss"), "member-missing [N3]"},
			{"records have one copy", func(s *openSegment) { s.copies = 1 }, "member-missing [N3]"},
			{"the others cannot find the tail", func(s *openSegment) { s.copies, s.sequencer = 3, "N3:2" },
				"member-missing [N3]"},
			{"a node outside the nodeset is down", node(4, "down"), ""},
		}},
		"one of three members lost its data, and the sequencer has restarted": {openSegment{
			states: states{3: "data-loss"}, nodeset: "1,2,3", sequencer: "N1:1", copies: 2, liveGeneration: 2,
		}, []row{
			{"it may start empty", node(3, "provisioning"), "member-missing [N3]"},
			{"it is disabled", node(3, "disabled"), "member-missing [N3]"},
			{"it is unknown, and still counts", node(3, "unknown"), ""},
		}},
		"the documents show a disabled member": {openSegment{
			states: states{3: "disabled"}, nodeset: "1,2,3", sequencer: "N1:2", copies: 2,
		}, []row{
			{"it is the sequencer", sequencer("N3:2"), "member-missing [N3]"},
		}},
		"the documents show an unknown member": {openSegment{
			states: states{3: "unknown"}, nodeset: "1,2,3", sequencer: "N1:1", copies: 2,
		}, []row{
			{"they are from a stopped cluster", func(s *openSegment) { s.isFromDataDirs = true }, "member-missing [N3]"},
		}},
		"one of three members is disabled": {openSegment{
			states: states{3: "disabled"}, nodeset: "1,2,3", sequencer: "N1:2", copies: 2, liveGeneration: 2,
		}, []row{
			{"a second is down", node(2, "down"), "member-missing [N3]"},
			{"a second is disabled", node(2, "disabled"), "member-missing [N2 N3]"},
		}},
		"the log writes without two of four": {openSegment{
			states: states{2: "down", "removed"}, nodeset: "1,2,3,4", sequencer: "N1:2", copies: 2, liveGeneration: 2,
		}, []row{
			{"its sequencer is down", sequencer("N2:2"), "member-missing [N3]"},
			{"its sequencer has restarted", sequencer("N1:1"), "member-missing [N3]"},
			{"a third is down", node(4, "down"), "member-missing [N3]"},
		}},
		"two registered members are down": {openSegment{
			states: states{2: "down", "down"}, nodeset: "1,2,3", sequencer: "N1:2", copies: 2, liveGeneration: 2,
		}, []row{
			{"a node outside the nodeset is removed", node(4, "removed"), ""},
			{"one is below the sequencer", sequencer("N2:3"), "generation-set-back [N2]"},
		}},
		"the documents show a removed member": {openSegment{
			states: states{3: "removed"}, nodeset: "1,2,3", sequencer: "N1:2", copies: 2,
		}, []row{
			{"they show a later generation of the sequencer", sequencer("N1:1"), "member-missing [N3]"},
			{"they are from a stopped cluster", func(s *openSegment) { s.isFromDataDirs = true }, "member-missing [N3]"},
		}},
		"the sequencer restarted between two exports": {openSegment{
			nodeset: "1,2,3", sequencer: "N1:3", copies: 2,
		}, []row{
			{"live state confirms that", func(s *openSegment) { s.liveGeneration = 3 }, ""},
			{"data directories refute that", func(s *openSegment) { s.isFromDataDirs = true }, "generation-set-back [N1]"},
			{"live state refutes that", func(s *openSegment) { s.liveGeneration = 2 }, "generation-set-back [N1]"},
		}},
	} {
		for _, test := range append(group.rows, row{"as it is", func(*openSegment) {}, ""}) {
			t.Run(name+"/"+test.name, func(t *testing.T) {
				state := group.base
				test.change(&state)
				status := health.Assess(state.capture(t))
				if !status.IsAssessed() {
					t.Fatal("IsAssessed() = false, want true")
				}
				var got string
				if condition := status.Find(health.StartUnsafe); condition.Kind != "" {
					got = fmt.Sprintf("%s %v", condition.Cause, condition.Nodes)
				}
				if got != test.want {
					t.Errorf("the cause and nodes of StartUnsafe are %q, want %q", got, test.want)
				}
				obstacle := status.Decide(sim.Loss{}, health.StopContext{}).Obstacle
				wantUnsafe := test.want != "" || status.Has(health.SequencerNeeded)
				if (obstacle == health.UnsafeStart) != wantUnsafe {
					t.Errorf("the obstacle to a restart is %q, want %s: %t", obstacle, health.UnsafeStart, wantUnsafe)
				}
			})
		}
	}
}
