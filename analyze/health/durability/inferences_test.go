package durability_test

import (
	"slices"
	"testing"

	"restate-lint/analyze/health/durability"
	"restate-lint/snapshots"
)

// Each row changes a healthy cluster of three nodes, whose log is trimmed up to its snapshot at LSN
// 30, so that one more inference applies and leads to the verdict. A structure test requires
// a row for each inference.
func TestInferences(t *testing.T) {
	sealedSegments := func(stored map[int]int, sequencer int) change {
		return func(truth *groundTruth) {
			truth.segments = []segment{
				{base: 1, end: 61, sequencer: sequencer, stored: stored},
				{base: 61, end: 91, sequencer: 1, stored: stored},
				{base: 91, end: 101, sequencer: 1, stored: map[int]int{1: 10, 2: 10, 3: 10}},
			}
		}
	}
	endpointOnEachNode := func(truth *groundTruth) {
		truth.endpoints = map[int]string{1: "http://a", 2: "http://b", 3: "http://b"}
	}
	archivedAt := func(lsn int) change { return func(truth *groundTruth) { truth.archived = lsn } }
	makeLocal := func(s *snapshots.Segment) { s.Kind, s.Placement = snapshots.Local, nil }
	for _, row := range []struct {
		name, inference string
		want            durability.Safety
		change          change
	}{
		{"single node", "trimmed-by-design", durability.Safe, singleNode},
		{"all members are empty", "missing-records", durability.AtRisk, sealedSegments(map[int]int{1: 0, 2: 0}, 3)},
		{"sequencer is empty", "damaged-log-store", durability.Safe, sealedSegments(map[int]int{1: 60, 2: 0}, 2)},
		{"one of two is empty", "damaged-log-store", durability.Safe, sealedSegments(map[int]int{1: 60, 2: 0}, 1)},
		{"one of three is empty", "possibly-emptied-log-store", durability.Safe,
			sealedSegments(map[int]int{1: 60, 2: 0, 3: 60}, 1)},
		{"sealed segment is local", "local-segment", durability.Safe,
			all(sealedSegments(map[int]int{1: 60, 2: 60}, 1), inSegment(1, makeLocal))},
		{"open segment is local", "left-local-log", durability.Undecided, inSegment(0, makeLocal)},
		{"destination removed", "no-destination", durability.AtRisk, destination("null", 1, 2, 3)},
		{"two destinations", "different-destinations", durability.AtRisk, destination("s3://other", 3)},
		{"two endpoints", "different-endpoints", durability.Undecided, endpointOnEachNode},
		{"two endpoints, one is the default", "different-endpoints", durability.Undecided, twoEndpoints},
		{"two endpoints, replica is stuck", "different-endpoints", durability.AtRisk,
			all(endpointOnEachNode, replicaAt(3, 0, 0))},
		{"no archived LSN", "unreported-snapshot", durability.Undecided, archivedAt(0)},
		{"gap after the snapshot", "no-leader-created-snapshot", durability.AtRisk, trimmedTo(50)},
		{"foreign snapshot", "defective-snapshot", durability.AtRisk, foreignSnapshot},
		// The trimming of a single node would otherwise be by design.
		{"foreign snapshot, single node", "defective-snapshot", durability.AtRisk, all(singleNode, foreignSnapshot)},
		{"archived beyond the tail", "snapshot-ahead-of-log", durability.AtRisk, archivedAt(500)},
		{"follower is parked", "replica-ahead-of-log", durability.AtRisk, parked(2, "ahead_of_log")},
		{"log cannot be sealed", "replica-awaits-seal", durability.Undecided, awaitingSeal},
		{"no repository and no store", "former-replica", durability.AtRisk, func(truth *groundTruth) {
			truth.hasRepository, truth.replicas = false, map[int]store{1: {}, 2: {}}
		}},
	} {
		t.Run(row.name, func(t *testing.T) {
			p := modelAfter(t, row.change).Partition(0)
			if got := inferenceNames(p); !slices.Contains(got, row.inference) {
				t.Errorf("Inferences() = %v, want %s among them", got, row.inference)
			}
			if got := p.Safety(); got != row.want {
				t.Errorf("Safety() = %v, want %v", got, row.want)
			}
		})
	}
}

// The nodes spell the same endpoint in three ways.
func TestInferences_HealthyClusterHasOnlyTrimmedLog(t *testing.T) {
	healthy := healthyGroundTruth(3, durability.Balanced, true)
	healthy.endpoints = map[int]string{1: "http://a", 2: "http://a/", 3: "HTTP://A"}
	p := newModel(healthy.capture(t)).Partition(0)
	if got, want := inferenceNames(p), []string{"trimmed-log"}; !slices.Equal(got, want) {
		t.Errorf("Inferences() = %v, want %v", got, want)
	}
	if got := p.Safety(); got != durability.Safe {
		t.Errorf("Safety() = %v, want %v", got, durability.Safe)
	}
}

func inferenceNames(p *durability.Partition) (names []string) {
	for _, inference := range p.Inferences() {
		names = append(names, inference.Name)
	}
	return names
}
