package cases_test

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/integrity"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/repair/planner"
	"restate-lint/internal/gates/removable"
	"restate-lint/internal/gates/upgrade"
	"restate-lint/internal/gates/whatif"
	"restate-lint/internal/testing/invariant"
	"restate-lint/rules"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// If check forbids a restart, its verdict says so, and no other command allows or prints that restart.
func checkGatesObeyRestartBans(t *testing.T, r *checkedCapture) bool {
	stated := r.RestartBans.Stated()
	if len(stated) == 0 || !r.Health.IsAssessed() {
		return false
	}
	hasWiderBan := strings.Contains(r.Verdict.Safeguards, "do not start, stop or restart any node")
	if r.Verdict.RestartBan == "" && !hasWiderBan {
		t.Errorf("the verdict %q has no prohibition, want one for %s", r.Verdict.Text(), stated.Worst())
	}
	checkNoForbiddenRestart(t, "check", stated, r, slices.Concat(r.Steps, r.LaterSteps))
	for _, finding := range r.Findings {
		unnumbered := lists.Filter(finding.Steps, func(step actions.Step) bool { return step.Number == 0 })
		checkNoForbiddenRestart(t, finding.Rule, stated, r, slices.Concat(r.Steps, r.LaterSteps, unnumbered))
	}
	forbidden := lists.Filter(diagnosis.ResponsiveNodes(r.Capture, r.Health), func(id cluster.NodeID) bool {
		return len(stated.Against(id)) > 0
	})
	for _, id := range forbidden {
		want := stated.Against(id).Worst()
		if want == health.RestartForbidden && r.Health.Service == health.Outage {
			want = health.CurrentOutage
		}
		if got := r.MayStop(new(sim.Budget), id).Obstacle; got != want {
			t.Errorf("MayStop(%v) has the obstacle %q, want %q", id, got, want)
		}
		if restart := r.UngatedRestartOf(id); restart != nil {
			t.Errorf("UngatedRestartOf(%v) = step %d, want none", id, restart.Step.Number)
		}
	}
	if len(forbidden) > 0 {
		checkOtherGatesRefuse(t, r, forbidden[0])
	}
	return true
}

// checkOtherGatesRefuse asks the gates that run the rules themselves about a capture on which the
// restart of the node id is forbidden. A gate that rejects its input allows nothing.
func checkOtherGatesRefuse(t *testing.T, r *checkedCapture, id cluster.NodeID) {
	t.Helper()
	stated := r.RestartBans.Stated()
	if survey, err := whatif.NewFailureSurvey("", r.Capture, rules.All(), nil); err == nil {
		if got, want := survey.Current.RestartBan, r.Verdict.RestartBan; got != want {
			t.Errorf("the survey has the prohibition %q, want %q", got, want)
		}
	}
	if removal, err := removable.NewRemovalReport("", r.Capture, rules.All(), []string{id.String()}); err == nil {
		if got := removal.Nodes[0].Verdict; got == removable.RemovalSafe {
			t.Errorf("the removal of %v is %s, want a refusal", id, got)
		}
		if got, want := removal.Current.Label, r.Verdict.Label; got != want {
			t.Errorf("removable calls the current state %q, want %q", got, want)
		}
		checkNoForbiddenRestart(t, "removable", stated, r, removal.Nodes[0].Steps)
	}
	nextPatch := r.Capture.Release().Oldest()
	nextPatch.Patch++
	if change, err := upgrade.Evaluate("", r.Capture, rules.All(), upgrade.Request{To: nextPatch}); err == nil {
		if change.Verdict != upgrade.VerdictNoGo {
			t.Errorf("the upgrade to %v is %s, want %s", nextPatch, change.Verdict, upgrade.VerdictNoGo)
		}
		checkNoForbiddenRestart(t, "upgrade", stated, r, change.Steps)
	}
}

// runningNodesRestartedBy returns the responsive nodes that step restarts one at a time.
func runningNodesRestartedBy(r *checkedCapture, step actions.Step) []cluster.NodeID {
	if step.Downtime.Permanent {
		return nil
	}
	return lists.Filter(diagnosis.ResponsiveNodes(r.Capture, r.Health), func(id cluster.NodeID) bool {
		return step.Downtime.AnyNode || slices.Contains(step.Downtime.Nodes, id)
	})
}

// checkNoForbiddenRestart fails if a step restarts a node before the repair of a ban, in
// either branch of the plan.
func checkNoForbiddenRestart(t *testing.T, command string, stated health.RestartBans, r *checkedCapture, steps []actions.Step) {
	t.Helper()
	for _, skipped := range []actions.Branch{actions.DiskKept, actions.DiskLost} {
		isDone := make(map[actions.Kind]bool)
		for _, step := range lists.Filter(steps, func(step actions.Step) bool { return step.Branch != skipped }) {
			for _, id := range runningNodesRestartedBy(r, step) {
				for _, p := range stated.Against(id) {
					if !hasEnded(p, r.Health, isDone) {
						t.Errorf("%s restarts %v in the step %s, want it to obey %q", command, id, step.Action, p.Text)
					}
				}
			}
			isDone[step.Action] = true
		}
	}
}

// lastStoreRepairs has the action that completes the repair of each defect that an operator can
// repair without Restate's developers.
var lastStoreRepairs = map[integrity.StoreDefectKind]actions.Kind{
	integrity.StoreFull:         actions.DisarmEtcdAlarm,
	integrity.StoreLostEncoding: actions.RestoreContentEncoding,
}

// hasEnded reports whether the actions in isDone have ended the ban p of the cluster
// status.
func hasEnded(p health.RestartBan, status *health.Status, isDone map[actions.Kind]bool) bool {
	if p.Obstacle == health.StoreDefect {
		return lists.All(status.StoreDefects, func(d integrity.StoreDefect) bool { return isDone[lastStoreRepairs[d.Kind]] })
	}
	repairNothing := []actions.Kind{actions.NoKnownRepair, actions.SaveCachedMetadata, actions.SaveNodeState}
	return len(p.Repairs) > 0 && isDone[p.Repairs[0].Kind] && !slices.Contains(repairNothing, p.Repairs[0].Kind)
}

// The bans are decided before the plan, so the planner must not add a step with a new one.
func checkWarningsAreRestartBans(t *testing.T, r *checkedCapture) (applies bool) {
	for _, step := range r.Steps {
		if _, forbids := planner.RestartBanOf(invariant.ActionOf(step)); forbids {
			applies = true
			if !r.RestartBans.Repairs().Has(step.Action) {
				t.Errorf("step %d (%s) forbids a restart, but is the repair of no prohibition", step.Number, step.Action)
			}
		}
	}
	return applies
}

// If the plan for a serving cluster begins with a restart, the gate has no worse reason to refuse it
// than downtime, or else the step and the refusal say how to do without the gate.
func checkFirstRestartCanBeDone(t *testing.T, r *checkedCapture) (applies bool) {
	steps := slices.Concat(r.Steps, r.LaterSteps)
	if len(steps) == 0 || r.Health.Basis != health.Observed || r.Health.Service == health.Outage {
		return false
	}
	for _, id := range runningNodesRestartedBy(r, steps[0]) {
		applies = true
		if against := r.RestartBansAgainst(id).Stated(); len(against) > 0 {
			t.Errorf("the plan first restarts %v, which has the obstacle %s", id, against.Worst())
		}
		if got, want := r.UngatedRestartOf(id) != nil, r.Health.IsDataAtRisk(); got != want {
			t.Errorf("UngatedRestartOf(%v) has a step: %t, want %t", id, got, want)
		}
	}
	return applies
}

// A node may stop only if the cluster can also do without those that are dead in the newest view.
func checkNoStopReliesOnDeadNodes(t *testing.T, r *checkedCapture) bool {
	if r.Health.Basis != health.Observed {
		return false
	}
	dead := lists.Filter(diagnosis.ConfiguredNodes(r.Capture), func(id cluster.NodeID) bool {
		newest := r.Capture.Live.Node(id)
		return newest != nil && slices.Contains([]evidence.NodeState{evidence.Dead, evidence.FailingOver}, newest.State)
	})
	if len(dead) == 0 {
		return false
	}
	var budget sim.Budget
	for _, id := range diagnosis.ResponsiveNodes(r.Capture, r.Health) {
		if r.MayStop(&budget, id).Answer != health.Yes {
			continue
		}
		if loss := r.Health.LossWithout(&budget, lists.SortedUnion(dead, []cluster.NodeID{id})...); loss.IsCertain() {
			t.Errorf("MayStop(%v) is yes, want a refusal: with the dead %v, it stops %s", id, dead, loss.Describe())
		}
	}
	return true
}
