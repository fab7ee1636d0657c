package config

import "testing"

func TestMayHideOtherCluster_NeedsAnID(t *testing.T) {
	for entity, want := range map[string]bool{
		"N4": true, "node/N4": true, "**/N4": true, "node/N[45]": true, "node/{N4,N5}": true,
		"log/3/**": true, "log/{0,1}/**": true, "{log,partition}/3": true, "log/*/segment/*/node/N4": true,
		"partition/2/part/placement-freeze": true, "{node,x}/N4": true,

		"": false, "*": false, "**": false, "node/*": false, "log/*/segment/0": false,
		"deployment/dp_11": false, "service/audit-log/2": false,
	} {
		file := &File{Suppressions: []Located[Suppression]{{Value: Suppression{Entity: entity}}}}
		entry := NewSuppressor(file, "2026-01-01").entries[0]
		entry.matchedFindings = 1
		if got := entry.mayHideOtherCluster(); got != want {
			t.Errorf("mayHideOtherCluster() for the entity %q = %t, want %t", entity, got, want)
		}
	}
}
