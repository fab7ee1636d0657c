package whatif

import (
	"cmp"
	"fmt"
	"slices"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/page"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/report"
	"restate-lint/analyze/sim"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
)

// Printable formats whether the selected nodes may stop, and why. With Options.ShowAll it adds the
// plan for the current state, and the status without the nodes.
func Printable(r *WhatIf) page.Answer {
	return page.NewAnswer(r, func(p *page.Page, r *WhatIf) {
		diagnosis.AddGateAnswer(p, r.Answer, restartAdvice(r))
		if r.Answer == health.Yes {
			addRestartCaveats(p, r)
		}
		needsRepair := diagnosis.StatusRank(r.Before) > 0 || r.Current.Severity == lint.Error || r.Obstacle == health.RestartForbidden
		isOnlyRecovering := r.Answer == health.Wait && len(r.Before.Unresponsive)+len(r.Before.Impaired) == 0
		answerHasState := (isOnlyRecovering || r.Answer == health.Undecided && len(r.Causes) > 0) && r.Current.Severity < lint.Error
		if needsRepair && !answerHasState || p.ShowAll {
			p.AddBlankLine()
			diagnosis.AddLabelledVerdict(p, "Current state", r.Current)
		} else if r.Answer == health.Undecided && len(r.Causes) > 0 {
			diagnosis.AddUnknownReasons(p, r.After.UnknownReasons)
		}
		if r.Obstacle == health.TooLittleRedundancy && len(r.Steps) == 0 && !r.Before.Has(health.SingleNode) {
			p.AddLine("For the cause, run restate-lint check --all on the capture.")
		} else if !isOnlyRecovering || p.ShowAll {
			addPlanOrPointer(p, r.Steps)
		}
		if p.ShowAll {
			p.AddSection("What check would report without " + wording.JoinAnd(r.AssumedDown))
			after := diagnosis.StatusVerdict(r.After)
			p.AddLine(diagnosis.StyledVerdict(after), " ", after.Caveats, " ", after.Details)
			diagnosis.AddStatusRows(p, diagnosis.AvailabilityRows(r.Before, r.After))
			diagnosis.AddUnknownReasons(p, r.After.UnknownReasons)
			if r.After.Service == health.Outage && r.Before.Service != health.Outage {
				p.AddStepsSection("Remediation if the failure occurs", remediation.Steps(r.After))
			}
		}
		if p.ShowAll || r.Answer == health.Yes || r.Answer == health.Undecided {
			addUnreadableSegments(p, r)
			// A restart loses no store, so a mere doubt about rebuilding one is a detail.
			isShown := func(b health.Bootstrap) bool { return p.ShowAll || b.Source == health.FromNothing }
			addRebuildOutlook(p, lists.Filter(r.Bootstraps, isShown), r.Before)
		}
		diagnosis.AddGateFooter(p, &r.Header, r.Gaps, slices.Concat(r.AssumedDown, r.Before.Unresponsive))
	}).WithJSON(func() any { return whatIfJSON(r) })
}

// addPlanOrPointer adds the steps for the current state if ShowAll is set, and otherwise says where
// to find them.
func addPlanOrPointer(p *page.Page, steps []actions.Step) {
	if p.ShowAll {
		p.AddStepsSection("Remediation for the current state", steps)
	} else if len(steps) > 0 {
		p.AddLine(report.PlanPointer)
	}
}

// nameServers lists nodes with the names by which the operator stops them.
func nameServers(status *health.Status, ids ...cluster.NodeID) string {
	return message.NewNamer(status.Evidence().Capture.Snapshot).List(ids...)
}

// restartAdvice puts the decision of r and its reason into words.
func restartAdvice(r *WhatIf) string {
	nodes := nameServers(r.Before, r.AssumedDown...)
	together := nodes + wording.If(len(r.AssumedDown) > 1, " at the same time")
	switch r.Obstacle {
	case "":
		if len(r.PausedPartitions) > 0 {
			return "stop " + nodes + " one at a time. Together, they have all replicas of " + wording.NounWithIDs("partition", r.PausedPartitions) + "."
		}
		return "you may stop " + together + ". The cluster would stay available" +
			wording.If(r.Before.Basis != health.Observed, " if all other nodes are up, which the capture does not show") + "."
	case health.Recovering:
		return "do not stop " + nodes + " yet. " + r.Before.Describe(r.Causes[0]).String()
	case health.StoreDefect:
		return "do not stop " + nodes + ". The metadata store cannot start a node."
	case health.CurrentOutage:
		return "do not stop " + nodes + ". The cluster already has an outage."
	case health.DataAtRisk:
		return "do not stop " + nodes + " while data is at risk."
	case health.RestartForbidden:
		return "do not stop " + nodes + " before the cluster is repaired."
	case health.PredictedOutage, health.TooLittleRedundancy:
		return "stopping " + together + " would cause an outage of " + r.Loss.Describe() + "." +
			wording.If(r.Obstacle == health.TooLittleRedundancy, " Waiting cannot help: the cluster has too little redundancy.")
	}
	return "stopping " + together + " may not be safe. " + whyUndecided(r)
}

// whyUndecided returns the first reason why the answer of r is unknown.
func whyUndecided(r *WhatIf) string {
	switch {
	case len(r.Causes) > 0:
		return r.Before.Describe(r.Causes[0]).String()
	case len(r.After.UnknownReasons) > 0:
		return "In that case: " + r.After.UnknownReasons[0].Reason.String()
	case r.Before.LacksEvidence(health.ClaimRestartable):
		return wording.Capitalize(r.Before.DescribeLostEvidence(health.ClaimRestartable)) + "."
	}
	return "The capture is incomplete."
}

// addRestartCaveats adds what must hold while the selected nodes are down, and the scope of a yes.
func addRestartCaveats(p *page.Page, r *WhatIf) {
	if critical := r.After.CriticalNodes(); len(critical) > 0 {
		p.AddLine("Meanwhile, keep ", nameServers(r.Before, critical...), " running.")
	}
	if r.Before.Basis != health.Observed {
		return // the answer states its scope
	}
	if uncovered := r.Before.SnapshotCoverage.Unknown; len(uncovered) > 0 {
		p.AddLine("Not checked: the snapshots of ", wording.NounWithIDs("partition", uncovered),
			". Stop ", nameServers(r.Before, r.AssumedDown...), " gracefully, and keep all data directories.")
	}
	if r.Before.IsStoreAccessUnverified() {
		p.AddLine("Not checked: whether the other nodes can reach the external metadata store. " +
			"A node that cannot reach it takes over no partitions. A new capture from `restate-lint capture` checks this.")
	}
	if others := r.After.NonObservers(); others != nil {
		p.AddLine("This assumes that ", wording.JoinAnd(others), " can reach each other. Only admin nodes report which peers they can reach.")
	}
}

// addUnreadableSegments names the segments that lose, or may lose, their last readable copy.
func addUnreadableSegments(p *page.Page, r *WhatIf) {
	var pairs [][2]string
	add := func(label string, ids []cluster.LogletID) {
		if len(ids) > 0 {
			pairs = append(pairs, [2]string{label, wording.Count(len(ids), "segment") + ": " + wording.JoinAnd(ids)})
		}
	}
	add("would be unreadable", r.Unreadable.Certain)
	add("may be unreadable", r.Unreadable.Possible)
	p.AddPairsSection("Records that a new replica would need, without "+wording.JoinAnd(r.AssumedDown), pairs)
}

// addRebuildOutlook states whether each partition could be rebuilt if all partition stores were
// lost: from a snapshot, from its log, or why not. That all could be rebuilt needs ShowAll.
func addRebuildOutlook(p *page.Page, list []health.Bootstrap, now *health.Status) {
	var sources []string
	var impossible, unknown [][2]string
	for _, start := range list {
		partitions := wording.NounWithIDs("partition", start.Partitions)
		switch start.Source {
		case health.FromSnapshot:
			sources = append(sources, partitions+wording.Plural(len(start.Partitions), " from its snapshot", " from their snapshots"))
		case health.FromLog:
			sources = append(sources, partitions+
				wording.Plural(len(start.Partitions), " from its log (no snapshot yet)", " from their logs (no snapshots yet)"))
		case health.FromNothing:
			impossible = append(impossible, [2]string{partitions, start.Reason.String()})
		default:
			unknown = append(unknown, [2]string{partitions, start.Reason.String()})
		}
	}
	p.AddPairsSection("Partitions that could not be rebuilt if their partition stores were lost", impossible)
	if p.ShowAll && len(impossible)+len(unknown) == 0 && len(sources) > 0 {
		later := wording.If(now.Service == health.Outage, " once the outage is over")
		p.AddParagraph("If only the workers' partition stores were lost, every partition could be rebuilt" +
			later + ": " + wording.JoinAnd(sources) + ".")
	}
	p.AddPairsSection("Unknown whether these partitions could be rebuilt after losing their stores", unknown)
}

// PrintableSurvey formats which node, zone and region failures a cluster survives.
func PrintableSurvey(v *FailureSurvey) page.Answer {
	return page.NewAnswer(v, func(p *page.Page, v *FailureSurvey) {
		var shown []FailureCase
		// fewest failed nodes that cause an outage, and that leave the status undecided
		minOutage, minUndecided := 0, 0
		for _, loss := range v.Failures {
			outage := loss.Service == health.Outage
			if outage && loss.Domain == "" && minOutage == 0 {
				minOutage = len(loss.Nodes)
			}
			if loss.Service == health.ServiceUnknown && loss.Domain == "" && minOutage+minUndecided == 0 {
				minUndecided = len(loss.Nodes)
			}
			if outage || len(loss.Nodes) == 1 || loss.Domain != "" {
				shown = append(shown, loss)
			}
		}
		label := cmp.Or(wording.If(len(v.AssumedDown) > 0, "Without "+wording.JoinAnd(v.AssumedDown)+", check would report"), "Current state")
		switch {
		case v.Before.Service == health.Outage:
		case minUndecided > 0 && minUndecided != minOutage && v.Before.Service != health.ServiceUnknown:
			p.AddLine("Losing ", wording.Count(minUndecided, "node"),
				" may cause an outage, but the capture lacks the evidence to decide.",
				wording.If(minOutage > 0, fmt.Sprint(" Losing ", minOutage, " nodes can cause an outage."))).IsHeadline = true
		case minOutage > 0:
			p.AddLine("Losing ", wording.Count(minOutage, "node"), " can cause an outage.").IsHeadline = true
		case v.MaxSetSizeTried == 0:
			p.AddLine("The cluster is too large to simulate every node failure. Select nodes with --without.").IsHeadline = true
		case v.Before.Service == health.ServiceUnknown:
			p.AddLine("None of the simulated failures is known to cause an outage.").IsHeadline = true
		default:
			p.AddLine("Losing up to ", wording.Count(v.MaxSetSizeTried, "node"), " would cause no outage.").IsHeadline = true
		}
		if v.Incomplete && v.MaxSetSizeTried > 0 {
			p.AddLine("The survey is incomplete: the cluster is too large to simulate all failures of more than ",
				wording.Count(v.MaxSetSizeTried, "node"), ". Select nodes with --without.")
		}
		diagnosis.AddLabelledVerdict(p, label, v.Current).IsHeadline = v.Before.Service == health.Outage
		addPlanOrPointer(p, v.Steps)
		p.AddBlankLine()
		page.AddTable(p, []string{"FAILURE", "CLUSTER", "METADATA", "LOGS-NOT-WRITABLE", "PARTITIONS-UNAVAILABLE"}, shown,
			func(c *FailureCase) []string { return surveyRow(v.Before, c) }, page.ShowAllHint)
		addRebuildOutlook(p, v.Bootstraps, v.Before)
		diagnosis.AddGateFooter(p, &v.Header, v.Gaps, v.AssumedDown)
	}).WithJSON(func() any { return surveyJSON(v) })
}

// surveyRow returns the cells for a failure of the cluster with the status before.
func surveyRow(before *health.Status, c *FailureCase) []string {
	store, members := health.Available, before.Metadata.Members
	if c.Loss.Incomplete || !before.IsAssessed() || before.LacksEvidence(health.ClaimFaultTolerant) {
		store = health.Unknown
	} else if members > 0 && c.Loss.Voters <= before.Metadata.Quorum {
		store = health.NoRedundancy
	}
	var logs []cluster.LogID
	var partitions []cluster.PartitionID
	for effect := range c.Loss.Effects {
		switch isStopped := effect.After.Unanimous == sim.No; {
		case isStopped && effect.Kind == sim.MetadataPart:
			store = health.Unavailable
		case effect.Kind == sim.MetadataPart:
			store = health.Unknown
		case isStopped && effect.Kind == sim.LogPart:
			logs = append(logs, effect.Log)
		case isStopped:
			partitions = append(partitions, effect.Partition)
		}
	}
	metadata := string(store) + wording.If(members > 0 && store != health.Unknown, fmt.Sprintf(" (%d of %d)", c.Loss.Voters, members))
	slices.Sort(logs)
	slices.Sort(partitions)
	return []string{cmp.Or(c.Domain, wording.Join(c.Nodes, "+")), string(c.Service), metadata, wording.IDRanges(logs), wording.IDRanges(partitions)}
}

// PrintableReplication formats whether the cluster's nodes can satisfy a replication property.
func PrintableReplication(r *ReplicationReport) page.Answer {
	return page.NewAnswer(r, func(p *page.Page, r *ReplicationReport) {
		without := wording.If(len(r.AssumedDown) > 0, ", without "+wording.JoinAnd(r.AssumedDown))
		addSelection(p, &logSelectionLabels, r.Replication, without, &r.Logs)
		if r.Partitions != nil {
			p.AddBlankLine()
			addSelection(p, &partitionSelectionLabels, r.Replication, without, r.Partitions)
		}
		report.AddUndecidedParts(p, r.Undecided)
		report.AddGaps(p, r.Gaps)
	})
}

// selectionLabels holds the wording that differs between the output for nodesets and for replica
// sets.
type selectionLabels struct{ flag, purpose, candidateNoun, setNoun, impossibleEffect, noLocationEffect string }

var (
	logSelectionLabels = selectionLabels{
		flag:          "log-replication",
		purpose:       "new segments",
		candidateNoun: "read-write log server",
		setNoun:       "nodesets",
		impossibleEffect: "no new segment could be created: each log would stop being writable when its open segment is sealed, as on a " +
			"leader change",
		noLocationEffect: "the location that the property requires is not set, and one such log server makes every nodeset selection fail",
	}
	partitionSelectionLabels = selectionLabels{
		flag:             "partition-replication",
		purpose:          "partitions",
		candidateNoun:    "active worker",
		setNoun:          "replica sets",
		impossibleEffect: "no replica set could be selected: partitions would keep their current replica sets even if those nodes fail",
		noLocationEffect: "the location that the property requires is not set, so replica sets skip such workers",
	}
)

func addSelection(p *page.Page, labels *selectionLabels, replication, without string, a *NodeSelection) {
	addField := func(name, text string) { p.AddField(12, name, text) }
	verdict := page.Green.Span("possible")
	switch effect := singleFailureImpact(a); {
	case a.MayBeRejected:
		verdict = page.Red.Span("NOT reliable")
	case !a.Possible:
		verdict = page.Red.Span("NOT possible")
	case effect != "":
		verdict = page.Plain.Span("possible, but losing one node can " + effect)
	}
	p.AddHeading(3, page.Bold.Span("replication "+replication+" for "+labels.purpose), without, ": ", verdict).IsHeadline = true
	if len(a.Shortfalls) > 0 {
		addField("missing", "only "+wording.JoinAnd(a.Shortfalls))
	}
	if len(a.WithoutLocation) > 0 {
		addField("no location", wording.JoinAnd(a.WithoutLocation)+": "+labels.noLocationEffect)
	}
	if a.MayBeRejected {
		addField("effect", "Restate spreads a nodeset over the regions only, and rejects its own choice if that spans too few zones: "+
			"the log then stays sealed. Constrain either zones or regions")
	} else if !a.Possible {
		addField("effect", labels.impossibleEffect)
	}
	addField("candidates", wording.Count(len(a.Candidates), labels.candidateNoun)+
		wording.If(len(a.Candidates) > 0, ": "+wording.JoinAnd(a.Candidates)))
	if a.Possible {
		addField(labels.setNoun, describeChosenSet(a))
		addFaultTolerance(addField, a)
	}
	addField("current", a.CurrentReplication+wording.If(a.WeakerThanCurrent, ", which is stronger"))
	if a.Possible && a.CurrentReplication != "" && a.CurrentReplication != replication {
		p.AddItem(2, 12, "to apply", page.Code.Span("restatectl config set --"+labels.flag+" '"+replication+"'"))
	}
}

func describeChosenSet(a *NodeSelection) string {
	text := "of " + wording.Count(a.Size, "node")
	if a.Tolerance == nil {
		return text
	}
	size := "automatic size"
	if a.TargetSize > 0 {
		size = fmt.Sprintf("target size %d", a.TargetSize)
	}
	return text + " (" + size + "), for example " + wording.JoinAnd(a.ExampleNodeset)
}

// singleFailureImpact returns the worst effect of one node failure on the selected nodeset or
// replica set, or "" if the set tolerates any single failure.
func singleFailureImpact(a *NodeSelection) string {
	switch s := a.Tolerance; {
	case s == nil && a.Size == 1:
		return "leave partitions without a leader"
	case s == nil:
	case s.Nodes.Writes == 0 && s.Nodes.Sealing == 0:
		return "stop writes and prevent sealing"
	case s.Nodes.Writes == 0:
		return "stop writes"
	case s.Nodes.Sealing == 0:
		return "prevent sealing"
	}
	return ""
}

func addFaultTolerance(addField func(name, text string), a *NodeSelection) {
	switch s := a.Tolerance; {
	case s != nil:
		addField("writes", describeFaultTolerance("survive", s, func(l *ToleratedFailures) int { return l.Writes }))
		addField("sealing", describeFaultTolerance("survives", s, func(l *ToleratedFailures) int { return l.Sealing }))
	case a.Size == 1:
		addField("leadership", "is lost if the node with the only replica fails")
	default:
		addField("leadership", "survives the loss of any "+wording.Count(a.Size-1, "node")+": one replica is enough to lead")
	}
}

// describeFaultTolerance describes how many node, zone and region failures an operation survives.
// tolerated selects the operation's count, for writes or sealing.
func describeFaultTolerance(verb string, s *ToleranceByScope, tolerated func(*ToleratedFailures) int) string {
	if tolerated(&s.Nodes) == 0 {
		return "can fail after the loss of one node"
	}
	survived := []string{"any " + wording.Count(tolerated(&s.Nodes), "node")}
	var notSurvived []string
	for _, scope := range []struct {
		losable *ToleratedFailures
		noun    string
	}{{s.Zones, "zone"}, {s.Regions, "region"}} {
		switch {
		case scope.losable == nil:
		case tolerated(scope.losable) == 0:
			notSurvived = append(notSurvived, "not of every "+scope.noun)
		default:
			survived = append(survived, "any "+wording.Count(tolerated(scope.losable), scope.noun))
		}
	}
	return verb + " the loss of " + wording.JoinOr(survived) + wording.If(len(notSurvived) > 0, ", but "+wording.JoinAnd(notSurvived))
}
