package cases_test

import (
	"slices"
	"testing"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/outcome"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/sim"
	"restate-lint/analyze/upgrade"
	"restate-lint/analyze/whatif"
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
	t.Helper()
	id, loss := failure.Nodes[0], failure.Loss
	require := func(agrees bool, command string, got any) {
		if !agrees {
			t.Errorf("without %v, the survey loses %q, but %s has %+v", id, loss.Describe(), command, got)
		}
	}
	w, err := whatif.NewWhatIf("", r.Capture, invariant.IdleRules(), []string{id.String()})
	if err != nil {
		t.Fatal(err)
	}
	require(w.Loss.Describe() == loss.Describe() && (w.Answer != health.Yes || !loss.IsCertain() && !loss.Uncertain), "whatif", w.Decision)
	require(w.Answer != health.Yes || w.After.Service != health.ServiceUnknown, "the assessment", w.After)
	require(r.Health.IsCritical(id) == loss.IsCertain() || loss.Uncertain, "check", r.Health.CriticalNodes())
	i := slices.IndexFunc(r.Layout.Failures, func(f diagnosis.Forecast) bool { return f.Nodes[0] == id })
	require(r.Layout.Failures[i].Describe() == loss.Describe(), "the map", r.Layout.Failures[i])
	if r.Health.Service == health.Outage {
		return // the other commands report the present outage
	}
	require(failure.Service == w.After.Service || failure.Service == health.ServiceUnknown && w.Answer != health.Yes, "whatif", w.After.Service)
	// Progress can contradict that a log is unwritable. The model then counts it as stopped already.
	after := w.After
	logs := slices.DeleteFunc(after.Logs.Unavailable, r.Health.Scenarios.IsLogUnwritable)
	require((after.Metadata.State == health.Unavailable) == loss.Metadata && slices.Equal(logs, loss.Logs) &&
		(after.Partitions.Total == 0 || slices.Equal(after.Partitions.Unavailable, loss.Partitions)), "the assessment", after)
	if removal, err := whatif.NewRemovalReport("", r.Capture, rules.All(), []string{id.String()}); err == nil && removal.Nodes[0].Class == cluster.Registered {
		blockers := removal.Nodes[0].Blockers
		stops := slices.ContainsFunc(blockers, func(b whatif.Blocker) bool { return b.Kind == whatif.BlockedByOutage })
		require(stops == loss.IsCertain(), "removable", blockers)
	}
	restart := remediation.Goal{Actions: actions.List{actions.RestartWithChange.For(message.Nodes(id))}}
	if steps := remediation.NewPlan(r.Health, restart).Steps; steps[0].Action == actions.RestartWithChange {
		got := steps[0].Interruption
		require(got.Quorum == loss.Metadata && slices.Equal(got.Partitions, loss.Partitions), "a restart step", got)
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
		if decision.Answer == health.Yes {
			continue
		}
		strict := *r
		strict.Decide(diagnosis.Criteria{RequireFaultTolerance: true})
		if strict.Outcome.State == outcome.Passed {
			t.Errorf("check --require-fault-tolerance passes, but %v may not stop: %s", id, decision.Obstacle)
		}
		// The status does not know the prohibitions of rules.
		isTolerant := r.Health.ObservedFaultTolerance() == health.ToleratesAnyNode && decision.Obstacle != health.RestartForbidden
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
