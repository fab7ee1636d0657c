package upgrade

import (
	"cmp"
	"fmt"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/rules/knownfaults"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/compat"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// checkRollback checks whether the cluster can return to Request.RollbackTo after running its
// newest release, or Request.To.
func (e *evaluator) checkRollback() {
	target := e.request.RollbackTo
	newest := maxRelease(e.newestEver, e.request.To)
	e.checkKnownRelease(noRollbackID, newest)
	e.checkKnownRelease(noRollbackID, target)
	e.checkFinalRelease(noRollbackID, newest)
	e.checkFinalRelease(noRollbackID, target)
	e.checkRollbackDistance(target, newest)
	e.checkCompatibility(noRollbackID, target, newest)
	e.checkOptionsApply(noRollbackID, target)
	e.checkRuleBook(target)
	e.checkTrimsAfterRollback(target, newest)
	e.checkAutomaticFeatures(target, newest)
	for _, h := range rollbackHazards {
		isCrossed := target.Compare(h.since) < 0 && h.since.Compare(newest) <= 0
		if !isCrossed {
			continue
		}
		if h.plannedActions == nil {
			h.plannedActions = stayOn(h.since)
			h.oldestAllowed = h.since
		}
		e.reportHazard(&h, noRollbackID, e.detectOrDeclared(&h))
	}
	e.checkSchemaEncoding(target)
	if target.Compare(compat.Lookup(newest).MinRollbackTo) >= 0 {
		e.listEarlierOptions(noRollbackID, target, func(option compat.KnownOption, limit compat.Limit) bool {
			return e.mayPreventRollback(option, limit, target)
		})
	}
}

// checkRollbackDistance adds a blocker if the rollback's target is too old to run on the cluster's
// data. The second argument is the newest release that has written that data.
func (e *evaluator) checkRollbackDistance(target, newest cluster.Release) {
	oldest, isEnforced := e.oldestCompatibleRelease(target, newest)
	if target.Compare(oldest) >= 0 {
		return
	}
	reason := "It refuses to start on the data. Use"
	source := "cluster_marker.rs: min_forward_compatible_version, by the newest release that ever ran"
	if !isEnforced {
		reason = "The release notes require"
		source = fmt.Sprintf("Restate release notes %d.%d.0; not measured", newest.Major, newest.Minor)
	}
	advised := maxRelease(oldest, compat.Lookup(oldest).LatestPatch)
	e.reportHazard(&hazard{
		id: "too-far-back", isBlocker: true, oldestAllowed: oldest, evidence: source,
		message: fmt.Sprintf("Restate %v is too old for a rollback. %s %v or newer.", target, reason, oldest),
		plannedActions: actions.List{actions.ChooseRelease.Described(
			"Choose {} as the rollback target.", advised)},
	}, noRollbackID, e.runningReleases())
}

// checkAutomaticFeatures reports a rollback to target as unknown if the release newest can enable a
// partition feature by itself that target lacks. A leader on Restate 1.8.2 does that at any
// election, even during the rollback, if its partition store was created by 1.8.
func (e *evaluator) checkAutomaticFeatures(target, newest cluster.Release) {
	const feature = "preflight_invocation_termination_retention"
	used := featureUsage(compat.PartitionFeature, feature, e.runningReleases())
	isBlocked := e.hasFeature(feature) || target.Compare(compat.Lookup(newest).MinRollbackTo) < 0
	if isBlocked || newest.Compare(compat.Release(8, 2)) < 0 || used.limit.Support(target) == compat.Supported {
		return
	}
	h := used.hazardFor(target)
	h.message = fmt.Sprintf("Restate %v can enable %v by itself, which %v does not support.", newest, used, target)
	h.evidence = "Restate's source code; not measured"
	e.reportUnknown(noRollbackID, used.detection, h)
}

// checkSchemaEncoding reports a rollback to target as unknown if the schema registry may be stored
// in an encoding that target cannot read. The encoding outlasts the option that enabled it, so the
// present settings prove nothing.
func (e *evaluator) checkSchemaEncoding(target cluster.Release) {
	mayBeUnreadable := e.newestEver.Has(cluster.ReadsCompactSchema) && !target.Has(cluster.ReadsCompactSchema)
	isDeclared := e.declares(NoFeature) || e.declares(compactSchemaID)
	if !mayBeUnreadable || isDeclared || e.ShowsSchemaEncoding() {
		return
	}
	found := observation("if it is in the encoding of 1.8, no partition starts on Restate %v", target)
	e.reportUnknown(noRollbackID, found, &hazard{
		id:       compactSchemaID,
		message:  "The capture does not show how the schema registry is stored.",
		evidence: "restate-lint export prints both encodings as JSON, and by its release notes so does restatectl 1.8",
		plannedActions: actions.List{actions.Inspect.Described(
			"Check a full capture that was taken with restatectl 1.7, or a copy of the metadata store. "+
				"If you know that neither {} nor another experimental option was ever enabled, add --uses none.",
			compactSchemaOption)},
	})
}

// oldestCompatibleRelease returns the oldest release that may run on the cluster's data, given the
// newest release that has written this data. isEnforced is set if target would refuse to start, as
// opposed to being ruled out by the release notes alone.
func (e *evaluator) oldestCompatibleRelease(target, newest cluster.Release) (oldest cluster.Release, isEnforced bool) {
	oldest = compat.Lookup(newest).MinRollbackTo
	isEnforced = !compat.IsSameMinor(target, oldest)
	for _, marker := range e.Markers {
		oldest = maxRelease(oldest, marker.MinCompatibleRelease)
		isEnforced = isEnforced || target.Compare(marker.MinCompatibleRelease) < 0
	}
	return oldest, isEnforced
}

// scheduleRollback selects what goes into the plan: the repairs and, if nothing prevents it, the
// rollback to target.
func (e *evaluator) scheduleRollback(target cluster.Release, restarts Restarts) {
	e.schedule(remedies.Repair, (*Finding).preventsGo)
	if !e.report.has(Blocker) && !e.report.has(Unknown) && !restarts.isComplete() {
		e.schedule(remedies.Prepare, func(f *Finding) bool { return f.Class == Warning })
		settings := e.vqueuesActions(target)
		e.report.needsSetting = len(settings) > 0 && settings[0].Kind == enableVqueues.Kind
		e.addChange(remedies.Change, settings...)
		e.addRestartStep(target, restarts)
	}
}

// vqueuesActions returns the actions that let target, if it is a patch of Restate 1.7, run
// partitions that have migrated to vqueues. The option for that also starts the migration of all
// other partitions, which cannot be undone, so it is required only where the migration is certain.
func (e *evaluator) vqueuesActions(target cluster.Release) actions.List {
	mayHideMissingOption := e.newestEver.Has(cluster.VqueuesByDefault) && !e.IsFullyCaptured(documents.LiveConfig)
	mayLackOption := e.newest.Has(cluster.VqueuesByDefault) || len(e.missingVqueues) > 0 || mayHideMissingOption
	// without the features of the partitions, only a cluster whose leaders all run 1.8 is certain
	isMigrationImplied := !reportsFeatures(e.Capture) && e.oldest.Has(cluster.VqueuesByDefault)
	isMigrated := len(processorsByFeature(e.Capture)[evidence.VqueuesFeature]) > 0 || isMigrationImplied
	switch {
	case !compat.IsSameMinor(target, compat.Release(7, 0)) || !mayLackOption:
		return nil
	case isMigrated:
		return actions.List{enableVqueues}
	}
	return actions.List{checkVqueues}
}

// RollbackAdvice says which rollback remains possible after an upgrade. It is zero if there is no
// release to return to, and in the report on a rollback.
type RollbackAdvice struct {
	// RollbackOutlook says whether a rollback is possible, and under which conditions. It begins with
	// a phrase such as "possible to 1.7.12".
	RollbackOutlook string `json:"rollback_outlook,omitempty"`

	briefOutlook     string // a shorter RollbackOutlook, for the default text report
	rollbackQuestion string // the subcommand and flags that check this rollback
}

// adviseRollback returns the advice on whether the upgrade could be rolled back. It examines a
// rollback to Request.RollbackTo, if that is set. Otherwise it examines the release that the
// cluster runs now or, if all nodes are already upgraded, the latest patch of the previous minor
// release. If the examined rollback is not known to be possible, it also tries that latest patch,
// provided that the patch is newer.
func (e *evaluator) adviseRollback(restarts Restarts) RollbackAdvice {
	to := e.request.To
	mayBeUnsupported := func(u usage) bool { return !u.limit.IsKnown() || u.limit.Support(to) == compat.Unsupported }
	if slices.ContainsFunc(e.features, mayBeUnsupported) {
		return RollbackAdvice{} // the target may not support the cluster's features either
	}
	previous := compat.Lookup(compat.Lookup(to).MinRollbackTo).LatestPatch
	target := cmp.Or(e.from.Exact(), compat.Lookup(e.oldest).LatestPatch)
	if restarts.isComplete() {
		target = previous
	}
	target = cmp.Or(e.request.RollbackTo, target)
	if target.IsZero() {
		return RollbackAdvice{}
	}
	outlook, isPossible := e.tryRollback(target)
	if !isPossible && previous.Compare(target) > 0 {
		if other, isOtherPossible := e.tryRollback(previous); isOtherPossible {
			outlook, target, isPossible = outlook+" It is "+other, previous, true
		}
	}
	var condition rollbackCondition
	if isPossible && !compat.IsSameMinor(target, to) {
		condition = rollbackConditions[to.Minor]
	}
	if latest := compat.Lookup(target).LatestPatch; isPossible && e.isBetterRollback(latest, target) {
		outlook += fmt.Sprintf(", or better to %v (fewer known faults)", latest)
		target = cmp.Or(e.request.RollbackTo, latest)
	}
	return RollbackAdvice{
		RollbackOutlook: outlook + condition.full,
		briefOutlook:    outlook + cmp.Or(condition.brief, condition.full),
		// Omit --from and the used features: what they declare may no longer be true after the upgrade.
		rollbackQuestion: "upgrade --rollback-to " + target.String() +
			wording.If(e.declares(NoDelayedCalls), " --uses "+NoDelayedCalls) + e.request.sharedFlags(),
	}
}

// tryRollback describes whether the cluster could return to target after the upgrade.
func (e *evaluator) tryRollback(target cluster.Release) (outlook string, isPossible bool) {
	trial := *e
	trial.request.RollbackTo = target
	trial.report = &Report{Running: e.report.Running, checked: e.report.checked}
	trial.checkRollback()
	switch {
	case trial.report.has(Blocker):
		return fmt.Sprintf("not possible to %v. %s", target, trial.report.ofClass(Blocker)[0].Title), false
	case trial.report.has(Unknown):
		return fmt.Sprintf("unknown for %v. %s", target, trial.report.ofClass(Unknown)[0].Title), false
	case compat.IsUnknownPatch(target):
		return fmt.Sprintf("unknown for %v, which is newer than all known patches.", target), false
	}
	return fmt.Sprintf("possible to %v", target), true
}

// isBetterRollback reports whether the patch latest is a better release to roll back to than
// target, because it fixes a known fault of target. The result is false if target belongs to the
// same minor release as Request.To.
func (e *evaluator) isBetterRollback(latest, target cluster.Release) bool {
	isFixedInLatest := func(f *knownfaults.Fault) bool { return f.Affects(target) && !f.Affects(latest) }
	return !compat.IsSameMinor(target, e.request.To) && slices.ContainsFunc(knownfaults.OfReleases(), isFixedInLatest)
}
