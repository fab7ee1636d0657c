package analyze

import (
	"restate-lint/analyze/health"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// A Layout says where everything runs, and what stops if nodes fail.
type Layout struct {
	// Nodes are those of the nodes configuration, then the unknown ones that logs name.
	Nodes []NodeDescription `json:"nodes"`
	// Partitions are in ascending order. Without a partition table they have the numbers of their logs.
	Partitions []PlacedPartition `json:"partitions"`
	// Failures are those of each living node, of each zone and region, and of two nodes if that stops more than each failure alone. What had
	// stopped before is in none of them. They are left out for very large clusters.
	Failures []Forecast `json:"failures,omitzero"`
	// Returns say what works again if a silent node starts.
	Returns []Forecast `json:"returns,omitzero"`
}

// A PlacedPartition is a partition with its log, and the nodes that they are on.
type PlacedPartition struct {
	Partition cluster.PartitionID `json:"partition"`
	Log       cluster.LogID       `json:"log"`
	// State is that of the log if there is no partition table.
	State    health.State     `json:"state"`
	Leader   cluster.NodeID   `json:"leader,omitzero"`
	Replicas []cluster.NodeID `json:"replicas,omitempty"`
	// Nodeset has the copies of the open segment.
	Nodeset     []cluster.NodeID `json:"nodeset,omitempty"`
	Replication string           `json:"replication,omitempty"`
}

// A Forecast is what happens when some nodes fail, or start again.
type Forecast struct {
	// Domain is "zone:eu.a" or "region:eu" where all of it fails.
	Domain string           `json:"domain,omitempty"`
	Nodes  []cluster.NodeID `json:"nodes"`
	health.Impact
	// Undecided counts the partitions of which the capture does not show whether they go on.
	Undecided int `json:"undecided,omitempty"`
}

// A NodeDescription is a node as the nodes configuration and the logs see it. Only a registered node has all fields.
type NodeDescription struct {
	Node          cluster.NodeID              `json:"node"`
	Class         cluster.Class               `json:"class"`
	Liveness      snapshots.NodeState         `json:"liveness,omitempty"` // "alive" or "dead", where the capture says it
	Name          text.Untrusted              `json:"name,omitempty"`
	Generation    uint32                      `json:"generation,omitempty"`
	Address       text.Untrusted              `json:"address,omitempty"`
	Roles         []cluster.Role              `json:"roles,omitempty"`
	Location      cluster.Location            `json:"location,omitzero"`
	StorageState  cluster.StorageState        `json:"storage_state,omitempty"`
	WorkerState   cluster.WorkerState         `json:"worker_state,omitempty"`
	MetadataState cluster.MetadataServerState `json:"metadata_server_state,omitempty"`
	Release       cluster.Release             `json:"release,omitzero"`

	// Use is what the logs use the node for; nil when they were not captured or not asked for.
	Use *NodeUse `json:"use,omitempty"`
}

// A NodeUse counts the segments whose nodeset or sequencer is a node.
type NodeUse struct {
	Open   int `json:"open_segments"`
	Sealed int `json:"sealed_segments"`
	// Sequencer counts the open segments that the node sequences, whatever its generation.
	Sequencer int `json:"sequencer_of_open_segments"`
}
