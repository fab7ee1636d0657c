package upgrade

import (
	"cmp"
	"fmt"
	"slices"

	"restate-lint/analyze/gates/upgrade/compat"
	"restate-lint/analyze/gates/upgrade/knownfaults"
	"restate-lint/analyze/page"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// precautions returns what the operator must not do during a change of release, for every answer. These
// are the precautions that the running releases need once the change has begun, and those that the
// restarts of the plan will bring. It returns nil if there are none.
func (e *evaluator) precautions(verdict Readiness) *Precautions {
	var next cluster.Release // the release that the plan starts, if it restarts any node
	if len(e.changes) > 0 {
		next = cmp.Or(e.request.To, e.request.RollbackTo)
	}
	var ends []string
	isUnderWay := !next.IsZero() || e.oldest != e.newest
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
			p.Reason += fmt.Sprintf(" Going through %v first avoids #%s, but the ban holds on that route too.",
				compat.Lookup(fault.Fixed).LatestPatch, fault.Issue)
		}
		list = append(list, p)
	}
	return newPrecautions(ends, list)
}

// describeEndOfChange returns the clause that says when the last node has restarted.
func (e *evaluator) describeEndOfChange() string {
	switch to := e.request.To; {
	case e.report.isComplete(): // a rollback leaves older nodes alone
		return "all nodes run one release"
	case to.IsZero():
		return "the rollback is complete"
	default:
		return "all nodes run " + to.String() + wording.If(to.Compare(e.newest) < 0, " or newer")
	}
}

// mayHaveJustArrived reports whether all nodes run the target, so that the change may have ended only
// now. A rollback that is refused says nothing about that.
func (e *evaluator) mayHaveJustArrived(verdict Readiness) bool {
	return e.report.isComplete() && (!e.request.To.IsZero() || verdict == VerdictGo)
}

// mayMeet reports whether the cluster is exposed to fault during the change. next is the release that
// the plan starts, or zero.
func (e *evaluator) mayMeet(fault *knownfaults.Fault, next cluster.Release, verdict Readiness) bool {
	hasBegun := e.mayHaveJustArrived(verdict) || e.oldest != e.newest
	runsFaulty := hasBegun && slices.ContainsFunc(e.members, func(n Node) bool { return fault.Affects(n.Release) })
	startsFaulty := !next.IsZero() && fault.Affects(next)
	isAffected := runsFaulty || startsFaulty
	if !fault.Beside.IsZero() {
		isAffected = len(e.report.exposedWorkers(fault, next)) > 0
	}
	if !isAffected {
		return false
	}
	observed, missing := e.exposure(fault)
	// Until the last restart, missing evidence is listed as not checked.
	isUndecided := e.mayHaveJustArrived(verdict) && len(missing) > 0
	return observed != "" || isUndecided
}

// againstDroppedChanges holds until all partitions have migrated to vqueues.
var againstDroppedChanges = knownfaults.Precaution{
	Rule:   knownfaults.EditNoState,
	Reason: "The migration drops pending state changes.",
	Until:  "the migration is complete",
}

// migrationPrecautions returns the precautions of the migration to vqueues, and the clause that says
// when they end. next is as for mayMeet. Only the live state of every replica shows that the migration
// is complete. Without that, only a change to the running release is taken to be the one that began it.
func (e *evaluator) migrationPrecautions(
	next cluster.Release, verdict Readiness,
) (list []knownfaults.Precaution, end string) {
	pending := detectPendingMigration(e.Capture).observed
	isListed := len(pending) > 0 && e.showsUnmigratedPartition()
	showsEnd := !e.report.lacksLiveState() && e.Partitions != nil &&
		e.allPartitionsHave([]string{evidence.VqueuesFeature})
	switch {
	case !maxRelease(e.newest, next).Final().Has(cluster.VqueuesByDefault):
	case !e.oldest.Has(cluster.VqueuesByDefault): // a fault of mixed releases forbids the scopes
		if len(pending) > 0 {
			end = wording.If(e.request.To.IsZero(), "no partition is migrating")
			return []knownfaults.Precaution{againstDroppedChanges}, cmp.Or(end, againstDroppedChanges.Until)
		}
	case e.mayHaveJustArrived(verdict) && !showsEnd, e.showsUnmigratedPartition():
		return []knownfaults.Precaution{againstDroppedChanges, *knownfaults.AgainstEarlyScopes},
			"a full capture shows the end of the migration to vqueues" +
				wording.If(isListed, " (left are "+wording.JoinAnd(pending)+")")
	}
	return nil, ""
}

// showsUnmigratedPartition reports whether some partition has a replica that has applied records, and
// no replica with vqueues. A partition whose replicas are all down or starting shows nothing.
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

// newPrecautions states each rule of list once, with its distinct reasons. ends are the clauses of
// Precautions.Until, and may be empty strings. It returns nil if list is empty.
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

// remainsAffected reports whether a node will run a release with fault after the last restart.
func (r *Report) remainsAffected(fault *knownfaults.Fault) bool {
	isAffected := func(n Node) bool { return fault.Affects(n.Release) }
	return fault.Affects(cmp.Or(r.To, r.RollbackTo)) || slices.ContainsFunc(r.Done, isAffected)
}
