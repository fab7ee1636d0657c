package sim

import (
	"slices"

	"restate-lint/snapshots/cluster"
)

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
	scope    *candidateSet
}

// A candidateSet lists the nodes of a NodeGroups together with the failed ones, in ascending order.
// Failures that have the same outcome and the same set have equivalent nodes left to lose.
type candidateSet []cluster.NodeID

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
	scope := candidateSet(slices.Concat(ids, f.failed))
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
