package upgrade

import (
	"slices"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/page"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
)

// addProcedure adds the body of a report for which isUnblocked is true: what the operator must not
// do, the downtime, whether the change can be undone, and the steps. It returns a noun phrase for
// each part that it left out because ShowAll is not set.
func addProcedure(p *page.Page, result *Report) (omitted []string) {
	addReservations(p, result)
	if result.lacksLiveState() {
		addLiveStateRequest(p, result)
	}
	p.IsHypothetical = true // on a page that does not pass, the go is withheld
	if result.hasMigrated() {
		p.AddLine("The prohibitions of the upgrade have ended: you may edit state, use scopes and send delayed calls.")
	}
	addMeanwhile(p, result)
	if result.SaferRelease != "" && (result.targetLosesWrites || p.ShowAll) {
		addHead(p, "Safer:", result.SaferRelease, " For the safer route, run:")
		p.AddIndented(headLabelWidth+3, page.Code.Span(result.askAgain(result.saferQuestion))).NoWrap = true
	}
	downtimes := lists.Map(result.ofClass(Warning), func(f Finding) string { return f.downtime })
	if downtime := wording.JoinNonEmpty(" ", downtimes...); downtime != "" {
		addHead(p, "Downtime:", downtime)
	}
	if len(result.preparations) > 0 && !p.ShowAll {
		addHead(p, "Before:", formatParagraph(result.preparations))
	}
	addRollback(p, result)
	omitted = addFaultsAndWarnings(p, result)
	if result.preparations != nil && !p.ShowAll {
		return append(omitted, "the steps", "unchecked items")
	}
	// Without live state, the plan ends before the first restart, and leads to the answer.
	awaitsGo := result.isGoWithheld && !result.checked.Health.NeedsLiveState()
	p.AddStepsSection("Steps"+wording.If(awaitsGo, ", for after a GO"), result.printedSteps())
	p.AddListSection("Afterwards, if you have just upgraded from the previous minor release", result.Reminders)
	if len(result.RestartLoop) > 0 {
		omitted = append(omitted, "a restart script")
	}
	return omitted
}

// addReservations adds why an unblocked change gets no "go", what the operator can check, and how to
// ask again. It leaves out what addLiveStateRequest prints.
func addReservations(p *page.Page, result *Report) {
	for _, item := range result.ofClass(Unknown) {
		if item.Gate == noLiveStateID {
			continue
		}
		p.AddLine(page.Amber.Span(item.Title))
		for _, step := range item.Steps {
			p.AddLine(page.Prose(step.Do.String()))
			p.AddIndented(itemIndent, page.Code.Span(step.Command.String())).NoWrap = true
		}
		if item.Gate == delayedCallsID {
			declared := result.request
			declared.UsedFeatures = append(slices.Clone(declared.UsedFeatures), NoDelayedCalls)
			p.AddLine("Once all delayed calls have stopped, ask again:")
			command := result.askAgain(declared.question(declared.To, declared.RollbackTo))
			p.AddIndented(itemIndent, page.Code.Span(command)).NoWrap = true
		}
	}
}

// addLiveStateRequest says what the capture lacks, and gives the command that asks again on a full
// capture.
func addLiveStateRequest(p *page.Page, result *Report) {
	missing := result.checked.Health.MissingLiveState()
	run := "Run this " + result.checked.CapturePlace() + wording.If(!result.isComplete(), " before any restart") + ":"
	if result.isGoWithheld && result.checked.Health.NeedsLiveState() { // the headline may omit the cluster name
		p.AddLine("The capture", wording.If(result.ClusterName != "", " of "+result.ClusterName.String()),
			" does not show ", missing, ". ", diagnosis.AssumeHealthyHint, " ", run).Task = diagnosis.LiveStateTask
	} else {
		p.AddLine("The capture does not show ", missing,
			", nor which features, options, old SDKs and known faults matter. ", run)
	}
	p.AddIndented(itemIndent, page.Code.Span(result.onNewCapture(result.question()))).NoWrap = true
}

// addFaultsAndWarnings adds the known faults, and the warnings that the report does not already
// convey elsewhere. With ShowAll, it adds every known fault and warning, with its evidence. It
// returns a noun phrase for each part that it left out, as addProcedure does.
func addFaultsAndWarnings(p *page.Page, result *Report) (omitted []string) {
	var faults, warnings []Finding
	changes := 0
	for _, item := range result.ofClass(Warning) {
		switch {
		case p.ShowAll:
			warnings = append(warnings, item)
		case item.fault != nil && item.fault.LosesWrites && len(item.Steps) > 0:
			faults = append(faults, item)
		case item.downtime != "", item.isPrecaution, item.repeatsStep():
			// Skip it: the line "Downtime:", a precaution or a numbered step already says the same.
		case item.fault != nil:
			faults = append(faults, item)
		case item.isOptional && isChangeInBehavior(item):
			changes++
		default:
			warnings = append(warnings, item)
		}
	}
	addKnownFaults(p, faults)
	addWarnings(p, result.Dir, warnings)
	if len(faults) > 0 {
		omitted = append(omitted, "fault details")
	}
	if changes > 0 {
		omitted = append(omitted, wording.Count(changes, "change")+" in behavior")
	}
	return omitted
}

// addKnownFaults lists the given known faults by their issue numbers and titles. It prints a
// workaround only for the faults that lose writes.
func addKnownFaults(p *page.Page, faults []Finding) {
	const width = len("#0000 ")
	if len(faults) > 0 {
		p.AddLine(page.Bold.Span("Known faults, which do not block this change:"))
	}
	for _, item := range faults {
		issue := "-"
		if item.fault.Issue != "" {
			issue = "#" + item.fault.Issue
		}
		p.AddItem(itemIndent, width, issue, item.Title)
		if item.fault.LosesWrites {
			p.AddIndented(itemIndent+width+1, "Workaround: ", formatParagraph(item.Steps))
		}
	}
}
