package sim

import (
	"slices"

	"restate-lint/snapshots/cluster"
)

// A Sweep simulates many sets of node failures in one cluster, and computes each distinct result
// once. A log or partition names only a few nodes: its replicas, its nodesets and its sequencer. Of
// any other node, only the class matters to it (see classifyNodes). So two sets of failures have
// the same effect on a part if they have the same named nodes, and equally many other nodes of
// each class.
//
// The results equal those of [Scenarios.Without]. A Sweep is not safe for concurrent use.
type Sweep struct {
	base        Scenarios
	evidence    *Evidence
	classOf     []int // see classifyNodes
	caches      [partKinds]cluster.IDMap[uint32, *partCache]
	outcomes    int           // the number of outcomes in all caches
	latestScope *candidateSet // of the latest call of GroupNodes, or nil
}

// newSweep returns a sweep in which nodes fail on top of the scenarios ss.
func (ss Scenarios) newSweep() *Sweep {
	return &Sweep{base: ss, evidence: ss[0].evidence, classOf: ss.classifyNodes()}
}

// Sweep returns the sweep over e.Scenarios(), which all analyses of e share.
func (e *Evidence) Sweep() *Sweep {
	if e.sweep == nil || e.sweep.evidence != e { // a modified copy of evidence needs its own
		e.sweep = e.Scenarios().newSweep()
	}
	return e.sweep
}

// A partCache holds what a sweep has computed for one part.
type partCache struct {
	named    []cluster.NodeID // see Evidence.nodesNamedBy
	outcomes map[outcomeKey]*outcome
	// latest is the outcome that was requested last, or nil. The next request is usually the same.
	latest *outcome
}

func (w *Sweep) cacheOf(part Part) *partCache {
	cache := w.caches[part.kind].Get(part.id)
	if cache == nil {
		cache = &partCache{named: w.evidence.nodesNamedBy(part), outcomes: make(map[outcomeKey]*outcome)}
		w.caches[part.kind].Set(part.id, cache)
	}
	return cache
}

// A nodeKey identifies one node, or any node of a class that a part does not name. Nodes have
// positive keys and classes negative ones. All nodes that are not registered have the key 0.
type nodeKey int32

func (w *Sweep) keyOfNode(id cluster.NodeID) nodeKey { return nodeKey(w.evidence.nodeIndex(id) + 1) }

func (w *Sweep) keyOfClass(member cluster.NodeID) nodeKey {
	if i := w.evidence.nodeIndex(member); i >= 0 {
		return -nodeKey(w.classOf[i] + 1)
	}
	return 0
}

// A sweep shares the outcomes of at most maxSharedFailures simultaneous failures, and keeps at
// most maxOutcomes of them. Any other outcome is computed each time. So is the outcome without a
// failure, which most runs request only once.
const (
	maxSharedFailures = 6
	maxOutcomes       = 1 << 18
)

// An outcomeKey identifies the sets of failures that have the same effect on a part.
// It holds the keys of the failed nodes in ascending order, followed by zeros.
type outcomeKey [maxSharedFailures]nodeKey

// An outcome is the availability of a part after some nodes have failed.
type outcome struct {
	key          outcomeKey
	availability Availability
	// further holds the results for one more failure, as far as they have been requested.
	further []furtherFailure
	// harmlessIn is a scope in which HarmfulLosses has found nothing, or nil.
	harmlessIn *candidateSet
}

type furtherFailure struct {
	node         nodeKey
	availability Availability
}

// outcomeFor returns the outcome for part, which it shares with equivalent failures if it can.
func (f *Failure) outcomeFor(part Part) *outcome {
	if len(f.failed) == 0 || len(f.failed) > maxSharedFailures {
		return &outcome{availability: f.Scenarios().availability(part)}
	}
	w, cache := f.sweep, f.sweep.cacheOf(part)
	var key outcomeKey
	for i, id := range f.failed {
		if containsNode(cache.named, id) {
			key[i] = w.keyOfNode(id)
		} else {
			key[i] = w.keyOfClass(id)
		}
	}
	slices.Sort(key[:len(f.failed)])
	if cache.latest == nil || cache.latest.key != key {
		cache.latest = cache.outcomes[key]
	}
	if cache.latest == nil {
		cache.latest = &outcome{key: key, availability: f.Scenarios().availability(part)}
		if w.outcomes < maxOutcomes {
			cache.outcomes[key] = cache.latest
			w.outcomes++
		}
	}
	return cache.latest
}

// containsNode reports whether ids, which must be in ascending order, contains id.
func containsNode(ids []cluster.NodeID, id cluster.NodeID) bool {
	_, found := slices.BinarySearch(ids, id)
	return found
}
