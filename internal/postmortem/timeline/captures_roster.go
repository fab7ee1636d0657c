package timeline

import (
	"cmp"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/statediff"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// A roster lists the nodes that one capture shows as registered, alive and dead. The analysis of
// the server logs uses it. Its lists are sorted.
type roster struct {
	taken Window
	// registered omits removed nodes. alive and dead are empty without live state.
	registered, alive, dead []cluster.NodeID
}

func (r roster) startTime() Time { return r.taken.Earliest }

// A rosterList holds the rosters of the captures, sorted by time.
type rosterList []roster

// around returns the last roster before the given time and the first one after it, as far as they
// exist.
func (l rosterList) around(at Time) []roster {
	i := countBefore(l, at)
	return l[max(0, i-1):min(len(l), i+1)]
}

// rememberMembership records the nodes and the number of partitions that the given observation
// shows, for the analysis of the server logs.
func (h *historian) rememberMembership(now *observation) {
	h.rememberNames(now.Snapshot)
	h.rememberRemovals(now)
	h.rememberRoster(now)
	h.captured.partitions = max(h.captured.partitions, len(now.state.Chains))
}

// registeredNodes returns the nodes of s that are not removed, in ascending order.
func registeredNodes(s *snapshots.Snapshot) []cluster.NodeID {
	return snapshots.NodeIDs(s.Nodes.Registered(func(*snapshots.Node) bool { return true }))
}

// rememberRoster adds to h.rosters which nodes are registered, alive and dead in the given
// observation. It does nothing if the input has no server logs, or if the observation was not
// checked completely.
func (h *historian) rememberRoster(now *observation) {
	if h.logs.to == 0 || !now.isChecked() {
		return
	}
	r := roster{taken: now.taken, registered: registeredNodes(now.Snapshot)}
	for _, id := range r.registered {
		switch now.state.Facts[analyze.NumberedEntity(analyze.NodeEntity, id)][statediff.LivenessFact].Text {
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

// rememberNames records the nodes of a snapshot, so that they keep their names after a removal.
func (h *historian) rememberNames(s *snapshots.Snapshot) {
	nodes := s.EffectiveMetadata().Nodes
	if nodes == nil {
		return
	}
	for node := range nodes.All() {
		h.rememberName(node.ID, node.Name)
	}
}

// rememberRemovals updates h.removedBy for the nodes that the server logs mention. For a node that
// the given observation is the first to show as removed, it records the time of that observation.
// It deletes the entry of a node that is registered again.
func (h *historian) rememberRemovals(now *observation) {
	for id := range h.logs.byNode {
		switch captured := now.Snapshot.Nodes.Get(id); {
		case captured == nil:
		case captured.Removed:
			h.removedBy[id] = cmp.Or(h.removedBy[id], now.taken.Latest)
		default:
			delete(h.removedBy, id)
		}
	}
}

// rememberName records that a capture mentions a node. name may be empty.
func (h *historian) rememberName(id cluster.NodeID, name text.Untrusted) {
	names := h.captured.names[id]
	if name != "" && name != h.captured.nameOf(id) {
		names = append(names, name)
	}
	h.captured.names[id] = names
}

// nameOf returns the latest name of a node in the captures, or "".
func (c *captureFacts) nameOf(id cluster.NodeID) text.Untrusted {
	if names := c.names[id]; len(names) > 0 {
		return names[len(names)-1]
	}
	return ""
}

// label returns the display name of a node, such as "restate-3 (N4)", and "" for the id 0. If no
// capture so far contains the node's name, it uses the name that the server logs show at the start
// of the given window.
func (h *historian) label(id cluster.NodeID, when Window) string {
	logged := h.logs.node(id).holderAt(cmp.Or(when.Earliest, when.Latest)).name
	return wording.If(id != 0, statediff.NodeLabel(id, cmp.Or(h.captured.nameOf(id), text.Untrusted(logged))))
}
