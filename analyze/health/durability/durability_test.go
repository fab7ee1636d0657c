package durability_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/durability"
	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/facts"
	"restate-lint/internal/testing/invariant"
	_ "restate-lint/internal/testing/lazygc"
	"restate-lint/internal/testing/property"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// newModel builds the model for a capture in which every replica has had time to start.
func newModel(s *evidence.Capture) *durability.Model {
	return durability.New(s, func(cluster.PartitionID, cluster.NodeID) bool { return false })
}

// randomGroundTruth returns a cluster that has lost no copy, but may have been trimmed by hand.
func randomGroundTruth(random *rand.Rand) *groundTruth {
	truth := &groundTruth{nodes: 2 + random.IntN(3), dataLoss: map[int]bool{}, formerStores: map[int]int{}}
	for base, count := 1, 2+random.IntN(3); len(truth.segments) < count; {
		s := segment{base: base, end: base + 1 + random.IntN(40), sequencer: 1 + random.IntN(truth.nodes), stored: map[int]int{}}
		for _, i := range random.Perm(truth.nodes)[:2+random.IntN(truth.nodes-1)] {
			s.stored[i+1] = s.end - s.base
		}
		truth.segments, base = append(truth.segments, s), s.end
	}
	truth.segments[len(truth.segments)-1].sequencer = 1
	if truth.hasRepository = random.IntN(3) > 0; truth.hasRepository {
		truth.snapshot, truth.repositoryCaptured = 1+random.IntN(truth.tail()), random.IntN(2) == 0
		truth.archived = truth.snapshot
	}
	truth.trimPoint = random.IntN(2) * random.IntN(truth.tail())
	truth.replicas = map[int]store{1: {truth.tail(), truth.snapshot}, 2: {truth.tail(), random.IntN(2) * random.IntN(truth.tail())}}
	for node := 3; node <= truth.nodes; node++ {
		truth.formerStores[node] = random.IntN(truth.tail())
	}
	return truth
}

// destroyCopy destroys a random copy of some records, and describes what it did.
func (truth *groundTruth) destroyCopy(random *rand.Rand) string {
	node := 1 + random.IntN(truth.nodes)
	switch kind := random.IntN(7); kind {
	case 0:
		truth.dataLoss[node] = true
		return fmt.Sprintf("N%d enters data-loss", node)
	case 1, 2, 3:
		keep := kind / 3 * random.IntN(truth.tail())
		for _, s := range truth.segments[:len(truth.segments)-1] {
			if stored, isMember := s.stored[node]; isMember {
				s.stored[node] = min(stored, max(keep-s.base+1, 0))
			}
		}
		return fmt.Sprintf("N%d loses its sealed records after LSN %d", node, keep)
	case 4, 5:
		delete(truth.formerStores, node)
		if _, isReplica := truth.replicas[node]; isReplica {
			truth.replicas[node] = store{}
			if truth.snapshot > 0 && truth.snapshot >= truth.trimPoint {
				truth.replicas[node] = store{truth.snapshot, truth.snapshot}
			}
		}
		return fmt.Sprintf("N%d loses its partition store", node)
	}
	truth.hasRepository, truth.snapshot, truth.archived = false, 0, 0
	return "the repository is deleted"
}

func TestVerdict_MatchesOracleAndNeverImprovesWhenACopyIsDestroyed(t *testing.T) {
	bySeverity := []health.Data{health.Safe, health.DataUnknown, health.AtRisk, health.Lost}
	seen := make(map[durability.Safety]int)
	for seed := range property.Seeds(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		truth := randomGroundTruth(random)
		var history []string
		previous, previousData := durability.Safe, health.Safe
		assessed := "" // the state that previous is the verdict on
		for range 8 {
			verdict, data := previous, previousData
			if state := fmt.Sprint(*truth); state != assessed { // destroyCopy often finds nothing to destroy
				s := truth.captureWithStartTimes(t)
				// The sequencer keeps running. Otherwise the replicas could be waiting for a seal.
				s.Logs.Get(0).Tail().Sequencer = s.Nodes.Get(1).Generation
				verdict, data = newModel(s).Partition(0).Safety(), health.Assess(s).Data
				assessed = state
			}
			rebuildable, lost := truth.oracle()
			// Without the repository, the capture may not show the newest snapshot.
			showsSnapshot := !truth.hasRepository || truth.repositoryCaptured
			// Without a member of the open segment, the capture does not show where the log ends.
			showsTail := truth.isInLog(truth.tail())
			if !showsTail && previous == durability.Lost { // the rows that proved the loss may be gone too
				previous = durability.AtRisk
				previousData = health.AtRisk
			}
			fail := func(problem string) {
				t.Helper()
				t.Fatalf("seed %d: Safety() = %v and data is %s, but %s, after %q\n%+v",
					seed, verdict, data, problem, history, *truth)
			}
			showsAll := showsSnapshot && showsTail
			switch {
			case verdict == durability.Safe && !rebuildable:
				fail("no replica can be built")
			case verdict == durability.Lost && !lost:
				fail("every record still exists")
			case showsAll && verdict == durability.Undecided:
				fail("the capture shows the answer")
			case showsAll && rebuildable && verdict != durability.Safe:
				fail("the capture shows that a replica can be built")
			case showsAll && lost && truth.nodes == len(truth.replicas) && verdict != durability.Lost:
				fail("a record exists nowhere, and there is no former replica")
			case verdict < previous:
				fail(fmt.Sprintf("Safety() was %v with one more copy", previous))
			case showsSnapshot && slices.Index(bySeverity, data) < slices.Index(bySeverity, previousData):
				fail(fmt.Sprintf("data was %s with one more copy", previousData))
			}
			seen[verdict]++
			previous, previousData, history = verdict, data, append(history, truth.destroyCopy(random))
		}
	}
	if len(seen) != 4 {
		t.Errorf("the verdicts occurred with the counts %v, want all four", seen)
	}
}

// LSNs 41 to 50 exist nowhere, unless the starting replica on N2 is still opening a store.
func TestAssess_LossIsProvenOnlyIfStartingReplicaIsOverdue(t *testing.T) {
	truth := &groundTruth{nodes: 2, trimPoint: 16, replicas: map[int]store{1: {40, 40}, 2: {}}, segments: []segment{
		{base: 1, end: 51, sequencer: 1, stored: map[int]int{1: 0, 2: 0}},
		{base: 51, end: 101, sequencer: 1, stored: map[int]int{1: 50, 2: 50}},
	}}
	if got := health.Assess(truth.capture(t)).Data; got != health.AtRisk {
		t.Errorf("without start times, data is %s, want %s", got, health.AtRisk)
	}
	if got := health.Assess(truth.captureWithStartTimes(t)).Data; got != health.Lost {
		t.Errorf("with start times, data is %s, want %s", got, health.Lost)
	}
}

// healthyGroundTruth returns a cluster that has trimmed as far as its durability mode allows. Its
// leader has flushed up to LSN 80 and its follower, if there is one, up to LSN 20.
func healthyGroundTruth(nodes int, mode durability.Mode, hasRepository bool) *groundTruth {
	truth := &groundTruth{nodes: nodes, mode: string(mode), hasRepository: hasRepository, replicas: map[int]store{1: {100, 80}}}
	open := segment{base: 1, end: 101, sequencer: 1, stored: map[int]int{}}
	for node := 1; node <= nodes; node++ {
		open.stored[node] = 100
	}
	truth.segments = []segment{open}
	lowestDurable, defaultMode := 80, durability.ReplicaSetOnly
	if nodes > 1 {
		truth.replicas[2], lowestDurable, defaultMode = store{100, 20}, 20, durability.Balanced
	}
	if hasRepository {
		truth.snapshot, truth.archived = 10*nodes, 10*nodes
	}
	truth.trimPoint = map[durability.Mode]int{
		durability.Balanced: truth.archived, durability.SnapshotOnly: truth.archived,
		durability.SnapshotAndReplicaSet: min(truth.archived, lowestDurable), durability.ReplicaSetOnly: lowestDurable,
	}[cmp.Or(mode, defaultMode)]
	return truth
}

func TestCheck_HealthyClusterHasNoErrorInAnyMode(t *testing.T) {
	modes := []durability.Mode{
		"", durability.Balanced, durability.SnapshotOnly, durability.SnapshotAndReplicaSet, durability.ReplicaSetOnly,
		durability.NoTrimming,
	}
	for _, mode := range modes {
		for _, nodes := range []int{1, 2, 3} {
			for _, snapshotEvidence := range []string{"no repository", "archived LSN", "latest.json", "leader restarted"} {
				t.Run(fmt.Sprintf("%s/%d nodes/%s", cmp.Or(mode, "default"), nodes, snapshotEvidence), func(t *testing.T) {
					truth := healthyGroundTruth(nodes, mode, snapshotEvidence != "no repository")
					truth.repositoryCaptured = snapshotEvidence == "latest.json"
					if snapshotEvidence == "leader restarted" {
						truth.archived = 0
					}
					result := invariant.Check(t, truth.capture(t), rules.All(), analyze.Options{})
					if data := result.Health.Data; data != health.Safe && data != health.DataUnknown {
						t.Errorf("data is %s, want safe or unknown: %s", data, facts.ConditionTexts(result.Health))
					}
					for _, f := range result.Findings {
						if f.Severity == lint.Error {
							t.Errorf("check reports the error %s, want none", f.Fingerprint)
						}
					}
				})
			}
		}
	}
}

// In the mode replica-set-only, a gap becomes an error as soon as one replica is below it.
func TestVerdict_NewReplicaEndsTrimmingByDesign(t *testing.T) {
	truth := healthyGroundTruth(3, durability.ReplicaSetOnly, false)
	before := newModel(truth.capture(t)).Partition(0)
	if got := before.Safety(); got != durability.Safe {
		t.Fatalf("before the new replica, Safety() = %v, want %v", got, durability.Safe)
	}
	if got := before.CanRebuild(); got != durability.No {
		t.Fatalf("before the new replica, CanRebuild() = %v, want no", got)
	}

	truth.replicas[3] = store{}
	after := newModel(truth.capture(t)).Partition(0)
	if got := after.Safety(); got != durability.AtRisk {
		t.Errorf("Safety() = %v, want %v", got, durability.AtRisk)
	}
	if got, want := after.DisksToKeep(), []cluster.NodeID{1, 2}; !slices.Equal(got, want) {
		t.Errorf("DisksToKeep() = %v, want %v", got, want)
	}
	if after.Trimmed == nil {
		t.Fatal("Trimmed = nil, want a gap")
	}
	if got, want := after.Trimmed.String(), "LSNs 1 to 20"; got != want {
		t.Errorf("Trimmed = %s, want %s", got, want)
	}
}

// A capture withholds a value that may be a secret, and keeps its hash. So the hashes alone tell
// whether two nodes write their snapshots to the same destination.
func TestDestinations_WithheldValuesAreComparedByHash(t *testing.T) {
	for name, test := range map[string]struct {
		hashByNode [2]uint64
		want       durability.Destinations
	}{
		"equal hashes":     {[2]uint64{7, 7}, durability.SharedDestination},
		"different hashes": {[2]uint64{7, 8}, durability.DifferentDestinations},
	} {
		t.Run(name, func(t *testing.T) {
			capture := healthyGroundTruth(len(test.hashByNode), durability.Balanced, true).capture(t)
			destinations := capture.Live.SettingsOf(evidence.SettingSnapshotDestination)
			for node, hash := range test.hashByNode {
				destinations[node].Value = "" // withheld
				destinations[node].Hash = hash
			}
			if got := newModel(capture).Destinations; got != test.want {
				t.Errorf("Destinations = %v, want %v", got, test.want)
			}
		})
	}
}

// Both members of the open segment are lost. It begins at LSN 51.
func TestPartition_OpenSegmentLacksOnlyAppliedRecords(t *testing.T) {
	for applied, wantMissing := range map[int]bool{50: false, 51: true} {
		t.Run(fmt.Sprintf("applied up to %d", applied), func(t *testing.T) {
			truth := &groundTruth{
				nodes: 4, dataLoss: map[int]bool{3: true, 4: true}, replicas: map[int]store{1: {applied: applied}},
				segments: []segment{
					{base: 1, end: 51, sequencer: 1, stored: map[int]int{1: 50, 2: 50}},
					{base: 51, end: applied + 1, sequencer: 1, stored: map[int]int{3: 0, 4: 0}},
				},
			}
			p := newModel(truth.capture(t)).Partition(0)
			if (p.Missing != nil) != wantMissing {
				t.Errorf("Missing = %v, want missing records: %t", p.Missing, wantMissing)
			}
			if got := p.Safety(); got != durability.AtRisk {
				t.Errorf("Safety() = %v, want %v", got, durability.AtRisk)
			}
		})
	}
}
