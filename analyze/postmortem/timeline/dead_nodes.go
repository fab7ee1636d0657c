package timeline

import (
	"restate-lint/analyze/lint"
)

// A capture shows only that an error existed at one moment. This file narrows the errors about
// dead nodes to the times that the server logs show.

// dateDeadNodes bounds each error node-dead by the logged downtimes of its node.
func (ns *nodeStates) dateDeadNodes(errors []*ErrorPeriod) {
	for _, p := range errors {
		if p.Rule != lint.RuleNodeDead || !p.seen.isBounded() {
			continue
		}
		node := ns.node(p.nodeID())
		if d := node.downtimeSeenIn(Window{p.seen.Earliest, p.Began.Latest}); d != nil {
			p.beginIn(d.beginning())
			if d.end() >= p.LastSeen { // one downtime includes all sightings
				p.SeenAt = nil
			}
		}
		if d := node.downtimeSeenIn(Window{p.LastSeen, p.seen.Latest}); d != nil && d.runningBy != 0 {
			p.endIn(Window{Latest: d.ReadyTime})
		} else if d != nil {
			p.endIn(Window{d.To, max(d.To, d.ReadyTime)})
		}
	}
}
