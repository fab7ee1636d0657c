package report

import (
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/page"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/text"
)

const (
	maxCommentProblems = 30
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
	// CaptureDir is the path of the capture's directory, valid from the working directory and with
	// forward slashes. It is put in front of the file name in each position, and may be empty.
	CaptureDir string

	listedNodesets NodesetLister
	listedSteps    [][]actions.Step  // by problem
	listedEffects  map[string]string // the letter of the first problem with each title
	listedFindings map[string]bool   // by fingerprint
	// indent is the column at which the text of the current problem starts.
	indent int
}

// A ListedProblem is a problem with its letter, such as "A", by which the remediation plan refers
// to it. Letter may be "". A ListedProblem can also stand for a state of the cluster that no
// finding reports. Its Problem then has a Title, but no findings.
type ListedProblem struct {
	*analyze.Problem
	Letter string
}

// StateLabel is printed instead of a severity for a ListedProblem that has no findings.
const StateLabel = "state"

// AddProblems adds a short entry for each problem, followed by one for each suppressed finding.
// Unlike AddFindings, it does not label the problems with letters.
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

// addProblem adds the short entry for a problem: its title, rule, position, nodesets, effects and
// steps. Effects are the findings that result from the problem's root cause. An effect is printed
// with its nodesets only if it is about an absent nodeset member.
func (p *ProblemList) addProblem(problem ListedProblem) {
	if len(problem.Causes) == 0 {
		p.addTitle(problem.Letter, page.Cyan.Span(StateLabel), problem.Title)
		return
	}
	first := problem.Causes[0]
	severity := page.SeverityStyles[problem.Severity].Span(problem.Severity.String())
	p.addTitle(problem.Letter, severity, problem.Title, RuleTag(first))
	if suppression := DescribeSuppression(first); suppression != "" {
		p.AddIndented(p.indent, suppression)
	}
	if first.ShowObserved && first.Observed != "" {
		p.addDetail("Found:", first.Observed)
	}
	hasNodesets := p.addNodesets(p.indent, problem.Causes)
	// A position without a line number is worth printing only if the reader has to edit that file.
	isFileToEdit := first.Subject.IsSetting() && !first.ShowObserved
	isWorthOpening := first.Pos.Line > 1 || isFileToEdit // FormatPos omits line 1
	if !hasNodesets && first.Pos.File != "" && isWorthOpening && !p.OmitsExamples {
		p.AddIndented(p.indent, page.Faint.Span("at "+p.formatPos(&first.Pos))).NoWrap = true
	}
	if first.LacksCause() {
		p.addDetail("Cause:", "Unknown: the capture does not show it")
	}
	p.addEffects(problem)
	if !p.OmitsSteps && first.Suppressed == nil {
		p.addOwnSteps(problem.Problem)
	}
}

// DescribeSuppression says why f is suppressed or, if only a part of it is, which part. It returns ""
// if nothing of f is suppressed.
func DescribeSuppression(f *lint.Finding) string {
	if f.Suppressed != nil {
		return "suppressed " + formatSuppression(f.Suppressed)
	} else if part := suppressedPart(f); part != nil {
		return "suppressed for " + part.Affected.String()
	}
	return ""
}

// addEffects adds an "Effect:" line for each group of findings that result from the problem's root
// cause. It skips a group that was already listed under an earlier problem. If that earlier problem
// is labelled with a letter, addEffects refers to it, as in "Contributes to the outage listed under
// A".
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

func (p *ProblemList) formatPos(at *text.Position) string {
	return FormatPosIn(p.Options, p.CaptureDir, at)
}

// FormatPosIn formats a position like FormatPos, but puts the capture's directory dir (see
// analyze.Location.Dir) in front of the file name, so that the reader can open the file. It leaves
// out a directory that lies outside the working directory, unless options.IsReadLocally is set.
func FormatPosIn(options page.Options, dir string, at *text.Position) string {
	return FormatPos(new(at.In(options.ReachableDir(dir))))
}

// OwnSteps returns the remediation steps that a report prints directly below the problem, because
// they are not part of the report's numbered plan. It takes them from the first finding in
// problem.Causes.
func OwnSteps(problem *analyze.Problem) []actions.Step {
	if len(problem.Causes) == 0 {
		return nil
	}
	return unnumbered(problem.Causes[0].Steps)
}

func unnumbered(steps []actions.Step) []actions.Step {
	return lists.Filter(steps, func(step actions.Step) bool { return step.Number == 0 })
}

// addOwnSteps adds the steps of a problem that are not part of the numbered plan (see OwnSteps). If
// the same steps, including a command, were printed for an earlier problem, it refers to those
// instead.
func (p *ProblemList) addOwnSteps(problem *analyze.Problem) {
	own := OwnSteps(problem)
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
	p.AddBlock(page.Block{Kind: page.StepsBlock, Indent: p.indent, Steps: actions.WithOneSetup(own), InstructionLabel: label})
}

// RuleTag returns the id of the finding's rule, formatted to follow a title, with a leading space.
// In a terminal, the id is in brackets. In Markdown and HTML, it is set as code, without brackets.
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
