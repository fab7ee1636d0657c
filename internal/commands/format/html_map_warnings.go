package format

import (
	"cmp"
	"maps"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/page"
	"restate-lint/analyze/report"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// A stopWarning puts an answer of the gate for restarts, other than yes, into words for the map.
type stopWarning struct {
	Label  string     `json:"-"` // marks a node
	Text   string     `json:"text"`
	Colour page.Style `json:"colour"`
}

// obstacleClauses has the reason that a stopWarning gives for each obstacle.
var obstacleClauses = map[health.Obstacle]string{
	health.UnsafeStart:         "acknowledged writes can be lost",
	health.StoreDefect:         "the metadata store is defective",
	health.CurrentOutage:       "the cluster already has an outage",
	health.RestartForbidden:    "the cluster must be repaired first",
	health.Recovering:          "the cluster is still recovering",
	health.PredictedOutage:     "that would cause an outage",
	health.DataAtRisk:          "data is at risk",
	health.TooLittleRedundancy: "that would cause an outage",
	health.UnknownAvailability: "it is unknown whether the cluster would stay available",
	health.PossibleDataLoss:    "the last copy of some records may go offline",
	health.MissingEvidence:     "the capture is incomplete",
	health.CannotRestart:       "a restart would fail",
	health.UnassessedError:     "only live state shows the effect of an error",
	health.NoLiveState:         "the capture lacks live state",
}

// newStopWarning returns the warning against stopping nodes, or nil if the answer is yes. steps
// names the steps of the plan that stop each of the nodes anyway, such as "step 1". It may be empty.
func newStopWarning(stop diagnosis.StopAnswer, nodes, steps string) *stopWarning {
	if stop == diagnosis.NotSimulated {
		const reason = " before whatif allows it: the cluster is too large to simulate every failure."
		return &stopWarning{"ask whatif", "Do not stop " + nodes + reason, page.Amber}
	}
	reason := wording.If(obstacleClauses[stop.Obstacle] != "", ": "+obstacleClauses[stop.Obstacle]) + "."
	only, except := wording.If(steps != "", "stop only in "+steps), wording.If(steps != "", ", except in "+steps)
	switch stop.Answer {
	case health.Yes:
		return nil
	case health.No:
		return &stopWarning{cmp.Or(only, "do not stop"), "Do not stop " + nodes + except + reason, page.Red}
	case health.Wait:
		return &stopWarning{cmp.Or(only, "do not stop yet"), "Do not stop " + nodes + " yet" + except + reason, page.Amber}
	}
	colour := page.Amber
	if stop.Obstacle == health.NoLiveState { // no reason for alarm: every export lacks it
		colour = page.Faint
	}
	return &stopWarning{"stop: unknown", "Stopping " + nodes + " may not be safe" + reason, colour}
}

// nameStepsThatStop returns the steps that stop or restart the node, such as "step 1", or "".
func (m *htmlMap) nameStepsThatStop(node cluster.NodeID) string {
	return report.NamePlanSteps(lists.Filter(m.steps, func(step actions.Step) bool {
		return step.Downtime.AnyNode || slices.Contains(step.Downtime.Nodes, node)
	}))
}

// stopWarnings returns one warning for each group of nodes with the same answer, that the same steps
// stop. Refusals come first.
func (m *htmlMap) stopWarnings() []stopWarning {
	var warnings []stopWarning
	type key struct {
		answer diagnosis.StopAnswer
		steps  string
	}
	keyOf := func(id cluster.NodeID) key { return key{m.Stops[id], m.nameStepsThatStop(id)} }
	for _, ids := range lists.GroupBy(slices.Sorted(maps.Keys(m.Stops)), keyOf) {
		nodes := wording.JoinOr(ids)
		if len(ids) == len(m.Stops) {
			nodes = "any node"
		}
		if warning := newStopWarning(m.Stops[ids[0]], nodes, m.nameStepsThatStop(ids[0])); warning != nil {
			warnings = append(warnings, *warning)
		}
	}
	return slices.Concat(lists.Split(warnings, func(w stopWarning) bool { return w.Colour == page.Red }))
}
