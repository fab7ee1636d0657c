package timeline

import (
	"cmp"
	"slices"

	"restate-lint/analyze/statediff"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/text"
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
func (n *nodeHistory) findHolders() []holder {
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
	last.name = cmp.Or(last.name, n.Name) // standard error may be the only log with the name
	return holders
}

// unloggedSuccessorStart returns when a peer first saw generation 1 of n alive after the last
// logged process of n had exited, or 0 if none did.
func (n *nodeHistory) unloggedSuccessorStart() Time {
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
func (n *nodeHistory) holderAt(at Time) holder {
	if count := countBefore(n.holders, cmp.Or(at, endOfTime)+1); count > 0 {
		return n.holders[count-1]
	}
	return holder{}
}

// labelAt returns the name under which n appears in an event at the given time.
func (n *nodeHistory) labelAt(at Time) string { return n.holderAt(at).label }

// changesHolderIn reports whether a server with another name has the id of n at the end of i than
// at its start.
func (n *nodeHistory) changesHolderIn(i Interval) bool {
	return i.To != 0 && n.holderAt(i.From).name != n.holderAt(i.To).name
}

// labelHolders completes the names of the holders of all nodes from the captures, and sets their
// labels.
func (b *builder) labelHolders() {
	nodesPerName := make(map[string]int)
	for _, node := range b.sortedNodes {
		if len(node.holders) == 0 { // only the captures mention the node
			node.holders = []holder{{}}
		}
		node.nameHolderFrom(b.capturedNames[node.ID])
		node.Name = cmp.Or(node.Name, string(b.capturedName(node.ID)))
		names := lists.SortedUnion(lists.Map(node.holders, func(h holder) string { return h.name }))
		node.loggedNames = lists.Filter(names, func(name string) bool { return name != "" })
		for _, name := range node.loggedNames {
			nodesPerName[name]++
		}
	}
	for _, node := range b.sortedNodes {
		for i := range node.holders {
			h := &node.holders[i]
			switch {
			case len(b.capturedNames) > 0, h.name == "": // as in the events of the captures
				h.label = statediff.NodeLabel(node.ID, text.Untrusted(h.name))
			case nodesPerName[h.name] > 1, len(node.loggedNames) > 1:
				h.label = h.name + " (" + node.ID.String() + ")"
			default:
				h.label = h.name
			}
		}
	}
}

// nameHolderFrom names the holders of n that no log names, if only one of the names in the captures
// is left for them.
func (n *nodeHistory) nameHolderFrom(captured []text.Untrusted) {
	left := lists.Filter(lists.SortedUnion(captured), func(name text.Untrusted) bool {
		return !slices.ContainsFunc(n.holders, func(h holder) bool { return h.name == string(name) })
	})
	if len(left) != 1 {
		return
	}
	for i := range n.holders {
		n.holders[i].name = cmp.Or(n.holders[i].name, string(left[0]))
	}
}
