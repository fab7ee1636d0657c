package analyze

import (
	"encoding/json"
	"reflect"
	"slices"
	"testing"
	"time"

	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

func TestNewHeader_DescribesCaptureLikeResult(t *testing.T) {
	snapshot := exportWith(t)
	snapshot.Name = "capture"
	snapshot.Origin.CapturedAt = time.Date(2026, 1, 2, 4, 0, 5, 999, time.FixedZone("", 3600))
	snapshot.Partitions = &snapshots.Partitions{Count: 24}
	older, newer := cluster.Release{Major: 1, Minor: 6}, cluster.Release{Major: 1, Minor: 7, Patch: 12}
	snapshot.Nodes = snapshot.Nodes.WithNodes(&snapshots.Node{ID: 3, Name: "n3", Release: older},
		&snapshots.Node{ID: 4, Release: newer}, &snapshots.Node{ID: 5, Unreadable: true})
	want := Header{
		SchemaVersion: SchemaVersion, Tool: Tool{Name: "restate-lint", Version: "1.2.3"},
		Name: "capture", ClusterName: "c", CapturedAt: time.Date(2026, 1, 2, 3, 0, 5, 0, time.UTC),
		NodeNames: []NodeName{{1, "first"}},
		Inventory: Inventory{
			Nodes: 5, Removed: 1, Logs: 1, Partitions: 24,
			Releases: []cluster.Release{older, newer}, Release: snapshot.Release(),
		},
	}
	result := runRules(snapshot, Options{})
	ofResult := Header{
		SchemaVersion: SchemaVersion, Tool: want.Tool, Name: result.Name, ClusterName: result.ClusterName,
		CapturedAt: result.CapturedAt, NodeNames: result.NodeNames, Inventory: result.Inventory,
	}
	for _, got := range []Header{NewHeader("1.2.3", snapshot), ofResult} {
		if !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

func TestCountInventory_MarksWhatIsUnknown(t *testing.T) {
	oneNode := new(snapshots.NodesConfiguration).WithNodes(&snapshots.Node{ID: 1})
	for nodes, want := range map[*snapshots.NodesConfiguration]Inventory{
		nil:     {Nodes: -1, Logs: -1, Partitions: -1},
		oneNode: {Nodes: 1, Logs: -1, Partitions: -1, ReleasesUnknown: true},
	} {
		if got := countInventory(&snapshots.Snapshot{Nodes: nodes}); !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

func TestListGaps_SortsByKindAndSource(t *testing.T) {
	got := ListGaps(&snapshots.Snapshot{Gaps: []documents.Gap{
		{Key: "b", Source: "x", KeyNotFound: true, Reason: "null"},
		{Key: "a", Source: "z", Damaged: true},
		{Key: "a", Source: "y", Cause: documents.Unsupported},
	}})
	want := []ListedGap{
		{Kind: "a", Source: "y", Cause: documents.Unsupported},
		{Kind: "a", Source: "z", Damaged: true},
		{Kind: "b", Source: "x", Null: true, Reason: "null"},
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if unreadable := lists.Filter(got, ListedGap.IsUnreadable); !slices.Equal(unreadable, want[:2]) {
		t.Errorf("%+v are unreadable", unreadable)
	}
}

func TestHashSources_HashesEachDocumentOfAFile(t *testing.T) {
	const hash = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad" // of "abc", from FIPS 180-2
	source := text.FromBytes("file", []byte("abc"))
	result := runRules(&snapshots.Snapshot{Documents: []*documents.Document{
		{Kind: documents.PartitionTable, Source: source, Version: 5},
		{Kind: documents.EpochMetadata, Source: source, Partition: 2},
	}}, Options{})
	want := []ListedDocument{
		{Kind: "partition_table", Source: "file", SHA256: hash, Bytes: 3, Version: 5},
		{Kind: "pp_epoch_2", Source: "file", SHA256: hash, Bytes: 3},
	}
	if err := result.HashSources(); err != nil || !slices.Equal(result.Documents, want) {
		t.Errorf("got %+v, want %+v: %v", result.Documents, want, err)
	}
}

func TestUndecidedParts_EncodeNoNull(t *testing.T) {
	var parts UndecidedParts
	parts.Add("logs", "why")
	got, err := json.Marshal(parts)
	if want := `[{"part":"logs","missing":[],"reason":"why"}]`; err != nil || string(got) != want {
		t.Errorf("got %s, want %s: %v", got, want, err)
	}
}
