package upgrade

import (
	"cmp"
	"fmt"
	"slices"

	"restate-lint/analyze/page"
	"restate-lint/rules/knownfaults"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/compat"
	"restate-lint/snapshots/evidence"
)

// precautions returns what the operator must not do during a change of release, or nil if there is
// nothing. The result covers the releases that run now, if the change has already begun, and the
// release that the plan's restarts will install. So a report can have precautions whatever its
// verdict is.
func (e *evaluator) precautions(verdict Readiness) *Precautions {
	var next cluster.Release // the release that the plan starts, if it restarts any node
	if len(e.changes) > 0 {
		next = cmp.Or(e.request.To, e.request.RollbackTo)
	}
	var ends []string
	isUnderWay := e.isUnderWay(next)
	if isUnderWay {
		ends = append(ends, e.describeEndOfChange())
	}
	list, end := e.migrationPrecautions(next, verdict)
	ends = append(ends, end)
	for _, fault := range slices.Concat(knownfaults.OfReleases(), knownfaults.OfMixedReleases()) {
		if fault.Precaution == nil || !e.mayMeet(fault, next, verdict) {
			continue
		}
		p := *fault.Precaution
		switch {
		case !isUnderWay:
			ends = append(ends, p.Until)
		case p.Until != "" && e.report.remainsAffected(fault):
			p.Reason += " This also applies afterwards, until " + p.Until + "."
		case fault.LosesWrites && e.report.SaferRelease != "":
			p.Reason += fmt.Sprintf(" Upgrading to %v first is safer: it has the fix. Obey this rule on that route too.",
				compat.Lookup(fault.Fixed).LatestPatch)
		}
		list = append(list, p)
	}
	return newPrecautions(ends, list)
}

// isUnderWay reports whether a change of release has begun, or begins with the plan. next is as for
// mayMeet.
func (e *evaluator) isUnderWay(next cluster.Release) bool {
	return !next.IsZero() || e.oldest != e.newest
}

// describeEndOfChange returns the clause for Precautions.Until that describes the end of the
// restarts, such as "all nodes run 1.8.1".
func (e *evaluator) describeEndOfChange() string {
	switch to := e.request.To; {
	// No node has to restart, but the releases can still differ, because a rollback leaves older nodes
	// alone.
	case e.report.isComplete():
		return "all nodes run one release"
	case to.IsZero():
		return "the rollback is complete"
	default:
		return "all nodes run " + to.String() + wording.If(to.Compare(e.newest) < 0, " or newer")
	}
}

// mayHaveJustArrived reports whether no node has to restart for the requested release, so that the
// change may have finished only a moment ago. For a rollback, the verdict must also be "go": a
// refused rollback is not a sign that a rollback has just taken place.
func (e *evaluator) mayHaveJustArrived(verdict Readiness) bool {
	return e.report.isComplete() && (!e.request.To.IsZero() || verdict == VerdictGo)
}

// mayMeet reports whether the given fault can affect the cluster during the change, so that the
// fault's precaution applies. next is the release that the plan installs, or zero if the plan does
// not restart any node.
func (e *evaluator) mayMeet(fault *knownfaults.Fault, next cluster.Release, verdict Readiness) bool {
	hasBegun := e.mayHaveJustArrived(verdict) || e.oldest != e.newest
	runsFaulty := hasBegun && slices.ContainsFunc(e.members, func(n Node) bool { return fault.Affects(n.Release) })
	startsFaulty := !next.IsZero() && fault.Affects(next)
	isAffected := runsFaulty || startsFaulty
	if !fault.Beside.IsZero() {
		isAffected = e.isUnderWay(next) && len(e.report.exposedWorkers(fault, next)) > 0
	}
	if !isAffected {
		return false
	}
	observed, missing := e.exposure(fault)
	// Missing evidence counts as exposure only after the last restart. Until then, the report lists
	// the fault as not checked.
	isUndecided := e.mayHaveJustArrived(verdict) && len(missing) > 0
	return observed != "" || isUndecided
}

// againstDelayedCalls is the precaution against the hazard delayedCallsID. The first leader on
// Restate 1.8 starts a call twice if the call reaches the log between that leader's announcement and
// the migration. A call that is already waiting is harmless only if its handler sends no new one, as a
// periodic task does.
var againstDelayedCalls = knownfaults.Precaution{
	Rule:   "Do not send delayed calls.",
	Reason: "One can crash its partition permanently.",
}

// againstDroppedChanges is the precaution against editing state, which applies until all partitions
// have migrated to vqueues.
var againstDroppedChanges = knownfaults.Precaution{
	Rule:   knownfaults.EditNoState,
	Reason: "The migration drops pending state changes.",
	Until:  "the migration is complete",
}

// migrationPrecautions returns the precautions that apply while partitions migrate to vqueues,
// which they do on Restate 1.8, and a clause that says when the precautions end. next is as for
// mayMeet.
//
// Only the live state of every replica proves that the migration is complete. If all nodes run 1.8
// or newer and the capture lacks that proof, the precautions apply if the change may have only just
// finished (see mayHaveJustArrived), or if a partition is known not to have migrated.
func (e *evaluator) migrationPrecautions(
	next cluster.Release, verdict Readiness,
) (list []knownfaults.Precaution, end string) {
	pending := detectPendingMigration(e.Capture).observed
	isListed := len(pending) > 0 && e.showsUnmigratedPartition()
	showsEnd := !e.report.lacksLiveState() && e.Partitions != nil &&
		e.allPartitionsHave([]string{evidence.VqueuesFeature})
	switch {
	case !maxRelease(e.newest, next).Final().Has(cluster.VqueuesByDefault):
	case !e.oldest.Has(cluster.VqueuesByDefault):
		// AgainstEarlyScopes is omitted, because a known fault of mixed releases already adds it.
		if len(pending) > 0 {
			end = wording.If(e.request.To.IsZero(), "no partition is migrating")
			return []knownfaults.Precaution{againstDelayedCalls, againstDroppedChanges},
				cmp.Or(end, againstDroppedChanges.Until)
		}
	case e.mayHaveJustArrived(verdict) && !showsEnd, e.showsUnmigratedPartition():
		return []knownfaults.Precaution{againstDelayedCalls, againstDroppedChanges, *knownfaults.AgainstEarlyScopes},
			"a full capture shows the end of the migration to vqueues" +
				wording.If(isListed, " (left are "+wording.JoinAnd(pending)+")")
	}
	return nil, ""
}

// showsUnmigratedPartition reports whether the capture proves that some partition has not migrated
// to vqueues: a replica of the partition has applied records and reports its features, and none of
// its replicas uses vqueues. A partition whose replicas are all down or starting does not count.
func (e *evaluator) showsUnmigratedPartition() bool {
	showsFeatures := func(p evidence.ProcessorStatus) bool { return p.ReportsFeatures && p.LastAppliedLSN > 0 }
	for partition := range e.Partitions.All() {
		replicas := e.Live.ProcessorsOf(partition.ID)
		if slices.ContainsFunc(replicas, showsFeatures) &&
			!slices.ContainsFunc(replicas, evidence.ProcessorStatus.UsesVqueues) {
			return true
		}
	}
	return false
}

// newPrecautions merges the given precautions, so that each rule appears once, followed by its
// distinct reasons. The clauses in ends are joined to form Precautions.Until, and empty clauses are
// skipped. It returns nil if list is empty.
func newPrecautions(ends []string, list []knownfaults.Precaution) *Precautions {
	if len(list) == 0 {
		return nil
	}
	var rules []page.Prose
	for _, group := range lists.GroupBy(list, func(p knownfaults.Precaution) string { return p.Rule }) {
		reasons := slices.Compact(lists.Map(group, func(p knownfaults.Precaution) string { return p.Reason }))
		rules = append(rules, page.Prose(wording.JoinNonEmpty(" ", group[0].Rule, wording.Join(reasons, " "))))
	}
	return &Precautions{Until: wording.JoinAnd(lists.Without(ends, []string{""})), Rules: rules}
}

// remainsAffected reports whether, after the last restart, some node will still run a release that
// has the given fault.
func (r *Report) remainsAffected(fault *knownfaults.Fault) bool {
	isAffected := func(n Node) bool { return fault.Affects(n.Release) }
	return fault.Affects(cmp.Or(r.To, r.RollbackTo)) || slices.ContainsFunc(r.Done, isAffected)
}
