package health

import (
	"slices"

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
	return From(sim.NewEvidence(s), silent...)
}

// From is Of for evidence that was gathered before.
func From(e *sim.Evidence, silent ...cluster.NodeID) *Status {
	c := &Status{
		Service: UndecidedService, Data: UndecidedData, Basis: Configuration,
		Unresponsive: []cluster.NodeID{}, Impaired: []WeakNode{}, Metadata: Metadata{State: Undecided}, Logs: newGroup[cluster.LogID](), Partitions: newGroup[cluster.PartitionID](), Steps: []Step{},
		SnapshotCoverage: Snapshots{[]cluster.PartitionID{}, []cluster.PartitionID{}}, evidence: e,
	}
	_, listed := e.EffectiveNodes.Unreadable()
	switch {
	case e.Snapshot.Nodes == nil:
		c.withoutNodes(e.Snapshot)
	case e.Snapshot.ClusterMismatch() != nil:
		c.Headline = Say("The capture has documents of two clusters. It does not show how either of them is.")
		c.Steps = ActionSet{OneCluster: {}}.Steps(e.Snapshot)
	case !listed:
		c.Headline = Say("Only a part of the list of nodes can be read. Capture the cluster again.")
	default:
		c.judge(e, silent)
	}
	return c
}

// withoutNodes says what there is instead of a cluster.
func (c *Status) withoutNodes(s *snapshots.Snapshot) {
	if alone := serverlog.UnjoinedServers(s.ServerLogs); len(alone) > 0 {
		c.Service, c.Headline = Outage, Say("{} not joined a cluster.", wording.Say(alone, "has", "have"))
		c.Steps = ActionSet{Join: {Text: wording.And(alone)}}.Steps(s)
	} else if why := s.Unanswered(); why != "" {
		c.unanswered(s, why)
	} else if s.OnlyRepository() {
		c.Headline = Say("These are snapshots of partitions. They do not show how the cluster is.")
		c.Steps = ActionSet{NewCluster: {}}.Steps(s)
	} else if s.OnlySettings() {
		c.Basis, c.Headline = Settings, settingsOf(s)
	} else {
		c.Headline = Say("The capture does not show which nodes the cluster has.")
	}
}

func (c *Status) judge(e *sim.Evidence, silent []cluster.NodeID) {
	if e.Observed {
		c.Basis = Observed
	}
	j := &assessor{snapshot: e.Snapshot, evidence: e, now: c, worlds: e.Scenarios().Without(silent...), silent: make(nodeSet), lost: make(map[cluster.NodeID]sim.Scenarios)}
	for i := range e.NodeStates {
		if node := &e.NodeStates[i]; node.Runs != sim.Yes || slices.Contains(silent, node.ID) {
			j.silent[node.ID], j.named = true, j.named || node.Runs == sim.Yes
			c.Unresponsive = append(c.Unresponsive, node.ID)
		}
	}
	c.PossiblyRunning = j.nodes(func(n *sim.Node) bool { return j.silent[n.ID] && j.unanswered(n) })
	for _, group := range e.Groups() {
		if slices.ContainsFunc(group, j.up) {
			j.groups = append(j.groups, those(group, j.up))
		}
	}
	j.weak(silent)
	j.parts()
	c.Unseen = e.Observed && c.Partitions.Total > 0 && (e.Snapshot.Live == nil || len(e.Snapshot.Live.Processors) == 0)
	c.needed = slices.DeleteFunc(c.critical(), j.hasToRestart)
	if living := j.living(every); !j.named && len(living) > 0 && j.oneSided() {
		c.Basis, c.Witness = SingleObserver, living[0]
		if e.Snapshot.Manifest != nil && j.up(e.Snapshot.Manifest.Node) {
			c.Witness = e.Snapshot.Manifest.Node
		}
	}
	j.data()
	c.expected = j.stray()
	c.Service = j.serve()
	j.headline()
	if c.Service == Working && j.onDisk() {
		c.Steps = ActionSet{Start: Nodes(j.nodes(func(*sim.Node) bool { return true })...), SeeBack: {}}.Steps(e.Snapshot)
	}
	c.Steps = append(c.Steps, j.steps()...)
	if c.Service == Working && e.Snapshot.Damaged() {
		c.Service, c.Headline = UndecidedService, Say("A part of the capture cannot be read. What is left shows no outage.")
	}
}

// settingsOf says whose settings there are.
func settingsOf(s *snapshots.Snapshot) Message {
	servers := 0
	for _, config := range s.Configs {
		if config.Container != nil {
			servers += config.Container.Nodes
		} else if !config.Mounted {
			servers++
		}
	}
	if servers == 0 {
		return Say("Nothing here starts a Restate server.")
	}
	return Say("This is the configuration of {}. How the cluster is, only a capture shows.", wording.Agree(servers, "a server", wording.Count(servers, "server")))
}
