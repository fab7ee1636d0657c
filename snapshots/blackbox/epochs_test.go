package blackbox_test

import (
	"slices"
	"testing"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

const epochWithN0 = `{"version":2,"epoch":1,"leader_metadata":null,` +
	`"current":{"version":1,"replication":"{node: 2}","replica_set":[0,1]},"next":null}`

// Restate does not assign the id 0, but a reference to it must reach the rules.
func TestEpoch_KeepsN0AsReplica(t *testing.T) {
	s := readFiles(map[string]string{"pp_epoch_0.json": epochWithN0})
	if got, want := s.Epoch(0).Replicas(), []cluster.NodeID{0, 1}; !slices.Equal(got, want) {
		t.Errorf("Replicas() = %v, want %v", got, want)
	}
}

func TestIsFullyCaptured_NeedsEveryEpochIntact(t *testing.T) {
	truncated := epochWithN0[:len(epochWithN0)-len("null}")]
	for name, test := range map[string]struct {
		first, second string
		want          bool
	}{
		"both are intact":         {epochWithN0, epochWithN0, true},
		"the first is truncated":  {truncated, epochWithN0, false},
		"the second is truncated": {epochWithN0, truncated, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := readFiles(map[string]string{"pp_epoch_0.json": test.first, "pp_epoch_1.json": test.second})
			if got := s.IsFullyCaptured(documents.EpochMetadata); got != test.want {
				t.Errorf("IsFullyCaptured() = %t, want %t", got, test.want)
			}
		})
	}
}
