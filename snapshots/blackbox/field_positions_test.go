package blackbox_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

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
	epoch := `{"version":3,"leader_metadata":{"node_id":[1,2],"partition_id":4},
 "current":{"version":1,"replication":"{node: 2}","replica_set":[1,2]},
 "next":{"version":2,"replication":null,"replica_set":null},"placement_policy":{"freeze":{"reason":"hardware swap"}}}`
	files := map[string]string{"nodes": nodes, "table": table, "epoch": epoch}
	s := mustRead(t, files)
	full, sparse, removed := s.Nodes.Get(1), s.Nodes.Get(2), s.Nodes.Get(3)
	partition := s.Epoch(4)
	for name, test := range map[string]struct {
		pos         text.Position
		wantPointer string
		wantText    string // at the byte offset of pos
	}{
		"fingerprint":   {s.Nodes.FingerprintPos, "/cluster_fingerprint", "7"},
		"features":      {s.Nodes.FeaturesPos, "/features", `["f"]`},
		"name lookup":   {s.Nodes.NameLookup[0].Pos, "/name_lookup/a", "1"},
		"node":          {full.Pos, "/nodes/0/1", `{"Node":`},
		"name":          {full.NamePos, "/nodes/0/1/Node/name", `"a"`},
		"generation":    {full.GenerationPos, "/nodes/0/1/Node/current_generation", "[1,2]"},
		"address":       {full.AddressPos, "/nodes/0/1/Node/address", `"http://a:5122/"`},
		"roles":         {full.RolesPos, "/nodes/0/1/Node/roles", `["admin"]`},
		"location":      {full.LocationPos, "/nodes/0/1/Node/location", `"eu.a"`},
		"release":       {full.ReleasePos, "/nodes/0/1/Node/binary_version", `"1.7.12"`},
		"storage state": {full.StorageStatePos, "/nodes/0/1/Node/log_server_config/storage_state", `"read-only"`},
		"worker state":  {full.WorkerStatePos, "/nodes/0/1/Node/worker_config/worker_state", `"draining"`},
		"metadata state": {
			full.MetadataServerStatePos, "/nodes/0/1/Node/metadata_server_config/metadata_server_state", `"standby"`,
		},

		// An omitted field has the position of the node's entry.
		"omitted address":        {sparse.AddressPos, "/nodes/1/1", `{"Node":`},
		"null roles":             {sparse.RolesPos, "/nodes/1/1", `{"Node":`},
		"omitted location":       {sparse.LocationPos, "/nodes/1/1", `{"Node":`},
		"omitted storage state":  {sparse.StorageStatePos, "/nodes/1/1", `{"Node":`},
		"omitted worker state":   {sparse.WorkerStatePos, "/nodes/1/1", `{"Node":`},
		"omitted metadata state": {sparse.MetadataServerStatePos, "/nodes/1/1", `{"Node":`},
		"omitted release":        {sparse.ReleasePos, "/nodes/1/1", `{"Node":`},
		"field of a tombstone":   {removed.StorageStatePos, "/nodes/2/1", `"Tombstone"`},

		"partition replication": {s.Partitions.ReplicationPos, "/replication/limit", `"{zone: 2}"`},
		"leader":                {partition.Leader.Pos, "/leader_metadata/node_id", "[1,2]"},
		"replica set":           {partition.Current.Pos, "/current/replica_set", "[1,2]"},
		"replication":           {partition.Current.ReplicationPos, "/current/replication", `"{node: 2}"`},
		"null replica set":      {partition.Next.Pos, "/next", `{"version":2,`},
		"null replication":      {partition.Next.ReplicationPos, "/next", `{"version":2,`},
		"placement freeze":      {partition.PlacementFreeze.Pos, "/placement_policy/freeze", `{"reason":`},
	} {
		t.Run(name, func(t *testing.T) {
			if test.pos.Pointer != test.wantPointer {
				t.Errorf("Pointer = %s, want %s", test.pos.Pointer, test.wantPointer)
			}
			content := files[string(test.pos.Source.Name)]
			if got := content[test.pos.Offset:]; !strings.HasPrefix(got, test.wantText) {
				t.Errorf("the text at byte %d is %.20q, want %q", test.pos.Offset, got, test.wantText)
			}
		})
	}
}

func TestPosition_MissingFieldPointsAtDocument(t *testing.T) {
	s := mustRead(t, map[string]string{
		"nodes": `{"version":1,"cluster_name":"c","name_lookup":{},"nodes":[]}`,
		"table": `{"version":1,"num_partitions":0,"partitions":[]}`,
	})
	for field, pos := range map[string]text.Position{
		"fingerprint":           s.Nodes.FingerprintPos,
		"features":              s.Nodes.FeaturesPos,
		"partition replication": s.Partitions.ReplicationPos,
	} {
		t.Run(field, func(t *testing.T) {
			if pos.Source == nil {
				t.Error("Source = nil, want the file of the document")
			}
			if pos.Offset != 0 {
				t.Errorf("Offset = %d, want 0", pos.Offset)
			}
			if pos.Pointer != "" {
				t.Errorf("Pointer = %q, want the empty pointer of the whole document", pos.Pointer)
			}
		})
	}
}

// The epoch metadata of a partition can freeze the placement of its replicas. nil means not frozen.
func TestRead_PlacementFreeze(t *testing.T) {
	const epochWithPolicy = `{"version":1,"leader_metadata":{"node_id":[1,1],"partition_id":0},"placement_policy":%s}`
	for name, test := range map[string]struct {
		policy string
		want   *snapshots.Freeze
	}{
		"with a reason":    {`{"freeze":{"reason":"hardware swap"}}`, &snapshots.Freeze{Reason: "hardware swap"}},
		"without a reason": {`{"freeze":{}}`, &snapshots.Freeze{}},
		"null freeze":      {`{"freeze":null}`, nil},
		"empty policy":     {`{}`, nil},
		"null policy":      {`null`, nil},
		"invalid policy":   {`"frozen"`, nil},
	} {
		t.Run(name, func(t *testing.T) {
			s := mustRead(t, map[string]string{"epoch": fmt.Sprintf(epochWithPolicy, test.policy)})
			got := s.Epoch(0).PlacementFreeze
			if diff := cmp.Diff(test.want, got, cmpopts.IgnoreTypes(text.Position{})); diff != "" {
				t.Errorf("PlacementFreeze mismatch (-want +got):\n%s", diff)
			}
		})
	}
}
