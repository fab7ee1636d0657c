package cluster_test

import (
	"slices"
	"testing"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// An unrecognized state counts as fully capable, so that no finding rests on a guess. A node is
// authoritative if the absence of a record proves that the node never stored it.
func TestStorageState_CapabilitiesMatchRestate(t *testing.T) {
	type capabilities struct{ known, holdsNoData, authoritative, canRespond bool }
	for state, want := range map[cluster.StorageState]capabilities{
		cluster.StorageProvisioning: {known: true, authoritative: true, canRespond: true},
		cluster.StorageReadWrite:    {known: true, authoritative: true, canRespond: true},
		cluster.StorageReadOnly:     {known: true, authoritative: true, canRespond: true},
		cluster.StorageGone:         {known: true, authoritative: true},
		cluster.StorageDataLoss:     {known: true},
		cluster.StorageDisabled:     {known: true, authoritative: true, holdsNoData: true},
		"melting":                   {authoritative: true, canRespond: true},
		"":                          {authoritative: true, canRespond: true},
	} {
		t.Run("state "+string(state), func(t *testing.T) {
			got := capabilities{state.Known(), state.HoldsNoData(), state.Authoritative(), state.CanRespond()}
			if got != want {
				t.Errorf("%q has the capabilities %+v, want %+v", state, got, want)
			}
		})
	}
}

// Since Restate 1.4.3, a read-only node accepts writes for the nodesets that already name it. The
// unrecognized states "melting" and "" count as writable.
func TestStorageState_AcceptsWrites(t *testing.T) {
	all := []cluster.StorageState{"provisioning", "read-write", "read-only", "gone", "data-loss", "disabled", "melting", ""}
	for release, want := range map[string][]cluster.StorageState{
		"1.4.2":         {"read-write", "melting", ""},
		"1.4.3":         {"read-write", "read-only", "melting", ""},
		"0.0.0-unknown": {"read-write", "read-only", "melting", ""},
	} {
		t.Run(release, func(t *testing.T) {
			releases := cluster.Exactly(mustParseRelease(t, release))
			got := lists.Filter(all, func(state cluster.StorageState) bool { return state.AcceptsWrites(releases) })
			if !slices.Equal(got, want) {
				t.Errorf("AcceptsWrites(%v) is true for %q, want %q", releases, got, want)
			}
		})
	}
}

func TestStorageState_IsOutOfService(t *testing.T) {
	all := append([]cluster.StorageState{"melting"}, cluster.StorageStates...) // with an unknown state
	want := []cluster.StorageState{cluster.StorageGone, cluster.StorageDataLoss, cluster.StorageDisabled}
	if got := lists.Filter(all, cluster.StorageState.IsOutOfService); !slices.Equal(got, want) {
		t.Errorf("IsOutOfService is true for %v, want %v", got, want)
	}
}

func TestKnown_AcceptsAllListedValues(t *testing.T) {
	for list, test := range map[string]struct {
		known   []bool // the result of Known for each listed value
		wantLen int
	}{
		"StorageStates": {lists.Map(cluster.StorageStates, cluster.StorageState.Known), 6},
		"WorkerStates":  {lists.Map(cluster.WorkerStates, cluster.WorkerState.Known), 4},
		"Roles":         {lists.Map(cluster.Roles, cluster.Role.Known), 5},
	} {
		t.Run(list, func(t *testing.T) {
			if got := len(test.known); got != test.wantLen {
				t.Errorf("len(%s) = %d, want %d", list, got, test.wantLen)
			}
			if i := slices.Index(test.known, false); i >= 0 {
				t.Errorf("%s[%d].Known() = false, want true", list, i)
			}
		})
	}
}

func TestKnown_RejectsOtherSpellings(t *testing.T) {
	if cluster.WorkerState("").Known() {
		t.Error(`WorkerState("").Known() = true, want false`)
	}
	if cluster.Role("metadata").Known() {
		t.Error(`Role("metadata").Known() = true, want false`)
	}
}

// Up to Restate 1.2, the role metadata-server was called metadata-store.
func TestRole_AcceptsLegacyMetadataStoreName(t *testing.T) {
	legacy := cluster.Role("metadata-store")
	if !legacy.Known() {
		t.Error("Known() of metadata-store = false, want true")
	}
	if got := legacy.Canonical(); got != cluster.RoleMetadataServer {
		t.Errorf("Canonical() of metadata-store = %s, want metadata-server", got)
	}
	if got := cluster.RoleAdmin.Canonical(); got != cluster.RoleAdmin {
		t.Errorf("Canonical() of admin = %s, want admin", got)
	}
}

// A node whose class was never set must not pass for a registered one.
func TestClass_ZeroValueIsUndetermined(t *testing.T) {
	var zero cluster.Class
	if zero != cluster.Undetermined {
		t.Errorf("the zero Class is %q, want %q", zero, cluster.Undetermined)
	}
}

func TestClass_String(t *testing.T) {
	for class, want := range map[cluster.Class]string{
		cluster.Undetermined: "not captured",
		cluster.Registered:   "registered",
		cluster.Removed:      "removed",
		cluster.Unknown:      "unknown",
	} {
		t.Run(want, func(t *testing.T) {
			if got := class.String(); got != want {
				t.Errorf("String() = %q, want %q", got, want)
			}
		})
	}
}
