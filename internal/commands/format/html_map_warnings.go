package format

import (
	"maps"
	"slices"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/page"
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
	health.NoLiveState:         "the capture lacks live state",
}

// newStopWarning returns the warning against stopping nodes, or nil if the answer is yes.
func newStopWarning(stop diagnosis.StopAnswer, nodes string) *stopWarning {
	if stop == diagnosis.NotSimulated {
		const reason = " before whatif allows it: the cluster is too large to simulate every failure."
		return &stopWarning{"ask whatif", "Do not stop " + nodes + reason, page.Amber}
	}
	reason := wording.If(obstacleClauses[stop.Obstacle] != "", ": "+obstacleClauses[stop.Obstacle]) + "."
	switch stop.Answer {
	case health.Yes:
		return nil
	case health.No:
		return &stopWarning{"do not stop", "Do not stop " + nodes + reason, page.Red}
	case health.Wait:
		return &stopWarning{"do not stop yet", "Do not stop " + nodes + " yet" + reason, page.Amber}
	}
	colour := page.Amber
	if stop.Obstacle == health.NoLiveState { // no reason for alarm: every export lacks it
		colour = page.Faint
	}
	return &stopWarning{"stop: unknown", "Stopping " + nodes + " may not be safe" + reason, colour}
}

// stopWarnings returns one warning for each group of nodes with the same answer, refusals first.
func stopWarnings(layout *diagnosis.Layout) []stopWarning {
	var warnings []stopWarning
	answerFor := func(id cluster.NodeID) diagnosis.StopAnswer { return layout.Stops[id] }
	for _, ids := range lists.GroupBy(slices.Sorted(maps.Keys(layout.Stops)), answerFor) {
		nodes := wording.JoinOr(ids)
		if len(ids) == len(layout.Stops) {
			nodes = "any node"
		}
		if warning := newStopWarning(answerFor(ids[0]), nodes); warning != nil {
			warnings = append(warnings, *warning)
		}
	}
	return slices.Concat(lists.Split(warnings, func(w stopWarning) bool { return w.Colour == page.Red }))
}
