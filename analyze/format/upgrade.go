package format

import (
	"cmp"
	"slices"
	"strings"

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
	isGo := r.Verdict == upgrade.VerdictGo // otherwise the reason comes first
	p.addField(8, "rollback", textIf(isGo, r.RollbackOutlook))
	p.addUpgradeDetails(r)
	p.addBlankLine()
	p.addField(8, "rollback", textIf(!isGo, r.RollbackOutlook))
	p.addField(8, "running", wording.Join(r.Running, "; "))
	p.addUpgradeProgress(r)
	p.addField(8, "captured", formatGateTime(r.CapturedAt))
	p.addLegend(r.NodeNames, nil)
	if p.ShowAll {
		p.addScriptSection("Script for the restarts, which waits until each node may stop", r.RestartLoop)
	} else if len(r.RestartLoop) > 0 {
		p.addLine(codeStyle.span("--all"), " adds the evidence, and a script for the restarts.")
	}
	if other := r.Alternative; other != nil {
		p.addSection("Alternative: ", upgradeVerdict(other))
		if p.ShowAll {
			p.addUpgradeProgress(other)
			p.addUpgradeDetails(other)
		} else {
			p.addLine("Read its steps and warnings first, with ", codeStyle.span("--all"), ".")
		}
	}
}

// addUpgradeProgress names the nodes that are done, and the node that restarts next. Before the first
// restart, that would only repeat the steps.
func (p *page) addUpgradeProgress(r *upgrade.Report) {
	if len(r.Remaining) == 0 || len(r.Done) == 0 && !p.ShowAll {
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
	warnings := slices.DeleteFunc(r.OfClass(upgrade.Warning), func(f upgrade.Finding) bool { return !p.ShowAll && f.RepeatsStep() })
	for i, item := range warnings {
		if i == 0 {
			p.addBlankLine()
		}
		item.Steps = slices.DeleteFunc(slices.Clone(item.Steps), func(step actions.Step) bool { return step.Number > 0 })
		p.addUpgradeItem(boldMagentaStyle.span("warning"), item)
	}
	p.addUncheckedGates(r.OfClass(upgrade.Undecided))
}

// addUncheckedGates adds the scope of the verdict. Unless ShowAll is set, the rules that lacked input
// share one line.
func (p *page) addUncheckedGates(items []upgrade.Finding) {
	if len(items) > 0 {
		p.addSection("Not checked")
	}
	var missing []string
	for _, item := range items {
		if item.Gate == upgrade.UndecidedRulesGate && !p.ShowAll {
			missing = append(missing, item.Missing)
		} else {
			p.addItem(2, 0, "", item.Title)
			p.addLabelled(4, "missing:", item.Missing)
		}
	}
	if len(missing) > 0 {
		p.addItem(2, 0, "", "Rules that need ", strings.Join(missing, ", "), ".")
	}
}

// addUpgradeItem adds a finding after the word for its class. The evidence and the source of a warning
// need ShowAll.
func (p *page) addUpgradeItem(word styledSpan, item upgrade.Finding) {
	indent, isDetailed := len(word.Text)+2, p.ShowAll || item.Class != upgrade.Warning
	if item.Gate == "" {
		p.addItem(0, indent-1, word, item.Title, ruleTag(&item.Finding))
	} else if item.IsKnownFault() && !isDetailed {
		p.addItem(0, indent-1, word, item.Title, textIf(item.Issue != "", " (Restate issue #"+item.Issue+")"))
	} else {
		p.addItem(0, indent-1, word, item.Title, " ", textIf(p.ShowAll, item.Why))
	}
	if item.IsWeakness() && !isDetailed {
		return // its repair is no part of the change
	}
	if item.Observed != "" && (isDetailed || !item.IsKnownFault()) {
		p.addIndented(indent, item.Observed)
	}
	positions := analyze.FindingPositions(&item.Finding)
	if item.Gate == "" {
		positions = positions[:1] // check prints the evidence of a rule
	}
	for _, at := range positions {
		if at.File != "" && (isDetailed || at.Line > 1) {
			p.addIndented(indent, "at ", formatPos(at)).noWrap = true
		}
	}
	for _, step := range item.Steps {
		p.addBlock(block{Kind: stepsBlock, indent: indent, Label: joinSpans(plainStyle.terminalSpan("-")), Steps: []actions.Step{step}})
	}
	if item.Gate != "" && isDetailed {
		p.addIndented(indent, codeStyle.span(item.Rule), parenthesize(item.Source))
	}
}
