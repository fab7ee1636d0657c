package timeline

import (
	"cmp"

	"restate-lint/snapshots/evidence/serverlog"
)

// A holder is a server that had a node's id from some time on. An id has several holders if a
// server took it with force-node-id after the node's removal, as a stand-in does.
type holder struct {
	since Time   // 0 for the first holder
	name  string // the node name, or "" if it is unknown
	label string // the name for events, with the id if the name alone is ambiguous
}

func (h holder) startTime() Time { return h.since }

// findHolders returns the servers that had the id of n, in order. There is at least one. The
// processes of n must be sorted.
func (n *nodeLog) findHolders() []holder {
	holders := []holder{{}}
	hasJoined := true // the last holder may have joined the cluster before the logs begin
	for i, p := range n.processes {
		last := &holders[len(holders)-1]
		isRenamed := p.Name != "" && last.name != "" && p.Name != last.name
		isFirstStart := p.HasStart && p.Node.Generation == 1 && hasJoined
		if isRenamed || isFirstStart {
			holders = append(holders, holder{since: p.FirstTime, name: p.Name})
		} else {
			last.name = cmp.Or(last.name, p.Name)
		}
		hasJoined = i > 0 && hasJoined || p.Node.Generation != 0 || !p.HasStart
	}
	if at := n.unloggedSuccessorStart(); at != 0 {
		return append(holders, holder{since: at})
	}
	last := &holders[len(holders)-1]
	last.name = cmp.Or(last.name, n.name) // standard error may be the only log with the name
	return holders
}

// unloggedSuccessorStart returns when a peer first saw generation 1 of n alive after the last
// logged process of n had exited, or 0 if none did.
func (n *nodeLog) unloggedSuccessorStart() Time {
	if len(n.processes) == 0 {
		return 0
	}
	last := n.processes[len(n.processes)-1]
	if !last.HasExited || last.Node.Generation == 0 {
		return 0
	}
	for _, m := range startingBetween(n.peerMessages[serverlog.PeerAlive], last.LastTime, endOfTime) {
		if at := m.Time - m.Duration; m.Peer.Generation == 1 && at > last.LastTime+timeTolerance {
			return at
		}
	}
	return 0
}

// holderAt returns the server that had the id of n at the given time, or the last one if that time
// is 0. It returns the zero value for a node that the logs do not mention.
func (n *nodeLog) holderAt(at Time) holder {
	if count := countBefore(n.holders, cmp.Or(at, endOfTime)+1); count > 0 {
		return n.holders[count-1]
	}
	return holder{}
}
