package snapshots_test

import (
	"strings"
	"testing"

	"restate-lint/internal/testing/testsnapshot"
	"restate-lint/snapshots"
	"restate-lint/snapshots/text"
)

// The position of each field points at its value in the source.
func TestPosition_Fields(t *testing.T) {
	nodes := `{"version":1,"cluster_name":"c","cluster_fingerprint":7,"features":["f"],"name_lookup":{"a":1},"nodes":[
 [1,{"Node":{"name":"a","address":"http://a:5122/","current_generation":[1,2],"roles":["admin"],"location":"eu.a",
  "log_server_config":{"storage_state":"read-only"},"worker_config":{"worker_state":"draining"},
  "metadata_server_config":{"metadata_server_state":"standby"},"binary_version":"1.7.12"}}],
 [2,{"Node":{"name":"b","roles":null,"current_generation":[2,1]}}],
 [3,"Tombstone"]]}`
	table := `{"version":1,"num_partitions":0,"partitions":[],"replication":{"limit":"{zone: 2}"}}`
	epoch := `{"version":3,"leader_metadata":{"node_id":[1,2],"partition_id":4},"current":{"version":1,"replication":"{node: 2}","replica_set":[1,2]},
 "next":{"version":2,"replication":null,"replica_set":null},"placement_policy":{"freeze":{"reason":"hardware swap"}}}`
	s, err := testsnapshot.ReadFiles(map[string]string{"nodes": nodes, "table": table, "epoch": epoch})
	if err != nil {
		t.Fatal(err)
	}
	texts := map[string]string{"nodes": nodes, "table": table, "epoch": epoch}
	a, b, removed := s.Nodes.Get(1), s.Nodes.Get(2), s.Nodes.Get(3)
	e := s.Epoch(4)
	for _, place := range []struct {
		at      text.Position
		pointer string
		text    string // expected text at the position
	}{
		{s.Nodes.FingerprintPos, "/cluster_fingerprint", "7"},
		{s.Nodes.FeaturesPos, "/features", `["f"]`},
		{s.Nodes.NameLookup[0].Pos, "/name_lookup/a", "1"},
		{a.Pos, "/nodes/0/1", `{"Node":`},
		{a.NamePos, "/nodes/0/1/Node/name", `"a"`},
		{a.GenerationPos, "/nodes/0/1/Node/current_generation", "[1,2]"},
		{a.AddressPos, "/nodes/0/1/Node/address", `"http://a:5122/"`},
		{a.RolesPos, "/nodes/0/1/Node/roles", `["admin"]`},
		{a.LocationPos, "/nodes/0/1/Node/location", `"eu.a"`},
		{a.StorageStatePos, "/nodes/0/1/Node/log_server_config/storage_state", `"read-only"`},
		{a.WorkerStatePos, "/nodes/0/1/Node/worker_config/worker_state", `"draining"`},
		{a.MetadataServerStatePos, "/nodes/0/1/Node/metadata_server_config/metadata_server_state", `"standby"`},
		{a.ReleasePos, "/nodes/0/1/Node/binary_version", `"1.7.12"`},

		// An omitted field has the position of the node's entry.
		{b.AddressPos, "/nodes/1/1", `{"Node":`},
		{b.RolesPos, "/nodes/1/1", `{"Node":`},
		{b.LocationPos, "/nodes/1/1", `{"Node":`},
		{b.StorageStatePos, "/nodes/1/1", `{"Node":`},
		{b.WorkerStatePos, "/nodes/1/1", `{"Node":`},
		{b.MetadataServerStatePos, "/nodes/1/1", `{"Node":`},
		{b.ReleasePos, "/nodes/1/1", `{"Node":`},
		{removed.StorageStatePos, "/nodes/2/1", `"Tombstone"`},

		{s.Partitions.ReplicationPos, "/replication/limit", `"{zone: 2}"`},
		{e.Leader.Pos, "/leader_metadata/node_id", "[1,2]"},
		{e.Current.Pos, "/current/replica_set", "[1,2]"},
		{e.Current.ReplicationPos, "/current/replication", `"{node: 2}"`},
		{e.Next.Pos, "/next", `{"version":2,`},
		{e.Next.ReplicationPos, "/next", `{"version":2,`},
		{e.PlacementFreeze.Pos, "/placement_policy/freeze", `{"reason":`},
	} {
		if place.at.Pointer != place.pointer {
			t.Errorf("pointer %s, want %s", place.at.Pointer, place.pointer)
		}
		if rest := texts[string(place.at.Source.Name)][place.at.Offset:]; !strings.HasPrefix(rest, place.text) {
			t.Errorf("%s: byte %d starts %.20q, want %q", place.pointer, place.at.Offset, rest, place.text)
		}
	}
}

func TestPosition_MissingFieldPointsAtDocument(t *testing.T) {
	s, err := testsnapshot.ReadFiles(map[string]string{
		"nodes": `{"version":1,"cluster_name":"c","name_lookup":{},"nodes":[]}`,
		"table": `{"version":1,"num_partitions":0,"partitions":[]}`,
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, at := range []text.Position{s.Nodes.FingerprintPos, s.Nodes.FeaturesPos, s.Partitions.ReplicationPos} {
		if at.Source == nil || at.Offset != 0 || at.Pointer != "" {
			t.Errorf("%+v, want the document", at)
		}
	}
}

func TestRead_PlacementFreeze(t *testing.T) {
	for policy, want := range map[string]*snapshots.Freeze{
		`{"freeze":{"reason":"hardware swap"}}`: {Reason: "hardware swap"},
		`{"freeze":{}}`:                         {},
		`{"freeze":null}`:                       nil,
		`{}`:                                    nil,
		`null`:                                  nil,
		`"frozen"`:                              nil,
	} {
		s, err := testsnapshot.ReadFiles(map[string]string{"epoch": `{"version":1,"leader_metadata":{"node_id":[1,1],"partition_id":0},"placement_policy":` + policy + `}`})
		if err != nil {
			t.Fatal(err)
		}
		got := s.Epoch(0).PlacementFreeze
		if (got == nil) != (want == nil) || got != nil && got.Reason != want.Reason {
			t.Errorf("%s: got %+v, want %+v", policy, got, want)
		}
	}
}
