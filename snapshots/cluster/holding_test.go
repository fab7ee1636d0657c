package cluster

import (
	"slices"
	"testing"

	"restate-lint/snapshots/base/lists"
)

// The Holding of a nodeset member is whether it still has its copies of the records. MayHoldCopies
// means that the input cannot tell, and HasNoCopies that it may never have received any. IsLost and
// MayHaveCopies follow from the Holding. The name of each row is the wanted Label, which reports
// print as the reason. A storage state that means loss takes precedence over a defect.
func TestMember_HoldingAndLabel(t *testing.T) {
	const noDefect = 0
	registered := func(state StorageState, defect Defect) Member {
		return Member{Class: Registered, State: state, Defect: defect}
	}
	withoutRole := func(state StorageState) Member { return Member{Class: Registered, State: state, Role: LacksRole} }
	for wantLabel, test := range map[string]struct {
		member Member
		want   Holding
	}{
		"not captured":             {Member{Class: Undetermined}, MayHoldCopies},
		"removed":                  {Member{Class: Removed}, LostCopies},
		"unknown":                  {Member{Class: Unknown}, LostCopies},
		"removed or unknown":       {Member{Class: Unlisted}, LostCopies},
		"registered":               {registered(StorageReadWrite, noDefect), HoldsCopies},
		"read-only":                {registered(StorageReadOnly, noDefect), HoldsCopies},
		"provisioning":             {registered(StorageProvisioning, noDefect), MayHoldCopies},
		"gone":                     {registered(StorageGone, noDefect), LostCopies},
		"data-loss":                {registered(StorageDataLoss, NoRecords), LostCopies},
		"disabled":                 {withoutRole(StorageDisabled), LostCopies},
		`"paused"`:                 {registered("paused", noDefect), MayHoldCopies}, // an unknown state
		"id taken by another node": {withoutRole(StorageProvisioning), LostCopies},  // never a log server
		"no storage state":         {registered(StorageProvisioning, StateNotShown), MayHoldCopies},
		"no log-server role":       {withoutRole(StorageReadWrite), HoldsCopies},
		"foreign disk":             {registered(StorageReadWrite, ForeignDisk), LostCopies},
		"lost its disk":            {registered(StorageReadWrite, EmptiedDisk), LostCopies},
		"lacks records":            {registered(StorageReadWrite, ShortTail), LostCopies},
		"no records":               {registered(StorageReadWrite, NoRecords), HasNoCopies},
	} {
		t.Run(wantLabel, func(t *testing.T) {
			if got, _ := test.member.Holding(); got != test.want {
				t.Errorf("Holding() = %d, want %d", got, test.want)
			}
			if got := test.member.Label(); got != wantLabel {
				t.Errorf("Label() = %q, want %q", got, wantLabel)
			}
			if got, want := test.member.IsLost(), test.want == LostCopies; got != want {
				t.Errorf("IsLost() = %t, want %t", got, want)
			}
			mayHaveCopies := test.want == HoldsCopies || test.want == MayHoldCopies
			if got := test.member.MayHaveCopies(); got != mayHaveCopies {
				t.Errorf("MayHaveCopies() = %t, want %t", got, mayHaveCopies)
			}
		})
	}
}

// The expected values are those of Restate 1.8.1, which counts a member without the role in quorums,
// gets no answer from it, and believes a log server in the state gone on any disk.
func TestMember_Decisions(t *testing.T) {
	type answers struct{ servesCopies, respondsNow, mayRespondLater, awaitsRole, mayRespondWithLostDisk bool }
	member := func(state StorageState, role RolePresence) Member {
		return Member{Class: Registered, State: state, Role: role}
	}
	for name, test := range map[string]struct {
		member Member
		want   answers
	}{
		"read-only":                      {member(StorageReadOnly, HasRole), answers{true, true, true, false, false}},
		"read-only without the role":     {member(StorageReadOnly, LacksRole), answers{false, false, true, true, false}},
		"read-only with an unknown role": {member(StorageReadOnly, MayLackRole), answers{false, true, true, false, false}},
		"id taken by another node":       {member(StorageProvisioning, LacksRole), answers{}},
		"gone":                           {member(StorageGone, HasRole), answers{mayRespondWithLostDisk: true}},
		"gone without the role":          {member(StorageGone, LacksRole), answers{mayRespondWithLostDisk: true}},
		"data-loss without the role":     {member(StorageDataLoss, LacksRole), answers{}},
		"disabled":                       {member(StorageDisabled, HasRole), answers{}},
		"removed":                        {Member{Class: Removed}, answers{}},
		"no role and no storage state": {
			Member{Class: Registered, State: StorageProvisioning, Role: LacksRole, Defect: StateNotShown},
			answers{false, false, true, false, true},
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := test.member
			got := answers{m.ServesCopies(), m.CanRespond(), m.MayRespondLater(), m.AwaitsRole(), m.MayRespondWithLostDisk()}
			if got != test.want {
				t.Errorf("the answers are %+v, want %+v", got, test.want)
			}
		})
	}
}

func TestMemberHasUnknownState(t *testing.T) {
	for name, test := range map[string]struct {
		member Member
		want   bool
	}{
		"removed":            {Member{Class: Removed}, false},
		"known state":        {Member{Class: Registered, State: StorageProvisioning}, false},
		"state not shown":    {Member{Class: Registered, State: StorageProvisioning, Defect: StateNotShown}, true},
		"unrecognized state": {Member{Class: Registered, State: "paused"}, true},
	} {
		t.Run(name, func(t *testing.T) {
			if got := test.member.HasUnknownState(); got != test.want {
				t.Errorf("HasUnknownState() = %t, want %t", got, test.want)
			}
		})
	}
}

// An unlisted member is either removed or unknown. The effective members are those over which
// Restate is known to compute quorums.
func TestMemberCounts_UnlistedMemberIsLostAndNotEffective(t *testing.T) {
	counts := MemberCounts{Distinct: 2} // Add does not set this field
	counts.Add(Member{Class: Unlisted})
	counts.Add(Member{Class: Registered, State: StorageReadWrite})
	if want := (MemberCounts{Distinct: 2, Unlisted: 1, Lost: 1}); counts != want {
		t.Errorf("the counts after Add are %+v, want %+v", counts, want)
	}
	if got := counts.Effective(); got != 1 {
		t.Errorf("Effective() = %d, want 1", got)
	}
}

// RemoveDuplicates switches from a linear search to a map above 32 members.
func TestRemoveDuplicates_KeepsFirstAtAnySize(t *testing.T) {
	var originals, duplicates []Member
	for id := range NodeID(40) {
		originals = append(originals, Member{Node: id, Class: Registered})
		duplicates = append(duplicates, Member{Node: id})
		if got := RemoveDuplicates(slices.Concat(originals, duplicates)); !slices.Equal(got, originals) {
			t.Fatalf("RemoveDuplicates(%d members twice) = %v, want %v", len(originals), got, originals)
		}
	}
}

// Unknown means that the nodes configuration has not even a tombstone. Unlisted means removed or
// unknown, and Undetermined that the capture does not show the class.
func TestClass_Predicates(t *testing.T) {
	all := []Class{Undetermined, Registered, Removed, Unknown, Unlisted}
	if got, want := lists.Filter(all, Class.MayBeRemoved), []Class{Removed, Unlisted}; !slices.Equal(got, want) {
		t.Errorf("MayBeRemoved is true for %q, want %q", got, want)
	}
	if got, want := lists.Filter(all, Class.IsAbsent), []Class{Removed, Unknown, Unlisted}; !slices.Equal(got, want) {
		t.Errorf("IsAbsent is true for %q, want %q", got, want)
	}
}

func TestStorageState_Predicates(t *testing.T) {
	all := append([]StorageState{"paused"}, StorageStates...) // with an unknown state
	for name, test := range map[string]struct {
		predicate func(StorageState) bool
		want      []StorageState
	}{
		"IsProvisioning": {StorageState.IsProvisioning, []StorageState{StorageProvisioning}},
		"IsActive":       {StorageState.IsActive, []StorageState{StorageReadWrite}},
		"IsDraining":     {StorageState.IsDraining, []StorageState{StorageReadOnly}},
		"IsRetired":      {StorageState.IsRetired, []StorageState{StorageGone, StorageDisabled}},
		"HasLostData":    {StorageState.HasLostData, []StorageState{StorageGone, StorageDataLoss}},
	} {
		t.Run(name, func(t *testing.T) {
			if got := lists.Filter(all, test.predicate); !slices.Equal(got, test.want) {
				t.Errorf("%s is true for %v, want %v", name, got, test.want)
			}
		})
	}
}

func TestWorkerState_Predicates(t *testing.T) {
	all := append([]WorkerState{"paused"}, WorkerStates...) // with an unknown state
	for name, test := range map[string]struct {
		predicate func(WorkerState) bool
		want      []WorkerState
	}{
		"IsProvisioning": {WorkerState.IsProvisioning, []WorkerState{WorkerProvisioning}},
		"IsActive":       {WorkerState.IsActive, []WorkerState{WorkerActive}},
		"IsDraining":     {WorkerState.IsDraining, []WorkerState{WorkerDraining}},
		"IsLeaving":      {WorkerState.IsLeaving, []WorkerState{WorkerDraining, WorkerDisabled}},
	} {
		t.Run(name, func(t *testing.T) {
			if got := lists.Filter(all, test.predicate); !slices.Equal(got, test.want) {
				t.Errorf("%s is true for %v, want %v", name, got, test.want)
			}
		})
	}
}

func TestMetadataServerState_OnlyMemberVotes(t *testing.T) {
	all := append([]MetadataServerState{"paused"}, MetadataServerStates...) // with an unknown state
	got := lists.Filter(all, MetadataServerState.IsVoter)
	if want := []MetadataServerState{MetadataMember}; !slices.Equal(got, want) {
		t.Errorf("IsVoter is true for %v, want %v", got, want)
	}
}
