package analyze

import (
	"reflect"
	"testing"

	"restate-lint/snapshots/cluster"
)

func TestFacts_HaveCanonicalValues(t *testing.T) {
	table := make(FactTable)
	table.MarkComplete("node")
	facts := make(Facts)
	facts.AddIfNotEmpty("unknown", "")
	facts.AddIfNotEmpty("name", "a\xff")
	facts.AddCounter("count", 7)
	var entity Entity
	if err := entity.UnmarshalText([]byte("log 4")); err != nil {
		t.Fatal(err)
	}
	var value FactValue
	if err := value.UnmarshalText([]byte("2 on N3")); err != nil {
		t.Fatal(err)
	}
	for i, test := range []struct{ got, want any }{
		{table.IsComplete("node"), true},
		{table.IsComplete("log"), false},
		{facts, Facts{"name": {Text: "a\uFFFD"}, "count": {Text: "7", Number: 7}}},
		{entity, Entity{"log", "4", 4}},
		{value.Nodes, []cluster.NodeID{3}},
		{value.Equal(FactValue{Text: value.Text}), true},
		{value.Equal(FactValue{Text: value.Text, SecretHash: 1}), false},
		{NodeSetValue(nil).String(), NoneText},
		{NodeSetValue([]cluster.NodeID{10, 2, 10}).String(), "N2 N10"},
	} {
		if !reflect.DeepEqual(test.got, test.want) {
			t.Errorf("row %d: got %v, want %v", i, test.got, test.want)
		}
	}
}
