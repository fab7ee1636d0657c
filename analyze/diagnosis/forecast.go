package diagnosis

import (
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/sim"
	"restate-lint/analyze/timeline"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// FillLayout computes r.Layout if the capture has a nodes configuration, and r.Timeline if the
// capture has server logs. Fields that are already set stay unchanged.
func (r *Result) FillLayout() {
	s := r.Capture
	if s != nil && len(s.ServerLogs) > 0 && r.Timeline == nil {
		r.Timeline = timeline.New(s.ServerLogs)
		if r.Verdict.Severity == lint.Error {
			r.Timeline.MarkClusterFaulty()
		}
	}
	if s == nil || s.Nodes == nil || r.Layout != nil {
		return
	}
	r.Layout = &Layout{Nodes: LayoutNodes(s, r.Health), Partitions: partitionPlacements(s, r.Health)}
	// The map offers a forecast for every node, or for none.
	r.Layout.Incomplete = true
	if new(sim.Budget).Reserve(r.Health.Evidence(), len(r.Layout.Nodes)) {
		r.Layout.Failures, r.Layout.Incomplete = forecastFailures(s, r.Health)
		r.Layout.Restarts = forecastRestarts(s, r.Health)
	}
}

// partitionPlacements returns the state, leader, replicas and nodeset of every partition. Without a
// partition table, it assumes one partition per log.
func partitionPlacements(s *evidence.Capture, status *health.Status) []PartitionPlacement {
	list, metadata := []PartitionPlacement{}, s.EffectiveMetadata()
	if metadata.Partitions != nil {
		for p := range metadata.Partitions.All() {
			list = append(list, PartitionPlacement{Partition: p.ID, Log: p.Log})
		}
	} else {
		for log := range metadata.Logs.All() {
			list = append(list, PartitionPlacement{Partition: cluster.PartitionID(log.ID), Log: log.ID})
		}
	}
	for i := range list {
		p := &list[i]
		p.State = status.Logs.State(p.Log)
		if status.Partitions.Total > 0 {
			p.State = status.Partitions.State(p.Partition)
		}
		assignment := status.Evidence().PartitionState(p.Partition)
		if assignment.Leader != sim.NoNode {
			p.Leader = assignment.Leader
		}
		p.Replicas = assignment.Replicas
		if log := metadata.Logs.Get(p.Log); log != nil && log.Tail() != nil && log.Tail().Placement != nil {
			placement := log.Tail().Placement
			p.Nodeset, p.Replication = placement.Nodeset[:min(len(placement.Nodeset), cluster.MaxNodesetSize)], placement.FormatReplication()
		}
	}
	return list
}

// forecastFailures simulates the failure of each responsive node, of each zone and region, and of
// each pair of nodes. A pair is listed only with what neither node causes alone. incomplete is true
// if the search reached its limit.
func forecastFailures(s *evidence.Capture, status *health.Status) (list []Forecast, incomplete bool) {
	var budget sim.Budget
	responsive := ResponsiveNodes(s, status)
	for _, id := range responsive {
		list = append(list, Forecast{Nodes: NodeList{id}, Loss: status.LossWithout(&budget, id)})
	}
	for domain, nodes := range responsive.Domains(s.Nodes) {
		list = append(list, Forecast{domain, nodes, status.LossWithout(&budget, nodes...)})
	}
	for i := range responsive {
		for k := i + 1; k < len(responsive); k++ {
			pair := NodeList{responsive[i], responsive[k]}
			both := status.LossWithout(&budget, pair...)
			if both.Incomplete {
				return list, true
			}
			if more := lossBeyond(lossBeyond(both, list[i].Loss), list[k].Loss); more.IsCertain() || more.Uncertain {
				list = append(list, Forecast{Nodes: pair, Loss: more})
			}
		}
	}
	return list, false
}

// lossBeyond returns what loss has in addition to other, apart from logs.
func lossBeyond(loss, other sim.Loss) sim.Loss {
	partitions := slices.DeleteFunc(slices.Clone(loss.Partitions), func(id cluster.PartitionID) bool {
		_, found := slices.BinarySearch(other.Partitions, id)
		return found
	})
	return sim.Loss{Metadata: loss.Metadata && !other.Metadata, Partitions: partitions, Uncertain: loss.Uncertain && !other.Uncertain}
}

// forecastRestarts simulates restarting each unresponsive node with its data intact, and reports
// which partitions become available and whether the metadata quorum is restored. It uses only the
// first scenario, which is the view of the nodes that responded.
func forecastRestarts(s *evidence.Capture, status *health.Status) (list []Forecast) {
	current := status.Evidence().Scenarios()[:1]
	isUnavailable := func(scenarios sim.Scenarios, id cluster.PartitionID) bool {
		return scenarios.Unanimous(func(w *sim.Scenario) sim.Tristate { return w.PartitionAvailable(id) }) == sim.No
	}
	for node := range s.EffectiveMetadata().Nodes.All() {
		if node.Removed || !status.IsUnresponsive(node.ID) {
			continue
		}
		after := current.AfterRepair(&lint.Repair{Nodes: []cluster.NodeID{node.ID}})
		restored := sim.Loss{Metadata: current.Unanimous((*sim.Scenario).HasMetadataQuorum) == sim.No &&
			after.Unanimous((*sim.Scenario).HasMetadataQuorum) != sim.No}
		for _, partition := range status.Evidence().EffectivePartitions {
			if isUnavailable(current, partition.ID) && !isUnavailable(after, partition.ID) {
				restored.Partitions = append(restored.Partitions, partition.ID)
			}
		}
		list = append(list, Forecast{Nodes: NodeList{node.ID}, Loss: restored})
	}
	return list
}
