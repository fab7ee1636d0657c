package sim

import (
	"slices"

	"restate-lint/snapshots/cluster"
)

// A Part is the metadata store, a log or a partition. The zero value is the metadata store.
type Part struct {
	kind partKind
	id   uint32
}

type partKind uint32

const (
	metadataPart partKind = iota
	logPart
	partitionPart
	partitionWithLogPart
	partKinds // the number of kinds
)

// MetadataPart returns the Part for the metadata store, which is available if it has a quorum.
func MetadataPart() Part { return Part{} }

// LogPart returns the Part for a log, which is available if it is writable.
func LogPart(id cluster.LogID) Part { return Part{logPart, uint32(id)} }

// PartitionPart returns the Part for a partition, which is available if it serves requests.
func PartitionPart(id cluster.PartitionID) Part { return Part{partitionPart, uint32(id)} }

// PartitionWithLogPart returns the Part that is available if a partition serves requests and its
// log is writable.
func PartitionWithLogPart(id cluster.PartitionID) Part { return Part{partitionWithLogPart, uint32(id)} }

// availableIn reports whether the part is available in s.
func (p Part) availableIn(s *Scenario) Tristate {
	switch p.kind {
	case logPart:
		return s.LogWritable(cluster.LogID(p.id))
	case partitionPart:
		return s.PartitionAvailable(cluster.PartitionID(p.id))
	case partitionWithLogPart:
		available := s.PartitionAvailable(cluster.PartitionID(p.id))
		if partition := s.evidence.partition(cluster.PartitionID(p.id)); partition != nil {
			return min(available, s.LogWritable(partition.Log))
		}
		return available
	}
	return s.HasMetadataQuorum()
}

// An Availability summarizes whether a part is available in each of several scenarios.
type Availability struct {
	// Unanimous is the common result of all scenarios, or Unknown if they disagree.
	Unanimous Tristate
	// Worst is the lowest result of any scenario.
	Worst Tristate
}

func (ss Scenarios) availability(part Part) Availability {
	worst, best := Yes, No
	for _, s := range ss {
		result := part.availableIn(s)
		worst, best = min(worst, result), max(best, result)
	}
	if worst != best {
		return Availability{Unanimous: Unknown, Worst: worst}
	}
	return Availability{Unanimous: worst, Worst: worst}
}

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
	outcomes    int        // the number of outcomes in all caches
	latestScope *nodeScope // of the latest call of GroupNodes, or nil
}

// NewSweep returns a sweep in which nodes fail on top of the scenarios ss.
func (ss Scenarios) NewSweep() *Sweep {
	return &Sweep{base: ss, evidence: ss[0].evidence, classOf: ss.classifyNodes()}
}

// Sweep returns the sweep over e.Scenarios(), which all analyses of e share.
func (e *Evidence) Sweep() *Sweep {
	if e.sweep == nil || e.sweep.evidence != e { // a modified copy of evidence needs its own
		e.sweep = e.Scenarios().NewSweep()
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
	harmlessIn *nodeScope
}

type furtherFailure struct {
	node         nodeKey
	availability Availability
}

// A Failure is the cluster of a sweep after some nodes have failed at the same time.
type Failure struct {
	sweep     *Sweep
	failed    []cluster.NodeID
	scenarios Scenarios                    // cached result of Scenarios
	further   map[cluster.NodeID]Scenarios // cached results of scenariosWithout
	work      int                          // see maxFailureWork
}

// Without returns the cluster in which the given nodes have failed. Duplicate ids count once.
func (w *Sweep) Without(ids ...cluster.NodeID) *Failure {
	failed := slices.Clone(ids)
	slices.Sort(failed)
	return &Failure{sweep: w, failed: slices.Compact(failed), further: make(map[cluster.NodeID]Scenarios)}
}

// Scenarios returns the scenarios after the failure.
func (f *Failure) Scenarios() Scenarios {
	if f.scenarios == nil {
		f.scenarios = f.sweep.base.Without(f.failed...)
	}
	return f.scenarios
}

// scenariosWithout returns the scenarios in which node id fails after the others.
func (f *Failure) scenariosWithout(id cluster.NodeID) Scenarios {
	if f.further[id] == nil {
		f.further[id] = f.Scenarios().Without(id)
		f.work += len(f.sweep.classOf)
	}
	return f.further[id]
}

// maxFailureWork limits the work spent on further failures, which is measured as 1 for each result
// and the number of nodes for each failure that has to be simulated. Real clusters need about ten
// units per partition.
const maxFailureWork = 1 << 20

// IsExhausted reports whether the further failures of f have reached their limit of work. Callers
// should then request no more of them, and must report that their search is incomplete.
func (f *Failure) IsExhausted() bool { return f.work > maxFailureWork }

// A Prediction is the availability of one part after a Failure. It can also predict the effect of
// one more node failure.
type Prediction struct {
	Availability

	failure *Failure
	part    Part
	outcome *outcome
}

// Predict returns the availability of part after the failure.
func (f *Failure) Predict(part Part) Prediction {
	found := f.outcomeFor(part)
	return Prediction{found.availability, f, part, found}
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

// AfterLosing returns the availability of the part if node id fails too, once the cluster has
// reacted to the earlier failures. id must not be one of the nodes that have failed.
func (p *Prediction) AfterLosing(id cluster.NodeID) Availability {
	return p.afterLosing(id, p.failure.sweep.keyOfNode(id))
}

// afterLosing is AfterLosing with the key under which the result is cached.
func (p *Prediction) afterLosing(id cluster.NodeID, key nodeKey) Availability {
	p.failure.work++
	for _, known := range p.outcome.further {
		if known.node == key {
			return known.availability
		}
	}
	availability := p.failure.scenariosWithout(id).availability(p.part)
	p.outcome.further = append(p.outcome.further, furtherFailure{key, availability})
	return availability
}

// NodeGroups is a set of nodes, grouped by class so that Prediction.HarmfulLosses need not try each
// of them.
type NodeGroups struct {
	included cluster.IDMap[cluster.NodeID, bool]
	byClass  [][]cluster.NodeID
	scope    *nodeScope
}

// A nodeScope lists the nodes of a NodeGroups together with the failed ones, in ascending order.
// Failures that have the same outcome and the same scope have equivalent nodes left to lose.
type nodeScope []cluster.NodeID

// Contains reports whether node id is in the set.
func (g *NodeGroups) Contains(id cluster.NodeID) bool { return g.included.Get(id) }

// GroupNodes returns the set of the given nodes, without those that have failed or are not
// registered.
func (f *Failure) GroupNodes(ids []cluster.NodeID) *NodeGroups {
	groups, groupByClass := new(NodeGroups), make(map[nodeKey]int)
	for _, id := range ids {
		class := f.sweep.keyOfClass(id)
		if class == 0 || groups.Contains(id) || containsNode(f.failed, id) {
			continue
		}
		groups.included.Set(id, true)
		if i, known := groupByClass[class]; known {
			groups.byClass[i] = append(groups.byClass[i], id)
		} else {
			groupByClass[class], groups.byClass = len(groups.byClass), append(groups.byClass, []cluster.NodeID{id})
		}
	}
	scope := nodeScope(slices.Concat(ids, f.failed))
	slices.Sort(scope)
	if w := f.sweep; w.latestScope == nil || !slices.Equal(*w.latestScope, scope) {
		w.latestScope = &scope
	}
	groups.scope = f.sweep.latestScope
	return groups
}

// A Loss is the effect of one more node failure on a part.
type Loss struct {
	Node cluster.NodeID
	Availability
}

// HarmfulLosses returns those of nodes after whose loss the part is not available in every
// scenario, with the results of AfterLosing, in no particular order. The list is incomplete if the
// failure is exhausted afterwards.
func (p *Prediction) HarmfulLosses(nodes *NodeGroups) (losses []Loss) {
	if len(nodes.byClass) == 0 || p.failure.IsExhausted() || p.outcome.harmlessIn == nodes.scope {
		return nil
	}
	f := p.failure
	named := f.sweep.cacheOf(p.part).named
	// try records the loss of a node if it is harmful, and reports whether it is.
	try := func(id cluster.NodeID, key nodeKey) bool {
		if f.IsExhausted() {
			return false
		}
		after := p.afterLosing(id, key)
		if after.Worst != Yes {
			losses = append(losses, Loss{id, after})
		}
		return after.Worst != Yes
	}
	for _, id := range named {
		if nodes.Contains(id) {
			try(id, f.sweep.keyOfNode(id))
		}
	}
	for _, group := range nodes.byClass {
		for _, id := range group {
			if !containsNode(named, id) && !try(id, f.sweep.keyOfClass(id)) {
				break // the rest of the class is harmless too
			}
		}
	}
	if losses == nil && !f.IsExhausted() {
		p.outcome.harmlessIn = nodes.scope
	}
	return losses
}
