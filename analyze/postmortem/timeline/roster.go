package timeline

import (
	"cmp"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/statediff"
	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// A roster is what one capture shows of the nodes. Its lists are sorted.
type roster struct {
	taken Window
	// registered omits removed nodes. alive and dead are empty without live state.
	registered, alive, dead []cluster.NodeID
}

func (r roster) startTime() Time { return r.taken.Earliest }

// registeredNodes returns the nodes of s that are not removed, in ascending order.
func registeredNodes(s *snapshots.Snapshot) []cluster.NodeID {
	return snapshots.NodeIDs(s.Nodes.Registered(func(*snapshots.Node) bool { return true }))
}

// rememberRoster records the nodes of now, if there are server logs to interpret.
func (h *historian) rememberRoster(now *observation) {
	if h.To == 0 || !now.isChecked() {
		return
	}
	r := roster{taken: now.taken, registered: registeredNodes(now.Snapshot)}
	for _, id := range r.registered {
		switch now.state.Facts[analyze.NumberedEntity("node", id)][statediff.LivenessFact].Text {
		case "alive":
			r.alive = append(r.alive, id)
		case "dead":
			r.dead = append(r.dead, id)
		}
	}
	if len(r.registered) > 0 {
		h.rosters = slices.Insert(h.rosters, countBefore(h.rosters, r.startTime()+1), r)
	}
}

// rostersAround returns the last roster before the given time and the first one after it, as far as
// they exist.
func (b *builder) rostersAround(at Time) []roster {
	i := countBefore(b.rosters, at)
	return b.rosters[max(0, i-1):min(len(b.rosters), i+1)]
}

// isCapturedAlive reports whether a capture that was taken entirely within span shows n alive.
func (b *builder) isCapturedAlive(n *nodeHistory, span Interval) bool {
	return slices.ContainsFunc(startingBetween(b.rosters, span.From, span.end()), func(r roster) bool {
		return r.taken.Latest < span.end() && slices.Contains(r.alive, n.ID)
	})
}

// isCapturedDead reports whether a capture that began within span shows n dead.
func (b *builder) isCapturedDead(n *nodeHistory, span Interval) bool {
	return slices.ContainsFunc(startingBetween(b.rosters, span.From, span.end()), func(r roster) bool {
		return slices.Contains(r.dead, n.ID)
	})
}

// unmentionedNodes returns the nodes that may have run at the given time according to the captures,
// although no server log mentions them.
func (b *builder) unmentionedNodes(at Time) (ids []cluster.NodeID) {
	for _, r := range b.rostersAround(at) {
		for _, id := range r.registered {
			if b.nodes[id] == nil && !lists.HasSorted(r.dead, id) {
				ids = append(ids, id)
			}
		}
	}
	return lists.SortedUnion(ids)
}

// findJointPauses attributes pauses in logs without a node id. If as many processes resumed
// together as the captures have nodes, each node was paused, whichever log is whose. jointPauses
// then maps the shortest of these pauses to the nodes whose logs are not identified.
func (b *builder) findJointPauses() {
	b.jointPauses = make(map[message][]*nodeHistory)
	resumption := func(m message) (serverlog.Kind, Interval) { return m.Kind, Interval{From: m.Time, To: m.Time} }
	for _, pauses := range groupConsecutive(b.byKind[serverlog.ProcessPaused], second, resumption) {
		rosters := b.rostersAround(pauses[0].Time)
		nodes := lists.SortedUnion(lists.Map(rosters, func(r roster) []cluster.NodeID { return r.registered })...)
		if len(lists.GroupBy(pauses, func(m message) *serverlog.Process { return m.Process })) != len(nodes) {
			continue
		}
		shortest := slices.MinFunc(pauses, func(a, b message) int { return cmp.Compare(a.Duration, b.Duration) })
		for _, id := range nodes {
			if !slices.ContainsFunc(pauses, func(m message) bool { return m.Process.Node.ID == id }) {
				b.jointPauses[shortest] = append(b.jointPauses[shortest], b.getOrAddNode(id))
			}
		}
	}
}

// peerDiscovery is how long after its roles have started a node has logged each running peer as
// alive. A peer is a suspect for 5 s first.
const peerDiscovery = 7 * second

// namesAllNodes reports whether the input would mention each node of the cluster. A calm log
// mentions no peer, so that takes a capture, or the log of a process from its start.
func (b *builder) namesAllNodes() bool {
	isFromStart := func(m message) bool { return m.Process.HasStart }
	hasMetPeers := func(m message) bool { return m.Process.LastTime > m.Time+peerDiscovery }
	return len(b.rosters) > 0 ||
		slices.ContainsFunc(b.byKind[serverlog.MetadataMembersChanged], isFromStart) ||
		slices.ContainsFunc(b.byKind[serverlog.BecameLeader], isFromStart) ||
		slices.ContainsFunc(b.byKind[serverlog.RolesStarted], hasMetPeers)
}

// isMemberAt reports whether n may have been a part of the cluster at the given time.
func (n *nodeHistory) isMemberAt(at Time) bool {
	joinsLater := at < n.earliestStart()
	if n.logCoverageStart() == 0 {
		joinsLater = at < n.Since
	}
	wasRemoved := n.RemovedBy != 0 && n.RemovedBy <= at
	return !joinsLater && !wasRemoved
}

// metadataMembersAt returns the members of the metadata cluster as last logged before the given
// time, or else as first logged after it. It returns nil if the logs name none.
func (b *builder) metadataMembersAt(at Time) []cluster.NodeID {
	changed := b.byKind[serverlog.MetadataMembersChanged]
	if len(changed) == 0 {
		return nil
	}
	return changed[max(0, countBefore(changed, at+1)-1)].Nodes
}
