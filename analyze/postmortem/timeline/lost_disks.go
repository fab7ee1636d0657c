package timeline

import (
	"cmp"
	"slices"

	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// maxRestartDelay is the longest pause between two starts of a crash-looping node. Kubernetes waits
// for up to five minutes.
const maxRestartDelay = 6 * minute

// findLostDisks returns a risk for each time that a node started without its data, as the node
// itself or a metadata server logged. intact has the times of the captures that show no risk.
func (ns *nodeStates) findLostDisks(intact []Window) []Incident {
	reports := lists.Filter(ns.logs.messages, func(m message) bool {
		return m.Kind == serverlog.PeerDiskReplaced || m.Reason == serverlog.ReasonDataLost
	})
	nodeAndSpan := func(m message) (cluster.NodeID, Interval) {
		return cmp.Or(m.Peer.ID, m.Process.Node.ID), Interval{From: m.Time, To: m.LastTime}
	}
	return lists.Map(groupConsecutive(reports, maxRestartDelay, nodeAndSpan), func(same []message) Incident {
		id, first := nodeAndSpan(same[0])
		node := ns.node(id)
		risk := Incident{Period: Period{Impact: ImpactData, Ending: Undecided, Began: Window{Latest: first.From}}}
		risk.Title = cmp.Or(node.labelAt(first.From), same[0].Process.Name, "A node") + " lost the data on its disk"
		risk.LastSeen = slices.Max(lists.Map(same, func(m message) Time { return m.LastTime }))
		if id != 0 {
			risk.Nodes = []cluster.NodeID{id}
		}
		// The exit that the loss caused does not date the loss.
		d := node.downtimeSeenIn(exactly(first.From))
		if d != nil && (d.Cause != Exited || d.From < first.From-timeTolerance) {
			risk.Began = risk.Began.narrowedTo(Window{Earliest: d.beginning().Earliest})
		}
		if risk.endBy(intact, risk.LastSeen); !risk.HasEnded() {
			risk.details = "Server logs do not show a repair: run restate-lint check on a full capture."
		}
		return risk
	})
}
