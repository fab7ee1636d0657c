package upgrade

import (
	"fmt"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/planner"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/compat"
)

// checkUpgrade checks the upgrade to next, the first release on the path to Request.To.
func (e *evaluator) checkUpgrade(next cluster.Release) {
	to := e.request.To
	e.checkKnownRelease(upgradeBlockedID, to)
	e.checkFinalRelease(upgradeBlockedID, to)
	e.checkKnownRelease(upgradeBlockedID, e.oldest)
	if to.Compare(e.newest) >= 0 && compat.IsKnown(to) {
		e.checkKnownRelease(upgradeBlockedID, maxRelease(e.newestEver, to))
	}
	switch {
	case !compat.IsKnown(to): // reported above
	case next == to:
		e.checkMarkers(to)
	default:
		e.reportSkippedRelease(next)
	}
	e.checkRules(next)
	e.checkCompatibility(upgradeBlockedID, next, maxRelease(e.newest, next))
	e.checkOptionUpgrades(next)
	e.checkOptionsApply(upgradeBlockedID, next)
	e.checkDefaultSnapshots(next)
	for i := range upgradeHazards {
		h := &upgradeHazards[i]
		isCrossed := e.oldest.Compare(h.since) < 0 && h.since.Compare(next) <= 0
		isFixed := !h.fixed.IsZero() && h.fixed.Compare(next) <= 0
		if isCrossed && !isFixed {
			e.reportHazard(h, upgradeBlockedID, h.detect(e.Capture))
		}
	}
}

// reportSkippedRelease blocks an upgrade that needs the intermediate release next.
func (e *evaluator) reportSkippedRelease(next cluster.Release) {
	to := e.request.To
	required := compat.Lookup(to).MinUpgradeFrom
	question := e.request.question(next, cluster.Release{})
	blocker := hazard{
		id: "skips-release", isBlocker: true,
		evidence: "Restate documentation, upgrading: one minor release at a time; cluster_marker.rs",
		message: fmt.Sprintf("Restate %v cannot start on data from %v. All nodes must run %v or newer first.",
			to, e.from, required),
		plannedActions: actions.List{{
			Kind: actions.ChooseRelease,
			Do: message.New("Upgrade to Restate {} first. This command checks that upgrade, and names its nodes.",
				next),
			Command: e.report.addCommand("restate-lint "+e.report.assuming(question)+" CAPTURE",
				e.report.askAgain(question)),
		}},
	}
	if !compat.IsKnown(e.oldest) { // the suggested command could not check that upgrade either
		blocker.plannedActions = nil
	}
	if compat.IsSameMinor(e.oldest, required) {
		blocker.evidence = fmt.Sprintf("Restate release notes %d.%d.0; not measured", to.Major, to.Minor)
		blocker.message = fmt.Sprintf("The release notes require %v or newer on all nodes before an upgrade to %v. "+
			"The server does not enforce this when it starts.", required, to)
	}
	e.reportHazard(&blocker, upgradeBlockedID, e.runningReleases())
}

// checkMarkers adds a blocker if the target release would refuse to start on a data directory
// because of its cluster marker, a file that records which releases have used the directory. That
// can happen even if the releases that the nodes report allow the upgrade.
func (e *evaluator) checkMarkers(target cluster.Release) {
	var refused detection
	for _, marker := range e.Markers {
		at := lint.DocumentPos(marker.Document)
		last := maxRelease(marker.MaxRelease, marker.CurrentRelease)
		switch {
		case target.Compare(marker.MinCompatibleRelease) < 0:
			refused.add(at, "%s requires %v or newer", marker.Document.Source.Name, marker.MinCompatibleRelease)
		case last.Major == target.Major && last.Minor < target.Minor-1:
			refused.add(at, "%s was last used by %v", marker.Document.Source.Name, last)
		}
	}
	e.reportHazard(&hazard{
		id: "marker-refused", isBlocker: true, evidence: "cluster_marker.rs",
		message: fmt.Sprintf("Restate %v refuses to start on a data directory, because of its cluster marker.", target),
		plannedActions: actions.List{actions.Inspect.Described(
			"Find the node that uses this data directory. " +
				"Run a release on it that accepts the marker, and upgrade one minor release at a time.")},
	}, upgradeBlockedID, refused)
}

// scheduleUpgrade selects what goes into the plan: the repairs and, if nothing prevents it, the
// upgrade to the given release.
func (e *evaluator) scheduleUpgrade(next cluster.Release, restarts Restarts) {
	e.schedule(remedies.Repair, (*Finding).preventsGo)
	switch {
	case restarts.isComplete(): // no node restarts, so the warnings do not apply
		e.report.Findings = slices.DeleteFunc(e.report.Findings, func(f Finding) bool {
			return f.Class == Warning && f.Gate != newerPatchID && f.Gate != unneededNodesID
		})
		if !e.report.has(Blocker) && !e.report.has(Unknown) {
			e.recallFollowUps(next)
		}
	case e.upgradeEndsOutage:
		e.schedule(remedies.Prepare, func(f *Finding) bool {
			return f.Class == Warning && len(f.Unstartable)+len(f.MayNotStart) > 0
		})
		e.changes = planner.Goals(e.status)
		for i := range e.changes {
			e.changes[i].Stage = remedies.Change
		}
	case e.report.has(Blocker), e.report.has(Unknown): // the plan has only the repairs
	case !e.CanReadSchema(cluster.Exactly(next)): // partitions might not start on that release
	default:
		e.addChange(remedies.Prepare, backUpAction(len(restarts.Done) > 0))
		if !compat.IsSameMinor(e.oldest, next) {
			e.addChange(remedies.Prepare, preparations[next.Minor]...)
		}
		isUpgradeWarning := func(f *Finding) bool { return f.Class == Warning && f.Rule != noRollbackID }
		e.schedule(remedies.Prepare, func(f *Finding) bool { return isUpgradeWarning(f) && !f.hazard.isFollowUp })
		e.addRestartStep(next, restarts)
		e.schedule(remedies.FollowUp, func(f *Finding) bool { return isUpgradeWarning(f) && f.hazard.isFollowUp })
		afterwards := e.request
		afterwards.From = cluster.Release{} // after the upgrade, no node runs that release
		question := afterwards.question(next, cluster.Release{})
		e.addChange(remedies.FollowUp, actions.Action{
			Kind: actions.CaptureAgain,
			Do: message.New("Ask again {} until the answer is DONE{}, and read what it lists.",
				e.report.checked.CapturePlace(),
				wording.If(next.Has(cluster.VqueuesByDefault), " and all partitions have migrated")),
			Command: e.report.addCommand(e.report.checked.OnNewCapture(question), e.report.onNewCapture(question)),
		})
	}
}
