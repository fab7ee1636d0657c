package durability_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/durability"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/rules"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// newModel builds the model for a capture in which every replica has had time to start.
func newModel(s *snapshots.Snapshot) *durability.Model {
	return durability.New(s, func(cluster.PartitionID, cluster.NodeID) bool { return false })
}

// randomWorld returns a cluster that has lost no copy, but may have been trimmed by hand.
func randomWorld(random *rand.Rand) *world {
	w := &world{nodes: 2 + random.IntN(3), dataLoss: map[int]bool{}, formerStores: map[int]int{}}
	for base, count := 1, 2+random.IntN(3); len(w.segments) < count; {
		s := segment{base: base, end: base + 1 + random.IntN(40), sequencer: 1 + random.IntN(w.nodes), stored: map[int]int{}}
		for _, i := range random.Perm(w.nodes)[:2+random.IntN(w.nodes-1)] {
			s.stored[i+1] = s.end - s.base
		}
		w.segments, base = append(w.segments, s), s.end
	}
	w.segments[len(w.segments)-1].sequencer = 1
	if w.hasRepository = random.IntN(3) > 0; w.hasRepository {
		w.snapshot, w.repositoryCaptured = 1+random.IntN(w.tail()), random.IntN(2) == 0
		w.archived = w.snapshot
	}
	w.trimPoint = random.IntN(2) * random.IntN(w.tail())
	w.replicas = map[int]store{1: {w.tail(), w.snapshot}, 2: {w.tail(), random.IntN(2) * random.IntN(w.tail())}}
	for node := 3; node <= w.nodes; node++ {
		w.formerStores[node] = random.IntN(w.tail())
	}
	return w
}

// destroyCopy destroys a random copy of some records, and describes what it did.
func (w *world) destroyCopy(random *rand.Rand) string {
	node := 1 + random.IntN(w.nodes)
	switch kind := random.IntN(7); kind {
	case 0:
		w.dataLoss[node] = true
		return fmt.Sprintf("N%d enters data-loss", node)
	case 1, 2, 3:
		keep := kind / 3 * random.IntN(w.tail())
		for _, s := range w.segments[:len(w.segments)-1] {
			if stored, isMember := s.stored[node]; isMember {
				s.stored[node] = min(stored, max(keep-s.base+1, 0))
			}
		}
		return fmt.Sprintf("N%d loses its sealed records after LSN %d", node, keep)
	case 4, 5:
		delete(w.formerStores, node)
		if _, isReplica := w.replicas[node]; isReplica {
			w.replicas[node] = store{}
			if w.snapshot > 0 && w.snapshot >= w.trimPoint {
				w.replicas[node] = store{w.snapshot, w.snapshot}
			}
		}
		return fmt.Sprintf("N%d loses its partition store", node)
	}
	w.hasRepository, w.snapshot, w.archived = false, 0, 0
	return "the repository is deleted"
}

func TestVerdict_MatchesOracleAndNeverImprovesWhenACopyIsDestroyed(t *testing.T) {
	seeds := 400
	if testing.Short() {
		seeds = 150
	}
	bySeverity := []health.Data{health.Safe, health.DataUnknown, health.AtRisk, health.Lost}
	seen := make(map[durability.Verdict]int)
	for seed := range uint64(seeds) {
		random := rand.New(rand.NewPCG(seed, 0))
		w := randomWorld(random)
		var history []string
		previous, previousData := durability.Safe, health.Safe
		for range 8 {
			s := w.capture(t)
			verdict, data := newModel(s).Partition(0).Verdict(), health.Assess(s).Data
			rebuildable, lost := w.judge()
			// Without the repository, the capture may not show the newest snapshot.
			showsSnapshot := !w.hasRepository || w.repositoryCaptured
			// Without a member of the open segment, the capture does not show where the log ends.
			showsTail := w.isInLog(w.tail())
			fail := func(problem string) {
				t.Fatalf("seed %d: %s: verdict %d, data %s, after %q\n%+v", seed, problem, verdict, data, history, *w)
			}
			switch {
			case verdict == durability.Safe && !rebuildable:
				fail("no replica can be built")
			case verdict == durability.Lost && !lost:
				fail("every record still exists")
			case showsSnapshot && showsTail && (verdict == durability.Undecided || rebuildable && verdict != durability.Safe):
				fail("the capture shows the answer")
			case showsSnapshot && showsTail && lost && w.nodes == len(w.replicas) && verdict != durability.Lost:
				fail("a record exists nowhere, and there is no former replica")
			case verdict < previous, showsSnapshot && slices.Index(bySeverity, data) < slices.Index(bySeverity, previousData):
				fail("the verdict improved")
			}
			seen[verdict]++
			previous, previousData, history = verdict, data, append(history, w.destroyCopy(random))
		}
	}
	if len(seen) != 4 {
		t.Errorf("some verdicts never occurred: %v", seen)
	}
}

// healthyWorld returns a cluster that has trimmed as far as its durability mode allows. Its leader
// has flushed up to LSN 80 and its follower, if there is one, up to LSN 20.
func healthyWorld(nodes int, mode durability.Mode, hasRepository bool) *world {
	w := &world{nodes: nodes, mode: string(mode), hasRepository: hasRepository, replicas: map[int]store{1: {100, 80}}}
	open := segment{base: 1, end: 101, sequencer: 1, stored: map[int]int{}}
	for node := 1; node <= nodes; node++ {
		open.stored[node] = 100
	}
	w.segments = []segment{open}
	lowestDurable, defaultMode := 80, durability.ReplicaSetOnly
	if nodes > 1 {
		w.replicas[2], lowestDurable, defaultMode = store{100, 20}, 20, durability.Balanced
	}
	if hasRepository {
		w.snapshot, w.archived = 10*nodes, 10*nodes
	}
	w.trimPoint = map[durability.Mode]int{
		durability.Balanced: w.archived, durability.SnapshotOnly: w.archived,
		durability.SnapshotAndReplicaSet: min(w.archived, lowestDurable), durability.ReplicaSetOnly: lowestDurable,
	}[cmp.Or(mode, defaultMode)]
	return w
}

func TestCheck_HealthyClusterHasNoErrorInAnyMode(t *testing.T) {
	modes := []durability.Mode{
		"", durability.Balanced, durability.SnapshotOnly, durability.SnapshotAndReplicaSet, durability.ReplicaSetOnly,
		durability.NoTrimming,
	}
	for _, mode := range modes {
		for _, nodes := range []int{1, 2, 3} {
			for _, snapshotEvidence := range []string{"no repository", "archived LSN", "latest.json", "leader restarted"} {
				w := healthyWorld(nodes, mode, snapshotEvidence != "no repository")
				w.repositoryCaptured = snapshotEvidence == "latest.json"
				if snapshotEvidence == "leader restarted" {
					w.archived = 0
				}
				result := analyze.Check(w.capture(t), rules.All(), analyze.Options{})
				if data := result.Health.Data; data == health.AtRisk || data == health.Lost {
					t.Errorf("mode %q, %d nodes, %s: %s", mode, nodes, snapshotEvidence, result.Health.Headline)
				}
				for _, f := range result.Findings {
					if f.Severity == lint.Error {
						t.Errorf("mode %q, %d nodes, %s: %s", mode, nodes, snapshotEvidence, f.Fingerprint)
					}
				}
			}
		}
	}
}

// In the mode replica-set-only, a gap becomes an error as soon as one replica is below it.
func TestVerdict_NewReplicaEndsTrimmingByDesign(t *testing.T) {
	w := healthyWorld(3, durability.ReplicaSetOnly, false)
	if p := newModel(w.capture(t)).Partition(0); p.Verdict() != durability.Safe || p.CanRebuild() != durability.No {
		t.Fatalf("verdict is %d, CanRebuild is %d", p.Verdict(), p.CanRebuild())
	}
	w.replicas[3] = store{}
	p := newModel(w.capture(t)).Partition(0)
	if p.Verdict() != durability.AtRisk || !slices.Equal(p.DisksToKeep(), []cluster.NodeID{1, 2}) || p.Trimmed.String() != "LSNs 1 to 20" {
		t.Errorf("verdict is %d, gap is %+v", p.Verdict(), *p.Trimmed)
	}
}

func TestStartOn_DependsOnTheStoreOfTheNode(t *testing.T) {
	w := healthyWorld(3, durability.Balanced, true)
	w.trimPoint, w.replicas[2] = 50, store{applied: 50}
	p := newModel(w.capture(t)).Partition(0)
	for node, want := range map[cluster.NodeID]durability.Start{
		1: {Possible: durability.Yes, ReplayAfter: 100},
		2: {Possible: durability.Yes, ReplayAfter: 50},
		3: {Possible: durability.No, NeedsSnapshot: true, ReplayAfter: 50},
	} {
		if got := p.StartOn(node); got != want {
			t.Errorf("%v: got %+v, want %+v", node, got, want)
		}
	}
}

// The row of an emptied log server does not name the sequencer, but the chain does.
func TestLogStores_SequencerWithoutItsRecordsIsDamaged(t *testing.T) {
	w := healthyWorld(3, durability.NoTrimming, false)
	w.segments = []segment{
		{base: 1, end: 51, sequencer: 2, stored: map[int]int{1: 50, 2: 0, 3: 0}},
		{base: 51, end: 101, sequencer: 1, stored: map[int]int{1: 50, 2: 50, 3: 50}},
	}
	if stores := newModel(w.capture(t)).LogStores; len(stores.Damaged) != 1 || stores.Damaged[2] == nil || stores.Restored[2] {
		t.Errorf("want N2 emptied, and N3 merely absent: %+v", stores)
	}
}
