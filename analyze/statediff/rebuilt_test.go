package statediff

import (
	"fmt"
	"testing"

	"restate-lint/analyze"
	"restate-lint/snapshots/cluster"
)

func TestWithoutHistory_ComparesOnlyTheShape(t *testing.T) {
	node, log := analyze.NumberedEntity("node", uint32(1)), analyze.NumberedEntity("log", uint32(0))
	partition, service := analyze.NumberedEntity("partition", uint32(0)), analyze.NamedEntity("service", "Cart")
	build := func() *State {
		return &State{LogIDs: []cluster.LogID{0}, Facts: analyze.FactTable{
			analyze.WholeCluster: {
				"fingerprint": {Text: "a"}, FeaturesFact: {Text: "a"}, "logs": {Text: "all"}, "services": {Text: "all"},
			},
			node:      {"name": {Text: "a"}, "storage": {Text: "read-write"}},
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
		t.Run(fmt.Sprintf("%v %s", test.entity, test.fact), func(t *testing.T) {
			next := build()
			switch {
			case test.entity == log:
				next.LogIDs = nil
			case test.fact == "":
				delete(next.Facts, test.entity)
			default:
				next.Facts[test.entity].Add(test.fact, "b")
			}
			d := Compare(build().WithoutHistory(), next.WithoutHistory())
			if got := d.HasChanges(); got != test.differs {
				t.Errorf("HasChanges() = %t, want %t", got, test.differs)
			}
			if d.IsDiscontinuous() {
				t.Error("IsDiscontinuous() = true, want false")
			}
			if len(d.ReplacedNodes) > 0 {
				t.Errorf("ReplacedNodes = %v, want none", d.ReplacedNodes)
			}
			if len(d.Findings) > 0 {
				t.Errorf("Findings = %+v, want none", d.Findings)
			}
			if !Compare(build(), next).HasChanges() {
				t.Error("with the history, HasChanges() = false, want true")
			}
		})
	}
}
