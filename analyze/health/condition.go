// Package condition answers one question: what can a cluster do while some of its nodes are silent?
package health

import (
	"maps"
	"slices"

	"restate-lint/analyze/message"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots/cluster"
)

// A Status is what a cluster can do. Its lists are in ascending order.
type Status struct {
	Service Service `json:"service"`
	Data    Data    `json:"data"`
	Basis   Basis   `json:"basis"`
	// Observer is the node that was asked; 0 unless the basis is OneWitness.
	Observer cluster.NodeID  `json:"witness,omitzero"`
	Headline message.Message `json:"headline"`
	// Topic is what the headline says first, where that decides how to introduce it.
	Topic Topic `json:"topic,omitempty"`
	// Unresponsive are the registered nodes that do not answer: those that the capture shows as down, and those that the caller named.
	Unresponsive []cluster.NodeID `json:"silent_nodes"`
	// PossiblyRunning are those of them that may run: nothing shows that they ended.
	PossiblyRunning []cluster.NodeID `json:"unanswered_nodes,omitempty"`
	// Impaired are the nodes that run, and that the cluster cannot count on.
	Impaired   []Impairment               `json:"weak_nodes"`
	Metadata   Metadata                   `json:"metadata"`
	Logs       Group[cluster.LogID]       `json:"logs"`
	Partitions Group[cluster.PartitionID] `json:"partitions"`
	// PartitionsUnobserved is true if nodes answered, and none said how its partitions are. Their states follow from the metadata alone.
	PartitionsUnobserved bool `json:"partitions_unseen,omitempty"`
	// SnapshotCoverage are the partitions that could not start anew on another node: their log was trimmed, and no snapshot has what it lost.
	SnapshotCoverage SnapshotCoverage `json:"snapshots"`

	evidence           *sim.Evidence
	details            Details
	toleratesFailure   bool            // any one node can be lost
	untrimmable        []cluster.LogID // logs with an old segment that cannot be trimmed
	dependsOnLostNodes bool            // a log can be neither written nor trimmed without nodes that lost their data
	impacts            map[cluster.NodeID]*Impact
}

type nodeSet = map[cluster.NodeID]bool

// sortedIDs are nodes in ascending order.
func sortedIDs[V any](nodes map[cluster.NodeID]V) []cluster.NodeID {
	return slices.Sorted(maps.Keys(nodes))
}

// A Impairment runs, and the cluster cannot count on it.
type Impairment struct {
	Node  cluster.NodeID `json:"node"`
	Fault Fault          `json:"fault"`
}

// SnapshotCoverage are partitions in ascending order: those whose snapshot is missing or unusable, and those of which the capture does not tell.
type SnapshotCoverage struct {
	Missing []cluster.PartitionID `json:"missing"`
	Unknown []cluster.PartitionID `json:"unknown"`
}

// A Impact is what stops when nodes fail.
type Impact struct {
	// Metadata says that the metadata store loses its majority.
	Metadata bool `json:"metadata,omitempty"`
	// Partitions are in ascending order. Without a partition table they have the numbers of their logs.
	Partitions []cluster.PartitionID `json:"partitions,omitempty"`

	certain bool // something stops in all worlds
}

// IsCertain reports whether something stops in all worlds. Otherwise it may.
func (l Impact) IsCertain() bool { return l.certain }

// ImpactOfLosing is what stops when one more node fails.
func (c *Status) ImpactOfLosing(id cluster.NodeID) (loss Impact) {
	if c.impacts[id] != nil {
		loss = *c.impacts[id]
		loss.Partitions = sortedUnique(loss.Partitions)
	}
	return loss
}

// Evidence is what the condition was concluded from; nil if it came from a file.
func (c *Status) Evidence() *sim.Evidence { return c.evidence }

// IsDataIntact reports whether nothing shows that records are lost or at risk. Few captures show whether snapshots have what the logs lost.
func (c *Status) IsDataIntact() bool {
	return c.Data == Safe || c.Data == UndecidedData && len(c.SnapshotCoverage.Unknown) > 0
}

// A Topic is what a headline can begin with.
type Topic string

// The topics.
const (
	TopicFaultTolerant Topic = "any-node"         // any one node can be lost
	TopicNodes         Topic = "nodes"            // their ids, in a cluster that was seen working
	TopicOther         Topic = "other"            // anything else in such a cluster
	TopicSingleNode    Topic = "single-node"      // there is one
	TopicDataDirs      Topic = "data-directories" // nobody asked a running cluster
)

// IsUnresponsive reports whether a node belongs to the cluster and does not answer.
func (c *Status) IsUnresponsive(id cluster.NodeID) bool { return slices.Contains(c.Unresponsive, id) }

// DownPhrases says of silent nodes what is known of all: that they are dead, or only that they do not answer. It has the words for one node, and for several.
func (c *Status) DownPhrases(ids ...cluster.NodeID) (one, several string) {
	if slices.ContainsFunc(ids, func(id cluster.NodeID) bool { return slices.Contains(c.PossiblyRunning, id) }) {
		return "does not answer", "do not answer"
	}
	return "is dead", "are dead"
}

// IsImpaired reports whether the cluster cannot count on a node that runs, or that starts again and again.
func (c *Status) IsImpaired(id cluster.NodeID) bool {
	return slices.ContainsFunc(c.Impaired, func(w Impairment) bool { return w.Node == id })
}

// HasSingleBrokenLink reports whether two nodes cannot connect, and no other node is unreached.
func (c *Status) HasSingleBrokenLink() bool { return len(c.details.BrokenLink) > 0 }

// ToleratesNodeFailure reports whether any one node can be lost, as the headline says then.
func (c *Status) ToleratesNodeFailure() bool { return c.toleratesFailure }

// IsStoreAccessUnverified reports whether the metadata is kept outside the cluster, and nobody asked each living node whether it gets there. One that does not takes over
// nothing.
func (c *Status) IsStoreAccessUnverified() bool {
	return c.evidence != nil && c.Metadata.Members == 0 &&
		slices.ContainsFunc(c.evidence.NodeStates, func(n sim.Node) bool {
			return !c.IsUnresponsive(n.ID) && !c.evidence.Snapshot.Manifest.AskedStore(n.ID)
		})
}

// NonObservers are the living nodes between which a cut of the network leaves no trace: only nodes with the role admin tell whom they reach. There are at
// least two, or none.
func (c *Status) NonObservers() (ids []cluster.NodeID) {
	if c.evidence == nil {
		return nil
	}
	for _, node := range c.evidence.NodeStates {
		if len(node.Roles) > 0 && !node.Has(cluster.RoleAdmin) && !c.IsUnresponsive(node.ID) {
			ids = append(ids, node.ID)
		}
	}
	if len(ids) < 2 {
		return nil
	}
	return ids
}

// IsCritical reports whether some part of the cluster stops when a node does that answers now.
func (c *Status) IsCritical(id cluster.NodeID) bool { return c.impacts[id] != nil }

func (c *Status) CriticalNodes() []cluster.NodeID { return sortedIDs(c.impacts) }

// SelfProvisioned reports whether the only node has made a cluster of its own, though it was told of others.
func (c *Status) SelfProvisioned() bool { return len(c.details.UnjoinedPeers) > 0 }

// UntrimmableLogs are the logs with an old segment that too few log servers can trim while the silent ones are silent, in ascending order. Restate tries again and
// again, and restatectl reports no error.
func (c *Status) UntrimmableLogs() []cluster.LogID { return c.untrimmable }

// DependsOnLostNodes reports whether some log can be neither written nor trimmed without nodes that lost their data.
func (c *Status) DependsOnLostNodes() bool { return c.dependsOnLostNodes }

// IsValid reports whether the state of the service and of the data are known ones: a condition may come from a file.
func (c *Status) IsValid() bool {
	return slices.Contains([]Service{Working, Degraded, UndecidedService, Outage}, c.Service) &&
		slices.Contains(dataBySeverity, c.Data)
}

// Service says whether the cluster serves requests.
type Service string

// The values of Service, from good to bad. Undecided means that the capture lacks what is needed to tell.
const (
	Working          Service = "working"
	Degraded         Service = "degraded" // everything serves, or will by itself, with less reserve than with all nodes
	UndecidedService Service = "undecided"
	Outage           Service = "outage" // something that should serve does not, and will not by itself
)

// Data says whether the cluster has its records, if the disks of its silent nodes are intact.
type Data string

// The values of Data, from good to bad.
const (
	Safe          Data = "safe"
	UndecidedData Data = "undecided"
	AtRisk        Data = "at-risk" // some records have fewer copies than configured, or are neither in a log nor in a snapshot
	Lost          Data = "lost"    // no node has the records of a segment, and nothing shows that a partition applied them
)

var dataBySeverity = []Data{Safe, UndecidedData, AtRisk, Lost}

// Basis says how it is known which nodes live.
type Basis string

// Without an answer of the cluster itself every node counts as alive that is configured to be.
const (
	Observed Basis = "observed"
	// SingleObserver means that something stands still for the nodes that answer, while others may run behind a cut of the network.
	SingleObserver Basis = "one witness"
	Configuration  Basis = "configuration"
	// Settings means that there is no cluster yet, or that nothing of it was captured: only what its servers shall run with.
	Settings Basis = "settings"
)

// State is what one part of the cluster can do.
type State string

// The values of State. A part without reserve may stop when one more node does.
const (
	Works        State = "works"
	NoRedundancy State = "no-reserve"
	Undecided    State = "undecided"
	Stopped      State = "stopped"
)

// Metadata is the state of the metadata store. The counts are 0 where it is no part of the cluster, such as etcd.
type Metadata struct {
	State   State `json:"state"`
	Alive   int   `json:"alive,omitempty"`
	Quorum  int   `json:"needed,omitempty"`
	Members int   `json:"members,omitempty"`
}

// A Group is the states of all logs, or all partitions. Those that it does not name work.
type Group[ID ~uint32] struct {
	Total        int  `json:"total"`
	Stopped      []ID `json:"stopped"`
	NoRedundancy []ID `json:"no_reserve"`
	Undecided    []ID `json:"undecided"`
}

// State is that of one log or partition.
func (g *Group[ID]) State(id ID) State {
	for _, in := range []struct {
		state State
		ids   []ID
	}{{Stopped, g.Stopped}, {NoRedundancy, g.NoRedundancy}, {Undecided, g.Undecided}} {
		if _, found := slices.BinarySearch(in.ids, id); found {
			return in.state
		}
	}
	return Works
}

func newGroup[ID ~uint32]() Group[ID] {
	return Group[ID]{Stopped: []ID{}, NoRedundancy: []ID{}, Undecided: []ID{}}
}

func (g *Group[ID]) add(id ID, state State) {
	g.Total++
	switch state {
	case Stopped:
		g.Stopped = append(g.Stopped, id)
	case NoRedundancy:
		g.NoRedundancy = append(g.NoRedundancy, id)
	case Undecided:
		g.Undecided = append(g.Undecided, id)
	}
}

// filter returns the items for which keep is true, in a new slice.
func filter[T any](items []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(items), func(item T) bool { return !keep(item) })
}

// sortedUnique returns ids in ascending order without duplicates, in a new slice.
func sortedUnique[ID ~uint32](ids []ID) []ID {
	return slices.Compact(slices.Sorted(slices.Values(ids)))
}
