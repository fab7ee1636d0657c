package blackbox_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// nodesDocument returns a nodes configuration whose entries are the JSON pairs [id, node].
func nodesDocument(entries ...string) string {
	return `{"version":1,"cluster_name":"c","name_lookup":{},"nodes":[` + strings.Join(entries, ",") + `]}`
}

// readNodeEntries reads a capture that consists of nodesDocument(entries...).
func readNodeEntries(t *testing.T, entries ...string) *evidence.Capture {
	t.Helper()
	s := mustRead(t, map[string]string{"n.json": nodesDocument(entries...)})
	if s.Nodes == nil {
		t.Fatalf("Nodes = nil with the gaps %v, want a nodes configuration", s.Gaps)
	}
	return s
}

// The entry of N3 parses as neither a node nor a tombstone. It could be either, so only its id is
// known, and the document is reported as incomplete. That affects neither the valid N1, nor N2,
// which has no entry.
func TestNodes_MalformedEntryIsUndeterminedAndReported(t *testing.T) {
	const validN1 = `[1,{"Node":{"name":"a","roles":[],"current_generation":[1,2]}}]`
	wantClasses := map[cluster.NodeID]cluster.Class{1: cluster.Registered, 2: cluster.Unknown, 3: cluster.Undetermined}
	isGapInFile := func(g documents.Gap) bool { return g.Kind == documents.NodesConfig && g.Source != "" }
	isInvalidN3 := func(a snapshots.Anomaly) bool { return a.Subject == "entry of N3" && a.Kind == text.InvalidValue }

	for _, entryOfN3 := range []string{
		`{"Foo":{}}`, `null`, `{"Tombstone":null}`, `{"Node":null}`, `{"Node":[]}`, `"Gone"`, `{}`, `[]`, `7`,
	} {
		t.Run(entryOfN3, func(t *testing.T) {
			s := readNodeEntries(t, validN1, `[3,`+entryOfN3+`]`)
			for id, want := range wantClasses {
				if got := s.Nodes.Class(id); got != want {
					t.Errorf("Class(%v) = %v, want %v", id, got, want)
				}
			}
			if got := s.Nodes.Member(3); got != (cluster.Member{Node: 3}) {
				t.Errorf("Member(N3) = %+v, want only the id", got)
			}
			if got := s.Nodes.MaxID(); got != 3 {
				t.Errorf("MaxID() = %v, want N3", got)
			}
			if s.IsFullyCaptured(documents.NodesConfig) {
				t.Error("IsFullyCaptured(NodesConfig) = true, want false")
			}
			if !slices.ContainsFunc(s.Gaps, isGapInFile) {
				t.Errorf("Gaps = %v, want a gap in the nodes configuration", s.Gaps)
			}
			hasInvalidValue := entryOfN3 != `{}` // a missing key is only a gap
			if hasInvalidValue && !slices.ContainsFunc(s.Anomalies, isInvalidN3) {
				t.Errorf("Anomalies = %v, want an invalid value in the entry of N3", s.Anomalies)
			}
		})
	}
}

// A valid generation is a pair of the node's own id and a number from 1. Any other value is
// recorded as an anomaly, but the node stays registered and the document complete.
func TestNodes_InvalidGenerationIsZero(t *testing.T) {
	for name, generation := range map[string]string{
		"null":               `null`,
		"not a pair":         `7`,
		"id of another node": `[2,7]`,
		"zero":               `[1,0]`,
		"only the id":        `[1]`,
		"negative":           `[1,-1]`,
	} {
		t.Run(name, func(t *testing.T) {
			s := readNodeEntries(t,
				`[1,{"Node":{"name":"a","roles":[],"current_generation":`+generation+`}}]`,
				`[2,{"Node":{"name":"b","roles":[],"current_generation":[2,1]}}]`,
			)
			if got := s.Nodes.Class(1); got != cluster.Registered {
				t.Fatalf("Class(N1) = %v, want registered", got)
			}
			if got := s.Nodes.Get(1).Generation; got != (cluster.GenerationalNodeID{}) {
				t.Errorf("Generation of N1 = %v, want the zero value", got)
			}
			if len(s.Anomalies) != 1 {
				t.Errorf("Anomalies = %v, want exactly one", s.Anomalies)
			}
			if !s.IsFullyCaptured(documents.NodesConfig) {
				t.Error("IsFullyCaptured(NodesConfig) = false, want true")
			}
		})
	}
}

// Of several entries with one id, a node wins over a tombstone, and a tombstone over an unreadable
// entry. Among nodes, the newest generation wins, then the first name in the alphabet. The other
// entries are reported. Restate prints nodes in arbitrary order, so the order must not matter.
func TestNodes_DuplicateIDsResolveInAnyOrder(t *testing.T) {
	const (
		olderA        = `[1,{"Node":{"name":"a","roles":[],"current_generation":[1,2]}}]`
		newerB        = `[1,{"Node":{"name":"b","roles":[],"current_generation":[1,3]}}]`
		newerC        = `[1,{"Node":{"name":"c","roles":[],"current_generation":[1,3]}}]`
		noGenerationZ = `[1,{"Node":{"name":"z","roles":[],"current_generation":null}}]`
		tombstone     = `[1,"Tombstone"]`
		unreadable    = `[1,{"Foo":1}]`
	)
	for name, test := range map[string]struct {
		entries  []string
		winner   string
		wantName text.Untrusted
	}{
		"node over tombstone": {entries: []string{olderA, tombstone, unreadable}, winner: olderA, wantName: "a"},
		"newest generation, then name": {
			entries: []string{olderA, newerB, newerC, tombstone}, winner: newerB, wantName: "b",
		},
		"node without a generation": {
			entries: []string{tombstone, noGenerationZ, unreadable}, winner: noGenerationZ, wantName: "z",
		},
		"tombstone over unreadable": {entries: []string{unreadable, tombstone}, winner: tombstone, wantName: ""},
	} {
		for shift := range test.entries {
			t.Run(fmt.Sprintf("%s/rotated by %d", name, shift), func(t *testing.T) {
				entries := slices.Concat(test.entries[shift:], test.entries[:shift])
				s := readNodeEntries(t, entries...)
				if got := s.Nodes.Len(); got != 1 {
					t.Fatalf("Len() = %d, want 1", got)
				}
				if got := s.Nodes.Get(1).Name; got != test.wantName {
					t.Errorf("Name of N1 = %q, want %q", got, test.wantName)
				}
				if s.Nodes.Get(1).Unreadable {
					t.Error("N1 is unreadable, want a readable entry to win")
				}
				losers := lists.Filter(entries, func(entry string) bool { return entry != test.winner })
				slices.Sort(losers)
				if got := entriesReportedAsDuplicates(s, entries); !slices.Equal(got, losers) {
					t.Errorf("the entries reported as duplicates are %s, want %s", got, losers)
				}
			})
		}
	}
}

// entriesReportedAsDuplicates returns, sorted, the entry into which each anomaly "registered twice"
// points, or its offset if it points into none. s must have been read from entries.
func entriesReportedAsDuplicates(s *evidence.Capture, entries []string) (reported []string) {
	document := nodesDocument(entries...)
	entryAt := func(offset int) string {
		for _, entry := range entries {
			if start := strings.Index(document, entry); start <= offset && offset < start+len(entry) {
				return entry
			}
		}
		return fmt.Sprint("byte ", offset)
	}
	for _, anomaly := range s.Anomalies {
		if anomaly.Value == "registered twice" {
			reported = append(reported, entryAt(int(anomaly.Pos.Offset)))
		}
	}
	slices.Sort(reported)
	return reported
}
