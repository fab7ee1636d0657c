package snapshots_test

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/testing/testsnapshot"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

func readNodeEntries(t *testing.T, entries ...string) *evidence.Capture {
	t.Helper()
	s, err := testsnapshot.ReadFiles(map[string]string{"n.json": `{"version":1,"cluster_name":"c","name_lookup":{},"nodes":[` +
		strings.Join(entries, ",") + `]}`})
	if err != nil || s.Nodes == nil {
		t.Fatal(err)
	}
	return s
}

// An entry that parses as neither a node nor a tombstone could be either, so its class is
// undetermined.
func TestNodes_MalformedEntryIsUndetermined(t *testing.T) {
	for _, entry := range []string{`{"Foo":{}}`, `null`, `{"Tombstone":null}`, `{"Node":null}`, `{"Node":[]}`, `"Gone"`, `{}`, `[]`, `7`} {
		s := readNodeEntries(t, `[1,{"Node":{"name":"a","roles":[],"current_generation":[1,2]}}]`, `[3,`+entry+`]`)
		if class := s.Nodes.Class(3); class != cluster.Undetermined {
			t.Errorf("%s: the class is %v, want %v", entry, class, cluster.Undetermined)
		}
		if member := s.Nodes.Member(3); member != (cluster.Member{Node: 3}) {
			t.Errorf("%s: as a member it is %+v", entry, member)
		}
		if s.IsFullyCaptured(documents.NodesConfig) ||
			!slices.ContainsFunc(s.Gaps, func(g documents.Gap) bool { return g.Kind == documents.NodesConfig && g.Source != "" }) {
			t.Errorf("%s: the document counts as complete, with the gaps %v", entry, s.Gaps)
		}
		hasInvalidValue := entry != `{}` // a missing key is only a gap
		if hasInvalidValue && !slices.ContainsFunc(s.Anomalies, func(o snapshots.Anomaly) bool {
			return o.Subject == "entry of N3" && o.Kind == text.InvalidValue
		}) {
			t.Errorf("%s: no anomaly reported: %v", entry, s.Anomalies)
		}
		if s.Nodes.Class(1) != cluster.Registered || s.Nodes.Class(2) != cluster.Unknown || s.Nodes.MaxID() != 3 {
			t.Errorf("%s: the other nodes are different", entry)
		}
	}
}

func TestNodes_InvalidGenerationIsZero(t *testing.T) {
	for _, generation := range []string{`,"current_generation":null`, `,"current_generation":7`,
		`,"current_generation":[2,7]`, `,"current_generation":[1,0]`,
		`,"current_generation":[1]`, `,"current_generation":[1,-1]`} {
		s := readNodeEntries(t, `[1,{"Node":{"name":"a","roles":[]`+generation+`}}]`, `[2,{"Node":{"name":"b","roles":[],"current_generation":[2,1]}}]`)
		if node := s.Nodes.Get(1); node.Generation != (cluster.GenerationalNodeID{}) || s.Nodes.Class(1) != cluster.Registered {
			t.Errorf("%s: the generation is %v", generation, node.Generation)
		}
		if len(s.Anomalies) != 1 || !s.IsFullyCaptured(documents.NodesConfig) {
			t.Errorf("%s: oddities %v", generation, s.Anomalies)
		}
	}
}

// Restate prints nodes in arbitrary order, so the entry that wins among duplicates must not depend
// on the order.
func TestNodes_DuplicateIDsResolveInAnyOrder(t *testing.T) {
	const first, second, third = `[1,{"Node":{"name":"a","roles":[],"current_generation":[1,2]}}]`, `[1,{"Node":{"name":"b","roles":[],"current_generation":[1,3]}}]`, `[1,{"Node":{"name":"c","roles":[],"current_generation":[1,3]}}]`
	const tombstone, odd, fresh = `[1,"Tombstone"]`, `[1,{"Foo":1}]`, `[1,{"Node":{"name":"z","roles":[],"current_generation":null}}]`
	for want, entries := range map[string][]string{
		"a": {first, tombstone, odd},
		"b": {first, second, third, tombstone},
		"z": {tombstone, fresh, odd},
		"":  {odd, tombstone},
	} {
		for range entries {
			entries = append(entries[1:], entries[0])
			s := readNodeEntries(t, entries...)
			if node := s.Nodes.Get(1); s.Nodes.Len() != 1 || string(node.Name) != want || node.Unreadable {
				t.Errorf("%v: got %+v, want %q", entries, node, want)
			}
			var places []string
			text := `{"version":1,"cluster_name":"c","name_lookup":{},"nodes":[` + strings.Join(entries, ",") + `]}`
			for _, oddity := range s.Anomalies {
				if oddity.Value == "registered twice" {
					places = append(places, strings.SplitAfter(text[oddity.Pos.Offset:], "]")[0])
				}
			}
			if len(places) != len(entries)-1 {
				t.Errorf("%v: %d entries have an anomaly", entries, len(places))
			}
			slices.Sort(places)
			for i, place := range places {
				if i > 0 && place == places[i-1] || want != "" && strings.Contains(place, `"name":"`+want+`"`) {
					t.Errorf("%v: the entries with an anomaly are %q", entries, places)
				}
			}
		}
	}
}
