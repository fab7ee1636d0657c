package upgrade

import (
	"fmt"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health/durability"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/repair/planner"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/rules/settings"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverconfig"
)

// This file has the hazards of releases that take snapshots or trim logs differently. Unlike those
// in hazards.go, they depend on the health of the cluster.

// defaultSnapshotsID is the id of the hazard that workers begin to create snapshots by themselves.
const defaultSnapshotsID = "default-snapshots"

// checkDefaultSnapshots reports an upgrade to next that gives workers a snapshot interval, and so
// starts automatic trims. That is a blocker if the check command forbids setting an interval,
// unless the operator has turned the trims off. If that depends on settings that a worker did not
// report, the finding has the class Unknown, because an undecided one would not prevent a "go".
func (e *evaluator) checkDefaultSnapshots(next cluster.Release) {
	if e.oldest.Has(cluster.DefaultSnapshotInterval) || !next.Has(cluster.DefaultSnapshotInterval) {
		return
	}
	h := &hazard{
		id: defaultSnapshotsID, evidence: "Restate release notes 1.8.2; not measured",
		message: "From Restate 1.8.2 on, a worker with a snapshot destination and no interval creates snapshots " +
			"by itself, and then trims the logs.",
		question: "Whether a worker has a snapshot destination and no interval, so that Restate 1.8.2 begins to trim.",
	}
	found, mayTrim := e.detectRunningWithoutInterval()
	if len(e.Live.SettingsOf(evidence.SettingSnapshotDestination)) == 0 {
		found, mayTrim = detectConfigsWithoutInterval(e.Capture)
	}
	switch mayTrim {
	case sim.Unknown:
		h.message += " The capture does not show whether such trims are safe."
		h.plannedActions = captureAgain
		e.reportUnknown(upgradeBlockedID, found, h)
		return
	case sim.No:
		h.isBlocker = true
		h.message += " Now, such trims can break replicas, or crash a node."
		h.plannedActions = actions.List{remedies.EditOfRunningNodes(
			"Set worker.durability-mode = \"none\" on all workers, which turns the trims off. Keep it until " +
				"all workers have started with the same snapshot destination, and the logs can be trimmed."),
			captureAgain[0],
		}
	}
	e.reportHazard(h, upgradeBlockedID, found)
}

// detectRunningWithoutInterval finds the running workers with a snapshot destination and no interval.
// mayTrim says whether they may get one, with which they begin to trim unless the trims are off.
func (e *evaluator) detectRunningWithoutInterval() (found detection, mayTrim sim.Tristate) {
	for _, f := range e.report.checked.Findings {
		if f.Rule == lint.RuleNoSnapshotInterval {
			found.add(f.Pos, "%s", f.Observed)
		}
	}
	data := e.status.Evidence().Durability
	if len(found.observed) == 0 || data.IsAutomaticTrimOff() || diagnosis.MayTrimAutomatically(e.status) {
		return found, sim.Yes
	}
	hasAllSettings := e.NodesWithAllSettings()
	shown, unshown := lists.Split(data.Workers, func(id cluster.NodeID) bool { return hasAllSettings[id] })
	lacking := lists.Without(data.WorkersLackingDestination(), unshown)
	if len(lacking) > 0 {
		found.observed[0] += "; another destination or none on " + wording.JoinAnd(lacking)
	}
	isHarmShown := len(lacking) > 0 || data.Destinations != durability.SharedDestination ||
		planner.ObjectionTo(e.status, actions.Action{Kind: actions.TrimLogs}) != nil
	if len(unshown) == 0 || isHarmShown && !lists.All(shown, data.HasTrimsOff) {
		return found, sim.No
	}
	found.observed[0] += "; settings of " + wording.JoinAnd(unshown) + " are missing"
	return found, sim.Unknown
}

// detectConfigsWithoutInterval is like detectRunningWithoutInterval, for the configuration files.
func detectConfigsWithoutInterval(capture *evidence.Capture) (found detection, mayTrim sim.Tristate) {
	mayTrim = sim.Yes
	for _, c := range capture.Configs {
		hasInterval := c.Has(evidence.SettingSnapshotIntervalTime) || c.Has(evidence.SettingSnapshotIntervalRecords)
		if c.Has(evidence.SettingSnapshotDestination) && !hasInterval {
			found.add(c.Pos(evidence.SettingSnapshotDestination), "%s sets no interval", c.Source.Name)
			trims := c.FormatValue(evidence.SettingDurabilityMode) != string(durability.NoTrimming)
			if trims && settings.HasPeerWithOtherRepository(capture.Configs, c) {
				mayTrim = sim.No
			}
		}
	}
	found.missing = missingSettings(capture)
	return found, mayTrim
}

// detectZeroInterval finds a snapshot-interval of zero. It means "never" from Restate 1.8.2 on, and
// "without a pause" before.
func detectZeroInterval(capture *evidence.Capture) (found detection) {
	const setting = evidence.SettingSnapshotIntervalTime
	isZero := func(value string) bool {
		interval, ok := serverconfig.ParseDuration(value)
		return ok && interval == 0
	}
	for _, c := range capture.Configs {
		if isZero(c.FormatValue(setting)) {
			found.add(c.Pos(setting), "%s sets %s to zero", c.Source.Name, setting)
		}
	}
	for _, live := range capture.Live.EnabledSettings(setting) {
		if isZero(live.Value) {
			found.add(live.Pos(), "%v runs with a %s of zero", live.Node, setting)
		}
	}
	return found
}

// checkTrimsAfterRollback reports what a rollback from the release newest to target does to the
// snapshots and the trims.
func (e *evaluator) checkTrimsAfterRollback(target, newest cluster.Release) {
	loses := func(feature cluster.Feature) bool { return newest.Has(feature) && !target.Has(feature) }
	if long := e.status.Evidence().Durability.LongLogs(); loses(cluster.TrimsLongLogs) && len(long) > 0 {
		// Turning the trims off is no way out: a leader also tries the trim point that its partition has
		// already stored.
		since := cluster.TrimsLongLogs.Since()
		e.reportHazard(&hazard{
			id: "long-logs", isBlocker: true, oldestAllowed: since, plannedActions: stayOn(since),
			message: fmt.Sprintf("A leader on Restate %v panics when it trims a log beyond 4,294,967,296 records.",
				target),
			evidence: "restatedev/restate #5589; observed with 1.7.12",
		}, noRollbackID, observation("above the limit: %s", wording.NounWithIDs("log", long)))
	}
	if loses(cluster.DefaultSnapshotInterval) {
		e.reportHazard(&hazard{
			id: "snapshots-without-pause", evidence: "Restate's source code; not measured",
			message: "Before Restate 1.8.2, a snapshot-interval of zero creates snapshots without a pause, " +
				"and a server without a snapshot destination does not start with it.",
			plannedActions: actions.List{actions.EditConfiguration.Described(
				"Whenever you have stopped a node for the rollback, remove worker.snapshots.snapshot-interval from it.")},
		}, noRollbackID, detectZeroInterval(e.Capture))
	}
}

// awaitsNewerRelease reports whether one of goals needs a trim that the running releases cannot do.
func (e *evaluator) awaitsNewerRelease(goals []remedies.Goal) bool {
	return slices.ContainsFunc(goals, func(g remedies.Goal) bool { return planner.AwaitsNewerRelease(e.status, g.Actions) })
}

// explainDeadlock tells the operator if a blocker needs a trim that in turn needs the upgrade. A new
// capture would not help then, so the blocker no longer asks for one.
func (e *evaluator) explainDeadlock() {
	isExplained := false
	for i := range e.report.Findings {
		f := &e.report.Findings[i]
		if f.Class != Blocker || !e.awaitsNewerRelease(f.goals) {
			continue
		}
		f.Actions = lists.Filter(f.Actions, isWork)
		if !isExplained {
			f.caveats = wording.JoinNonEmpty(" ", f.caveats, "A trim would clear this blocker, but needs Restate 1.8.1 "+
				"itself (#5589), so no safe way to that release is known. Look for the old disk of any lost node, "+
				"and ask Restate's developers.")
			isExplained = true
		}
	}
}
