package cluster_test

import (
	"testing"

	"restate-lint/snapshots/cluster"
)

func TestParseReplication(t *testing.T) {
	testValidInputs(t, cluster.ParseReplication, map[string]cluster.Replication{
		"3":                             {Node: 3},
		"255":                           {Node: 255},
		"{node: 3, zone: 2}":            {Node: 3, Zone: 2},
		"{zone:2,node:3}":               {Node: 3, Zone: 2},
		"{ Region : 1\t,\nNODE: 003 }":  {Node: 3, Region: 1},
		"{zone: 2}":                     {Zone: 2},
		"{node: 2, node: 3}":            {Node: 3},
		"{node: 3, zone: 3, region: 3}": {Node: 3, Zone: 3, Region: 3},
	})
	testInvalidInputs(t, cluster.ParseReplication,
		// A factor is a plain number from 1 to 255.
		"", "0", "256", "-1", "+1", " 3", "3.0",
		"{node: 0}", "{node: 256}", "{node: 257}", "{node: +1}", "{node: 2, zone: 0}",
		// One pair of braces encloses the whole input.
		"{", "}", "{node: 1", "node: 1}", "node: 1", "{{node: 1}}", " {node: 1}", "{node: 1} ",
		// Commas separate pairs of a known scope and a factor.
		"{}", "{node}", "{node:}", "{node: 1,}", "{,node: 1}", "{node: 1 zone: 1}", "{root: 1}", "{node: 1: 2}",
		// A larger scope cannot have a larger factor.
		"{node: 1, zone: 2}", "{zone: 1, region: 2}", "{node: 1, region: 2}",
		"{zone: 2, node: 1, node: 3}", // Restate stops at the second factor
	)
}

func mustParseReplication(t *testing.T, input string) cluster.Replication {
	t.Helper()
	replication, err := cluster.ParseReplication(input)
	if err != nil {
		t.Fatal(err)
	}
	return replication
}

// The node factor is the number of copies. If it is not given, it equals the zone factor, or else
// the region factor.
func TestReplicationFactor_NodeDefaultsToSmallestScope(t *testing.T) {
	// A wanted factor of 0 means that the scope is not constrained.
	for replication, want := range map[cluster.Replication]struct{ node, zone, region int }{
		{Node: 3}:            {node: 3},
		{Node: 3, Zone: 2}:   {node: 3, zone: 2},
		{Zone: 2}:            {node: 2, zone: 2},
		{Zone: 3, Region: 2}: {node: 3, zone: 3, region: 2},
		{Region: 2}:          {node: 2, region: 2},
		{}:                   {},
	} {
		t.Run(replication.String(), func(t *testing.T) {
			for scope, wantFactor := range map[cluster.Scope]int{
				cluster.NodeScope: want.node, cluster.ZoneScope: want.zone, cluster.RegionScope: want.region,
			} {
				factor, constrained := replication.Factor(scope)
				if constrained != (wantFactor > 0) {
					t.Errorf("Factor(%s) returned constrained = %t, want %t", scope, constrained, wantFactor > 0)
				}
				if factor != wantFactor {
					t.Errorf("Factor(%s) = %d, want %d", scope, factor, wantFactor)
				}
			}
			if got := replication.Copies(); got != want.node {
				t.Errorf("Copies() = %d, want %d", got, want.node)
			}
		})
	}
}

func TestReplicationValidate_RejectsEmptyAndInverted(t *testing.T) {
	for replication, wantErr := range map[cluster.Replication]string{
		{}:                            "no scope is given",
		{Node: 1, Zone: 2}:            "the zone factor 2 exceeds the node factor 1",
		{Node: 1, Region: 2}:          "the region factor 2 exceeds the node factor 1",
		{Node: 3, Zone: 1, Region: 2}: "the region factor 2 exceeds the zone factor 1",
		{Node: 3, Zone: 2, Region: 1}: "",
		{Zone: 2}:                     "",
	} {
		t.Run(replication.String(), func(t *testing.T) {
			got := ""
			if err := replication.Validate(); err != nil {
				got = err.Error()
			}
			if got != wantErr {
				t.Errorf("Validate() = %q, want %q", got, wantErr)
			}
		})
	}
}

func TestReplicationString_OmitsUnsetScopes(t *testing.T) {
	for replication, want := range map[cluster.Replication]string{
		{}:                   "{}",
		{Node: 2}:            "{node: 2}",
		{Node: 3, Zone: 2}:   "{node: 3, zone: 2}",
		{Zone: 3, Region: 2}: "{zone: 3, region: 2}",
	} {
		t.Run(want, func(t *testing.T) {
			if got := replication.String(); got != want {
				t.Errorf("String() = %s, want %s", got, want)
			}
		})
	}
}
