package serverlog

import (
	"cmp"
	"slices"

	"restate-lint/snapshots/cluster"
)

// A Member is what the server logs show of a member of the metadata store.
type Member struct {
	ID cluster.NodeID
	// Name is the node name, and Address the host and port that the node last registered, at which
	// the other members look for it. Either may be empty.
	Name, Address string
	// ListenAddress is Process.ListenAddress of the node's latest process. HasMoved is true if it is
	// known to be another address than the registered one.
	ListenAddress string
	HasMoved      bool
	// IsWaiting is true if the node's latest process lacks a quorum.
	IsWaiting bool
}

// MembersWithoutQuorum returns all members of the metadata store in ascending order, if the merged
// logs end with a member that lacks a quorum, and no node has joined the cluster since that member
// started. Otherwise it returns nil.
func MembersWithoutQuorum(logs []*Log) (members []Member) {
	var processes []*Process
	for _, log := range logs {
		processes = append(processes, log.Processes...)
	}
	slices.SortStableFunc(processes, func(a, b *Process) int { return cmp.Compare(a.FirstTime, b.FirstTime) })
	latest := make(map[cluster.NodeID]*Process)
	joined := make(map[cluster.NodeID]*Process)
	for _, process := range processes {
		latest[process.Node.ID] = process
		if process.hasJoined() {
			joined[process.Node.ID] = process
		}
	}
	var waiting *Process
	for _, process := range processes {
		if process.LacksQuorum() && latest[process.Node.ID] == process {
			waiting = process
		} else if process.hasJoined() {
			waiting = nil
		}
	}
	if waiting == nil {
		return nil
	}
	for _, id := range slices.Sorted(slices.Values(waiting.members)) {
		now := cmp.Or(latest[id], new(Process))
		before := cmp.Or(joined[id], new(Process))
		if now != waiting && now.Name == waiting.Name && now.Name != "" { // its id in a former cluster
			now, before = new(Process), new(Process)
		}
		_, movedTo := now.MovedFrom(before)
		members = append(members, Member{
			ID: id, Name: cmp.Or(now.Name, before.Name), Address: before.AdvertisedAddress,
			ListenAddress: now.ListenAddress, HasMoved: movedTo != "", IsWaiting: now.LacksQuorum(),
		})
	}
	return members
}

// hasJoined reports whether the process logged the generation with which it joined the cluster.
func (p *Process) hasJoined() bool { return p.Node.Generation != 0 }
