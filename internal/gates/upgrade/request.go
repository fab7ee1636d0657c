package upgrade

import (
	"errors"
	"fmt"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/compat"
)

// NoFeature is the entry of Request.UsedFeatures that declares that no features are in use other
// than those listed or detected.
const NoFeature = "none"

// rulesTrimmed is the entry of Request.UsedFeatures that declares that all logs were trimmed past
// the last change of the concurrency rules.
const rulesTrimmed = "rules-trimmed"

// NoDelayedCalls is the entry of Request.UsedFeatures that declares that no delayed call is sent
// until all partitions have migrated to vqueues. NoFeature does not imply it.
const NoDelayedCalls = "no-delayed-calls"

// A Request describes an upgrade or a rollback to evaluate. At least one of To and RollbackTo must
// be non-zero.
type Request struct {
	To cluster.Release
	// RollbackTo is the target of a rollback. If To is also set, it is the release to which a
	// rollback must remain possible after the upgrade.
	RollbackTo cluster.Release
	// From is the release of the nodes that do not report their own. Zero means that it is
	// inferred.
	From cluster.Release
	// IsPatchAssumed is set if the operator gave only a minor release, as in --from 1.7, so that the
	// patch number of From is an assumption.
	IsPatchAssumed bool
	// UsedFeatures declares features that are in use although the capture may not show them. See
	// FeatureNames, NoFeature, NoDelayedCalls and rulesTrimmed.
	UsedFeatures []string
	// RequireComplete makes the verdict unknown if anything could not be checked.
	RequireComplete bool
	// Settings are the options of rules, keyed by rule id. Severity overrides and suppressions
	// cannot remove a blocker.
	Settings map[string]lint.Settings
	// Invocation is used only for the commands that the text report suggests, and to decide whether
	// the text may refer to the check command. It does not affect the verdict.
	Invocation Invocation

	// isFromIgnored is set if From contradicts the releases that the capture shows. The commands that
	// the report suggests then omit --from.
	isFromIgnored bool
}

// validateRequest returns an error if the request names no release, upgrades to an older release,
// or rolls back to a newer one. If the nodes are too far apart for a direct upgrade, the older ones
// may upgrade to an intermediate release.
func (e *evaluator) validateRequest() error {
	to, rollbackTo := e.request.To, e.request.RollbackTo
	isIntermediate := to.Compare(e.oldest) > 0 && compat.NextRelease(e.oldest, e.newest) != e.newest
	switch {
	case to.IsZero() && rollbackTo.IsZero():
		return errors.New("specify a release to upgrade to or to roll back to")
	case !to.IsZero() && to.Compare(rollbackTo) < 0:
		return fmt.Errorf("cannot roll back to %v: it is newer than %v", rollbackTo, to)
	case !to.IsZero() && to.Compare(e.newest) < 0 && !isIntermediate:
		return fmt.Errorf("the cluster already runs %v: use --rollback-to to check a rollback to %v", e.newest, to)
	case to.IsZero() && rollbackTo.Compare(e.newest) > 0:
		return fmt.Errorf("%v is newer than %v, which the cluster runs: use --to to check an upgrade",
			rollbackTo, e.newest)
	}
	return nil
}

// reverseRequest returns the request for the opposite direction. If e.request is a rollback, that
// is an upgrade to the newest running release. Otherwise it is a rollback to the oldest running
// release.
func (e *evaluator) reverseRequest() Request {
	reverse := e.request
	if reverse.To.IsZero() {
		reverse.To, reverse.RollbackTo = e.newest, cluster.Release{}
	} else {
		reverse.To, reverse.RollbackTo = cluster.Release{}, e.oldest
	}
	return reverse
}

// newerPatchID identifies, in Finding.Gate, the warning that restate-lint does not know a release,
// and checks it as if it were an older patch.
const newerPatchID = "newer-patch"

// checkNewerPatches adds a warning for each release of the change that is a hotfix, or is newer
// than all known patches of its minor release. restate-lint applies the facts of an older patch to
// such a release (see compat.JudgedAs). A target of the second kind also gets no "go": see
// withholdGo.
func (e *evaluator) checkNewerPatches() {
	for _, release := range slices.Compact([]cluster.Release{e.request.RollbackTo, e.newest, e.request.To}) {
		judged := compat.JudgedAs(release)
		item := newFinding(upgradeBlockedID, newerPatchID, fmt.Sprintf("Restate %v is a hotfix, and is judged as %v. "+
			"Another release or hotfix may lack its fixes, so read its release notes.", release, judged))
		if compat.IsUnknownPatch(release) {
			item.Title = fmt.Sprintf("Restate %v is newer than all known patches. It is judged as %v, plus any risks "+
				"that are already known for later patches, so read its release notes.", release, judged)
		}
		item.hazard.subject.release = release
		if judged != release {
			e.report.add(Warning, item)
		}
	}
}

// checkKnownRelease adds a finding of the class Unknown, under the rule id check, if the given
// release belongs to a minor release that restate-lint does not know.
func (e *evaluator) checkKnownRelease(check string, release cluster.Release) {
	if compat.IsKnown(release) {
		return
	}
	unknown := &hazard{id: unknownReleaseID}
	if oldest := oldestCheckedRelease(); release.Compare(oldest) < 0 {
		unknown.message = describeCheckedReleases()
		unknown.plannedActions = actions.List{actions.ChooseRelease.Described(
			"Below Restate 1.{}, follow the release notes, and do not skip any minor release.", oldest.Minor)}
	} else {
		unknown.subject.release = cluster.Release{Major: release.Major, Minor: release.Minor}
		unknown.message = fmt.Sprintf("This version of restate-lint does not know Restate %d.%d.",
			release.Major, release.Minor)
		unknown.plannedActions = actions.List{actions.ChooseRelease.Described(
			"Use a restate-lint that knows this release, or follow Restate's release notes.")}
	}
	e.reportUnknown(check, e.runningReleases(), unknown)
}

// checkFinalRelease adds a finding of the class Unknown, under the rule id check, if the given
// release is a pre-release. The tables of hazards list final releases, and do not say which of
// their changes a release candidate already contains.
func (e *evaluator) checkFinalRelease(check string, release cluster.Release) {
	if !release.IsPreRelease() || !compat.IsKnown(release) { // checkKnownRelease reports the latter
		return
	}
	unknown := &hazard{
		id: unknownReleaseID,
		message: fmt.Sprintf("Restate %v is a pre-release, which may have any hazard of %v.",
			release, release.Final()),
		plannedActions: actions.List{actions.ChooseRelease.Described(
			"Use final releases only, or follow the precautions and the release notes of Restate {}.", release.Final())},
	}
	unknown.subject.release = release
	e.reportUnknown(check, e.runningReleases(), unknown)
}
