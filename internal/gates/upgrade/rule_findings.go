package upgrade

import (
	"fmt"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/repair/planner"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/compat"
	"restate-lint/snapshots/documents"
)

// checkRules runs the lint rules as if the cluster ran the target release, and adds their findings
// to the report.
//
// Errors and stuck replicas become blockers. An error is only a warning if a rolling restart is
// safe despite it (see isWeakness), and the target release does not make it worse. The rules' own
// warnings are reported only if the target release introduces or aggravates them, if a trim is
// unfinished, or if a node could fail to start again.
func (e *evaluator) checkRules(target cluster.Release) {
	atTarget := e.checker.DiagnoseAndDecide(compat.JudgedAs(target), diagnosis.Criteria{})
	before := severitiesByFingerprint(e.report.checked.Problems)
	goals := atTarget.Goals()
	for i, problem := range atTarget.Problems {
		if !e.isHandledByChange(problem.Causes[0], target) {
			isWorse := problem.Severity > before[problem.Causes[0].Fingerprint]
			e.reportProblem(problem, goals[i], isWorse)
		}
		for _, f := range problem.Findings() {
			if len(f.Unstartable) > 0 {
				e.reportUnstartableNode(f)
			}
		}
		// These findings share one repair, and often concern every node.
		if risks := lists.Filter(problem.Findings(), func(f *lint.Finding) bool { return len(f.MayNotStart) > 0 }); risks != nil {
			first := *risks[0]
			first.Title += mentionMore(len(risks) - 1)
			e.reportUnstartableNode(&first)
		}
	}
	e.reportUndecidedRules(atTarget.RuleResults)
}

// mentionMore returns the end of a title that stands for count more findings, or "" if count is 0.
func mentionMore(count int) string {
	return wording.If(count > 0, fmt.Sprintf(" (restate-lint check lists %d more)", count))
}

// reportUnstartableNode handles a rule's finding about nodes that could fail to start again after a
// stop. It ensures that the plan includes the fix, instead of treating it as optional advice. If
// the report does not contain the finding yet, it is added as a warning.
func (e *evaluator) reportUnstartableNode(finding *lint.Finding) {
	isSame := func(f Finding) bool { return f.Fingerprint == finding.Fingerprint }
	if i := slices.IndexFunc(e.report.Findings, isSame); i >= 0 {
		e.report.Findings[i].isOptional = false
		return
	}
	e.report.add(Warning, Finding{Finding: *finding})
}

// severitiesByFingerprint maps the fingerprints of findings in the given problems to severities. An
// effect has its own severity. The first cause of a problem has the severity of the whole problem,
// and the other causes are left out.
func severitiesByFingerprint(problems []*analyze.Problem) map[string]lint.Severity {
	severities := make(map[string]lint.Severity)
	for _, problem := range problems {
		effects := problem.Findings()[len(problem.Causes):]
		for _, f := range effects {
			severities[f.Fingerprint] = max(severities[f.Fingerprint], f.Severity)
		}
		severities[problem.Causes[0].Fingerprint] = problem.Severity
	}
	return severities
}

// isHandledByChange reports whether checkRules should skip the problem with the given cause,
// because the restarts with the target release resolve it, or because a hazard already reports it.
func (e *evaluator) isHandledByChange(cause *lint.Finding, target cluster.Release) bool {
	if cause.Rule == lint.RuleSchemaUnreadable && e.CompactSchema {
		return e.CanReadSchema(cluster.Exactly(target)) || e.request.To.IsZero()
	}
	return cause.Rule == lint.RuleVersionSkew
}

// reportProblem decides whether a problem that the lint rules found is a blocker, a warning or
// neither, and adds it to the report accordingly (see checkRules). goals are its repairs. isWorse
// is set if the target release introduces or aggravates the problem.
func (e *evaluator) reportProblem(problem *analyze.Problem, goals []remedies.Goal, isWorse bool) {
	item := Finding{
		Finding: *problem.Causes[0], goals: goals, isOptional: isWeakness(problem), isKnownToCheck: !isWorse,
	}
	item.downtime = describeDowntime(problem)
	item.Actions = nil // the goals include them
	item.Title += mentionMore(len(problem.Causes) - 1)
	stopsReplica := slices.ContainsFunc(problem.Findings(), isStuckReplica)
	replicasAwaitUpgrade := !e.request.To.IsZero() && !e.CanReadSchema(cluster.Exactly(e.oldest))
	mayEndWithOutage := e.upgradeEndsOutage && !isWorse
	switch {
	case problem.Outage && e.report.has(Blocker): // already reported by checkClusterStatus
		outage := &e.report.Findings[0]
		outage.goals = append(outage.goals, goals...) // the rule may know the repair
		outage.problems = append(outage.problems, problem)
	case problem.Severity == lint.Error && item.isOptional && !isWorse:
		e.report.add(Warning, item)
	case stopsReplica && !replicasAwaitUpgrade, problem.Severity == lint.Error && !mayEndWithOutage:
		item.isOptional = false
		item.Actions = captureAgain
		item.problems = []*analyze.Problem{problem}
		item.briefTitle = wording.If(item.IsAboutMember(), problem.Title) // the nodesets below list all members
		// In the plan of the check command, this problem waits for a new capture. Blockers are planned
		// before warnings, so keeping its goals would move its repair ahead of that capture.
		awaitsCapture := len(item.Steps) == 1 && isRecheck(item.Steps[0])
		if awaitsCapture && problem.Severity < lint.Error && item.isKnownToCheck {
			goals = nil
		}
		item.goals = slices.Concat(planner.Goals(e.status), goals) // the same goals as in the plan of check
		e.report.add(Blocker, item)
	case slices.ContainsFunc(problem.Findings(), (*lint.Finding).AwaitsTrim) && !e.awaitsNewerRelease(goals):
		e.reportUnfinishedTrim(item)
	case problem.Severity == lint.Warning && isWorse:
		e.report.add(Warning, item)
	}
}

// reportUnfinishedTrim adds item to the upgrade report as a warning, which tells the operator to
// finish a trim before restarting any node. item must be a finding about an absent node whose
// segments were trimmed, but are still listed in the log metadata.
//
// If a trim is the whole repair, the upgrade plan includes it. Otherwise the plan only refers the
// operator to `restate-lint check`. A longer repair may end by asking for a new capture, which
// would cut the upgrade plan off before its restarts.
func (e *evaluator) reportUnfinishedTrim(item Finding) {
	item.isOptional = false
	item.caveats = "Finish the trim first: a restart can hide it, and `restate-lint whatif` then refuses the next one."
	needsMore := func(step actions.Step) bool { return step.Action != actions.TrimLogs || step.Branch != "" }
	if slices.ContainsFunc(item.Steps, needsMore) {
		item.goals = nil
		item.Actions = actions.List{actions.Inspect.Described(
			"Trim the segments that still list an absent node. That may take more than " +
				"`restatectl snapshots create --trim-log " + planner.SnapshotTimeoutOption + "`, " +
				"so follow the steps of `restate-lint check`.")}
	}
	e.report.add(Warning, item)
}

// reportUndecidedRules records the rules that crashed, and those that lacked evidence.
func (e *evaluator) reportUndecidedRules(results []analyze.RuleResult) {
	unchecked := make(map[string][]string)   // rule ids, keyed by each document that they lack
	kinds := make(map[string]documents.Kind) // the kind of each document in unchecked
	for _, result := range results {
		if result.State == analyze.Crashed {
			e.report.CrashedRules = append(e.report.CrashedRules, result.Rule+": "+result.Crash)
		}
		// less severe rules could not produce a blocker
		if result.Severity == lint.Error {
			if result.State == analyze.Undecided && len(result.Missing) == 0 {
				lacking := "evidence (" + result.Reason + ")"
				unchecked[lacking] = append(unchecked[lacking], result.Rule)
			}
			for _, kind := range result.Missing {
				unchecked[string(kind)] = append(unchecked[string(kind)], result.Rule)
				kinds[string(kind)] = kind
			}
		}
	}
	for missing, rules := range lists.SortedEntries(unchecked) {
		item := newFinding(upgradeBlockedID, undecidedRulesID, wording.Join(rules, ", "))
		item.missingKind = kinds[missing]
		e.report.addUndecided(item, missing)
	}
}

// isStuckReplica reports whether f is about a replica that does not start. After a restart, other
// replicas may fail for the same reason.
func isStuckReplica(f *lint.Finding) bool {
	return f.Rule == lint.RuleReplicaNotReady && f.Subject.Node != nil
}

// isWeakness reports whether a rolling restart is safe despite problem.
func isWeakness(problem *analyze.Problem) bool {
	isUnsafe := func(f *lint.Finding) bool { return !f.IsRestartSafe }
	if problem.Outage || slices.ContainsFunc(problem.Causes, isUnsafe) {
		return false
	}
	effects := problem.Findings()[len(problem.Causes):]
	isUnsafeError := func(f *lint.Finding) bool { return isUnsafe(f) && f.Severity == lint.Error }
	return !slices.ContainsFunc(effects, isUnsafeError) && !slices.ContainsFunc(effects, isStuckReplica)
}

// describeDowntime returns sentences that say what becomes unavailable during the restarts because
// of the given problem, and why. It returns "" if the problem causes no downtime.
func describeDowntime(problem *analyze.Problem) string {
	critical := lists.FindFirst(problem.Findings(), func(f *lint.Finding) bool {
		return f.Rule == lint.RuleSinglePointOfFailure && f.IsRestartSafe && f.Fault.Kind != ""
	})
	switch critical {
	case nil:
		return ""
	case problem.Causes[0]:
		return critical.Title + "."
	}
	return critical.Title + ". " + problem.Causes[0].Title + "."
}
