package upgrade

import (
	"cmp"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/page"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/report"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
)

// Printable formats an upgrade report: the verdict, what prevents a "go", the steps, and the
// warnings. Call r.Locate first, so that positions have line numbers.
func Printable(r *Report) page.Answer {
	return page.NewAnswer(r, addUpgrade).WithJSON(func() any { return upgradeJSON(r) })
}

func addUpgrade(p *page.Page, r *Report) {
	p.AddHeading(3, upgradeVerdict(r), " of cluster ", cmp.Or(r.ClusterName.String(), "(name unknown)")).IsHeadline = true
	isGo := r.Verdict == VerdictGo // otherwise the reason comes first
	p.AddField(8, "rollback", wording.If(isGo, r.RollbackOutlook))
	addUpgradeDetails(p, r)
	p.AddBlankLine()
	p.AddField(8, "rollback", wording.If(!isGo, r.RollbackOutlook))
	p.AddField(8, "running", wording.Join(r.Running, "; "))
	addUpgradeProgress(p, r)
	p.AddField(8, "captured", diagnosis.FormatGateTime(r.CapturedAt))
	report.AddLegend(p, r.NodeNames, nil)
	if p.ShowAll {
		p.AddScriptSection("Script for the restarts, which waits until each node may stop", r.RestartLoop)
	} else if len(r.RestartLoop) > 0 {
		p.AddLine(page.Code.Span("--all"), " adds the evidence, and a script for the restarts.")
	}
	if other := r.Alternative; other != nil {
		p.AddSection("Alternative: ", upgradeVerdict(other))
		if p.ShowAll {
			addUpgradeProgress(p, other)
			addUpgradeDetails(p, other)
		} else {
			p.AddLine("Read its steps and warnings first, with ", page.Code.Span("--all"), ".")
		}
	}
}

// addUpgradeProgress names the nodes that are done, and the node that restarts next. Before the first
// restart, that would only repeat the steps.
func addUpgradeProgress(p *page.Page, r *Report) {
	if len(r.Remaining) == 0 || len(r.Done) == 0 && !p.ShowAll {
		return
	}
	if len(r.Done) > 0 {
		p.AddField(8, "done", wording.JoinAnd(r.Done))
	}
	switch {
	case r.Verdict != VerdictGo:
		p.AddField(8, "pending", wording.JoinAnd(r.Remaining))
	case len(r.Remaining) > 1:
		p.AddField(8, "next", r.Remaining[0].String()+", then "+wording.JoinAnd(r.Remaining[1:]))
	default:
		p.AddField(8, "next", r.Remaining[0].String())
	}
}

func upgradeVerdict(r *Report) page.RichText {
	colour, verdict := page.Green, string(r.Verdict)
	switch {
	case r.Verdict == VerdictNoGo:
		colour = page.Red
	case r.Verdict == VerdictUnknown:
		colour = page.Amber
	case r.Has(Undecided):
		verdict += ", as far as the capture shows"
	}
	request := ": upgrade to " + r.To.String()
	switch {
	case r.To.IsZero():
		request = ": rollback to " + r.RollbackTo.String()
	case !r.RollbackTo.IsZero():
		request += " with a possible rollback to " + r.RollbackTo.String()
	}
	return page.Join(colour.Span(verdict), request)
}

func addUpgradeDetails(p *page.Page, r *Report) {
	if len(r.Steps) == 0 && r.Verdict == VerdictGo {
		target := cmp.Or(r.To, r.RollbackTo)
		beyond := ""
		if slices.ContainsFunc(r.Done, func(n Node) bool { return !n.Release.IsZero() && n.Release.Minor != target.Minor }) {
			beyond = cmp.Or(wording.If(r.To.IsZero(), " or older"), " or newer")
		}
		p.AddParagraph("All nodes already run ", target.String(), beyond, ".")
	}
	for _, item := range r.OfClass(Blocker) {
		item.Steps = nil // the steps of blockers are listed below
		addUpgradeItem(p, page.Red.Span("blocker"), item)
	}
	for _, item := range r.OfClass(Unknown) {
		item.Steps = nil
		addUpgradeItem(p, page.Amber.Span("unknown"), item)
	}
	p.AddStepsSection("Steps", r.Steps)
	warnings := slices.DeleteFunc(r.OfClass(Warning), func(f Finding) bool { return !p.ShowAll && f.RepeatsStep() })
	for i, item := range warnings {
		if i == 0 {
			p.AddBlankLine()
		}
		item.Steps = slices.DeleteFunc(slices.Clone(item.Steps), func(step actions.Step) bool { return step.Number > 0 })
		addUpgradeItem(p, page.Amber.Span("warning"), item)
	}
	addUncheckedGates(p, r.OfClass(Undecided))
}

// addUncheckedGates adds the scope of the verdict. Unless ShowAll is set, the rules that lacked input
// share one line.
func addUncheckedGates(p *page.Page, items []Finding) {
	if len(items) > 0 {
		p.AddSection("Not checked")
	}
	var missing []string
	for _, item := range items {
		if item.Gate == UndecidedRulesGate && !p.ShowAll {
			missing = append(missing, item.Missing)
		} else {
			p.AddItem(2, 0, "", item.Title)
			p.AddLabelled(4, "missing:", item.Missing)
		}
	}
	if len(missing) > 0 {
		p.AddItem(2, 0, "", "Rules that need ", strings.Join(missing, ", "), ".")
	}
}

// addUpgradeItem adds a finding after the word for its class. The evidence and the source of a warning
// need ShowAll.
func addUpgradeItem(p *page.Page, word page.Span, item Finding) {
	indent, isDetailed := len(word.Text)+2, p.ShowAll || item.Class != Warning
	if item.Gate == "" {
		p.AddItem(0, indent-1, word, item.Title, report.RuleTag(&item.Finding))
	} else if item.IsKnownFault() && !isDetailed {
		p.AddItem(0, indent-1, word, item.Title, wording.If(item.Issue != "", " (Restate issue #"+item.Issue+")"))
	} else {
		p.AddItem(0, indent-1, word, item.Title, " ", wording.If(p.ShowAll, item.Why))
	}
	if item.IsWeakness() && !isDetailed {
		return // its repair is no part of the change
	}
	if item.Observed != "" && (isDetailed || !item.IsKnownFault()) {
		p.AddIndented(indent, item.Observed)
	}
	positions := analyze.FindingPositions(&item.Finding)
	if item.Gate == "" {
		positions = positions[:1] // check prints the evidence of a rule
	}
	for _, at := range positions {
		if at.File != "" && (isDetailed || at.Line > 1) {
			p.AddIndented(indent, "at ", report.FormatPos(at)).NoWrap = true
		}
	}
	for _, step := range item.Steps {
		p.AddBlock(page.Block{Kind: page.StepsBlock, Indent: indent, Label: page.Join(page.Plain.TerminalSpan("-")), Steps: []actions.Step{step}})
	}
	if item.Gate != "" && isDetailed {
		p.AddIndented(indent, page.Code.Span(item.Rule), wording.Parenthesize(item.Source))
	}
}

func upgradeJSON(r *Report) any {
	if r == nil {
		return nil
	}
	plan := report.StepIndex{Steps: lists.Map(r.Steps, report.NewStep)}
	findings := lists.Map(r.Findings, func(f Finding) report.UpgradeFinding {
		return report.UpgradeFinding{
			Class: f.Class.String(), Gate: f.Gate, Source: f.Source, Missing: f.Missing,
			Finding: report.NewFinding(&f.Finding, lists.Map(f.Steps, plan.IDOf)),
		}
	})
	return struct {
		*Report
		Findings    []report.UpgradeFinding `json:"findings"`
		Plan        []report.Step           `json:"plan"`
		Alternative any                     `json:"alternative,omitempty"`
	}{r, findings, plan.Steps, upgradeJSON(r.Alternative)}
}
