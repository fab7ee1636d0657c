package snapshots

import (
	"fmt"
	"slices"
	"testing"

	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
)

func TestPresence_UsesPastedOutputOnlyIfDocumentIsUndecided(t *testing.T) {
	// The operator pasted output of restatectl that does not list N1.
	pasted := &PartialMetadata{Presence: func(cluster.NodeID) Presence { return RemovedOrUnknown }}
	for name, test := range map[string]struct {
		document             string
		want, wantWithPasted Presence
		wantAbsent           bool
	}{
		"N1 is gone":              {nodesJSON(storageJSON("gone")), Registered, Registered, false},
		"N1 is disabled":          {nodesJSON(storageJSON("disabled")), Disabled, Disabled, true},
		"N1 has an unknown state": {nodesJSON(storageJSON("paused")), Unverified, Unverified, false},
		"N1 is a tombstone":       {`{"nodes":[[1,"Tombstone"]]}`, Removed, Removed, true},
		"N1 has no entry":         {`{"nodes":[]}`, Unknown, Unknown, true},
		"truncated document":      {`{"nodes":[`, Unverified, RemovedOrUnknown, false},
		"no nodes configuration":  {logsJSON(), Unverified, RemovedOrUnknown, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := snapshotOf(test.document)
			if got := s.Presence(1); got != test.want {
				t.Errorf("Presence(N1) = %s, want %s", got, test.want)
			}
			if got := s.Presence(1).IsAbsent(); got != test.wantAbsent {
				t.Errorf("Presence(N1).IsAbsent() = %t, want %t", got, test.wantAbsent)
			}
			s.Partial = pasted
			if got := s.Presence(1); got != test.wantWithPasted {
				t.Errorf("Presence(N1) with pasted output = %s, want %s", got, test.wantWithPasted)
			}
		})
	}
}

// PastedLoglets returns the loglets to check in a capture with pasted output of restatectl. A
// loglet id prints as LOG_SEGMENT.
func TestPastedLoglets_PrefersLogMetadata(t *testing.T) {
	logs := snapshotOf(logsJSON(localSegment, segmentJSON(1, "[1]"), segmentJSON(2, "[2]"))).Logs
	pasted := &PartialMetadata{Loglets: []*Loglet{{ID: 7}}}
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
