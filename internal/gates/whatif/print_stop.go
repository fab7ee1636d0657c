package whatif

import (
	"slices"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/integrity"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/page"
	"restate-lint/analyze/repair/planner"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// Printable formats whether the selected nodes may stop, and why. With Options.ShowAll it adds the
// plan for the current state, and the status without the nodes.
func Printable(result *WhatIf) page.Answer {
	return page.NewAnswer(result, addWhatIf).WithJSON(func() any { return whatIfJSON(result) })
}

func addWhatIf(p *page.Page, result *WhatIf) {
	diagnosis.AddGateAnswer(p, result.Answer, restartAdvice(result))
	if result.Obstacle == health.NoLiveState {
		diagnosis.AddLiveStateRequest(p, result.Before)
	}
	addStartBlockers(p, result)
	if result.canSpareNodes() && result.Obstacle != health.NoLiveState {
		addRestartCaveats(p, result)
	}
	if result.Ungated != nil {
		addUngatedRestart(p, result)
	} else if result.Answer == health.No && result.Before.Service != health.Outage {
		addAwaitedSpares(p, result)
	}
	addCurrentState(p, result)
	if p.ShowAll {
		addStateAfter(p, result)
	}
	addUnreadableSegments(p, result)
	if p.ShowAll || result.canSpareNodes() || result.Answer == health.Undecided {
		// A restart loses no store, so a mere doubt about rebuilding one is a detail.
		isShown := func(b health.Bootstrap) bool { return p.ShowAll || b.Source == health.FromNothing }
		addRebuildOutlook(p, lists.Filter(result.Bootstraps, isShown), result.Before)
	}
	down := slices.Concat(result.AssumedDown, result.Before.Unresponsive)
	diagnosis.AddGateFooter(p, &result.Header, result.Gaps, down)
}

// addStartBlockers lists the findings that would keep a selected node from starting again. If
// nothing else prevents the stop, it also says what the operator may still do.
func addStartBlockers(p *page.Page, result *WhatIf) {
	for _, f := range result.Start.Blockers[:min(len(result.Start.Blockers), lint.MaxExamples)] {
		p.AddLine("Fix before a restart: ", f.Title, " [", f.Rule, "]")
	}
	if result.Obstacle == health.CannotRestart && result.canSpareNodes() && !result.Before.NeedsLiveState() {
		p.AddLine("You may stop the node permanently (keep its disk), or restart it by hand with the fix that ",
			"`check` gives. If the fix is in its configuration file, correct the file, and ask again on a new capture.")
	}
}

// addAwaitedSpares adds a line about the replicas that may have to take over from the selected
// nodes, but have not caught up yet. It is for an answer that refuses the stop for a more severe
// reason, and therefore does not mention these replicas.
func addAwaitedSpares(p *page.Page, result *WhatIf) {
	if spares := result.Before.AwaitedSpares(health.Stop, result.AssumedDown...); len(spares) > 0 {
		p.AddLine(result.Before.Describe(health.AboutReplicas(health.SparesBehind, spares)).String())
	}
}

// addCurrentState adds the verdict and the plan for the captured cluster, unless they add nothing
// to the answer.
func addCurrentState(p *page.Page, result *WhatIf) {
	if p.ShowAll || needsCurrentVerdict(result) {
		p.AddBlankLine()
		diagnosis.AddLabelledVerdict(p, "Current state", result.Current)
	} else if isUndecidedWithCause(result) {
		diagnosis.AddUnknownReasons(p, result.After.UnknownReasons)
	}
	// Refer to the check command only if one node is selected. That command reports a single point of
	// failure, but not a set of nodes that must not stop together.
	isUnexplained := len(result.AssumedDown) == 1 && len(result.Steps) == 0 && !result.Before.Has(health.SingleNode)
	if result.Obstacle == health.TooLittleRedundancy && isUnexplained {
		p.AddLine("For the cause, run restate-lint check --all on the capture.")
	} else if !isOnlyRecovering(result) || p.ShowAll {
		addPlanOrPointer(p, result.Steps)
	}
}

// needsCurrentVerdict reports whether the answer should be followed by the verdict on the cluster
// as captured. That is so if the verdict has an error or forbids something, or if the cluster needs
// a repair whose cause the answer does not mention.
func needsCurrentVerdict(result *WhatIf) bool {
	if result.Current.Severity == lint.Error || result.Current.Prohibition() != "" {
		return true
	}
	needsRepair := diagnosis.StatusSeverity(result.Before) > 0 || result.Obstacle == health.RestartForbidden
	answerNamesCause := isOnlyRecovering(result) || isUndecidedWithCause(result)
	return needsRepair && !answerNamesCause
}

// isOnlyRecovering reports whether the answer is to wait, and no node is down or impaired.
func isOnlyRecovering(result *WhatIf) bool {
	return result.Answer == health.Wait && len(result.Before.Unresponsive)+len(result.Before.Impaired) == 0
}

func isUndecidedWithCause(result *WhatIf) bool {
	return result.Answer == health.Undecided && len(result.Causes) > 0
}

// addStateAfter adds the status of the cluster without the selected nodes.
func addStateAfter(p *page.Page, result *WhatIf) {
	p.IsHypothetical = true
	p.AddSection("What check would report without " + wording.JoinAnd(result.AssumedDown))
	after := diagnosis.StatusVerdict(result.After)
	p.AddLine(diagnosis.StyledVerdict(after), " ", after.Caveats, " ", after.Details)
	diagnosis.AddStatusRows(p, diagnosis.AvailabilityRows(result.Before, result.After))
	diagnosis.AddUnknownReasons(p, result.After.UnknownReasons)
	if result.After.Service == health.Outage && result.Before.Service != health.Outage {
		p.AddStepsSection("Remediation if the failure occurs", planner.Steps(result.After))
	}
}

// nameServers lists nodes with the names by which the operator stops them.
func nameServers(status *health.Status, ids ...cluster.NodeID) string {
	return message.NewNamer(status.Evidence().Capture.Snapshot).List(ids...)
}

// restartAdvice puts the decision of result and its reason into words.
func restartAdvice(result *WhatIf) string {
	nodes := nameServers(result.Before, result.AssumedDown...)
	together := nodes + wording.If(len(result.AssumedDown) > 1, " at the same time")
	staysAvailable := "The cluster would stay available" + wording.If(result.Before.Basis != health.Observed,
		" if all other nodes are up, which the capture does not show") + "."
	haveAllReplicas := "Together, they have all replicas of " +
		wording.NounWithIDs("partition", result.PausedPartitions) + "."
	switch result.Obstacle {
	case "":
		if len(result.PausedPartitions) > 0 {
			return "stop " + nodes + " one at a time. " + haveAllReplicas
		}
		return "you may stop " + together + ". " + staysAvailable
	case health.NoLiveState:
		if len(result.PausedPartitions) > 0 {
			return "nothing in the metadata blocks stopping " + nodes + " one at a time. " + haveAllReplicas
		}
		return "nothing in the metadata blocks stopping " + together + "."
	case health.CannotRestart:
		if !result.canSpareNodes() {
			staysAvailable = result.Before.Describe(result.Before.Find(health.NodesUnconnected)).String()
		}
		return wording.If(len(result.AssumedDown) > 1, "at least one of ") + nodes +
			" would not come back intact from a restart. " + staysAvailable
	case health.Recovering:
		return "do not stop " + nodes + " yet. " + result.Before.DescribeWait(result.Causes[0])
	case health.StoreDefect:
		if result.Before.HasStoreDefect(integrity.StoreRejectsWrite) {
			return "do not stop " + nodes + ". A partition that loses its leader would get no new one."
		}
		return "do not stop " + nodes + ". The metadata store cannot start a node."
	case health.CurrentOutage:
		return "do not stop " + nodes + ". The cluster already has an outage. " +
			"Only a step of `check` may stop a node now."
	case health.UnsafeStart:
		if len(result.Causes) > 0 && result.Causes[0].Kind == health.SequencerNeeded {
			return "do not stop " + nodes + " while that can lose acknowledged writes." + alsoOutage(result)
		}
		return "do not stop " + nodes + " while a start can lose acknowledged writes."
	case health.DataAtRisk:
		return "do not stop " + nodes + " while data is at risk." + alsoOutage(result)
	case health.PossibleDataLoss:
		return "stopping " + together + " may take the last copy of some records offline. " + whyUndecided(result)
	case health.RestartForbidden:
		return "do not stop " + nodes + " before the cluster is repaired." + alsoOutage(result)
	case health.AbsentNode:
		absent := lists.Filter(result.AssumedDown, result.Before.IsAbsent)
		return wording.ListWithVerb(absent, "is", "are") +
			" not registered in the cluster. The server that you mean may have a new id: select it by its name."
	case health.PredictedOutage, health.TooLittleRedundancy:
		return "stopping " + together + " would cause an outage of " + result.Loss.Describe() + "." +
			wording.If(result.Obstacle == health.TooLittleRedundancy,
				" Waiting cannot help: the cluster has too little redundancy.")
	}
	return "stopping " + together + " may not be safe. " + whyUndecided(result)
}

// alsoOutage returns a sentence, with a leading space, which says that the stop would or may also
// cause an outage. It is appended to an answer that refuses the stop for a more severe reason, such
// as data at risk. It returns "" if no outage is predicted.
func alsoOutage(result *WhatIf) string {
	if result.Loss.IsCertain() {
		return " The stop would also cause an outage of " + result.Loss.Describe() + "."
	}
	isPossible := result.Ungated != nil && result.Ungated.Price.Outage == sim.Unknown
	return wording.If(isPossible, " The stop may also cause an outage.")
}

// whyUndecided returns the first reason why the answer of result is unknown.
func whyUndecided(result *WhatIf) string {
	switch {
	case result.Obstacle == health.IncompleteCheck:
		return "--require-complete is set, and the capture does not show the state of every log and partition."
	case result.Obstacle == health.UnassessedError:
		return diagnosis.UnassessedErrorReason
	case len(result.Causes) > 0:
		return result.Before.Describe(result.Causes[0]).String()
	case len(result.After.UnknownReasons) > 0:
		return "In that case: " + result.After.UnknownReasons[0].Reason.String()
	case result.Before.LacksEvidence(health.ClaimRestartable):
		return wording.Capitalize(result.Before.DescribeLostEvidence(health.ClaimRestartable)) + "."
	}
	return "The capture is incomplete."
}

// addRestartCaveats adds the caveats for a stop that leaves the cluster available: which nodes must
// keep running while the selected nodes are down, and what was assumed or not checked.
func addRestartCaveats(p *page.Page, result *WhatIf) {
	if critical := result.After.CriticalNodes(); len(critical) > 0 {
		p.AddLine("Meanwhile, keep ", nameServers(result.Before, critical...), " running.")
	}
	for _, f := range result.Start.Risks[:min(len(result.Start.Risks), lint.MaxExamples)] {
		p.AddLine("Fix before the start, as `check` says: ", f.Title, " [", f.Rule, "]")
	}
	if result.Before.Partitions.Total == 0 {
		p.AddLine("Not checked: whether other nodes can take over the partitions. The capture has no partition table.")
	}
	if result.Before.Basis != health.Observed {
		return // the answer states its scope
	}
	if uncovered := result.Before.SnapshotCoverage.Unknown; len(uncovered) > 0 {
		p.AddLine("Not checked: the snapshots of ", wording.NounWithIDs("partition", uncovered),
			". Stop ", nameServers(result.Before, result.AssumedDown...), " gracefully, and keep all data directories.")
	}
	if result.Before.IsStoreAccessUnverified() {
		p.AddLine("Not checked: whether the other nodes can reach the external metadata store. " +
			"A node that cannot reach it takes over no partitions. " +
			"A new capture from `restate-lint capture` checks this.")
	}
	if others := result.After.NonObservers(); others != nil {
		p.AddLine("This assumes that ", wording.JoinAnd(others),
			" can reach each other. Only admin nodes report which peers they can reach.")
	}
}

// addUnreadableSegments names the segments that lose, or may lose, their last readable copy.
func addUnreadableSegments(p *page.Page, result *WhatIf) {
	var pairs [][2]string
	add := func(label string, ids []cluster.LogletID) {
		if len(ids) > 0 {
			pairs = append(pairs, [2]string{label, wording.Count(len(ids), "segment") + ": " + wording.JoinAnd(ids)})
		}
	}
	add("would be unreadable", result.Unreadable.Certain)
	add("may be unreadable", result.Unreadable.Possible)
	p.AddPairsSection("Records that a new replica would need, without "+wording.JoinAnd(result.AssumedDown), pairs)
}
