package whatif

import (
	"fmt"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/page"
	"restate-lint/analyze/repair/planner"
	"restate-lint/analyze/report"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
)

// PrintableReplication formats whether the cluster's nodes can satisfy a replication property.
func PrintableReplication(r *ReplicationReport) page.Answer {
	return page.NewAnswer(r, addReplication)
}

func addReplication(p *page.Page, r *ReplicationReport) {
	addReplicationAnswer(p, r)
	if len(r.ExcludedMembers) > 0 {
		p.AddLine("The change seals the logs without ", wording.JoinAnd(r.ExcludedMembers),
			". If a node is down or has restarted, that can lose acknowledged writes.")
		p.AddBlankLine()
	}
	if len(r.savingSteps) > 0 {
		p.AddStepsSection(savingStepsTitle, r.savingSteps)
		p.AddBlankLine()
	}
	addSelection(p, &logSelectionLabels, r, &r.Logs)
	if r.Partitions != nil {
		p.AddBlankLine()
		addSelection(p, &partitionSelectionLabels, r, r.Partitions)
	}
	report.AddMeanwhileParagraph(p, r.Prohibition)
	report.AddUndecidedParts(p, r.Undecided)
	report.AddGaps(p, r.Gaps)
	isTask := func(b *page.Block) bool { return b.Task != "" }
	if p.IsWebPage && r.Decide() == health.Undecided && !slices.ContainsFunc(p.Blocks, isTask) {
		p.AddParagraph(diagnosis.LiveStateTask).Task = diagnosis.LiveStateTask
	}
}

// addReplicationAnswer adds the overall answer, unless it is an unconditional yes. Any other answer
// must come first, because the details below it may describe a part of the change as possible.
func addReplicationAnswer(p *page.Page, r *ReplicationReport) {
	switch answer := r.Decide(); {
	case answer == health.Yes && len(r.savingSteps) > 0:
		diagnosis.AddGateAnswer(p, answer,
			"you may change the replication. The step below is a precaution while a node is down.")
	case answer == health.Yes && len(r.ExcludedMembers) == 0:
		return
	case answer == health.Yes:
		diagnosis.AddGateAnswer(p, answer,
			"you may change the replication, but only if all nodes are up and none has restarted since the export.")
	case r.Obstacle == health.NoLiveState && !r.isIncomplete:
		diagnosis.AddGateAnswer(p, answer, "nothing in the metadata blocks that replication.")
		diagnosis.AddLiveStateRequest(p, r.status)
	case answer == health.Undecided && r.Obstacle == health.PossibleDataLoss:
		diagnosis.AddGateAnswer(p, answer, "the change can move replicas, which may have the last copy of some records. "+
			r.objection.String())
		p.AddLine(report.PlanPointer(p)).Task = report.PlanPointerTask
	case r.Obstacle == health.UnassessedError:
		diagnosis.AddGateAnswer(p, answer, "changing the replication may not be safe. "+diagnosis.UnassessedErrorReason)
		p.AddLine(report.PlanPointer(p)).Task = report.PlanPointerTask
	case answer == health.Undecided:
		why := wording.JoinNonEmpty(" ", "the capture is incomplete.", r.objection.String())
		diagnosis.AddGateAnswer(p, answer, why)
	case r.isRefused():
		when := "now"
		if len(r.AssumedDown) > 0 {
			when = "without " + wording.JoinAnd(r.AssumedDown)
		}
		diagnosis.AddGateAnswer(p, answer, "do not change the replication "+when+". "+
			"The change seals all logs, and can move replicas. "+r.objection.String())
		p.AddLine(report.PlanPointer(p)).Task = report.PlanPointerTask
	default:
		diagnosis.AddGateAnswer(p, answer, "the cluster cannot provide that replication.")
	}
	p.AddBlankLine()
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
		impossibleEffect: "no new segment could be created: " +
			"each log would stop being writable when its open segment is sealed, as on a leader change",
		noLocationEffect: "the location that the property requires is not set, " +
			"and one such log server makes every nodeset selection fail",
	}
	partitionSelectionLabels = selectionLabels{
		flag:          "partition-replication",
		purpose:       "partitions",
		candidateNoun: "active worker",
		setNoun:       "replica sets",
		impossibleEffect: "no replica set could be selected: " +
			"partitions would keep their current replica sets even if those nodes fail",
		noLocationEffect: "the location that the property requires is not set, so replica sets skip such workers",
	}
)

func addSelection(p *page.Page, labels *selectionLabels, r *ReplicationReport, selection *NodeSelection) {
	replication := r.Replication
	without := wording.If(len(r.AssumedDown) > 0, ", without "+wording.JoinAnd(r.AssumedDown))
	addField := func(name, text string) { p.AddField(12, name, text) }
	title := page.Bold.Span("replication " + replication + " for " + labels.purpose)
	heading := p.AddHeading(3, title, without, ": ", selectionVerdict(selection))
	heading.IsHeadline, heading.IsAlarm = r.Obstacle == "", selection.MayBeRejected || !selection.Possible
	if len(selection.Shortfalls) > 0 {
		addField("missing", "only "+wording.JoinAnd(selection.Shortfalls))
	}
	if len(selection.WithoutLocation) > 0 {
		addField("no location", wording.JoinAnd(selection.WithoutLocation)+": "+labels.noLocationEffect)
	}
	if selection.MayBeRejected {
		addField("effect", "Restate spreads a nodeset over the regions only, "+
			"and rejects its own choice if that spans too few zones: "+
			"the log then stays sealed. Constrain either zones or regions")
	} else if !selection.Possible {
		addField("effect", labels.impossibleEffect)
	}
	addField("candidates", wording.Count(len(selection.Candidates), labels.candidateNoun)+
		wording.If(len(selection.Candidates) > 0, ": "+wording.JoinAnd(selection.Candidates)))
	if selection.Possible {
		addField(labels.setNoun, describeChosenSet(selection))
		addFaultTolerance(addField, selection)
	}
	if selection.LosesWritesWithDisk {
		addField("records", "have one copy each, and are lost with their disk")
	}
	addField("current", selection.CurrentReplication+wording.If(selection.WeakerThanCurrent, ", which is stronger"))
	isChange := selection.CurrentReplication != "" && selection.CurrentReplication != replication
	switch {
	case !selection.Possible, !isChange, r.Obstacle != "", r.isIncomplete, r.status.NeedsLiveState():
	case selection == r.Partitions && r.partitionDoubt != nil:
		addField("not yet", r.partitionDoubt.String()+
			" Create snapshots, and ask again on a new capture, taken with --snapshots.")
	default:
		step := r.logStep
		if selection == r.Partitions {
			step = r.partitionStep
		}
		// Each command has its own address, because the operator may run only one of them.
		for _, check := range lists.Filter(step.Preconditions, func(i actions.Instruction) bool { return !i.IsSetup }) {
			addField("first", wording.JoinNonEmpty(" ", check.Text.String(), check.Outcome.String()))
			if check.Command != nil {
				p.AddItem(2, 12, "to check", page.Code.Span(planner.Addressed(r.status, check.Command.String())))
			}
		}
		if selection.WeakerThanCurrent {
			addField("warning", step.Warning.String())
		} else if selection != r.Partitions && r.logSideEffect != nil {
			addField("warning", r.logSideEffect.String())
		}
		command := "restatectl config set --" + labels.flag + " '" + replication + "'"
		p.AddItem(2, 12, "to apply", page.Code.Span(planner.Addressed(r.status, command)))
	}
}

func selectionVerdict(selection *NodeSelection) page.Span {
	switch effect := singleFailureImpact(selection); {
	case selection.MayBeRejected:
		return page.Red.Span("NOT reliable")
	case !selection.Possible:
		return page.Red.Span("NOT possible")
	case effect != "":
		return page.Plain.Span("possible, but losing one node can " + effect)
	}
	return page.Green.Span("possible")
}

func describeChosenSet(selection *NodeSelection) string {
	text := "of " + wording.Count(selection.Size, "node")
	if selection.Tolerance == nil {
		return text
	}
	size := "automatic size"
	if selection.TargetSize > 0 {
		size = fmt.Sprintf("target size %d", selection.TargetSize)
	}
	return text + " (" + size + "), for example " + wording.JoinAnd(selection.ExampleNodeset)
}

// singleFailureImpact returns the worst effect of one node failure on the selected nodeset or
// replica set, or "" if the set tolerates any single failure.
func singleFailureImpact(selection *NodeSelection) string {
	switch tolerance := selection.Tolerance; {
	case tolerance == nil && selection.Size == 1:
		return "leave partitions without a leader"
	case tolerance == nil:
	case tolerance.Nodes.Writes == 0 && tolerance.Nodes.Sealing == 0:
		return "stop writes and prevent sealing"
	case tolerance.Nodes.Writes == 0:
		return "stop writes"
	case tolerance.Nodes.Sealing == 0:
		return "prevent sealing"
	}
	return ""
}

func addFaultTolerance(addField func(name, text string), selection *NodeSelection) {
	switch s := selection.Tolerance; {
	case s != nil:
		addField("writes", describeFaultTolerance("survive", s, func(l *ToleratedFailures) int { return l.Writes }))
		addField("sealing", describeFaultTolerance("survives", s, func(l *ToleratedFailures) int { return l.Sealing }))
	case selection.Size == 1:
		addField("leadership", "is lost if the node with the only replica fails")
	default:
		spare := wording.Count(selection.Size-1, "node")
		addField("leadership", "survives the loss of any "+spare+": one replica is enough to lead")
	}
}

// describeFaultTolerance describes how many node, zone and region failures an operation survives.
// tolerated selects the operation's count, for writes or sealing.
func describeFaultTolerance(verb string, tolerance *ToleranceByScope, tolerated func(*ToleratedFailures) int) string {
	if tolerated(&tolerance.Nodes) == 0 {
		return "can fail after the loss of one node"
	}
	survived := []string{"any " + wording.Count(tolerated(&tolerance.Nodes), "node")}
	var notSurvived []string
	for _, scope := range []struct {
		losable *ToleratedFailures
		noun    string
	}{{tolerance.Zones, "zone"}, {tolerance.Regions, "region"}} {
		switch {
		case scope.losable == nil:
		case tolerated(scope.losable) == 0:
			notSurvived = append(notSurvived, "not of every "+scope.noun)
		default:
			survived = append(survived, "any "+wording.Count(tolerated(scope.losable), scope.noun))
		}
	}
	exceptions := wording.If(len(notSurvived) > 0, ", but "+wording.JoinAnd(notSurvived))
	return verb + " the loss of " + wording.JoinOr(survived) + exceptions
}
