package sim

import (
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/testing/property"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

func nodeIDs(e *Evidence) (ids []cluster.NodeID) {
	for i := range e.NodeStates {
		ids = append(ids, e.NodeStates[i].ID)
	}
	return ids
}

// exhaustiveAvailability evaluates part without anything that a Sweep uses to save work.
func exhaustiveAvailability(ss Scenarios, part Part) Availability {
	return Availability{Unanimous: ss.Unanimous(part.availableIn), Worst: ss.Worst(part.availableIn)}
}

// compareWithExhaustiveSearch checks all predictions of sweep for one set of failed nodes, and
// returns the number of further failures among candidates that are harmful.
func compareWithExhaustiveSearch(t *testing.T, seed uint64, sweep *Sweep, failed, candidates []cluster.NodeID) (harmful int) {
	t.Helper()
	failure, scenarios := sweep.Without(failed...), sweep.base.Without(failed...)
	groups := failure.GroupNodes(candidates)
	further := make(map[cluster.NodeID]Scenarios)
	for _, id := range nodeIDs(sweep.evidence) {
		if !slices.Contains(failed, id) {
			further[id] = scenarios.Without(id)
		}
	}
	for _, part := range []Part{MetadataPart(), LogPart(0), LogPart(1), PartitionPart(0), PartitionPart(1), PartitionWithLogPart(1)} {
		prediction := failure.Predict(part)
		if want := exhaustiveAvailability(scenarios, part); prediction.Availability != want {
			t.Fatalf("seed %d, %v without %v: got %v, want %v", seed, part, failed, prediction.Availability, want)
		}
		wantHarmful := make(map[cluster.NodeID]Availability)
		for id, without := range further {
			want := exhaustiveAvailability(without, part)
			if got := prediction.AfterLosing(id); got != want {
				t.Fatalf("seed %d, %v without %v and then %v: got %v, want %v", seed, part, failed, id, got, want)
			}
			if want.Worst != Yes && slices.Contains(candidates, id) {
				wantHarmful[id] = want
			}
		}
		got := make(map[cluster.NodeID]Availability)
		for _, loss := range prediction.HarmfulLosses(groups) {
			got[loss.Node] = loss.Availability
		}
		if !maps.Equal(got, wantHarmful) {
			t.Fatalf("seed %d, %v without %v: the harmful losses are %v, want %v", seed, part, failed, got, wantHarmful)
		}
		if prediction.Worst == Yes {
			harmful += len(wantHarmful)
		}
	}
	return harmful
}

func TestSweep_AgreesWithExhaustiveSearch(t *testing.T) {
	harmful, classes, nodes := 0, 0, 0
	for seed := range property.Seeds(80) {
		e, random := randomEvidence(t, seed), rand.New(rand.NewPCG(seed, 1))
		ids, sweep := nodeIDs(e), e.Sweep()
		if seed%4 == 0 {
			sweep = e.Scenarios().Without(ids[1]).AfterRepair(&Repair{Nodes: ids[:1]}).newSweep()
		}
		for _, set := range failureSets(e) {
			if len(set) <= 1 || len(set) == 2 && random.IntN(2) == 0 || random.IntN(100) == 0 {
				candidates := slices.DeleteFunc(slices.Clone(ids), func(id cluster.NodeID) bool { return slices.Contains(set, id) })
				if random.IntN(4) == 0 {
					candidates = candidates[:random.IntN(len(candidates)+1)]
				}
				harmful += compareWithExhaustiveSearch(t, seed, sweep, set, candidates)
			}
		}
		classes, nodes = classes+len(slices.Compact(slices.Sorted(slices.Values(sweep.classOf)))), nodes+len(ids)
	}
	if harmful == 0 || 3*classes > 2*nodes {
		t.Errorf("the clusters exercise too little: %d harmful losses, and %d classes for %d nodes", harmful, classes, nodes)
	}
}

// setNonZero changes the zero value v to another one.
func setNonZero(t *testing.T, v reflect.Value) {
	t.Helper()
	switch {
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.Kind() == reflect.String:
		v.SetString("x")
	case v.CanInt():
		v.SetInt(1)
	case v.CanUint():
		v.SetUint(1)
	case v.Kind() == reflect.Slice:
		v.Grow(1)
		v.SetLen(1)
	case v.Kind() == reflect.Struct:
		setNonZero(t, v.Field(0))
	default:
		t.Fatalf("cannot change a %v", v.Type())
	}
}

func TestTraitsOf_CoversEveryFieldOfANode(t *testing.T) {
	plain := traitsOf(Node{Node: new(snapshots.Node)})
	if traitsOf(Node{Node: new(snapshots.Node), Flaky: true}) == plain {
		t.Error("nodes that differ in their inferred state count as interchangeable")
	}
	// No query reads these. Tombstones are not in Evidence.NodeStates, and all nodes use one store.
	identity := []string{"ID", "Removed", "Name", "Generation", "Address", "usesExternalStore"}
	for field := range reflect.TypeFor[snapshots.Node]().Fields() {
		if slices.Contains(identity, field.Name) || strings.HasSuffix(field.Name, "Pos") {
			continue
		}
		var entry snapshots.Node
		setNonZero(t, reflect.ValueOf(&entry).Elem().FieldByIndex(field.Index))
		if traitsOf(Node{Node: &entry}) == plain {
			t.Errorf("nodes that differ in %s count as interchangeable: add the field to nodeTraits", field.Name)
		}
	}
}

func TestNodesNamedBy_CoversEveryFieldWithNodeIDs(t *testing.T) {
	e := randomEvidence(t, 0)
	id := cluster.NodeID(1000)
	for _, state := range []any{e.PartitionState(0), e.logState(0)} {
		for i, field := range fieldsOf(state) {
			declared := reflect.TypeOf(state).Elem().Field(i)
			switch id++; field := field.(type) {
			case *cluster.NodeID:
				*field = id
			case *[]cluster.NodeID:
				*field = []cluster.NodeID{id}
			default:
				if !declared.Anonymous && holdsNodeID(declared.Type, 3) {
					t.Errorf("%s holds node ids: add them to nodesNamedBy, and the type to this test", declared.Name)
				}
				continue
			}
			for _, part := range []Part{LogPart(0), PartitionPart(0)} {
				if !slices.Contains(e.nodesNamedBy(part), id) {
					t.Errorf("nodesNamedBy(%v) lacks the nodes in %s", part, declared.Name)
				}
			}
		}
	}
}

// holdsNodeID reports whether a value of the given type can contain a node id, within depth levels.
func holdsNodeID(typ reflect.Type, depth int) bool {
	switch kind := typ.Kind(); {
	case typ == reflect.TypeFor[cluster.NodeID]():
		return true
	case depth == 0:
	case kind == reflect.Struct:
		return slices.ContainsFunc(reflect.VisibleFields(typ), func(f reflect.StructField) bool { return holdsNodeID(f.Type, depth-1) })
	case kind == reflect.Map:
		return holdsNodeID(typ.Key(), depth-1) || holdsNodeID(typ.Elem(), depth-1)
	case kind == reflect.Pointer || kind == reflect.Slice || kind == reflect.Array:
		return holdsNodeID(typ.Elem(), depth-1)
	}
	return false
}

func TestCandidatePool_SampleDecidesLikeAllCandidates(t *testing.T) {
	locations := []cluster.Location{{}, {Region: "r"}, {Region: "r", Zone: "a"}, {Region: "r", Zone: "b"}, {Region: "s", Zone: "a"}}
	random, possible := property.Rand(2), 0
	const rounds = 2000
	for range rounds {
		var pool candidatePool
		var usable []bool
		var all []cluster.Member
		for _, location := range locations[random.IntN(4):] {
			var candidates []candidate
			for range random.IntN(7) {
				member := cluster.Member{Node: cluster.NodeID(len(usable) + 1), Class: cluster.Registered, Location: location}
				candidates, usable = append(candidates, candidate{member, len(usable)}), append(usable, random.IntN(2) == 0)
				if usable[len(usable)-1] {
					all = append(all, member)
				}
			}
			pool = append(pool, candidates)
		}
		replication := cluster.Replication{Node: uint8(random.IntN(6)), Zone: uint8(random.IntN(4)), Region: uint8(random.IntN(3))}
		sample := pool.sample(replication, func(i int) bool { return usable[i] })
		decide := func(members []cluster.Member) [2]bool {
			return [2]bool{cluster.SelectNodeset(members, replication, 0).Possible(),
				cluster.SelectReplicas(members, replication).Possible()}
		}
		if got, want := decide(sample), decide(all); got != want {
			t.Fatalf("%v from %v: the sample %v gives %v, want %v", replication, all, sample, got, want)
		} else if want[0] {
			possible++
		}
	}
	if possible < rounds/10 {
		t.Errorf("only %d of %d selections are possible", possible, rounds)
	}
}

func TestPredict_PartitionThatWasNotCapturedIsUnknown(t *testing.T) {
	failure := NewEvidence(readCapture(t, "network/cut-one-node-1-whole")).Sweep().Without()
	for id, want := range map[cluster.PartitionID]Tristate{0: Yes, 999: Unknown} {
		if got := failure.Predict(PartitionWithLogPart(id)).Unanimous; got != want {
			t.Errorf("partition %d: got %v, want %v", id, got, want)
		}
	}
}

// With one of three metadata servers down, the loss of either other is harmful.
func TestHarmfulLosses_StopsAtTheLimitOfWork(t *testing.T) {
	for work, want := range map[int]int{0: 2, maxFailureWork: 1, maxFailureWork + 1: 0} {
		e := NewEvidence(readCapture(t, "network/cut-one-node-1-whole"))
		failure := e.Sweep().Without(3)
		prediction := failure.Predict(MetadataPart())
		failure.work = work
		if got := prediction.HarmfulLosses(failure.GroupNodes(nodeIDs(e))); len(got) != want || failure.IsExhausted() != (want < 2) {
			t.Errorf("after %d units of work: got %v, want %d losses. Exhausted: %t", work, got, want, failure.IsExhausted())
		}
	}
}
