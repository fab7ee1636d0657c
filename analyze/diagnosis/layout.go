package diagnosis

import (
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// A Layout describes where partitions and logs are placed, and the simulated impact of node
// failures and restarts.
type Layout struct {
	// Nodes lists the entries of the nodes configuration, then the unknown nodes that logs
	// reference.
	Nodes []NodeDescription `json:"nodes"`
	// Partitions is sorted by id. Without a partition table, there is one entry per log, with the
	// log's id.
	Partitions []PartitionPlacement `json:"partitions"`
	// Failures has a forecast for each responsive node, each zone and region, and each pair of
	// nodes that causes a larger outage, or gets another answer, than the two single failures.
	// Forecasts exclude what is already unavailable. The list is nil for very large clusters.
	Failures []Forecast `json:"failures,omitzero"`
	// Restarts has, for each unresponsive node, what becomes available again if the node restarts.
	// It omits the nodes that must not or cannot start, and those whose disks count as lost.
	Restarts []Forecast `json:"restarts,omitzero"`
	// Stops has the answer of Result.MayStop for each registered node, whether it is up or down.
	Stops map[cluster.NodeID]StopAnswer `json:"-"`
	// LacksLiveState is true if the capture does not show which nodes and partitions work.
	LacksLiveState bool `json:"-"`
	// Incomplete is true if the cluster is so large that some or all forecasts were omitted.
	Incomplete bool `json:"incomplete,omitempty"`
}

// A PartitionPlacement lists the nodes that hold a partition and its log.
type PartitionPlacement struct {
	Partition cluster.PartitionID `json:"partition"`
	Log       cluster.LogID       `json:"log"`
	// State is the partition's health, or the log's if no partition table was captured.
	State    health.State     `json:"state"`
	Leader   cluster.NodeID   `json:"leader,omitzero"`
	Replicas []cluster.NodeID `json:"replicas,omitempty"`
	// Nodeset is the nodeset of the log's tail segment.
	Nodeset     []cluster.NodeID `json:"nodeset,omitempty"`
	Replication string           `json:"replication,omitempty"`
}

// A Forecast is the simulated impact of some nodes failing or restarting.
type Forecast struct {
	// Domain names the failure domain, such as "zone:eu.a" or "region:eu", if a whole one fails.
	Domain string           `json:"domain,omitempty"`
	Nodes  []cluster.NodeID `json:"nodes"`
	// Loss of a failure is Uncertain unless the capture shows that everything else stays available.
	sim.Loss
	// Paused is the result of Result.PausedWithout for a failure.
	Paused []cluster.PartitionID `json:"paused,omitempty"`
	// Stop is the answer of Result.MayStop for the nodes of a failure.
	Stop StopAnswer `json:"stop,omitzero"`
}

// A StopAnswer is the part of a health.Decision that a Layout keeps.
type StopAnswer struct {
	Answer   health.Answer
	Obstacle health.Obstacle
}

// NotSimulated is the StopAnswer for a stop that the Layout had no time to simulate. The gate, which
// simulates only that stop, may refuse it.
var NotSimulated = StopAnswer{health.Undecided, health.IncompleteCheck}

func newStopAnswer(decision health.Decision) StopAnswer {
	if decision.Loss.Incomplete && decision.Answer != health.No {
		return NotSimulated
	}
	return StopAnswer{decision.Answer, decision.Obstacle}
}

// MarshalText returns a key such as "no/data-at-risk".
func (a StopAnswer) MarshalText() ([]byte, error) {
	return []byte(string(a.Answer) + "/" + string(a.Obstacle)), nil
}

// A NodeDescription combines a node's entry in the nodes configuration with its use by logs. For a
// node that is not registered, most fields are unset.
type NodeDescription struct {
	Node  cluster.NodeID `json:"node"`
	Class cluster.Class  `json:"class"`
	// "alive" or "dead"; empty without liveness data
	Liveness      evidence.NodeState          `json:"liveness,omitempty"`
	Name          text.Untrusted              `json:"name,omitempty"`
	Generation    uint32                      `json:"generation,omitempty"`
	Address       text.Untrusted              `json:"address,omitempty"`
	Roles         []cluster.Role              `json:"roles,omitempty"`
	Location      cluster.Location            `json:"location,omitzero"`
	StorageState  cluster.StorageState        `json:"storage_state,omitempty"`
	WorkerState   cluster.WorkerState         `json:"worker_state,omitempty"`
	MetadataState cluster.MetadataServerState `json:"metadata_server_state,omitempty"`
	Release       cluster.Release             `json:"release,omitzero"`
	Lifecycle     snapshots.Lifecycle         `json:"-"`

	// Usage counts the segments that reference the node. It is nil if the logs were not captured.
	Usage *NodeUsage `json:"usage,omitempty"`
}

// A NodeUsage counts the segments that have a node in their nodeset or as their sequencer.
type NodeUsage struct {
	Open   int `json:"open_segments"`
	Sealed int `json:"sealed_segments"`
	// Sequencer counts the open segments whose sequencer is any generation of the node.
	Sequencer int `json:"sequencer_of_open_segments"`
}
