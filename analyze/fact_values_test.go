package analyze

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/snapshots/cluster"
)

func TestFactTable_IsCompleteOnlyForMarkedKinds(t *testing.T) {
	table := make(FactTable)
	table.MarkComplete("node")
	if !table.IsComplete("node") {
		t.Error("IsComplete(node) = false, want true")
	}
	if table.IsComplete("log") {
		t.Error("IsComplete(log) = true, want false")
	}
}

// An empty value adds no fact, invalid UTF-8 is replaced, and a counter has both text and number.
func TestFacts_HaveCanonicalValues(t *testing.T) {
	facts := make(Facts)
	facts.AddIfNotEmpty("unknown", "")
	facts.AddIfNotEmpty("name", "a\xff")
	facts.AddCounter("count", 7)

	// FactValue.Equal ignores most fields, so compare the values as a type without that method.
	type allFields FactValue
	byAllFields := cmp.Transformer("allFields", func(v FactValue) allFields { return allFields(v) })
	want := Facts{"name": {Text: "a\uFFFD"}, "count": {Text: "7", Number: 7}}
	if diff := cmp.Diff(want, facts, byAllFields); diff != "" {
		t.Errorf("the added facts mismatch (-want +got):\n%s", diff)
	}
}

func TestEntity_UnmarshalTextSetsEveryField(t *testing.T) {
	var entity Entity
	if err := entity.UnmarshalText([]byte("log 4")); err != nil {
		t.Fatal(err)
	}
	if want := (Entity{Kind: "log", Name: "4", ID: 4}); entity != want {
		t.Errorf("UnmarshalText(log 4) = %#v, want %#v", entity, want)
	}
}

func TestFactValue_UnmarshalTextRecoversNodes(t *testing.T) {
	var value FactValue
	if err := value.UnmarshalText([]byte("2 on N3")); err != nil {
		t.Fatal(err)
	}
	if want := []cluster.NodeID{3}; !slices.Equal(value.Nodes, want) {
		t.Errorf("UnmarshalText(2 on N3) sets the nodes %v, want %v", value.Nodes, want)
	}
	if want := (FactValue{Text: "2 on N3"}); !value.Equal(want) {
		t.Errorf("UnmarshalText(2 on N3) = %#v, want it equal to the plain text", value)
	}
}

func TestNodeSetValue_HasCanonicalText(t *testing.T) {
	for _, test := range []struct {
		name  string
		nodes []cluster.NodeID
		want  string
	}{
		{"empty", nil, NoneText},
		{"unsorted with a duplicate", []cluster.NodeID{10, 2, 10}, "N2 N10"},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := NodeSetValue(test.nodes).String(); got != test.want {
				t.Errorf("NodeSetValue(%v) = %q, want %q", test.nodes, got, test.want)
			}
		})
	}
}
