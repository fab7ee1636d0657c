package format

import (
	"maps"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/wording"
)

// visibleProblems returns the problems of r of at least MinSeverity, without their effects below
// MinSeverity.
func (t TextOptions) visibleProblems(r *analyze.Result) []*analyze.Problem {
	problems := slices.DeleteFunc(r.Problems(), func(p *analyze.Problem) bool { return p.Severity < t.MinSeverity })
	for _, p := range problems {
		p.Effects = slices.DeleteFunc(p.Effects, func(f *lint.Finding) bool { return f.Severity < t.MinSeverity })
	}
	return problems
}

// visibleSuppressed returns the suppressed findings of at least MinSeverity, or nil unless
// ShowSuppressed is set.
func (t TextOptions) visibleSuppressed(r *analyze.Result) (list []*lint.Finding) {
	for i := range r.Findings {
		if f := &r.Findings[i]; t.ShowSuppressed && f.Suppressed != nil && f.Severity >= t.MinSeverity {
			list = append(list, f)
		}
	}
	return list
}

const maxCommentProblems = 30

// addResult adds the report on one capture: the cluster status, the problems, and what could not be
// checked.
func (p *page) addResult(r *analyze.Result) {
	p.addLine(captureSummary(r.ClusterName, r))
	problems, suppressed := p.visibleProblems(r), p.visibleSuppressed(r)
	hasFindings, needsAttention := len(problems)+len(suppressed) > 0, statusRank(r.Health)+len(r.Health.Steps) > 0
	if needsAttention || hasFindings {
		p.addBlankLine()
	}
	p.addStatus(r.Health)
	p.plannedSteps = r.Health.Steps
	if p.ShowAll {
		var findings []*lint.Finding
		for _, problem := range problems {
			findings = append(findings, problem.Findings()...)
		}
		p.addFullFindings(append(findings, suppressed...))
	} else if hasFindings {
		p.addSection("Findings")
		p.addProblems(problems, suppressed)
	}
	p.addRuleCrashes(r)
	if p.ShowAll {
		p.addGaps(r.Gaps)
		p.addUndecidedRules(r)
	}
	noNodeResponded := r.Health.Service == health.Outage && r.Inventory.Nodes <= 0
	if (len(r.Documents) == 0 || noNodeResponded) && r.Health.Basis != health.Settings && !hasFindings {
		return // there was nothing to check, so a count of findings would mislead
	}
	if hasFindings || p.ShowAll || needsAttention {
		p.addBlankLine()
	}
	p.addFindingCounts(r)
	if !p.ShowAll {
		p.addUnreadableSummary(r)
		p.addUndecidedSummary(r)
	}
}

func (p *page) addRuleCrashes(r *analyze.Result) {
	for _, o := range r.Outcomes {
		if o.State == analyze.Crashed {
			p.addParagraph(boldRedStyle.span("CRASHED["+o.Rule+"]"),
				": the rule stopped on this capture, so more may be wrong than it says: ", o.Crash)
			p.addLine("This is a mistake in restate-lint itself: please report it.").noWrap = true
		}
	}
}

func (p *page) addProblems(problems []*analyze.Problem, suppressed []*lint.Finding) {
	for i, problem := range problems {
		if p.isComment && i == maxCommentProblems {
			p.addBullet(2, "… and ", wording.Count(len(problems)-i, "problem"), " more")
			break
		}
		p.addProblem(problem)
	}
	for _, findings := range groupByRule(suppressed) {
		p.addCause(findings[0], findings[0].Severity, combinedTitle(findings))
	}
}

// problemIndent is the column at which the text of a problem starts, to the right of its severity.
const problemIndent = 11

// addProblem adds a problem's title, position, first remediation step and effects.
func (p *page) addProblem(problem *analyze.Problem) {
	first := problem.Causes[0]
	if first.Nodeset == "" {
		p.addCause(first, problem.Severity, combinedTitle(problem.Causes))
	} else {
		p.addCause(first, problem.Severity, first.Title)
		p.addNodesets(problem.Causes[1:])
	}
	for _, effects := range groupByRule(problem.Effects) {
		causes := joinSpans("causes ", codeStyle.span(effects[0].Rule), ":")
		if effects[0].Nodeset == "" {
			p.addIndented(problemIndent, causes, " ", combinedTitle(effects))
			continue
		}
		p.addIndented(problemIndent, causes).noWrap = true
		p.addNodesets(effects)
	}
}

func (p *page) addNodesets(findings []*lint.Finding) {
	for i, f := range findings {
		if i == maxFindingsPerGroup {
			p.addBullet(problemIndent, "and "+wording.GroupDigits(len(findings)-i)+" more: "+formatSubjects(findings[i:]))
			break
		}
		nodeset := strings.ReplaceAll(f.Nodeset, " ", hardSpace)
		p.addBullet(problemIndent, f.Subject.DisplayName()+": "+nodeset+" "+formatPos(&f.Pos))
	}
}

func (p *page) addSeverityItem(s textStyle, severity lint.Severity, title string) {
	p.addItem(2, problemIndent-3, s.span(severity.String()), title)
}

func (p *page) addCause(f *lint.Finding, severity lint.Severity, title string) {
	p.addSeverityItem(severityStyles[severity], severity, title)
	if f.Suppressed != nil {
		p.addIndented(problemIndent, "suppressed "+formatSuppression(f.Suppressed))
	}
	if f.Nodeset != "" {
		p.addIndented(problemIndent, bindLabels(f.Nodeset))
	}
	p.addIndented(problemIndent, codeStyle.span(f.Rule), textIf(f.Pos.File != "", " at "+formatPos(&f.Pos)))
	p.addFirstStep(f)
}

// addFirstStep adds the first remediation step of f, unless the page's plan already has it. A
// dangerous command keeps its explanation, warning and verification; other steps are abbreviated.
// Any warning against restarting nodes comes first.
func (p *page) addFirstStep(f *lint.Finding) {
	if len(f.Steps) == 0 || slices.ContainsFunc(p.plannedSteps, func(step remediation.Step) bool {
		return isSameAction(step, f.Steps[0])
	}) {
		return
	}
	first := f.Steps[0]
	switch {
	case first.Command == nil && first.Warning == nil:
		first.Verification = nil
	case first.Command != nil && first.Risk != remediation.RiskCommand:
		first.Verification = nil
		// the plan, or a diff without one, already gives the context
		if p.plannedSteps == nil || len(p.plannedSteps) > 0 {
			first.Do = nil
		}
		if first.Risk == remediation.RiskRestart {
			first.Warning = nil
		}
	}
	p.addBlock(block{Kind: stepsBlock, indent: problemIndent, Steps: []remediation.Step{{Warning: f.RestartWarning()}, first}})
}

// isSameAction reports whether two steps perform the same action, possibly on different sets of
// nodes.
func isSameAction(a, b remediation.Step) bool {
	if a.Command != nil || b.Command != nil {
		return a.Command.Equal(b.Command)
	}
	return a.Do.Equal(b.Do) || a.Action != "" && a.Action == b.Action
}

// maxDocumentsShown limits the lists of missing and unreadable documents.
const maxDocumentsShown = 6

// addUndecidedRules lists the undecided rules, grouped by the missing document.
func (p *page) addUndecidedRules(r *analyze.Result) {
	list := missingDocuments(r)
	width := 0
	for _, absent := range list {
		width = max(width, displayWidth(absent.document)+1)
	}
	if len(list) > 0 {
		p.addSection("Not checked", ", because these are missing")
	}
	for _, absent := range list {
		p.addField(width, absent.document, strings.Join(absent.rules, ", "))
	}
}

// addFindingCounts adds the summary line with the number of findings.
func (p *page) addFindingCounts(r *analyze.Result) {
	var tally Tally
	tally.Add(r)
	if p.ShowAll {
		p.addLine(tally.formatFindings(p.MinSeverity), " · ", tally.formatOutcomes())
		return
	}
	found := tally.formatFindings(lint.Note)
	if n, findings := len(p.visibleProblems(r)), tally.Error+tally.Warning; n > 0 && n < findings {
		found = joinSpans(wording.Count(n, "problem"), ", ", wording.Count(findings, "finding"))
	}
	if tally.Error+tally.Warning+tally.Note > 0 {
		found = joinSpans(found, " · more: ", codeStyle.span("--all"), ", ", codeStyle.span("restate-lint explain RULE"))
	}
	p.addLine(found)
}

// addUnreadableSummary lists the documents that could not be read, grouped by reason where a
// request failed.
func (p *page) addUnreadableSummary(r *analyze.Result) {
	var unread []string
	// document kinds, keyed by the reason for their gap
	cacheNotice, kindsByReason := cachedMetadataNotice(r), make(map[string][]string)
	for _, gap := range r.Gaps {
		reason := wording.Capitalize(gap.Reason)
		switch {
		case gap.Damaged && !slices.Contains(unread, formatGapSource(gap)):
			unread = append(unread, formatGapSource(gap))
		case gap.Damaged || !isUnreadable(gap) || cacheNotice != "" && documents.Kind(gap.Kind).IsStored():
		case isPartialResponse(r, gap):
			reason += ". Incomplete: "
			kindsByReason[reason] = append(kindsByReason[reason], gap.Kind)
		case gap.Kind == "status":
			kindsByReason[reason] = nil
		case gap.Cause == documents.StoreUnresponsive, gap.Cause == documents.FailedRequest && documents.Kind(gap.Kind).IsLive():
			reason += ". Could not be read: "
			kindsByReason[reason] = append(kindsByReason[reason], gap.Kind)
		default:
			unread = append(unread, formatGapSource(gap))
		}
	}
	if len(unread) > 0 {
		p.addLine("Could not be read: ", strings.Join(p.truncateList(unread, maxDocumentsShown), ", "))
	}
	for _, reason := range p.truncateList(slices.Sorted(maps.Keys(kindsByReason)), maxDocumentsShown) {
		p.addLine(reason, strings.Join(p.truncateList(kindsByReason[reason], maxDocumentsShown), ", "))
	}
	if cacheNotice != "" {
		p.addLine(cacheNotice)
	}
}

// addUndecidedSummary adds a line with the number of undecided rules and the documents that they
// need.
func (p *page) addUndecidedSummary(r *analyze.Result) {
	var missing []string
	healthy, unchecked := statusRank(r.Health) == 0 && len(p.visibleProblems(r)) == 0 && !p.ShowAllUndecided, make(map[string]bool)
	for _, absent := range missingDocuments(r) {
		if healthy && captureFlags[documents.Kind(absent.document)] != "" {
			continue // most captures omit this optional document
		}
		missing = append(missing, absent.document)
		for _, rule := range absent.rules {
			unchecked[rule] = true
		}
	}
	if len(missing) > 0 {
		p.addLine("Not checked: ", wording.Count(len(unchecked), "rule"), ". Missing: ",
			strings.Join(p.truncateList(missing, maxDocumentsShown), ", "))
	}
}

// cachedMetadataNotice returns a notice that the report rests on the nodes' cached metadata instead
// of the metadata store, or "" if it does not.
func cachedMetadataNotice(r *analyze.Result) string {
	stored := slices.ContainsFunc(r.Documents, func(d analyze.Document) bool { return d.Kind == string(documents.NodesConfig) })
	if stored || r.Health.Basis != health.Observed {
		return ""
	}
	missing := "was not captured"
	if r.Health.Metadata.State == health.Stopped {
		missing = "did not answer"
	}
	return "The metadata store " + missing + ". Nodes, logs and partitions are as the nodes remembered them."
}
