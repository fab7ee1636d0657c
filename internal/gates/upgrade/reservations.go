package upgrade

import (
	"fmt"
	"slices"

	"restate-lint/analyze"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/compat"
)

// withholdGo turns a "go" that would restart nodes into "unknown" if there is a reservation. A
// reservation is a finding of the class Unknown that no repair of the cluster resolves. Only the
// operator can, so the report still describes the whole change.
func (e *evaluator) withholdGo() {
	r := e.report
	if r.Verdict != VerdictGo || r.isComplete() {
		return
	}
	isCrash := func(f Finding) bool { return f.Gate == delayedCallsID }
	mayCrash := slices.ContainsFunc(r.Findings, isCrash) && !e.declares(NoDelayedCalls)
	for _, target := range slices.Compact([]cluster.Release{r.To, r.RollbackTo}) {
		if compat.IsUnknownPatch(target) {
			r.reserveUnknownPatch(target, mayCrash || e.status.NeedsLiveState())
		}
	}
	if mayCrash {
		item := r.take(isCrash)
		item.Rule = upgradeBlockedID
		item.Title += " Stop such calls until all partitions have migrated, and declare that with --uses " +
			NoDelayedCalls + ". Or wait for a release with the fix."
		r.addReservation(item)
	}
	e.requireLiveState()
}

// reserveUnknownPatch replaces the warning about a target that is newer than all known patches by a
// reservation. hasOthers is true if the answer would be UNKNOWN for the newest known patch too. It
// changes only the message.
func (r *Report) reserveUnknownPatch(target cluster.Release, hasOthers bool) {
	r.take(func(f Finding) bool { return f.Gate == newerPatchID && f.hazard.subject.release == target })
	answer := "a GO"
	if hasOthers {
		answer = "UNKNOWN too,"
	}
	r.addReservation(newFinding(upgradeBlockedID, unknownReleaseID, fmt.Sprintf(
		"This version of restate-lint does not know Restate %v. Judged as %v, the newest known patch, it would get %s "+
			"and the report below. Decide by its release notes, or use a newer restate-lint.",
		target, compat.JudgedAs(target), answer)))
}

// take removes and returns the first finding for which match is true. There must be one.
func (r *Report) take(match func(Finding) bool) Finding {
	i := slices.IndexFunc(r.Findings, match)
	item := r.Findings[i]
	r.Findings = slices.Delete(r.Findings, i, i+1)
	return item
}

// addReservation adds item with the class Unknown to a report that had the verdict "go". The script
// for the restarts is removed, because it does not ask the upgrade command again.
func (r *Report) addReservation(item Finding) {
	r.add(Unknown, item)
	analyze.AssignFingerprints(r.lintFindings()...)
	r.Verdict, r.RestartLoop, r.isGoWithheld = VerdictUnknown, nil, true
}

// isUnblocked reports whether the verdict is "go", or would be without the reservations. The report
// then describes the change, instead of its obstacles.
func (r *Report) isUnblocked() bool { return r.Verdict == VerdictGo || r.isGoWithheld }
