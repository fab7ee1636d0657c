package describe

import (
	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// Options select the parts of a Description. The zero value selects only the lists of
// documents and gaps.
type Options struct {
	Nodes, Logs, Partitions, Services bool
	// Documents selects the list of all sources and stores that were read.
	Documents bool
	Log       *cluster.LogID
	Loglet    *cluster.LogletID
}

// Overview returns the options that select an overview of a capture: all its nodes, logs,
// partitions and services.
func Overview() Options { return Options{Nodes: true, Logs: true, Partitions: true, Services: true} }

// needs reports whether the parts that o selects are incomplete without a document of the given
// kind. The overview needs only nodes_config and bifrost_config.
func (o Options) needs(kind documents.Kind) bool {
	switch {
	case o.Documents, kind == documents.NodesConfig, kind == documents.BifrostConfig:
		return true
	case o == Overview():
		return false
	case kind == documents.SchemaRegistry:
		return o.Services
	}
	return o.Partitions
}

// A Description presents the content of a capture. It evaluates only the class of each node (such
// as registered or removed) and the quorums of nodesets. A field is nil if it was not selected or
// its document was not captured. An empty list means that the cluster has no such items.
type Description struct {
	analyze.Header
	Documents []analyze.ListedDocument `json:"documents"`
	Gaps      []documents.Gap          `json:"gaps"`

	// Sources are the inputs that were read, sorted by name. Stores are the stores that some of
	// these inputs came from.
	Sources []Source `json:"sources,omitzero"`
	Stores  []Store  `json:"stores,omitzero"`

	// Nodes lists every registered and removed node, then every unknown node that a log references.
	Nodes      []diagnosis.NodeDescription `json:"nodes,omitzero"`
	Provider   *Provider                   `json:"default_provider,omitempty"`
	Logs       []Log                       `json:"logs,omitzero"` // sorted by id, without chains
	Partitions []Partition                 `json:"partitions,omitzero"`
	Services   []Service                   `json:"services,omitzero"` // sorted by name
	// Options lists the experimental and maintenance options in force, sorted by name. It is
	// selected together with Nodes.
	Options []ServerOption `json:"options,omitempty"`
	Log     *Log           `json:"log,omitempty"`
	Loglet  *Loglet        `json:"loglet,omitempty"`
	// AbsentMembers lists the segments whose nodesets contain an absent node. It covers all segments
	// of all logs if Logs is selected, and otherwise those of Log. It has at most one entry each for
	// the open, the sealed and the trimmed segments.
	AbsentMembers []AbsentMembers `json:"absent_members,omitempty"`
	// StepsCommand is the command line that prints the remediation plan for the same capture. The
	// caller may set it, so that the output can refer to that command.
	StepsCommand string `json:"-"`

	snapshot *evidence.Capture
	selected Options
}

// AbsentMembers lists the segments whose nodesets contain a node that was removed, is disabled, or
// is not in the nodes configuration. All segments in one AbsentMembers have the same state, such as
// open or sealed.
type AbsentMembers struct {
	State SegmentLabel `json:"state"`
	// Trimmed is true if the segments are sealed and lie below the trim points of their logs.
	Trimmed bool `json:"trimmed,omitempty"`
	// Members is sorted by node id, and Loglets by log and position in the chain.
	Members []Member           `json:"members"`
	Loglets []cluster.LogletID `json:"loglets"`
}

// A Provider describes the default loglet provider, which determines how new segments
// are created.
type Provider struct {
	Kind        snapshots.LogletKind `json:"kind"`
	Replication string               `json:"replication,omitempty"`
	// TargetNodesetSize is 0 if Restate chooses the size automatically.
	TargetNodesetSize uint16 `json:"target_nodeset_size"`
}

// A Log describes a log, with or without its chain of segments.
type Log struct {
	Log      cluster.LogID `json:"log"`
	Segments int           `json:"segments"`
	// HeadLSN is the first LSN of the chain, and Tail is its last segment. Both are nil for an
	// empty chain.
	HeadLSN *cluster.LSN `json:"head_lsn,omitempty"`
	Tail    *Segment     `json:"tail,omitempty"`
	// Chain lists all segments. It is nil in the list of all logs.
	Chain []Segment `json:"chain,omitzero"`
}

// A Segment describes one segment of a log's chain.
type Segment struct {
	Segment cluster.SegmentIndex `json:"segment"`
	FromLSN cluster.LSN          `json:"from_lsn"`
	// ToLSN is the last LSN of the segment. For an empty segment, it is less than FromLSN. It is nil
	// for the last segment of a log, and if the base LSN of the next segment is unreadable.
	ToLSN *cluster.LSN `json:"to_lsn,omitempty"`
	State SegmentLabel `json:"state"`
	// Trimmed is true for a sealed segment that lies below the trim point of its log, according to the
	// captured log servers.
	Trimmed bool                 `json:"trimmed,omitempty"`
	Kind    snapshots.LogletKind `json:"kind"`
	// Loglet is nil for a seal marker and for a segment that cannot be decoded.
	Loglet       *cluster.LogletID `json:"loglet,omitempty"`
	Replication  string            `json:"replication,omitempty"`
	Sequencer    *Generation       `json:"sequencer,omitempty"`
	Nodeset      []Member          `json:"nodeset,omitzero"`
	WhyUndecoded string            `json:"defect,omitempty"`
}

// A SegmentLabel distinguishes the open tail segment from sealed segments and seal markers.
type SegmentLabel string

// The possible states of a segment.
const (
	OpenSegment   SegmentLabel = "open"
	SealedSegment SegmentLabel = "sealed"
	SealMarker    SegmentLabel = "seal marker"
)

// display returns the state as it is printed: "trimmed" if isTrimmed is set, and otherwise the
// state itself.
func (state SegmentLabel) display(isTrimmed bool) string {
	if isTrimmed {
		return "trimmed"
	}
	return string(state)
}

// A GenerationRelation is the result of comparing a referenced node generation with the one in the
// nodes configuration.
type GenerationRelation string

// The values of GenerationRelation for a registered node, such as CurrentGeneration. For any other
// node, the value is the name of its cluster.Class.
const (
	CurrentGeneration GenerationRelation = "current"
	OlderGeneration   GenerationRelation = "older generation"
	// newer than the captured nodes configuration
	NewerGeneration GenerationRelation = "newer generation"
	// undeterminedGeneration means that the generations cannot be compared, because the capture
	// contains no readable entry for the node in the nodes configuration.
	undeterminedGeneration GenerationRelation = "not captured"
)

// A Generation describes the node generation that is a segment's sequencer or a
// partition's leader.
type Generation struct {
	Node     cluster.GenerationalNodeID `json:"node"`
	Relation GenerationRelation         `json:"relation"`
	// Configured is the generation in the nodes configuration. It is zero unless it differs from
	// Node.
	Configured cluster.GenerationalNodeID `json:"configured,omitzero"`
}

// A Member describes a member of a nodeset or a replica set.
type Member struct {
	Node  cluster.NodeID `json:"node"`
	Class cluster.Class  `json:"class"`
	// Label summarizes the member for display: its class, or its state if that is unusual.
	Label        string               `json:"label"`
	StorageState cluster.StorageState `json:"storage_state,omitempty"`
	// IsOrdinary is true if the member is registered and has no unusual state, so that output need not
	// print Label.
	IsOrdinary bool `json:"-"`

	// The following fields are set only in a Loglet, and only if the nodes configuration
	// was captured.
	Name     text.Untrusted   `json:"name,omitempty"`
	Address  text.Untrusted   `json:"address,omitempty"`
	Roles    []cluster.Role   `json:"roles,omitempty"`
	Location cluster.Location `json:"location,omitzero"`
	Release  cluster.Release  `json:"release,omitzero"`
	// Liveness is "alive" or "dead", and empty if the capture has no liveness data for the member.
	Liveness evidence.NodeState `json:"liveness,omitempty"`
	// Effective is true if Restate counts the member in quorums. AcceptsWrites and MayRespond are
	// what the member's storage state permits.
	Effective     *bool `json:"effective,omitempty"`
	AcceptsWrites *bool `json:"accepts_writes,omitempty"`
	MayRespond    *bool `json:"may_respond,omitempty"`
}

// A Loglet describes a loglet, its nodeset and its quorums.
type Loglet struct {
	Loglet cluster.LogletID `json:"loglet"`
	RawID  uint64           `json:"raw_id"`
	// Uses are the segments that reference this loglet. There is exactly one unless the metadata is
	// corrupt.
	Uses        []LogletUse          `json:"uses"`
	Kind        snapshots.LogletKind `json:"kind"`
	Replication string               `json:"replication,omitempty"`
	Sequencer   *Generation          `json:"sequencer,omitempty"`
	Nodeset     []Member             `json:"nodeset,omitzero"`
	// nil without a nodes configuration
	Quorums      *Quorum `json:"quorums,omitempty"`
	WhyUndecoded string  `json:"defect,omitempty"`
	// Warnings contains a sentence for each nodeset member that is absent, has lost its copies, or has
	// an unknown storage state.
	Warnings []string `json:"warnings,omitempty"`
	// Prohibition tells the operator, in whole sentences, what not to do in order to protect the
	// records of this log. It is a subset of the prohibitions that the check command prints, and may
	// be empty.
	Prohibition string `json:"prohibition,omitempty"`

	// elsewhere contains a sentence for each fault outside this loglet that may be the reason for
	// Prohibition.
	elsewhere       []string
	forbidsCommands bool // Prohibition covers more than which disks to keep; see planner.ProhibitionOfLog
	// mayLackCopies is true if the records of the loglet are still needed, and the copies on some
	// member cannot be read.
	mayLackCopies bool
}

// A LogletUse is a segment that is backed by a given loglet. FromLSN is 0 if the loglet is known
// only from pasted restatectl output.
type LogletUse struct {
	Log     cluster.LogID        `json:"log"`
	Segment cluster.SegmentIndex `json:"segment"`
	State   SegmentLabel         `json:"state"`
	Trimmed bool                 `json:"trimmed,omitempty"`
	FromLSN cluster.LSN          `json:"from_lsn"`
	ToLSN   *cluster.LSN         `json:"to_lsn,omitempty"`
}

// A Quorum lists the quorums that a nodeset has by its configuration, assuming that
// every registered member is running.
type Quorum struct {
	Effective []cluster.NodeID `json:"effective_nodeset"`
	// Shortfalls lists the scopes at which the effective nodeset cannot satisfy the replication
	// property, such as "1 of 2 zones".
	Shortfalls []string `json:"shortfalls"`
	// WriteQuorum is true if records can be written. FMajority is "success", "success-with-risk",
	// "best-effort" or "none"; with the first two, the loglet can be sealed.
	WriteQuorum bool              `json:"write_quorum"`
	FMajority   cluster.FMajority `json:"f_majority"`
	// FindTail is "yes", "needs-sequencer", "unknown" or "no" for an open segment, and otherwise
	// empty. Unlike the fields above, it considers which nodes are down, if the capture shows that.
	FindTail TailOutlook `json:"find_tail,omitempty"`
	// Observed has the quorums given the captured node liveness, or nil if the capture does not
	// determine them.
	Observed *ObservedQuorums `json:"observed,omitempty"`
	// Unreadable lists the members that have no copies of the records, in ascending order.
	// MayLackRecords is true if these members alone could have formed a write quorum, so that some
	// records may exist on no other member.
	Unreadable     []cluster.NodeID `json:"-"`
	MayLackRecords bool             `json:"-"`
	// writers lists the members that accept writes and are not down. indispensable lists those writers
	// without which there is no write quorum. copies is the number of members in a write quorum.
	writers, indispensable []cluster.NodeID
	copies                 int
}

// A TailOutlook states whether Restate can find the end of an open segment.
type TailOutlook string

// The values of TailOutlook.
const (
	TailFound          TailOutlook = "yes"
	TailNeedsSequencer TailOutlook = "needs-sequencer"
	TailUnknown        TailOutlook = "unknown"
	TailNotFound       TailOutlook = "no"
)

// ObservedQuorums lists the quorums that a nodeset had when it was captured, and the members that
// accepted writes.
type ObservedQuorums struct {
	WritableMembers []cluster.NodeID `json:"writable_members"`
	WriteQuorum     bool             `json:"write_quorum"`
	FMajority       bool             `json:"f_majority"`
}

// A Partition combines a partition's entry in the partition table with its epoch
// metadata.
type Partition struct {
	Partition cluster.PartitionID `json:"partition"`
	// FirstKey and LastKey are the bounds of the key range, in decimal. They and Log are unset if
	// the partition table does not list the partition.
	FirstKey string         `json:"first_key,omitempty"`
	LastKey  string         `json:"last_key,omitempty"`
	Log      *cluster.LogID `json:"log,omitempty"`
	// The following fields are unset if the epoch metadata was not captured.
	Epoch cluster.LeaderEpoch `json:"epoch,omitempty"`
	// the last node that claimed leadership; it may no longer lead
	Leader *Generation `json:"leader,omitempty"`
	// Replication and ReplicaSet are unset if the epoch metadata has no current configuration. Next
	// is set only during a reconfiguration.
	Replication string   `json:"replication,omitempty"`
	ReplicaSet  []Member `json:"replica_set,omitzero"`
	Next        []Member `json:"next_replica_set,omitzero"`
	// Policies are the operator's overrides for the partition (Restate 1.7 and later), or nil if
	// there are none.
	Policies *Policy `json:"policies,omitempty"`
}

// A Policy lists the operator's overrides of a partition's placement and leadership.
// PlacementFrozen and LeadershipFrozen are nil unless the operator froze the placement or the
// leadership. They then point to the reason that the operator gave, which may be empty.
type Policy struct {
	PlacementFrozen  *text.Untrusted `json:"placement_frozen,omitempty"`
	LeadershipFrozen *text.Untrusted `json:"leadership_frozen,omitempty"`
	// LeaderPinnedTo is the node or location to which leadership is pinned, or empty if there is no
	// pin.
	LeaderPinnedTo string `json:"leader_pinned_to,omitempty"`
}
