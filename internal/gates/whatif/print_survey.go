package whatif

import (
	"fmt"
	"slices"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/page"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// PrintableSurvey formats which node, zone and region failures a cluster survives.
func PrintableSurvey(survey *FailureSurvey) page.Answer {
	return page.NewAnswer(survey, addSurvey).WithJSON(func() any { return surveyJSON(survey) })
}

// smallestFailures returns the fewest failed nodes that cause an outage, and the fewest that leave
// the status undecided before any outage. Each is 0 if there is no such case.
func (s *FailureSurvey) smallestFailures() (minOutage, minUndecided int) {
	for _, failure := range s.Failures {
		switch {
		case failure.Domain != "": // only the sets of nodes are in ascending order of size
		case failure.Service == health.Outage:
			return len(failure.Nodes), minUndecided
		case failure.Service == health.ServiceUnknown && minUndecided == 0:
			minUndecided = len(failure.Nodes)
		}
	}
	return 0, minUndecided
}

// surveyHeadline summarizes the survey of a cluster that has no outage yet.
func surveyHeadline(survey *FailureSurvey) string {
	minOutage, minUndecided := survey.smallestFailures()
	switch {
	case minUndecided > 0 && minUndecided != minOutage && (minOutage > 0 || survey.Before.Service != health.ServiceUnknown):
		return "Losing " + wording.Count(minUndecided, "node") +
			" may cause an outage, but the capture lacks the evidence to decide." +
			wording.If(minOutage > 0, fmt.Sprint(" Losing ", minOutage, " nodes can cause an outage."))
	case minOutage > 0:
		return "Losing " + wording.Count(minOutage, "node") + " can cause an outage."
	case survey.MaxSetSizeTried == 0:
		return "The cluster is too large to simulate every node failure. Select nodes with --without."
	case survey.Before.Service == health.ServiceUnknown:
		return "None of the simulated failures is known to cause an outage."
	}
	return "Losing up to " + wording.Count(survey.MaxSetSizeTried, "node") + " would cause no outage."
}

func addSurvey(p *page.Page, survey *FailureSurvey) {
	isVerdictFirst := survey.Before.Service == health.Outage || len(survey.RestartBans) > 0 || survey.Before.IsDataAtRisk()
	if !isVerdictFirst {
		p.AddLine(surveyHeadline(survey)).IsHeadline = true
	}
	if survey.Incomplete && survey.MaxSetSizeTried > 0 {
		p.AddLine("The survey is incomplete: the cluster is too large to simulate all failures of more than ",
			wording.Count(survey.MaxSetSizeTried, "node"), ". Select nodes with --without.")
	}
	if len(survey.Before.AddressSharers) > 0 {
		p.AddLine(survey.Before.DescribeAddressSharers().String())
	}
	label := "Current state"
	if len(survey.AssumedDown) > 0 {
		label = "Without " + wording.JoinAnd(survey.AssumedDown) + ", check would report"
	}
	verdict := diagnosis.AddLabelledVerdict(p, label, survey.Current)
	verdict.IsHeadline, verdict.IsAlarm = isVerdictFirst, survey.Current.Severity == lint.Error
	if survey.Before.Basis == health.MetadataOnly {
		p.AddLine("The survey assumes that all ", wording.If(len(survey.AssumedDown) > 0, "other "),
			"nodes are up, which the capture does not show.")
	}
	addPlanOrPointer(p, survey.Steps)
	p.AddBlankLine()
	shown := lists.Filter(survey.Failures, func(failure FailureCase) bool {
		return failure.Service == health.Outage || len(failure.Nodes) == 1 || failure.Domain != ""
	})
	header := []string{"FAILURE", "CLUSTER", "METADATA", "LOGS-NOT-WRITABLE", "PARTITIONS-UNAVAILABLE"}
	row := func(failure *FailureCase) []string { return surveyRow(survey.Before, failure) }
	page.AddTable(p, header, shown, row, page.ShowAllHint)
	addUnreadableByFailure(p, survey.Failures)
	addRebuildOutlook(p, survey.Bootstraps, survey.Before)
	diagnosis.AddGateFooter(p, &survey.Header, survey.Gaps, survey.AssumedDown)
}

// surveyRow returns the cells of the table row for one simulated failure. The first argument is the
// status of the cluster before that failure.
func surveyRow(before *health.Status, failure *FailureCase) []string {
	logs, partitions := stoppedParts(before, failure.Loss)
	store := metadataStateAfter(before, failure.Loss)
	isCounted := func(id cluster.NodeID) bool {
		return before.Evidence().IsVoter(id) && !slices.Contains(failure.Nodes, id)
	}
	mayBeDown := slices.Concat(before.NodesWith(health.NodesDeadAtEnd), before.AddressSharers)
	if store != health.Unavailable && slices.ContainsFunc(mayBeDown, isCounted) {
		store = health.Unknown
	}
	metadata := string(store)
	if members := before.Metadata.Members; members > 0 && store != health.Unknown {
		metadata += fmt.Sprintf(" (%d of %d)", failure.Loss.Voters, members)
	}
	return []string{failure.name(), string(failure.Service), metadata, logs, partitions}
}

// metadataStateAfter returns the state of the metadata store after a failure of nodes. The
// arguments are the status before that failure, and the loss that the failure causes.
func metadataStateAfter(before *health.Status, loss sim.Loss) health.State {
	for effect := range loss.Effects {
		if effect.Kind != sim.MetadataPart {
			continue
		}
		if effect.After.Unanimous == sim.No {
			return health.Unavailable
		}
		return health.Unknown
	}
	switch {
	case before.Metadata.State == health.ReadOnly:
		return health.ReadOnly
	case loss.Incomplete, !before.IsAssessed(), before.LacksEvidence(health.ClaimFaultTolerant):
		return health.Unknown
	case before.Metadata.Members > 0 && loss.Voters <= before.Metadata.Quorum:
		return health.NoRedundancy
	}
	return health.Available
}
