package snapshots

import (
	"fmt"
	"slices"
	"testing"

	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
)

func TestPresence_UsesPastedOutputOnlyIfDocumentIsUndecided(t *testing.T) {
	pasted := &PartialMetadata{Presence: func(cluster.NodeID) Presence { return RemovedOrUnknown }}
	for content, want := range map[string]struct {
		alone, withPasted Presence
		isAbsent          bool
	}{
		nodesJSON(storageJSON("gone")):     {Registered, Registered, false},
		nodesJSON(storageJSON("disabled")): {Disabled, Disabled, true},
		nodesJSON(storageJSON("paused")):   {Unverified, Unverified, false},
		`{"nodes":[[1,"Tombstone"]]}`:      {Removed, Removed, true},
		`{"nodes":[]}`:                     {Unknown, Unknown, true},
		`{"nodes":[`:                       {Unverified, RemovedOrUnknown, false},
		logsJSON():                         {Unverified, RemovedOrUnknown, false},
	} {
		s := snapshotOf(content)
		if got := s.Presence(1); got != want.alone || got.IsAbsent() != want.isAbsent {
			t.Errorf("%s: got %s, absent %t", content, got, got.IsAbsent())
		}
		s.Partial = pasted
		if got := s.Presence(1); got != want.withPasted {
			t.Errorf("%s with pasted output: got %s, want %s", content, got, want.withPasted)
		}
	}
}

func TestPastedLoglets_PrefersLogMetadata(t *testing.T) {
	logs := snapshotOf(logsJSON(localSegment, segmentJSON(1, "[1]"), segmentJSON(2, "[2]"))).Logs
	pasted := &PartialMetadata{Loglets: []*Loglet{{ID: 7}}}
	describe := func(l *Loglet) string { return fmt.Sprintf("%v %v sealed=%t", l.ID, l.Nodeset, l.Sealed) }
	for s, want := range map[*Snapshot][]string{
		{Logs: logs}:                  nil,
		{Partial: pasted}:             {"0_7 [] sealed=false"},
		{Logs: logs, Partial: pasted}: {"0_1 [N1] sealed=true", "0_2 [N2] sealed=false"},
	} {
		if got := lists.Map(s.PastedLoglets(), describe); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
