package cluster

import (
	"slices"
	"testing"
)

func TestMemberHolding(t *testing.T) {
	for _, test := range []struct {
		class  Class
		state  StorageState
		defect Defect
		want   Holding
		label  string
	}{
		{Undetermined, "", 0, MayHoldCopies, "not captured"},
		{Removed, "", 0, LostCopies, "removed"},
		{Unknown, "", 0, LostCopies, "unknown"},
		{Unlisted, "", 0, LostCopies, "removed or unknown"},
		{Registered, StorageReadWrite, 0, HoldsCopies, "registered"},
		{Registered, StorageReadOnly, 0, HoldsCopies, "read-only"},
		{Registered, StorageProvisioning, 0, MayHoldCopies, "provisioning"},
		{Registered, StorageGone, 0, LostCopies, "gone"},
		{Registered, StorageDataLoss, NoRecords, LostCopies, "data-loss"},
		{Registered, StorageDisabled, LacksRole, LostCopies, "disabled"},
		{Registered, "paused", 0, MayHoldCopies, `"paused"`},
		{Registered, StorageProvisioning, LacksRole, LostCopies, "id taken by another node"},
		{Registered, StorageProvisioning, StateNotShown, MayHoldCopies, "no storage state"},
		{Registered, StorageReadWrite, LacksRole, MayHoldCopies, "no log-server role"},
		{Registered, StorageReadWrite, ForeignDisk, LostCopies, "foreign disk"},
		{Registered, StorageReadWrite, EmptiedDisk, LostCopies, "lost its disk"},
		{Registered, StorageReadWrite, ShortTail, LostCopies, "lacks records"},
		{Registered, StorageReadWrite, NoRecords, HasNoCopies, "no records"},
	} {
		member := Member{Class: test.class, State: test.state, Defect: test.defect}
		if got, _ := member.Holding(); got != test.want || member.Label() != test.label {
			t.Errorf("%+v: got %d, %s", test, got, member.Label())
		}
		mayHaveCopies := test.want == HoldsCopies || test.want == MayHoldCopies
		if member.IsLost() != (test.want == LostCopies) || member.MayHaveCopies() != mayHaveCopies {
			t.Errorf("%+v: lost %t, may have copies %t", test, member.IsLost(), member.MayHaveCopies())
		}
	}
}

func TestMemberHasUnknownState(t *testing.T) {
	for member, want := range map[Member]bool{
		{Class: Removed}: false,
		{Class: Registered, State: StorageProvisioning}:                        false,
		{Class: Registered, State: StorageProvisioning, Defect: StateNotShown}: true,
		{Class: Registered, State: "paused"}:                                   true,
	} {
		if member.HasUnknownState() != want {
			t.Errorf("%+v: want %t", member, want)
		}
	}
}

func TestMemberCounts_UnlistedMemberIsLostAndNotEffective(t *testing.T) {
	got := MemberCounts{Distinct: 2}
	got.Add(Member{Class: Unlisted})
	got.Add(Member{Class: Registered, State: StorageReadWrite})
	if got != (MemberCounts{Distinct: 2, Unlisted: 1, Lost: 1}) || got.Effective() != 1 {
		t.Errorf("got %+v, %d effective", got, got.Effective())
	}
}

func TestRemoveDuplicates_KeepsFirstAtAnySize(t *testing.T) {
	var first, second []Member
	for id := range NodeID(40) {
		first = append(first, Member{Node: id, Class: Registered})
		second = append(second, Member{Node: id})
		if got := RemoveDuplicates(slices.Concat(first, second)); !slices.Equal(got, first) {
			t.Fatalf("got %v, want %v", got, first)
		}
	}
}

// checkHoldsFor fails the test unless want lists exactly those of all that satisfy predicate.
func checkHoldsFor[T comparable](t *testing.T, all []T, predicate func(T) bool, want ...T) {
	t.Helper()
	for _, value := range all {
		if got := predicate(value); got != slices.Contains(want, value) {
			t.Errorf("%v: got %t", value, got)
		}
	}
}

func TestStates_PredicatesSelectDocumentedValues(t *testing.T) {
	classes := []Class{Undetermined, Registered, Removed, Unknown, Unlisted}
	checkHoldsFor(t, classes, Class.MayBeRemoved, Removed, Unlisted)
	checkHoldsFor(t, classes, Class.IsAbsent, Removed, Unknown, Unlisted)

	storage := append([]StorageState{"paused"}, StorageStates...)
	checkHoldsFor(t, storage, StorageState.IsProvisioning, StorageProvisioning)
	checkHoldsFor(t, storage, StorageState.IsActive, StorageReadWrite)
	checkHoldsFor(t, storage, StorageState.IsDraining, StorageReadOnly)
	checkHoldsFor(t, storage, StorageState.IsRetired, StorageGone, StorageDisabled)
	checkHoldsFor(t, storage, StorageState.HasLostData, StorageGone, StorageDataLoss)

	workers := append([]WorkerState{"paused"}, WorkerStates...)
	checkHoldsFor(t, workers, WorkerState.IsProvisioning, WorkerProvisioning)
	checkHoldsFor(t, workers, WorkerState.IsActive, WorkerActive)
	checkHoldsFor(t, workers, WorkerState.IsDraining, WorkerDraining)
	checkHoldsFor(t, workers, WorkerState.IsLeaving, WorkerDraining, WorkerDisabled)

	metadata := append([]MetadataServerState{"paused"}, MetadataServerStates...)
	checkHoldsFor(t, metadata, MetadataServerState.IsVoter, MetadataMember)
}
