package cluster_test

import (
	"testing"

	"restate-lint/snapshots/cluster"
)

func TestStorageState_CapabilitiesMatchRestate(t *testing.T) {
	old, recent := cluster.Release{Major: 1, Minor: 4, Patch: 2}, cluster.Release{Major: 1, Minor: 4, Patch: 3}
	type abilities struct{ known, empty, authoritative, writesOld, writesRecent, writesUnknownRelease, answers bool }
	for state, want := range map[cluster.StorageState]abilities{
		cluster.StorageProvisioning: {known: true, authoritative: true, answers: true},
		cluster.StorageReadWrite: {
			known:                true,
			authoritative:        true,
			writesOld:            true,
			writesRecent:         true,
			writesUnknownRelease: true,
			answers:              true,
		},
		cluster.StorageReadOnly: {known: true, authoritative: true, writesRecent: true, writesUnknownRelease: true, answers: true},
		cluster.StorageGone:     {known: true, authoritative: true},
		cluster.StorageDataLoss: {known: true},
		cluster.StorageDisabled: {known: true, empty: true, authoritative: true},
		"melting":               {authoritative: true, writesOld: true, writesRecent: true, writesUnknownRelease: true, answers: true},
		"":                      {authoritative: true, writesOld: true, writesRecent: true, writesUnknownRelease: true, answers: true},
	} {
		got := abilities{
			state.Known(), state.HoldsNoData(), state.Authoritative(),
			state.AcceptsWrites(cluster.Exactly(old)), state.AcceptsWrites(cluster.Exactly(recent)),
			state.AcceptsWrites(cluster.ReleaseRange{}), state.CanRespond(),
		}
		if got != want {
			t.Errorf("%q: got %+v, want %+v", state, got, want)
		}
	}
}

func TestStorageState_IsOutOfService(t *testing.T) {
	for state, want := range map[cluster.StorageState]bool{
		cluster.StorageProvisioning: false,
		cluster.StorageReadWrite:    false,
		cluster.StorageReadOnly:     false,
		cluster.StorageGone:         true,
		cluster.StorageDataLoss:     true,
		cluster.StorageDisabled:     true,
		"melting":                   false,
	} {
		if got := state.IsOutOfService(); got != want {
			t.Errorf("%q: got %v, want %v", state, got, want)
		}
	}
}

func TestKnown_AcceptsAllListedValues(t *testing.T) {
	checkAllKnown(t, cluster.StorageStates, 6)
	checkAllKnown(t, cluster.WorkerStates, 4)
	checkAllKnown(t, cluster.Roles, 5)
	if cluster.WorkerState("").Known() || cluster.Role("metadata").Known() {
		t.Error("a foreign spelling is known")
	}
}

func checkAllKnown[Value interface{ Known() bool }](t *testing.T, values []Value, count int) {
	t.Helper()
	if len(values) != count {
		t.Errorf("%d values, want %d", len(values), count)
	}
	for _, value := range values {
		if !value.Known() {
			t.Errorf("%v is not known", value)
		}
	}
}

func TestRole_AcceptsLegacyMetadataStoreName(t *testing.T) {
	old := cluster.Role("metadata-store")
	if !old.Known() || old.Canonical() != cluster.RoleMetadataServer || cluster.RoleAdmin.Canonical() != cluster.RoleAdmin {
		t.Error("metadata-store is not read as metadata-server")
	}
}

func TestClass_ZeroValueIsNotActive(t *testing.T) {
	var class cluster.Class
	if class == cluster.Registered || class.String() != "not captured" {
		t.Errorf("got %s", class)
	}
	for class, want := range map[cluster.Class]string{
		cluster.Registered: "registered",
		cluster.Removed:    "removed",
		cluster.Unknown:    "unknown",
	} {
		if class.String() != want {
			t.Errorf("got %s, want %s", class, want)
		}
	}
}
