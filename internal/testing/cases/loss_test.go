package cases_test

import (
	"slices"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/outcome"
	"restate-lint/analyze/repair/planner"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/internal/gates/removable"
	"restate-lint/internal/gates/upgrade"
	"restate-lint/internal/gates/whatif"
	"restate-lint/internal/testing/invariant"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
)

// For every node, each command must state the same loss as a full assessment without that node,
// which uses no index. The gates may differ only as docs/reference/gates.md lists.
func checkCommandsAgreeOnLosses(t *testing.T, r *checkedCapture) bool {
	survey, err := whatif.NewFailureSurvey("", r.Capture, invariant.IdleRules(), nil)
	if err != nil || !r.Health.IsAssessed() {
		return false
	}
	for _, failure := range survey.Failures {
		if failure.Domain == "" && len(failure.Nodes) == 1 && r.Health.IsUp(failure.Nodes[0]) {
			checkLossAgrees(t, r.Result, failure)
		}
	}
	checkGatesAgree(t, r.Result)
	return true
}

// checkLossAgrees compares the loss that the survey has for one node with the other commands.
func checkLossAgrees(t *testing.T, r *diagnosis.Result, failure whatif.FailureCase) {
	id, loss := failure.Nodes[0], failure.Loss
	w, err := whatif.NewWhatIf("", r.Capture, invariant.IdleRules(), []string{id.String()})
	if err != nil {
		t.Fatal(err)
	}
	want := loss.Describe()
	if got := w.Loss.Describe(); got != want {
		t.Errorf("without %v, whatif loses %q, want %q as in the survey", id, got, want)
	}
	if mayLose := loss.IsCertain() || loss.Uncertain; mayLose && w.Answer == health.Yes {
		t.Errorf("whatif lets %v stop, want a refusal because the survey has the loss %+v", id, loss)
	}
	if w.Answer == health.Yes && w.After.Service == health.ServiceUnknown {
		t.Errorf("whatif lets %v stop, want a refusal because the service without it is unknown", id)
	}
	if got := r.Health.IsCritical(id); !loss.Uncertain && got != loss.IsCertain() {
		t.Errorf("IsCritical(%v) = %t, want %t because the survey loses %q", id, got, loss.IsCertain(), want)
	}
	i := slices.IndexFunc(r.Layout.Failures, func(f diagnosis.Forecast) bool { return f.Nodes[0] == id })
	if got := r.Layout.Failures[i].Describe(); got != want {
		t.Errorf("without %v, the map loses %q, want %q as in the survey", id, got, want)
	}
	if r.Health.Service != health.Outage { // otherwise these report the present outage
		checkAssessmentAgrees(t, r, w, failure)
		checkRemovalAgrees(t, r, failure)
		checkRestartStepAgrees(t, r, failure)
	}
}

// checkAssessmentAgrees compares a failure of the survey with the full assessment in w.
func checkAssessmentAgrees(t *testing.T, r *diagnosis.Result, w *whatif.WhatIf, failure whatif.FailureCase) {
	id, loss, after := failure.Nodes[0], failure.Loss, w.After
	isUndecided := failure.Service == health.ServiceUnknown && w.Answer != health.Yes
	if !isUndecided && after.Service != failure.Service {
		t.Errorf("without %v, the service is %v, want %v as in the survey", id, after.Service, failure.Service)
	}
	if got := after.Metadata.State == health.Unavailable; got != loss.Metadata {
		t.Errorf("without %v, the metadata is unavailable: %t, want %t as in the survey", id, got, loss.Metadata)
	}
	// Progress can contradict that a log is unwritable. The model then counts it as stopped already.
	// That does not apply if only a failed request leaves the state open, which has no reason of its own.
	logs := slices.DeleteFunc(after.Logs.Unavailable, func(log cluster.LogID) bool {
		hasReason := func(reason health.UnknownReason) bool { return slices.Contains(reason.Logs, log) }
		isOpen := slices.Contains(r.Health.Logs.Unknown, log) && !slices.ContainsFunc(r.Health.UnknownReasons, hasReason)
		return r.Health.Scenarios.IsLogUnwritable(log) && !isOpen
	})
	if !slices.Equal(logs, loss.Logs) {
		t.Errorf("without %v, the logs %v are unavailable, want %v as in the survey", id, logs, loss.Logs)
	}
	if got := after.Partitions.Unavailable; after.Partitions.Total != 0 && !slices.Equal(got, loss.Partitions) {
		t.Errorf("without %v, the partitions %v are unavailable, want %v as in the survey", id, got, loss.Partitions)
	}
}

// checkRemovalAgrees compares a failure of the survey with the blockers of the node's removal.
func checkRemovalAgrees(t *testing.T, r *diagnosis.Result, failure whatif.FailureCase) {
	id := failure.Nodes[0]
	removal, err := removable.NewRemovalReport("", r.Capture, rules.All(), []string{id.String()})
	if err != nil || removal.Nodes[0].Class != cluster.Registered {
		return
	}
	isOutage := func(b removable.Blocker) bool { return b.Kind == removable.BlockedByOutage }
	if got, want := slices.ContainsFunc(removal.Nodes[0].Blockers, isOutage), failure.Loss.IsCertain(); got != want {
		t.Errorf("an outage blocks the removal of %v: %t, want %t as in the survey", id, got, want)
	}
}

// checkRestartStepAgrees compares a failure of the survey with a step that restarts the node.
func checkRestartStepAgrees(t *testing.T, r *diagnosis.Result, failure whatif.FailureCase) {
	id, loss := failure.Nodes[0], failure.Loss
	restart := remedies.Goal{Actions: actions.List{actions.RestartWithChange.For(message.Nodes(id))}}
	step := planner.NewPlan(r.Health, restart).Steps[0]
	if step.Action != actions.RestartWithChange {
		return
	}
	if got := step.Interruption.Quorum; got != loss.Metadata {
		t.Errorf("the restart of %v interrupts the metadata quorum: %t, want %t as in the survey", id, got, loss.Metadata)
	}
	if got := step.Interruption.Partitions; !slices.Equal(got, loss.Partitions) {
		t.Errorf("the restart of %v interrupts the partitions %v, want %v as in the survey", id, got, loss.Partitions)
	}
}

// checkGatesAgree fails if check or upgrade passes a cluster in which some node may not stop, unless
// the upgrade states that downtime, or that it could not ask the nodes.
func checkGatesAgree(t *testing.T, r *diagnosis.Result) {
	t.Helper()
	report, err := upgrade.Evaluate("", r.Capture, rules.All(), upgrade.Request{To: cluster.Release{Major: 1, Minor: 8, Patch: 1}})
	isGo := err == nil && report.Verdict == upgrade.VerdictGo && r.Health.Service != health.Outage
	for _, id := range diagnosis.ResponsiveNodes(r.Capture, r.Health) {
		decision := r.MayStop(new(sim.Budget), id)
		// The cluster can spare a node that cannot restart, and an upgrade has the fix among its steps.
		if decision.Answer == health.Yes || decision.Obstacle == health.CannotRestart {
			continue
		}
		strict := *r
		strict.Decide(diagnosis.Criteria{RequireFaultTolerance: true})
		if strict.Outcome.State == outcome.Passed {
			t.Errorf("check --require-fault-tolerance passes, but %v may not stop: %s", id, decision.Obstacle)
		}
		isTolerant := r.Health.ObservedFaultTolerance() == health.ToleratesAnyNode
		if isTolerant && !r.Health.Inconclusive && r.Coverage.Unchecked == nil {
			t.Errorf("the cluster is fault-tolerant, but %v may not stop: %s", id, decision.Obstacle)
		}
		if !isGo || r.Health.Basis != health.Observed || !slices.ContainsFunc(report.Remaining, func(n upgrade.Node) bool { return n.ID == id }) {
			continue
		}
		if !slices.ContainsFunc(report.Steps, func(step actions.Step) bool { return slices.Contains(step.Interruption.Nodes, id) }) {
			t.Errorf("the upgrade is a go without downtime, but %v may not stop: %s", id, decision.Obstacle)
		}
	}
}
