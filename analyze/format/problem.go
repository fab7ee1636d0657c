package format

import (
	"cmp"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/text"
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

// addProblem adds a problem's title, rule, position, nodesets, effects and steps.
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
	posIsListed := slices.ContainsFunc(problem.Effects, func(f *lint.Finding) bool {
		examples := examplesOf(f)
		return isNodesetReference(f) && slices.ContainsFunc(examples[:min(len(examples), maxNodesetsShown)], func(o lint.Occurrence) bool {
			return formatPos(&o.Pos) == formatPos(&first.Pos) && !p.listedNodesets.has(&o)
		})
	})
	if !p.addNodesets(problemIndent, problem.Causes) && !posIsListed && first.Pos.File != "" {
		p.addIndented(problemIndent, faintStyle.span("at "+formatPos(&first.Pos))).noWrap = true
	}
	for _, effects := range groupByRule(problem.Effects) {
		p.addLabelled(problemIndent, "Effect:", groupTitle(effects), ruleTag(effects[0])).labelWidth = stepLabelWidth - 1
		p.addNodesets(problemIndent+2, effects)
	}
	p.addOwnSteps(problem)
}

// addOwnSteps adds those steps of a problem that the page does not have in a plan, or refers to an
// earlier problem that has the same commands.
func (p *page) addOwnSteps(problem *analyze.Problem) {
	own := slices.DeleteFunc(slices.Clone(problem.Causes[0].Steps), func(step remediation.Step) bool { return step.Number > 0 && !p.omitsPlan })
	isListed := func(earlier []remediation.Step) bool { return slices.EqualFunc(earlier, own, remediation.Step.Equal) }
	switch {
	case len(own) == 0:
	case slices.ContainsFunc(p.listedSteps, isListed):
		p.addLabelled(problemIndent, p.fixLabel(problem), "The same steps as above.").labelWidth = stepLabelWidth - 1
	default:
		if slices.ContainsFunc(own, func(step remediation.Step) bool { return step.Command != nil }) {
			p.listedSteps = append(p.listedSteps, own)
		}
		p.addBlock(block{Kind: stepsBlock, indent: problemIndent, Steps: own, InstructionLabel: p.fixLabel(problem)})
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
func isNodesetReference(f *lint.Finding) bool { return f.Nodeset != "" && !f.Clause.IsZero() }

// ruleTag returns the id of the finding's rule in brackets, after a space.
func ruleTag(f *lint.Finding) richText {
	return joinSpans(faintStyle.terminalSpan(" ["), styledSpan{Text: " ", Style: plainStyle, markupOnly: true}, codeStyle.span(f.Rule),
		faintStyle.terminalSpan("]"))
}

func (p *page) addSeverityItem(s textStyle, severity lint.Severity, title ...any) {
	p.addItem(2, problemIndent-3, s.span(severity.String()), title...)
}

// A nodesetLister selects the nodesets to list under findings, so that none is listed twice. It
// holds the listed segments and logs by unit. The zero value has listed nothing.
type nodesetLister struct{ listed map[lint.Unit]lint.Set }

func (l *nodesetLister) has(o *lint.Occurrence) bool {
	unit, _ := o.Subject.Element()
	return l.listed[unit].Find(&o.Subject) != nil
}

// next returns up to maxNodesetsShown examples of findings that are not listed yet, the most severe
// first, and the elements that remain unlisted. It considers only the elements of the given unit
// that have at least minSeverity, or the severity of their finding.
func (l *nodesetLister) next(findings []*lint.Finding, unit lint.Unit, minSeverity lint.Severity) (rows []lint.Occurrence, rest lint.Set) {
	var examples []lint.Occurrence
	var sets []lint.Set
	for _, f := range findings {
		if elements, least := elementsOf(f), min(minSeverity, f.Severity); elements.Unit == unit {
			examples = append(examples, slices.DeleteFunc(examplesOf(f), func(o lint.Occurrence) bool { return o.Severity < least })...)
			sets = append(sets, elements.Filter(func(r lint.Range) bool { return r.Severity >= least }))
		}
	}
	slices.SortStableFunc(examples, func(a, b lint.Occurrence) int {
		return cmp.Or(cmp.Compare(b.Severity, a.Severity), lint.CompareSubjects(&a.Subject, &b.Subject))
	})
	if l.listed == nil {
		l.listed = make(map[lint.Unit]lint.Set)
	}
	for i := 0; i < len(examples) && len(rows) < maxNodesetsShown; i++ {
		if o := &examples[i]; !l.has(o) {
			_, element := o.Subject.Element()
			rows, l.listed[unit] = append(rows, *o), lint.Union(l.listed[unit], lint.NewSet(unit, element))
		}
	}
	return rows, lint.Union(sets...).Without(l.listed[unit])
}

// nodesetUnit returns the unit of the first of findings that has a nodeset, or "" if none has.
func nodesetUnit(findings []*lint.Finding) lint.Unit {
	if i := slices.IndexFunc(findings, func(f *lint.Finding) bool { return f.Nodeset != "" }); i >= 0 {
		return elementsOf(findings[i]).Unit
	}
	return ""
}

// addNodesets adds an aligned row with the name, the nodeset and the position of the first segments
// or logs that findings affect, and the exact number of the others. It skips those that the page
// already lists, and reports whether it added a row.
func (p *page) addNodesets(indent int, findings []*lint.Finding) bool {
	unit := nodesetUnit(findings)
	if unit == "" {
		return false
	}
	rows, rest := p.listedNodesets.next(findings, unit, p.MinSeverity)
	nameWidth, nodesetWidth := 0, 0
	for _, o := range rows {
		nameWidth, nodesetWidth = max(nameWidth, displayWidth(o.Subject.DisplayName())), max(nodesetWidth, displayWidth(o.Nodeset))
	}
	for _, o := range rows {
		name := o.Subject.DisplayName()
		gap := columnGap(":", nameWidth-displayWidth(name))
		if o.Nodeset != "" {
			p.addItem(indent, 0, "", name, gap, markMembers(o.Nodeset),
				columnGap("", nodesetWidth-displayWidth(o.Nodeset)), faintStyle.span(formatPos(&o.Pos)))
		} else { // a sealed log
			p.addItem(indent, 0, "", name, gap, o.Observed)
		}
	}
	if !rest.IsZero() {
		p.addItem(indent, 0, "", "… and ", wording.Count(rest.Len(), "more nodeset"), ", of ", rest.Logs().String())
	}
	return len(rows) > 0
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

// fixLabel returns the label of a problem's own step. The step for a warning must not compete with
// the first step of a remediation plan.
func (p *page) fixLabel(problem *analyze.Problem) string {
	if problem.Severity < lint.Error && p.hasPlan {
		return "Later:"
	}
	return "Fix:"
}
