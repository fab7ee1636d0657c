package stores

import (
	"slices"
	"testing"

	"restate-lint/snapshots/base/lists"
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
		t.Run(name, func(t *testing.T) {
			if got, want := store.IsComplete(), name == "complete"; got != want {
				t.Errorf("IsComplete() = %t, want %t", got, want)
			}
		})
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
	if want := []uint32{2, 3}; !slices.Equal(kept, want) {
		t.Errorf("History has the versions %v, want %v", kept, want)
	}
	if store.SupersededCount != 3 {
		t.Errorf("SupersededCount = %d, want 3", store.SupersededCount)
	}
	if len(store.Deleted) != 1 {
		t.Errorf("recorded %d deletions, want 1", len(store.Deleted))
	}
}

func TestIsMetadataKey(t *testing.T) {
	for key, want := range map[string]bool{"nodes_config": true, "pp_epoch_7": true, "pp_epoch_07": false, "x": false} {
		if got := IsMetadataKey(key); got != want {
			t.Errorf("IsMetadataKey(%q) = %t, want %t", key, got, want)
		}
	}
}

func TestEntryID_TermOutranksIndex(t *testing.T) {
	entry := EntryID{Index: 9, Term: 1}
	if got := entry.Compare(EntryID{Index: 3, Term: 2}); got >= 0 {
		t.Errorf("Compare(lower index of a later term) = %d, want a negative number", got)
	}
	if got := entry.Compare(EntryID{Index: 3, Term: 1}); got <= 0 {
		t.Errorf("Compare(lower index of the same term) = %d, want a positive number", got)
	}
}

func TestHasValidMemberIndexes(t *testing.T) {
	for index, want := range map[int]bool{-1: false, 0: true, 1: true, 2: false} {
		source := RaftState{Members: make([]Member, 2), SourceMember: index}
		conflict := RaftState{Members: make([]Member, 2), Conflicts: []Conflict{{Member: index}}}
		if got := source.HasValidMemberIndexes(); got != want {
			t.Errorf("with the source member %d, HasValidMemberIndexes() = %t, want %t", index, got, want)
		}
		if got := conflict.HasValidMemberIndexes(); got != want {
			t.Errorf("with a conflict of member %d, HasValidMemberIndexes() = %t, want %t", index, got, want)
		}
	}
}
