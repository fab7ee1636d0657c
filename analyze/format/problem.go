package format

import (
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

const (
	maxCommentProblems = 30
	maxNodesetsShown   = 6 // for each group of findings
	// problemIndent is the column at which the text of a problem starts, to the right of its
	// severity.
	problemIndent = 11
)

// addProblems adds the problems, followed by the suppressed findings.
func (p *page) addProblems(problems []*analyze.Problem, suppressed []*lint.Finding) {
	for i, problem := range problems {
		if p.isComment && i == maxCommentProblems {
			p.addBullet(2, "… and ", wording.Count(len(problems)-i, "more problem"))
			break
		}
		p.addProblem(problem)
	}
	for _, findings := range groupByRule(suppressed) {
		p.addProblem(&analyze.Problem{Causes: findings, Severity: findings[0].Severity})
	}
}

// printableFindings returns the findings whose text, position or steps addProblems may print for
// problems or for some of them. It only counts the others.
func printableFindings(problems []*analyze.Problem) (printable []*lint.Finding) {
	rows := 0 // the most nodesets that the page can list up to the current group
	for _, problem := range problems {
		for _, group := range append([][]*lint.Finding{problem.Causes}, groupByRule(problem.Effects)...) {
			// A group skips the nodesets that are already listed, so it may need this many.
			rows += maxNodesetsShown
			subjects := make(map[string]bool)
			for i := 0; i < len(group) && len(subjects) < rows; i++ {
				if group[i].HasNodeset() {
					subjects[group[i].Subject.DisplayName()] = true
				}
				if group[i].HasNodeset() || i < maxNodesetsShown {
					printable = append(printable, group[i])
				}
			}
		}
	}
	return printable
}

// addProblem adds a problem's title, rule, position, nodesets, effects and first remediation step.
func (p *page) addProblem(problem *analyze.Problem) {
	first := problem.Causes[0]
	p.addSeverityItem(severityStyles[problem.Severity], problem.Severity, groupTitle(problem.Causes), ruleTag(first))
	if first.Suppressed != nil {
		p.addIndented(problemIndent, "suppressed "+formatSuppression(first.Suppressed))
	}
	if first.Subject.Deployment != "" && first.Observed != "" {
		// the title has no room for the other deployments, or the SDK, that the step refers to
		p.addLabelled(problemIndent, "Found:", first.Observed).labelWidth = stepLabelWidth - 1
	}
	posIsListed := slices.ContainsFunc(problem.Effects[:min(len(problem.Effects), maxNodesetsShown)], func(f *lint.Finding) bool {
		return isNodesetReference(f) && formatPos(&f.Pos) == formatPos(&first.Pos) && !p.listedSegments[f.Subject.DisplayName()]
	})
	if !p.addNodesets(problemIndent, problem.Causes) && !posIsListed && first.Pos.File != "" {
		p.addIndented(problemIndent, faintStyle.span("at "+formatPos(&first.Pos))).noWrap = true
	}
	for _, effects := range groupByRule(problem.Effects) {
		p.addLabelled(problemIndent, "Effect:", groupTitle(effects), ruleTag(effects[0])).labelWidth = stepLabelWidth - 1
		p.addNodesets(problemIndent+2, effects)
	}
	if !p.isPlannedFor(problem) {
		p.addFirstStep(first, p.fixLabel(problem))
	}
}

// groupTitle returns the title above the nodesets of findings, which must be of one rule.
func groupTitle(findings []*lint.Finding) string {
	if isNodesetReference(findings[0]) {
		return wording.Capitalize(strings.Join(lint.MergeClauses(findings), "; "))
	}
	return combinedTitle(findings)
}

// isNodesetReference reports whether the finding f is fully described by its verdict clause and the
// marked members of its nodeset.
func isNodesetReference(f *lint.Finding) bool { return f.HasNodeset() && !f.Clause.IsZero() }

// ruleTag returns the id of the finding's rule in brackets, after a space.
func ruleTag(f *lint.Finding) richText {
	return joinSpans(faintStyle.terminalSpan(" ["), styledSpan{Text: " ", Style: plainStyle, markupOnly: true}, codeStyle.span(f.Rule),
		faintStyle.terminalSpan("]"))
}

func (p *page) addSeverityItem(s textStyle, severity lint.Severity, title ...any) {
	p.addItem(2, problemIndent-3, s.span(severity.String()), title...)
}

// addNodesets adds an aligned row with the subject, the nodeset and the position of each finding
// that has a nodeset. It skips segments that the page already lists, and reports whether it added a
// row.
func (p *page) addNodesets(indent int, findings []*lint.Finding) bool {
	if p.listedSegments == nil {
		p.listedSegments = make(map[string]bool)
	}
	var shown, omitted []*lint.Finding
	seen, nameWidth, nodesetWidth := make(map[string]bool, len(findings)), 0, 0
	for _, f := range findings {
		name := f.Subject.DisplayName()
		switch {
		case !f.HasNodeset() || p.listedSegments[name] || seen[name]:
		case len(shown) == maxNodesetsShown:
			omitted = append(omitted, f)
		default:
			shown, p.listedSegments[name] = append(shown, f), true
			nameWidth, nodesetWidth = max(nameWidth, displayWidth(name)), max(nodesetWidth, displayWidth(f.Nodeset))
		}
		seen[name] = true
	}
	rows := shown
	if len(shown) > 0 && len(findings) <= maxNodesetsShown {
		// The rows look like a complete list, so a sealed log, which has no nodeset, needs one too.
		rows = slices.DeleteFunc(slices.Clone(findings), func(f *lint.Finding) bool {
			return !slices.Contains(shown, f) && (f.HasNodeset() || f.Subject.Log == nil)
		})
	}
	for _, f := range rows {
		name := f.Subject.DisplayName()
		gap := columnGap(":", max(0, nameWidth-displayWidth(name)))
		if f.HasNodeset() {
			p.addItem(indent, 0, "", name, gap, markMembers(f.Nodeset),
				columnGap("", nodesetWidth-displayWidth(f.Nodeset)), faintStyle.span(formatPos(&f.Pos)))
		} else {
			p.addItem(indent, 0, "", name, gap, f.Observed)
		}
	}
	if len(omitted) > 0 {
		p.addItem(indent, 0, "", "… and ", wording.Count(len(omitted), "more nodeset"), ", of ", formatSubjects(omitted))
	}
	return len(shown) > 0
}

// columnGap returns the separator of two columns: on a terminal, two spaces and padding more; in
// other formats, punctuation and one space.
func columnGap(punctuation string, padding int) richText {
	return joinSpans(styledSpan{Text: punctuation, markupOnly: true}, plainStyle.terminalSpan(strings.Repeat(hardSpace, padding+1)), " ")
}

// memberMarkPattern matches a marked member of a nodeset, such as "N4 (removed)". Its group is the
// mark.
var memberMarkPattern = text.LazyRegexp(`N[0-9]+ (\([a-z -]+\))`)

// markMembers colours the marks in a nodeset such as "[N1, N4 (removed)]", and keeps each mark on
// the line of its member.
func markMembers(nodeset string) (spans richText) {
	end := 0
	for _, match := range memberMarkPattern().FindAllStringSubmatchIndex(nodeset, -1) {
		spans = append(spans, joinSpans(nodeset[end:match[2]-1], hardSpace, boldRedStyle.span(nodeset[match[2]:match[3]]))...)
		end = match[3]
	}
	return joinSpans(spans, nodeset[end:])
}

// isPlannedFor reports whether the remediation plan on the page replaces the problem's own steps.
func (p *page) isPlannedFor(problem *analyze.Problem) bool {
	f := problem.Causes[0]
	if isNodesetReference(f) { // the plan covers all segments, and the finding only one
		return p.status != nil && len(p.status.Steps) > 0 && len(f.Steps) > 0 && f.Steps[0].Do == nil
	}
	return p.status != nil && len(p.status.Steps) > 0 && p.status.Service != health.ServiceAvailable &&
		f.Urgency.InHeadline && (problem.Outage || f.Subject.Document == "")
}

// fixLabel returns the label of a problem's own step. The step for a warning must not compete with
// the first step of a remediation plan.
func (p *page) fixLabel(problem *analyze.Problem) string {
	if problem.Severity < lint.Error && p.status != nil && len(p.status.Steps) > 0 {
		return "Later:"
	}
	return "Fix:"
}

// addFirstStep adds the first remediation step of f under label, and any warning against restarting
// nodes. It omits the steps and warnings that the page already has, and the verification of a
// harmless step.
func (p *page) addFirstStep(f *lint.Finding, label string) {
	if len(f.Steps) == 0 {
		return
	}
	unlessShown := func(warning message.Message) message.Message {
		if slices.ContainsFunc(p.shownSteps, func(shown remediation.Step) bool { return shown.Warning.String() == warning.String() }) {
			return nil
		}
		return warning
	}
	step := f.Steps[0]
	if slices.ContainsFunc(p.shownSteps, func(shown remediation.Step) bool { return isSameAction(shown, step) }) {
		step = remediation.Step{}
		// a dangerous command is never shown without its warning
	} else if step.Risk != remediation.RiskCommand {
		step.Warning, step.Verification = unlessShown(step.Warning), nil
	}
	p.shownSteps = append(p.shownSteps, step)
	if restart := unlessShown(f.RestartWarning()); restart != nil {
		step.Warning = restart.Append(step.Warning)
		p.shownSteps = append(p.shownSteps, remediation.Step{Warning: restart})
	}
	if step.Do != nil || step.Command != nil || step.Warning != nil {
		p.addBlock(block{Kind: stepsBlock, indent: problemIndent, Steps: []remediation.Step{step},
			InstructionLabel: textIf(step.Do != nil, label)})
	}
}

// isSameAction reports whether two steps perform the same action, possibly on different sets of
// nodes. It compares rendered text, because that is all that a saved report has.
func isSameAction(a, b remediation.Step) bool {
	switch {
	case a.Action != "" && a.Action == b.Action:
		return true
	case a.Command != nil || b.Command != nil:
		return a.Command.String() == b.Command.String()
	}
	return a.Do != nil && a.Do.String() == b.Do.String()
}
