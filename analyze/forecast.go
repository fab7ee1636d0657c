package analyze

import (
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/sim"
	"restate-lint/analyze/timeline"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// maxForecastWork limits the simulation of node failures, measured as the number of responsive
// nodes times the size of the layout. A cluster of 100 nodes and 512 partitions stays below the
// limit.
const maxForecastWork = 1 << 20

// FillLayout computes r.Layout if the capture has a nodes configuration, and r.Timeline if the
// capture has server logs. Fields that are already set stay unchanged.
func (r *Result) FillLayout() {
	s := r.Snapshot
	if s != nil && len(s.ServerLogs) > 0 && r.Timeline == nil {
		r.Timeline = timeline.New(s.ServerLogs)
	}
	if s == nil || s.Nodes == nil || r.Layout != nil {
		return
	}
	r.Layout = &Layout{Nodes: LayoutNodes(s, r.Health), Partitions: partitionPlacements(s, r.Health)}
	responsive := ResponsiveNodes(s, r.Health)
	layoutSize := len(responsive)
	for _, p := range r.Layout.Partitions {
		layoutSize += 1 + len(p.Nodeset) + len(p.Replicas)
	}
	r.Layout.Incomplete = true
	if len(responsive)*layoutSize <= maxForecastWork {
		r.Layout.Failures, r.Layout.Incomplete = forecastFailures(s, r.Health, responsive)
		r.Layout.Restarts = forecastRestarts(s, r.Health)
	}
}

// partitionPlacements returns the state, leader, replicas and nodeset of every partition. Without a
// partition table, it assumes one partition per log.
func partitionPlacements(s *snapshots.Snapshot, status *health.Status) []PartitionPlacement {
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

// forecastFailures simulates the failure of each responsive node, of each pair of them, and of each
// zone and region. A pair is listed only if it causes an outage that neither node causes alone.
// incomplete is true if the search for pairs reached its limit.
func forecastFailures(s *snapshots.Snapshot, status *health.Status, responsive NodeList) (list []Forecast, incomplete bool) {
	simulate := func(domain string, nodes NodeList) *health.Status {
		after := status.Reassess(nodes...)
		list = append(list, Forecast{domain, nodes, health.Impact{
			Metadata:   after.Metadata.State == health.Unavailable && status.Metadata.State != health.Unavailable,
			Partitions: subtract(unavailablePartitions(after), unavailablePartitions(status)),
		}, max(len(after.Partitions.Unknown)-len(status.Partitions.Unknown), 0)})
		return after
	}
	afterSingleFailure := make([]*health.Status, len(responsive))
	for i, id := range responsive {
		afterSingleFailure[i] = simulate("", NodeList{id})
		incomplete = incomplete || afterSingleFailure[i].RedundancyIncomplete
	}
	for i, after := range afterSingleFailure {
		for k := i + 1; k < len(responsive); k++ {
			loss := after.ImpactOfLosing(responsive[k])
			loss.Metadata = loss.Metadata && !list[k].Metadata
			loss.Partitions = subtract(loss.Partitions, list[k].Partitions)
			if loss.Metadata || len(loss.Partitions) > 0 {
				list = append(list, Forecast{Nodes: NodeList{responsive[i], responsive[k]}, Impact: loss})
			}
		}
	}
	for domain, nodes := range responsive.Domains(s.Nodes) {
		simulate(domain, nodes)
	}
	return list, incomplete
}

// maxRestartForecasts is the largest number of unresponsive nodes for which restarts are simulated.
// With more nodes down, restarting a single one does not end the outage.
const maxRestartForecasts = 100

// forecastRestarts simulates restarting each unresponsive node with its data intact, and reports
// which partitions become available and whether the metadata quorum is restored. It uses only the
// first scenario, which is the view of the nodes that responded.
func forecastRestarts(s *snapshots.Snapshot, status *health.Status) (list []Forecast) {
	current := status.Evidence().Scenarios()[:1]
	isUnavailable := func(scenarios sim.Scenarios, id cluster.PartitionID) bool {
		return scenarios.Unanimous(func(w *sim.Scenario) sim.Tristate { return w.PartitionAvailable(id) }) == sim.No
	}
	for node := range s.EffectiveMetadata().Nodes.All() {
		if node.Removed || !status.IsUnresponsive(node.ID) || len(status.Unresponsive) > maxRestartForecasts {
			continue
		}
		after := current.AfterRepair(&sim.Repair{Nodes: []cluster.NodeID{node.ID}})
		restored := health.Impact{Metadata: current.Unanimous((*sim.Scenario).HasMetadataQuorum) == sim.No &&
			after.Unanimous((*sim.Scenario).HasMetadataQuorum) != sim.No}
		for _, partition := range status.Evidence().EffectivePartitions {
			if isUnavailable(current, partition.ID) && !isUnavailable(after, partition.ID) {
				restored.Partitions = append(restored.Partitions, partition.ID)
			}
		}
		list = append(list, Forecast{Nodes: NodeList{node.ID}, Impact: restored})
	}
	return list
}

// unavailablePartitions returns the partitions that are down. Without a partition table, it returns
// the ids of the unwritable logs instead.
func unavailablePartitions(status *health.Status) (list []cluster.PartitionID) {
	if status.Partitions.Total > 0 {
		return slices.Clone(status.Partitions.Unavailable)
	}
	for _, id := range status.Logs.Unavailable {
		list = append(list, cluster.PartitionID(id))
	}
	return list
}

// subtract removes the ids in other, which must be sorted, from list. It modifies list.
func subtract(list, other []cluster.PartitionID) []cluster.PartitionID {
	return slices.DeleteFunc(list, func(id cluster.PartitionID) bool {
		_, found := slices.BinarySearch(other, id)
		return found
	})
}
