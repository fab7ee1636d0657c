// Package worlds answers what a cluster does, and what it would do without some nodes or after a repair.
//
// Evidence is what a capture shows: who runs, and who reaches whom. Worlds are the clusters that agree with it. In a world each question has a plain
// answer. If all worlds give the same one, that is the answer. Otherwise nobody can tell from this capture.
package sim

import (
	"math"
	"slices"
	"time"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// NoNode is a node that no cluster has.
const NoNode cluster.NodeID = math.MaxUint32

// Evidence is what a capture shows of a cluster. Nothing in it is concluded from whether the cluster works.
type Evidence struct {
	// Snapshot is the capture. Its Nodes, Logs and Partitions are the stored metadata: the
	// documents of the metadata store.
	Snapshot *snapshots.Snapshot
	// EffectiveNodes is the nodes configuration that the running nodes use, which may be their
	// cached copy instead of the stored one. It is empty, never nil, if none was captured.
	EffectiveNodes *snapshots.NodesConfiguration
	// NodeStates holds the inferred state of each registered node of EffectiveNodes, in ascending
	// order of node ids.
	NodeStates []Node
	// EffectivePartitions lists the partitions of the table that the running nodes use, in
	// ascending order of ids. It is nil if no partition table was captured.
	EffectivePartitions []snapshots.Partition
	// Observed is true if some node said who lives.
	Observed bool

	index        map[cluster.NodeID]int // of Nodes
	links        links
	connectivity [][]Tristate // which node can connect to which
	// doubted are the ways on which a request failed for an unknown reason.
	doubted map[[2]int]bool
	// heardOnly are nodes that some other one cannot connect to, and takes for alive: that others do so is no proof of a way then.
	heardOnly []bool
	flaky     bool             // some node answers now and then
	members   []cluster.NodeID // of the metadata store
	release   cluster.Release
	logs      map[cluster.LogID]*logFacts
	waiting   map[cluster.LogID]bool // their sequencers wait before they try again to store a record
	places    map[cluster.PartitionID]*PartitionState
	told      map[cluster.NodeID]bool // nodes that said how their partitions are
	quorums   map[*snapshots.Placement]*quorum
}

// A Node belongs to the cluster.
type Node struct {
	*snapshots.Node
	// Runs is unknown if the node did not answer, and nothing shows that it ended.
	Runs Tristate
	// FailureReason is why it did not answer; empty if it did, or if that is not known.
	FailureReason snapshots.FailureReason
	// CrashLooping is true if it ends soon after each start, or if two servers run as one node.
	CrashLooping bool
	// Stores is true if its log server takes records.
	Stores bool
	// NoStore is true if it does not reach the metadata store that others reach, such as etcd. It goes on with what it leads, and takes over nothing.
	NoStore bool
	// Votes says whether its metadata server takes part in elections. It is unknown if that did not answer, and the node did.
	Votes Tristate
	// ClockSkewed is true if others reach it and take it for dead: its clock is wrong.
	ClockSkewed bool
	// Ahead is how far that clock is ahead at least; 0 where it is behind, or nothing shows it.
	Ahead time.Duration
	// Flaky is true if it answers now and then. Hidden is true if restatectl did not reach it, and other nodes do.
	Flaky, UnreachableFromClient bool
	// UnexplainedFailure is true if a request to it failed, and the reason is not known.
	UnexplainedFailure bool
	// Starting is true if its process runs, and does not serve yet.
	Starting bool

	recentlyStarted bool // what others saw of it was before its start
}

// logFacts are what is known of a log.
type logFacts struct {
	*snapshots.Log
	trimmed cluster.LSN // the last LSN that is known to be gone; 0 where nothing is
	feeds   cluster.PartitionID
	sealed  []cluster.NodeID // the log servers that have sealed its open segment
}

// tail is the last element of a log's chain; an empty one where that is not known.
func (l *logFacts) tail() *snapshots.Segment {
	if tail := l.Tail(); tail != nil {
		return tail
	}
	return new(snapshots.Segment)
}

// log is what is known of a log; nothing if it is not there.
func (e *Evidence) log(id cluster.LogID) *logFacts {
	if e.logs[id] == nil {
		return &logFacts{Log: &snapshots.Log{ID: id}, feeds: cluster.PartitionID(id)}
	}
	return e.logs[id]
}

// TrimPoint is the last LSN of a log that is known to be gone; 0 where nothing is.
func (e *Evidence) TrimPoint(id cluster.LogID) cluster.LSN {
	return e.log(id).trimmed
}

// at is the index of a node; -1 if it does not belong to the cluster.
func (e *Evidence) at(id cluster.NodeID) int {
	if i, known := e.index[id]; known {
		return i
	}
	return -1
}

// Node returns what is known of a node; nil if it does not belong to the cluster.
func (e *Evidence) Node(id cluster.NodeID) *Node {
	if i := e.at(id); i >= 0 {
		return &e.NodeStates[i]
	}
	return nil
}

// Tail is the last element of a log's chain; an empty one where that is not known.
func (e *Evidence) Tail(id cluster.LogID) *snapshots.Segment { return e.log(id).tail() }

// Waits reports whether the sequencer of a log waits before it tries again to store a record.
func (e *Evidence) Waits(id cluster.LogID) bool { return e.waiting[id] }

// PartitionOfLog is the partition of a log. Without a partition table it has the number of the log.
func (e *Evidence) PartitionOfLog(id cluster.LogID) cluster.PartitionID { return e.log(id).feeds }

// Release is the oldest one that a node runs.
func (e *Evidence) Release() cluster.Release { return e.release }

// A link is what is known of the way from one node to another.
type link struct {
	connects Tristate // can it connect?
	seen     Tristate // does it take the other one for alive?
}

// links are the ways between all nodes, from the first index to the second. They are nil in very large clusters.
type links [][]link

// mostPaired is how many nodes a cluster may have for each two of them to be looked at. Real ones have some ten.
const mostPaired = 256

// A PartitionState is where a partition runs, and how it is there.
type PartitionState struct {
	// Leader is Nobody where no node leads the partition, or that is not known.
	Leader   cluster.NodeID
	Replicas []cluster.NodeID
	// Known is true if it is known where the replicas are. Asked is true if all nodes that run the partition were asked.
	Known, Asked bool
	// Frozen means that nobody may choose a new leader, Pinned that nobody may replace the replicas.
	Frozen, PlacementFrozen bool
	// CannotStart means that nodes try to run the partition, and none of them can. Hangs means that they run it, but nobody leads it, or the leader stopped working.
	CannotStart, Stalled bool
	// Starting are the replicas that have no data yet, Late those of them that should have some by now.
	Starting, Late []cluster.NodeID

	told        []cluster.NodeID // the nodes that said so
	moves       bool             // it applied a record just now
	dualLeaders bool             // two nodes lead it, and one of them takes the other for dead: they take its log from each other
}

// Place returns where a partition runs. Without a partition table it has the number of its log.
func (e *Evidence) Place(id cluster.PartitionID) *PartitionState {
	if e.places[id] == nil {
		return &PartitionState{Leader: NoNode}
	}
	return e.places[id]
}

// A quorum tells which nodes of a segment are enough.
type quorum struct {
	*cluster.Checker
	// moves is true if a member left, or takes no new segments. The next segment is placed elsewhere then. Restate places it on the same nodes again, dead or
	// not, while all of them are registered and read-write.
	moves bool
}

// quorum is nil where the quorums of a placement cannot be told: something about its members could not be read.
func (e *Evidence) quorum(placement *snapshots.Placement) *quorum {
	if placement == nil || placement.Replication.Copies() == 0 || placement.Count.Undetermined > 0 {
		return nil
	}
	if e.quorums[placement] == nil {
		e.quorums[placement] = &quorum{
			cluster.NewChecker(e.EffectiveNodes.Members(placement.Nodeset), placement.Replication),
			slices.ContainsFunc(placement.Nodeset, func(id cluster.NodeID) bool {
				node := e.EffectiveNodes.Get(id)
				return node == nil || node.Removed || !node.IsNodesetCandidate()
			}),
		}
	}
	return e.quorums[placement]
}

// Checker returns the quorums of a placement; nil where they cannot be told.
func (e *Evidence) Checker(placement *snapshots.Placement) *cluster.Checker {
	if quorum := e.quorum(placement); quorum != nil {
		return quorum.Checker
	}
	return nil
}

// components are the sets of nodes that are joined, be it through others. They have only nodes that take part.
func components(takesPart []bool, joined func(a, b int) bool) (sets [][]bool) {
	left := slices.Clone(takesPart)
	for first := range left {
		if !left[first] {
			continue
		}
		in := make([]bool, len(left))
		left[first] = false
		for queue := []int{first}; len(queue) > 0; queue = queue[1:] {
			in[queue[0]] = true
			for other := range left {
				if left[other] && joined(queue[0], other) {
					left[other], queue = false, append(queue, other)
				}
			}
		}
		sets = append(sets, in)
	}
	return sets
}
