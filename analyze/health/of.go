package health

import (
	"slices"

	"restate-lint/analyze/message"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/serverlog"
	"restate-lint/snapshots/wording"
)

// Assess says what a cluster can do while the given nodes are silent, besides those that the capture shows as down. Nodes that do not belong to
// the cluster make no difference.
//
// More silent nodes make nothing better, with one exception that was measured: a partition whose log can be written and not sealed stops where the
// cluster controller can replace dead replicas, and goes on where it cannot: without a metadata majority, or without enough workers.
func Assess(s *snapshots.Snapshot, silent ...cluster.NodeID) *Status {
	return AssessEvidence(sim.NewEvidence(s), silent...)
}

// AssessEvidence is Of for evidence that was gathered before.
func AssessEvidence(e *sim.Evidence, silent ...cluster.NodeID) *Status {
	c := &Status{
		Service: UndecidedService, Data: UndecidedData, Basis: Configuration,
		Unresponsive: []cluster.NodeID{}, Impaired: []Impairment{}, Metadata: Metadata{State: Undecided}, Logs: newGroup[cluster.LogID](), Partitions: newGroup[cluster.PartitionID](),
		SnapshotCoverage: SnapshotCoverage{[]cluster.PartitionID{}, []cluster.PartitionID{}}, evidence: e,
	}
	_, listed := e.EffectiveNodes.Unreadable()
	switch {
	case e.Snapshot.Nodes == nil:
		c.assessWithoutNodes(e.Snapshot)
	case e.Snapshot.ClusterMismatch() != nil:
		c.Headline = message.New("The capture has documents of two clusters. It does not show how either of them is.")
		c.details.MixedClusters = true
	case !listed:
		c.Headline = message.New("Only a part of the list of nodes can be read. Capture the cluster again.")
	default:
		c.assessCluster(e, silent)
	}
	return c
}

// assessWithoutNodes says what there is instead of a cluster.
func (c *Status) assessWithoutNodes(s *snapshots.Snapshot) {
	if alone := serverlog.UnjoinedServers(s.ServerLogs); len(alone) > 0 {
		c.Service, c.Headline = Outage, message.New("{} not joined a cluster.", wording.Say(alone, "has", "have"))
		c.details.UnjoinedServers = alone
	} else if why := s.Unanswered(); why != "" {
		c.assessFailedCapture(s, why)
	} else if s.OnlyRepository() {
		c.Headline = message.New("These are snapshots of partitions. They do not show how the cluster is.")
		c.details.OnlyRepository = true
	} else if s.OnlySettings() {
		c.Basis, c.Headline = Settings, settingsHeadline(s)
	} else {
		c.Headline = message.New("The capture does not show which nodes the cluster has.")
	}
}

func (c *Status) assessCluster(e *sim.Evidence, silent []cluster.NodeID) {
	if e.Observed {
		c.Basis = Observed
	}
	c.details.Scenarios = e.Scenarios().Without(silent...)
	j := &assessor{snapshot: e.Snapshot, evidence: e, status: c, unresponsive: make(nodeSet), scenariosByLostNode: make(map[cluster.NodeID]sim.Scenarios)}
	for i := range e.NodeStates {
		if node := &e.NodeStates[i]; node.Runs != sim.Yes || slices.Contains(silent, node.ID) {
			j.unresponsive[node.ID], j.hasAssumedFailures = true, j.hasAssumedFailures || node.Runs == sim.Yes
			c.Unresponsive = append(c.Unresponsive, node.ID)
		}
	}
	c.PossiblyRunning = j.nodesWhere(func(n *sim.Node) bool { return j.unresponsive[n.ID] && j.isPossiblyRunning(n) })
	for _, group := range e.Groups() {
		if slices.ContainsFunc(group, j.status.IsUp) {
			j.status.details.Components = append(j.status.details.Components, filter(group, j.status.IsUp))
		}
	}
	j.findImpairedNodes(silent)
	j.assessAvailability()
	c.PartitionsUnobserved = e.Observed && c.Partitions.Total > 0 && (e.Snapshot.Live == nil || len(e.Snapshot.Live.Processors) == 0)
	if living := j.upNodes(anyNode); !j.hasAssumedFailures && len(living) > 0 && j.isOutageOneSided() {
		c.Basis, c.Observer = SingleObserver, living[0]
		if e.Snapshot.Manifest != nil && j.status.IsUp(e.Snapshot.Manifest.Node) {
			c.Observer = e.Snapshot.Manifest.Node
		}
	}
	j.assessData()
	c.Service = j.overallService()
	j.recordDetails()
	j.writeHeadline()
	if c.Service == Working && e.Snapshot.Damaged() {
		c.Service, c.Headline = UndecidedService, message.New("A part of the capture cannot be read. What is left shows no outage.")
	}
}

// settingsHeadline says whose settings there are.
func settingsHeadline(s *snapshots.Snapshot) message.Message {
	servers := 0
	for _, config := range s.Configs {
		if config.Container != nil {
			servers += config.Container.Nodes
		} else if !config.Mounted {
			servers++
		}
	}
	if servers == 0 {
		return message.New("Nothing here starts a Restate server.")
	}
	return message.New("This is the configuration of {}. How the cluster is, only a capture shows.", wording.Agree(servers, "a server", wording.Count(servers, "server")))
}
