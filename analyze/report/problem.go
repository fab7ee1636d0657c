package report

import (
	"cmp"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/page"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/text"
)

const (
	maxCommentProblems = 30
	// MaxNodesetsShown limits the nodesets under one group of findings.
	MaxNodesetsShown = 4
	// ProblemIndent is the column at which the text of a problem starts, to the right of its
	// severity.
	ProblemIndent = 11
)

// A ProblemList adds problems to a page, and does not repeat the nodesets, effects and steps that
// it has already listed.
type ProblemList struct {
	*page.Page
	// OmitsSteps lists the problems without any steps.
	OmitsSteps bool
	// CaptureDir precedes the files in the positions of problems. It may be empty.
	CaptureDir string

	listedNodesets NodesetLister
	listedSteps    [][]actions.Step  // by problem
	listedEffects  map[string]string // the letter of the first problem with each title
	listedFindings map[string]bool   // by fingerprint
	// indent is the column at which the text of the current problem starts.
	indent int
}

// A ListedProblem is a problem with the letter by which a plan refers to it, or "". A state of the
// cluster that no finding reports has only a Title.
type ListedProblem struct {
	*analyze.Problem
	Letter string
}

// StateLabel takes the place of the severity for a ListedProblem without findings.
const StateLabel = "state"

// AddProblems adds the problems without letters, followed by the suppressed findings.
func (p *ProblemList) AddProblems(problems []*analyze.Problem, suppressed []*lint.Finding) {
	unlettered := func(problem *analyze.Problem) ListedProblem { return ListedProblem{Problem: problem} }
	p.addProblems(lists.Map(problems, unlettered), suppressed)
}

func (p *ProblemList) addProblems(problems []ListedProblem, suppressed []*lint.Finding) {
	for i, problem := range problems {
		if p.IsComment && i == maxCommentProblems {
			p.AddBullet(2, "… and ", wording.Count(len(problems)-i, "more problem"))
			break
		}
		p.addProblem(problem)
	}
	for _, f := range suppressed {
		alone := &analyze.Problem{Title: f.Title, Causes: []*lint.Finding{f}, Severity: f.Severity}
		p.addProblem(ListedProblem{Problem: alone})
	}
}

// addTitle adds the first line of a problem, and sets the indentation of its other lines.
func (p *ProblemList) addTitle(letter string, severity page.Span, title ...any) {
	label := page.Join(severity)
	p.indent = ProblemIndent
	if letter != "" {
		label = page.Join(page.Bold.Span(letter), page.Span{Text: ":", MarkupOnly: true},
			page.Plain.TerminalSpan(" "), " ", severity)
		p.indent += len(letter) + 2
	}
	p.AddItem(2, p.indent-3, label, title...)
}

// addProblem adds a problem's title, rule, position, nodesets, effects and steps. Of the effects,
// only those about an absent member show their nodesets.
func (p *ProblemList) addProblem(problem ListedProblem) {
	if len(problem.Causes) == 0 {
		p.addTitle(problem.Letter, page.Cyan.Span(StateLabel), problem.Title)
		return
	}
	first := problem.Causes[0]
	severity := page.SeverityStyles[problem.Severity].Span(problem.Severity.String())
	p.addTitle(problem.Letter, severity, problem.Title, RuleTag(first))
	if first.Suppressed != nil {
		p.AddIndented(p.indent, "suppressed "+formatSuppression(first.Suppressed))
	} else if part := suppressedPart(first); part != nil {
		p.AddIndented(p.indent, "suppressed for "+part.Affected.String())
	}
	if first.ShowObserved && first.Observed != "" {
		p.addDetail("Found:", first.Observed)
	}
	hasNodesets := p.addNodesets(p.indent, problem.Causes)
	// A file without a line helps only where the reader has to edit it.
	isFileToEdit := first.Subject.IsSetting() && !first.ShowObserved
	isWorthOpening := first.Pos.Line > 1 || isFileToEdit // FormatPos omits line 1
	if !hasNodesets && first.Pos.File != "" && isWorthOpening {
		p.AddIndented(p.indent, page.Faint.Span("at "+p.formatPos(&first.Pos))).NoWrap = true
	}
	p.addEffects(problem)
	if !p.OmitsSteps && first.Suppressed == nil {
		p.addOwnSteps(problem.Problem)
	}
}

// addEffects adds the effects of problem, and refers to the earlier problems that share some.
func (p *ProblemList) addEffects(problem ListedProblem) {
	if p.listedEffects == nil {
		p.listedEffects = make(map[string]string)
	}
	var sharing []string
	for _, effects := range problem.Effects {
		if letter, isListed := p.listedEffects[effects.Title]; isListed {
			if letter != "" {
				sharing = append(sharing, letter)
			}
			continue
		}
		p.listedEffects[effects.Title] = problem.Letter
		p.addDetail("Effect:", effects.Title, RuleTag(effects.Findings[0]))
		if effects.Findings[0].IsAboutMember() {
			p.addNodesets(p.indent+2, effects.Findings)
		}
	}
	if len(sharing) > 0 {
		shared := "the effects"
		if problem.Outage {
			shared = "the outage"
		}
		p.addDetail("Effect:", "Contributes to ", shared, " listed under ", wording.JoinAnd(lists.SortedUnion(sharing)))
	}
}

// addDetail adds a line under a problem, with its label in the same column as those of steps.
func (p *ProblemList) addDetail(label string, parts ...any) {
	p.AddLabelled(p.indent, label, parts...).LabelWidth = page.StepLabelWidth - 1
}

// formatPos is like the function FormatPos, and includes the directory of the capture.
func (p *ProblemList) formatPos(at *text.Position) string {
	return wording.If(at.File != "" && p.CaptureDir != "" && p.CaptureDir != ".", p.CaptureDir+"/") + FormatPos(at)
}

// addOwnSteps adds those steps of a problem that the page does not have in a plan, or refers to an
// earlier problem that has the same commands.
func (p *ProblemList) addOwnSteps(problem *analyze.Problem) {
	own := lists.Filter(problem.Causes[0].Steps, func(step actions.Step) bool { return step.Number == 0 })
	if len(own) == 0 {
		return
	}
	const label = "Fix:"
	isListed := func(earlier []actions.Step) bool { return slices.EqualFunc(earlier, own, actions.Step.Equal) }
	if slices.ContainsFunc(p.listedSteps, isListed) {
		p.addDetail(label, "The same steps as above.")
		return
	}
	if slices.ContainsFunc(own, func(step actions.Step) bool { return step.Command != nil }) {
		p.listedSteps = append(p.listedSteps, own)
	}
	if slices.ContainsFunc(own, func(step actions.Step) bool { return step.Branch != "" }) {
		p.AddBlock(page.Block{Kind: page.PlanBlock, Indent: p.indent, Plan: page.NewPlan(own, nil)})
		return
	}
	p.AddBlock(page.Block{Kind: page.StepsBlock, Indent: p.indent, Steps: own, InstructionLabel: label})
}

// RuleTag returns the id of the finding's rule in brackets, after a space.
func RuleTag(f *lint.Finding) page.RichText {
	return page.Join(
		page.Faint.TerminalSpan(" ["),
		page.Span{Text: " ", Style: page.Plain, MarkupOnly: true},
		page.Code.Span(f.Rule),
		page.Faint.TerminalSpan("]"),
	)
}

// AddSeverityItem adds the first line of a problem: its severity in the style s, and its title.
func AddSeverityItem(p *page.Page, s page.Style, severity lint.Severity, title ...any) {
	p.AddItem(2, ProblemIndent-3, s.Span(severity.String()), title...)
}

// A NodesetLister selects the nodesets to list under findings, so that none is listed twice. It
// holds the listed segments and logs by unit. The zero value has listed nothing.
type NodesetLister struct{ listed map[lint.Unit]lint.Set }

func (l *NodesetLister) has(row *lint.Evidence) bool {
	unit, _ := row.Subject.Element()
	return l.listed[unit].Find(&row.Subject) != nil
}

// Next returns up to MaxNodesetsShown examples of findings that are not listed yet, the most severe
// first, and the elements that remain unlisted. It considers only the elements of the given unit
// that have at least minSeverity, or the severity of their finding.
func (l *NodesetLister) Next(
	findings []*lint.Finding, unit lint.Unit, minSeverity lint.Severity,
) (rows []lint.Evidence, rest lint.Set) {
	var examples []lint.Evidence
	var sets []lint.Set
	for _, f := range findings {
		if elements := f.Elements(); elements.Unit == unit {
			least := min(minSeverity, f.Severity)
			examples = append(examples, f.Examples()...)
			sets = append(sets, elements.Filter(func(r lint.Range) bool { return r.Severity >= least }))
		}
	}
	all := lint.Union(sets...)
	examples = slices.DeleteFunc(examples, func(e lint.Evidence) bool { return all.Find(&e.Subject) == nil })
	slices.SortStableFunc(examples, func(a, b lint.Evidence) int {
		return cmp.Or(
			cmp.Compare(all.Find(&b.Subject).Severity, all.Find(&a.Subject).Severity),
			lint.CompareSubjects(&a.Subject, &b.Subject),
		)
	})
	if l.listed == nil {
		l.listed = make(map[lint.Unit]lint.Set)
	}
	for i := 0; i < len(examples) && len(rows) < MaxNodesetsShown; i++ {
		if row := &examples[i]; !l.has(row) {
			_, element := row.Subject.Element()
			rows = append(rows, *row)
			l.listed[unit] = lint.Union(l.listed[unit], lint.NewSet(unit, element))
		}
	}
	return rows, all.Without(l.listed[unit])
}

// nodesetUnit returns the unit of the first of findings that has a nodeset, or "" if none has.
func nodesetUnit(findings []*lint.Finding) lint.Unit {
	if i := slices.IndexFunc(findings, HasNodeset); i >= 0 {
		return findings[i].Elements().Unit
	}
	return ""
}

// addNodesets adds an aligned row with the name, the nodeset and the position of the first segments
// or logs that findings affect, and the exact number of the others. It skips those that the page
// already lists, and reports whether it added a row.
func (p *ProblemList) addNodesets(indent int, findings []*lint.Finding) bool {
	unit := nodesetUnit(findings)
	if unit == "" {
		return false
	}
	rows, rest := p.listedNodesets.Next(findings, unit, p.MinSeverity)
	nameWidth, nodesetWidth := 0, 0
	for _, row := range rows {
		nameWidth = max(nameWidth, page.DisplayWidth(row.Subject.DisplayName()))
		nodesetWidth = max(nodesetWidth, page.DisplayWidth(row.Nodeset.String()))
	}
	for _, row := range rows {
		name := row.Subject.DisplayName()
		gap := columnGap(":", nameWidth-page.DisplayWidth(name))
		if row.Nodeset != nil {
			p.AddItem(indent, 0, "", name, gap, StyledNodeset(row.Nodeset, page.HardSpace),
				columnGap("", nodesetWidth-page.DisplayWidth(row.Nodeset.String())),
				page.Faint.Span(p.formatPos(&row.Pos)))
		} else { // a sealed log
			p.AddItem(indent, 0, "", name, gap, row.Message)
		}
	}
	if !rest.IsZero() {
		p.AddItem(indent, 0, "", "… and ", wording.Count(rest.Len(), "more nodeset"), ", of ", rest.Logs().String())
	}
	return len(rows) > 0
}

// columnGap returns the separator of two columns: on a terminal, two spaces and padding more; in
// other formats, punctuation and one space.
func columnGap(punctuation string, padding int) page.RichText {
	return page.Join(
		page.Span{Text: punctuation, MarkupOnly: true},
		page.Plain.TerminalSpan(strings.Repeat(page.HardSpace, padding+1)),
		" ",
	)
}

// StyledNodeset returns "[N1, N4 (removed)]" with the states in colour. space separates a member from
// its state.
func StyledNodeset(nodeset lint.Nodeset, space string) (spans page.RichText) {
	plain := []byte("[")
	for i, member := range nodeset {
		plain = append(plain, wording.If(i > 0, ", ")+member.Node.String()...)
		if member.State != "" {
			spans = append(spans, page.Join(string(plain), space, page.Red.Span("("+member.State+")"))...)
			plain = nil
		}
	}
	return page.Join(spans, string(plain)+"]")
}
