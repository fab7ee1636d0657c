package statediff

import (
	"testing"

	"restate-lint/analyze"
)

func TestWithoutHistory_ComparesOnlyTheShape(t *testing.T) {
	node, log := analyze.NumberedEntity("node", uint32(1)), analyze.NumberedEntity("log", uint32(0))
	partition, service := analyze.NumberedEntity("partition", uint32(0)), analyze.NamedEntity("service", "Cart")
	build := func() *State {
		return &State{Facts: analyze.FactTable{
			analyze.WholeCluster: {
				"fingerprint": {Text: "a"}, FeaturesFact: {Text: "a"}, "logs": {Text: "all"}, "services": {Text: "all"},
			},
			node:      {"name": {Text: "a"}, "storage": {Text: "read-write"}},
			log:       {},
			partition: {"replicas": {Text: "N1"}, "policies": {Text: "none"}},
			service:   {"deployment": {Text: "a"}},
		}}
	}
	for _, test := range []struct {
		entity  analyze.Entity
		fact    string // gets another value; if empty, the entity is deleted
		differs bool
	}{
		{analyze.WholeCluster, "fingerprint", false},
		{partition, "replicas", false},
		{service, "deployment", false},
		{analyze.WholeCluster, FeaturesFact, true},
		{partition, "policies", true},
		{node, "name", true},
		{service, "", true},
		{log, "", true},
	} {
		next := build()
		if test.fact == "" {
			delete(next.Facts, test.entity)
		} else {
			next.Facts[test.entity].Add(test.fact, "b")
		}
		d := Compare(build().WithoutHistory(), next.WithoutHistory())
		assumesHistory := d.IsDiscontinuous() || len(d.ReplacedNodes) > 0 || len(d.Findings) > 0
		if d.HasChanges() != test.differs || assumesHistory {
			t.Errorf("%v %s: got %+v", test.entity, test.fact, d)
		}
		if !Compare(build(), next).HasChanges() {
			t.Errorf("%v %s: not a change of a lasting cluster", test.entity, test.fact)
		}
	}
}
