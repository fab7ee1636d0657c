package planner

import (
	"slices"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
)

// nodesHaveStarted requires that no node is still starting.
var nodesHaveStarted = establishedBy("The disk space cannot be freed while nodes are starting.",
	func(model *model, _ message.Args) actions.List {
		if model.hasDone(actions.AwaitStartup) {
			return nil
		}
		return actions.AwaitStartup.UnlessEmpty(message.Nodes(model.status.NodesWith(health.NodesStarting)...))
	})

// The worked change of docs/contributing/planner.md has the effect that the page describes.
func TestWorkedChange_AddsTheWait(t *testing.T) {
	awaitsStartup := func() bool {
		status := modelOf(t, nil, withCondition(health.NodesStarting, 2)).status
		steps := NewPlan(status, remedies.Goal{Actions: actions.Of(actions.CompactStorage)}).Steps
		waits := slices.ContainsFunc(steps, func(step actions.Step) bool { return step.Action == actions.AwaitStartup })
		return waits
	}
	if awaitsStartup() {
		t.Fatal("the plan waits before the change, so the page needs another exercise")
	}
	entry := definitionOf(actions.CompactStorage)
	original := entry.requires
	t.Cleanup(func() { entry.requires = original })
	entry.requires = append(slices.Clone(original), nodesHaveStarted)
	if !awaitsStartup() {
		t.Error("the plan does not wait after the change, want a wait for N2")
	}
}
