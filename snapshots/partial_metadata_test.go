package snapshots

import (
	"fmt"
	"slices"
	"testing"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// Presence is what the capture proves about a node. A complete nodes configuration decides it.
// Pasted output changes the result only if that document is incomplete or missing.
func TestPresence_UsesPastedOutputOnlyIfDocumentIsUndecided(t *testing.T) {
	// The operator pasted output of restatectl that does not list N1.
	pasted := &PartialMetadata{Presence: func(cluster.NodeID) Presence { return RemovedOrUnknown }}
	for name, test := range map[string]struct {
		document             string
		want, wantWithPasted Presence
	}{
		"storage of N1 is gone": {document: nodesJSON(storageJSON("gone")), want: Registered, wantWithPasted: Registered},
		"N1 is disabled":        {document: nodesJSON(storageJSON("disabled")), want: Disabled, wantWithPasted: Disabled},
		"N1 has an unknown state": {
			document: nodesJSON(storageJSON("paused")), want: Unverified, wantWithPasted: Unverified,
		},
		"N1 is a tombstone":      {document: `{"nodes":[[1,"Tombstone"]]}`, want: Removed, wantWithPasted: Removed},
		"N1 has no entry":        {document: `{"nodes":[]}`, want: Unknown, wantWithPasted: Unknown},
		"truncated document":     {document: `{"nodes":[`, want: Unverified, wantWithPasted: RemovedOrUnknown},
		"no nodes configuration": {document: logsJSON(), want: Unverified, wantWithPasted: RemovedOrUnknown},
	} {
		t.Run(name, func(t *testing.T) {
			s := snapshotOf(test.document)
			if got := s.Presence(1); got != test.want {
				t.Errorf("Presence(N1) = %s, want %s", got, test.want)
			}
			s.Partial = pasted
			if got := s.Presence(1); got != test.wantWithPasted {
				t.Errorf("Presence(N1) with pasted output = %s, want %s", got, test.wantWithPasted)
			}
		})
	}
}

func TestPresence_IsExcludedIfDisabledOrNotRegistered(t *testing.T) {
	all := []Presence{Unverified, Registered, Disabled, Removed, Unknown, RemovedOrUnknown}
	want := []Presence{Disabled, Removed, Unknown, RemovedOrUnknown}
	if got := lists.Filter(all, Presence.IsExcluded); !slices.Equal(got, want) {
		t.Errorf("IsAbsent is true for %q, want %q", got, want)
	}
}

// PastedLoglets returns the loglets to check in a capture with pasted output of restatectl, and nil
// in any other capture. If the log metadata was captured too, its replicated segments replace the
// pasted loglets. A loglet stores one segment, and its id prints as LOG_SEGMENT.
func TestPastedLoglets_PrefersLogMetadata(t *testing.T) {
	// Log 0 has a local segment, segment 1 on N1, and the open segment 2 on N2.
	logs := snapshotOf(logsJSON(localSegment, segmentJSON(1, "[1]"), segmentJSON(2, "[2]"))).Logs
	pasted := &PartialMetadata{Loglets: []*Loglet{{ID: cluster.NewLogletID(0, 7)}}}
	describe := func(l *Loglet) string { return fmt.Sprintf("%v %v sealed=%t", l.ID, l.Nodeset, l.Sealed) }
	for name, test := range map[string]struct {
		snapshot *Snapshot
		want     []string
	}{
		"only metadata": {&Snapshot{Logs: logs}, nil},
		"only pasted":   {&Snapshot{Partial: pasted}, []string{"0_7 [] sealed=false"}},
		"both":          {&Snapshot{Logs: logs, Partial: pasted}, []string{"0_1 [N1] sealed=true", "0_2 [N2] sealed=false"}},
	} {
		t.Run(name, func(t *testing.T) {
			if got := lists.Map(test.snapshot.PastedLoglets(), describe); !slices.Equal(got, test.want) {
				t.Errorf("PastedLoglets() = %q, want %q", got, test.want)
			}
		})
	}
}
