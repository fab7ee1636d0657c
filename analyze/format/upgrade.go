package format

import (
	"cmp"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/upgrade"
	"restate-lint/internal/wording"
)

// Upgrade formats an upgrade report: the verdict, what prevents a "go", the steps, and the
// warnings. Call r.Locate first, so that positions have line numbers.
func Upgrade(r *upgrade.Report) PrintableAnswer {
	return newAnswer(r, (*page).addUpgrade).withJSON(func() any { return upgradeJSON(r) })
}

func (p *page) addUpgrade(r *upgrade.Report) {
	p.addHeading(3, upgradeVerdict(r), " of cluster ", cmp.Or(r.ClusterName.String(), "(name unknown)")).IsHeadline = true
	p.addLegend(r.NodeNames, nil)
	p.addBlankLine()
	p.addField(8, "captured", formatGateTime(r.CapturedAt))
	p.addField(8, "running", wording.Join(r.Running, "; "))
	p.addUpgradeProgress(r)
	p.addField(8, "rollback", r.RollbackOutlook)
	p.addUpgradeDetails(r)
	p.addScriptSection("Script for the restarts, which waits until each node may stop", r.RestartLoop)
	if other := r.Alternative; other != nil {
		p.addSection("Alternative: ", upgradeVerdict(other))
		p.addUpgradeProgress(other)
		p.addUpgradeDetails(other)
	}
}

// addUpgradeProgress names the nodes that are done, and the node that restarts next.
func (p *page) addUpgradeProgress(r *upgrade.Report) {
	if len(r.Remaining) == 0 {
		return
	}
	if len(r.Done) > 0 {
		p.addField(8, "done", wording.JoinAnd(r.Done))
	}
	switch {
	case r.Verdict != upgrade.VerdictGo:
		p.addField(8, "pending", wording.JoinAnd(r.Remaining))
	case len(r.Remaining) > 1:
		p.addField(8, "next", r.Remaining[0].String()+", then "+wording.JoinAnd(r.Remaining[1:]))
	default:
		p.addField(8, "next", r.Remaining[0].String())
	}
}

func upgradeVerdict(r *upgrade.Report) richText {
	colour, verdict := greenStyle, string(r.Verdict)
	switch {
	case r.Verdict == upgrade.VerdictNoGo:
		colour = boldRedStyle
	case r.Verdict == upgrade.VerdictUnknown:
		colour = boldMagentaStyle
	case r.Has(upgrade.Undecided):
		verdict += ", as far as the capture shows"
	}
	request := ": upgrade to " + r.To.String()
	switch {
	case r.To.IsZero():
		request = ": rollback to " + r.RollbackTo.String()
	case !r.RollbackTo.IsZero():
		request += " with a possible rollback to " + r.RollbackTo.String()
	}
	return joinSpans(colour.span(verdict), request)
}

func (p *page) addUpgradeDetails(r *upgrade.Report) {
	if len(r.Steps) == 0 && r.Verdict == upgrade.VerdictGo {
		target := cmp.Or(r.To, r.RollbackTo)
		beyond := ""
		if slices.ContainsFunc(r.Done, func(n upgrade.Node) bool { return !n.Release.IsZero() && n.Release.Minor != target.Minor }) {
			beyond = cmp.Or(textIf(r.To.IsZero(), " or older"), " or newer")
		}
		p.addParagraph("All nodes already run ", target.String(), beyond, ".")
	}
	for _, item := range r.OfClass(upgrade.Blocker) {
		item.Steps = nil // the steps of blockers are listed below
		p.addUpgradeItem(boldRedStyle.span("blocker"), item)
	}
	for _, item := range r.OfClass(upgrade.Unknown) {
		item.Steps = nil
		p.addUpgradeItem(boldMagentaStyle.span("unknown"), item)
	}
	p.addStepsSection("Steps", r.Steps)
	for _, item := range r.OfClass(upgrade.Warning) {
		item.Steps = slices.DeleteFunc(slices.Clone(item.Steps), func(step actions.Step) bool { return step.Number > 0 })
		p.addUpgradeItem(boldMagentaStyle.span("warning"), item)
	}
	for i, item := range r.OfClass(upgrade.Undecided) {
		if i == 0 {
			p.addSection("Not checked")
		}
		p.addItem(2, 0, "", item.Title)
		p.addLabelled(4, "missing:", item.Missing)
	}
}

func (p *page) addUpgradeItem(word styledSpan, item upgrade.Finding) {
	indent := len(word.Text) + 2
	p.addBlankLine()
	p.addItem(0, indent-1, word, item.Title)
	if item.Observed != "" {
		p.addIndented(indent, item.Observed)
	}
	positions := analyze.FindingPositions(&item.Finding)
	if item.Gate == "" {
		positions = positions[:1] // check prints the evidence of a rule
	}
	for _, at := range positions {
		if at.File != "" {
			p.addIndented(indent, "at ", formatPos(at)).noWrap = true
		}
	}
	for _, step := range item.Steps {
		p.addBlock(block{Kind: stepsBlock, indent: indent, Label: joinSpans(plainStyle.terminalSpan("-")), Steps: []actions.Step{step}})
	}
	p.addIndented(indent, codeStyle.span(item.Rule), parenthesize(item.Source))
}
