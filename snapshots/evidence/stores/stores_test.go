package stores

import (
	"slices"
	"testing"

	"restate-lint/internal/lists"
)

func TestIsComplete_NeedsAllDocumentsFromAFreshDatabase(t *testing.T) {
	values := []Value{{Key: "bifrost_config"}, {Key: "nodes_config"}, {Key: "partition_table"}}
	for name, store := range map[string]Store{
		"complete":      {Kind: EtcdSnapshot, Values: values},
		"bucket":        {Kind: ObjectStore, Values: values},
		"stale":         {Kind: EtcdSnapshot, Values: values, MaybeStale: true},
		"damaged":       {Kind: EtcdSnapshot, Values: values, ReadErrors: []ReadError{{}}},
		"no logs":       {Kind: EtcdSnapshot, Values: values[1:]},
		"no partitions": {Kind: EtcdSnapshot, Values: values[:2]},
	} {
		if got := store.IsComplete(); got != (name == "complete") {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestRecordWrite_KeepsOnlyTheNewestHistory(t *testing.T) {
	payload := make([]byte, maxHistoryBytes/2)
	writes := []Value{{}, {Version: 1, Payload: payload}, {Version: 2, Payload: payload}, {Version: 3, Payload: payload}, {}}
	var store Store
	for i := 1; i < len(writes); i++ {
		store.RecordWrite(writes[i-1], writes[i])
	}
	kept := lists.Map(store.History, func(value Value) uint32 { return value.Version })
	if !slices.Equal(kept, []uint32{2, 3}) || store.SupersededCount != 3 || len(store.Deleted) != 1 {
		t.Errorf("kept the versions %v of %d, and %d deletions", kept, store.SupersededCount, len(store.Deleted))
	}
}

func TestIsMetadataKey(t *testing.T) {
	for key, want := range map[string]bool{"nodes_config": true, "pp_epoch_7": true, "pp_epoch_07": false, "x": false} {
		if IsMetadataKey(key) != want {
			t.Errorf("%s: want %t", key, want)
		}
	}
}

func TestEntryID_TermOutranksIndex(t *testing.T) {
	entry := EntryID{Index: 9, Term: 1}
	if entry.Compare(EntryID{Index: 3, Term: 2}) >= 0 || entry.Compare(EntryID{Index: 3, Term: 1}) <= 0 {
		t.Error("entries are not ordered by term, and then by index")
	}
}

func TestHasValidMemberIndexes(t *testing.T) {
	for index, want := range map[int]bool{-1: false, 0: true, 1: true, 2: false} {
		source := RaftState{Members: make([]Member, 2), SourceMember: index}
		conflict := RaftState{Members: make([]Member, 2), Conflicts: []Conflict{{Member: index}}}
		if source.HasValidMemberIndexes() != want || conflict.HasValidMemberIndexes() != want {
			t.Errorf("index %d: want %t", index, want)
		}
	}
}
