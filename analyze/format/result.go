package format

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/integrity"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/documents"
)

// visibleProblems returns the problems of r of at least MinSeverity, without their effects below
// MinSeverity.
func (t TextOptions) visibleProblems(r *analyze.Result) (problems []*analyze.Problem) {
	for _, p := range r.Problems {
		if shown := *p; p.Severity >= t.MinSeverity {
			shown.Effects = slices.DeleteFunc(slices.Clone(p.Effects), func(g analyze.Group) bool { return g.Findings[0].Severity < t.MinSeverity })
			problems = append(problems, &shown)
		}
	}
	return problems
}

// visibleSuppressed returns the suppressed findings, and the suppressed parts of other findings, of
// at least MinSeverity. It returns nil unless ShowSuppressed is set.
func (t TextOptions) visibleSuppressed(findings []lint.Finding) (list []*lint.Finding) {
	for i := 0; t.ShowSuppressed && i < len(findings); i++ {
		if f := suppressedPart(&findings[i]); f != nil && f.Severity >= t.MinSeverity {
			list = append(list, f)
		}
	}
	return list
}

// suppressedPart returns f if it is suppressed, a finding without details for its suppressed ranges
// if it has some, and otherwise nil.
func suppressedPart(f *lint.Finding) *lint.Finding {
	if f.Suppressed != nil {
		return f
	}
	suppressed := f.Affected.Filter(func(r lint.Range) bool { return r.Suppressed != nil })
	if suppressed.IsZero() {
		return nil
	}
	return (&lint.Finding{Rule: f.Rule, Fingerprint: f.Fingerprint, Subject: f.Subject, Title: f.Title, Affected: f.Affected}).Part(suppressed)
}

// addResult adds the report on one capture: the verdict, the findings, the remediation plan, and
// what could not be checked. An urgent plan precedes the findings.
func (p *page) addResult(r *diagnosis.Result) {
	p.addLine(captureSummary(r.ClusterName, r)).noWrap = p.Width == 0
	p.addInputs(r.Coverage.Inputs)
	problems, suppressed := p.TextOptions.visibleProblems(&r.Result), p.TextOptions.visibleSuppressed(r.Findings)
	hasFindings, needsAttention := len(problems)+len(suppressed) > 0, statusRank(r.Health)+len(r.Steps) > 0
	if needsAttention || hasFindings || p.ShowAll || len(r.Health.CriticalNodes()) > 0 && r.Inventory.Nodes > 1 {
		p.addLegend(r.NodeNames, involvedNodes(&r.Result))
	}
	if needsAttention || hasFindings {
		p.addBlankLine()
	}
	p.addVerdict(r)
	list := &ProblemList{page: p, HasPlan: len(r.Steps) > 0}
	if isUrgent(r) {
		p.addPlan(r)
		list.addFindings(problems, suppressed)
	} else {
		list.addFindings(problems, suppressed)
		p.addPlan(r)
	}
	p.addRuleCrashes(&r.Result)
	if p.ShowAll {
		p.addGaps(r.Gaps)
		p.addUndecidedRules(&r.Result)
	}
	noNodeResponded := r.Health.Service == health.Outage && r.Inventory.Nodes <= 0
	if (len(r.Documents) == 0 || noNodeResponded) && r.Health.Basis != health.ConfigFilesOnly && !hasFindings {
		if r.IsPartialExport() && !p.ShowAll {
			p.addUnreadableSummary(r)
		}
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

// isUrgent reports whether the plan of r comes before anything else: there is an outage, or a
// restart would cause harm until its first step is done.
func isUrgent(r *diagnosis.Result) bool {
	return len(r.Steps) > 0 && (r.Health.Service == health.Outage || r.Steps[0].Risk == actions.RiskRestart)
}

// addPlan adds the numbered steps of r.
func (p *page) addPlan(r *diagnosis.Result) {
	p.addStepsSection("Remediation", r.Steps)
	p.addStepsSection(laterTitle(r), r.LaterSteps)
}

// laterTitle returns the title of the steps that only warnings need.
func laterTitle(r *diagnosis.Result) string {
	if len(r.Steps) == 0 {
		return "Remediation"
	}
	return "Later, for the warnings"
}

// addFindings adds every finding in full if ShowAll is set, and otherwise a section with the
// problems.
func (p *ProblemList) addFindings(problems []*analyze.Problem, suppressed []*lint.Finding) {
	if p.ShowAll {
		var findings []*lint.Finding
		for _, problem := range problems {
			findings = append(findings, problem.Findings()...)
		}
		p.page.addFullFindings(append(findings, suppressed...))
	} else if len(problems)+len(suppressed) > 0 {
		p.addSection("Findings")
		p.addProblems(problems, suppressed)
	}
}

func (p *page) addRuleCrashes(r *analyze.Result) {
	for _, o := range r.Outcomes {
		if o.State == analyze.Crashed {
			p.addParagraph(boldRedStyle.span("CRASHED["+o.Rule+"]"),
				": the rule crashed on this capture, so its findings may be incomplete: ", o.Crash)
			p.addLine("This is a bug in restate-lint: please report it.").noWrap = true
		}
	}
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
		p.addSection("Not checked", ", because this input is missing")
	}
	for _, absent := range list {
		p.addField(width, absent.document, strings.Join(absent.rules, ", "))
	}
}

// addFindingCounts adds the summary line with the number of problems. It adds nothing where the
// line would only repeat the all-clear on a capture without liveness data, or suggest one for
// nodesets that were not checked.
func (p *page) addFindingCounts(r *diagnosis.Result) {
	var tally Tally
	tally.Add(&r.Result)
	switch found := tally.formatFindings(lint.Note); {
	case p.ShowAll:
		p.addLine(tally.formatFindings(p.MinSeverity), " · ", joinWithDots(tally.formatGrouping(), tally.formatOutcomes()))
	case tally.Error+tally.Warning+tally.Note > 0:
		p.addLine(found, " · details: ", codeStyle.span("--all"), ", ", codeStyle.span("restate-lint explain RULE"))
	case len(r.Findings) > 0 || r.Verdict.Label != diagnosis.NotCheckedLabel && (r.Verdict.Severity > 0 || !lacksLiveState(r)):
		p.addLine(found)
	}
}

// addUnreadableSummary lists the documents that could not be read: each damaged file with its
// first error, and the others grouped by reason where a request failed.
func (p *page) addUnreadableSummary(r *diagnosis.Result) {
	var unread, skipped, damagedSources, damaged []string
	incompleteByReason := make(map[string][]string)
	// document kinds, keyed by the reason for their gap
	cacheNotice, kindsByReason := cachedMetadataNotice(r), make(map[string][]string)
	for _, gap := range r.Gaps {
		reason := gap.Reason
		if !strings.HasPrefix(reason, "restatectl") {
			reason = wording.Capitalize(reason)
		}
		switch {
		case gap.IsUnreadable() && !slices.Contains(damagedSources, formatGapSource(gap)):
			damagedSources, damaged = append(damagedSources, formatGapSource(gap)), append(damaged, formatGapSource(gap)+": "+gap.Reason)
		case gap.Cause == documents.Skipped:
			skipped = append(skipped, formatGapSource(gap)+": "+gap.Reason)
		case gap.IsUnreadable() || !isUnreadable(gap) || cacheNotice != "" && documents.Kind(gap.Kind).IsStored():
		case isPartialResponse(&r.Result, gap) && explainsPartialResponses(r.Health):
		case isPartialResponse(&r.Result, gap):
			incompleteByReason[reason] = append(incompleteByReason[reason], gap.Kind)
		case gap.Kind == "status":
			kindsByReason[reason] = nil
		case gap.Cause == documents.StoreUnresponsive, gap.Cause == documents.FailedRequest && documents.KindOf(gap.Kind) == "":
			reason += ". These documents could not be read: "
			kindsByReason[reason] = append(kindsByReason[reason], gap.Kind)
		default:
			unread = append(unread, formatGapSource(gap))
		}
	}
	for _, description := range p.truncateList(damaged, maxDocumentsShown) {
		p.addLine("Could not be read: ", description)
	}
	for _, reason := range p.truncateList(slices.Sorted(maps.Keys(incompleteByReason)), maxDocumentsShown) {
		if tables := incompleteByReason[reason]; len(tables) > 0 {
			reason = strings.TrimSuffix(reason, ".") + ", so " + wording.CountWithVerb(len(tables), "captured table", "is", "are") +
				" incomplete (" + strings.Join(p.truncateList(tables, maxDocumentsShown), ", ") + ")."
		}
		p.addLine(reason)
	}
	if len(unread) > 0 {
		p.addLine("Could not be read: ", strings.Join(p.truncateList(unread, maxDocumentsShown), ", "))
	}
	for _, reason := range p.truncateList(slices.Sorted(maps.Keys(kindsByReason)), maxDocumentsShown) {
		p.addLine(reason, strings.Join(p.truncateList(kindsByReason[reason], maxDocumentsShown), ", "))
	}
	for _, line := range p.truncateList(skipped, maxDocumentsShown) {
		p.addLine("Not read: ", line)
	}
	if cacheNotice != "" {
		p.addLine(cacheNotice)
	}
}

// explainsPartialResponses reports whether the verdict already names the nodes that did not respond
// to a query, or what is unknown without their rows.
func explainsPartialResponses(c *health.Status) bool {
	return len(c.Unresponsive)+len(c.LostEvidence) > 0
}

// lacksLiveState reports whether the capture has metadata, but no liveness data.
func lacksLiveState(r *diagnosis.Result) bool {
	return r.Health.Basis == health.MetadataOnly && !r.Health.Has(health.OnlyDataDirs)
}

// addUndecidedSummary names the missing evidence that could change the verdict or the remediation,
// and how to capture it. With ShowAllMissingDocuments it names all missing evidence.
func (p *page) addUndecidedSummary(r *diagnosis.Result) {
	if r.IsPartialExport() && !p.ShowAllMissingDocuments {
		return // addMissingMetadata names what matters most
	}
	var missing, flags []string
	for _, absent := range missingDocuments(&r.Result) {
		if kind := documents.Kind(absent.document); p.ShowAllMissingDocuments || couldChangeVerdict(r, kind) {
			missing, flags = append(missing, cmp.Or(optionalDocumentNames[kind], absent.document)), append(flags, captureFlags[kind])
		}
	}
	slices.Sort(flags)
	capture := message.Verbatim("restate-lint capture" + strings.Join(slices.Compact(flags), "") + " | sh")
	command := codeStyle.span(capture.RedirectTo(r.CaptureFile()).String())
	if unknown := r.Health.SnapshotCoverage.Unknown; statusRank(r.Health) == 0 && len(unknown) > 0 {
		p.addLine("Not checked: whether a usable snapshot exists for "+wording.NounWithIDs("partition", unknown)+". To create new snapshots, run: ",
			codeStyle.span("restatectl snapshots create"+message.RangeArgs(" ", unknown))).noWrap = p.Width == 0
	}
	switch {
	case len(missing) > 0:
		p.addLine("Not checked: rules that need ", strings.Join(p.truncateList(missing, maxDocumentsShown), ", "), ".")
		p.addLine("To capture the missing input, run: ", command).noWrap = p.Width == 0
	case lacksLiveState(r) && len(r.Documents) > 0:
		p.addLine("Checked the metadata only. For live state, run: ", command).noWrap = p.Width == 0
	}
}

// couldChangeVerdict reports whether a missing document is worth capturing: it could reveal a
// problem with the nodesets, or the cause of a failure that the report cannot explain otherwise.
func couldChangeVerdict(r *diagnosis.Result, kind documents.Kind) bool {
	c := r.Health
	switch {
	case slices.ContainsFunc(r.Gaps, func(gap analyze.Gap) bool { return gap.Kind == string(kind) && gap.Source != "" }),
		slices.ContainsFunc(r.Documents, func(d analyze.Document) bool { return d.Kind == string(kind) }):
		return false // it was requested, and the report already shows what is wrong with it
	case kind == documents.NodesConfig, kind == documents.BifrostConfig:
		return cachedMetadataNotice(r) == ""
	case c.Basis != health.Observed:
		return false
	case kind == documents.SnapshotRepository:
		return statusRank(c) > 0 && len(c.SnapshotCoverage.Unknown) > 0 && len(c.Logs.Unavailable) == 0
	case kind == documents.ServerConfigs:
		return c.Has(health.FaultCrashLoop)
	}
	return c.Service == health.ServiceUnknown && captureFlags[kind] == ""
}

// cachedMetadataNotice returns a notice that the report rests on the nodes' cached metadata instead
// of the metadata store, or "" if it does not.
func cachedMetadataNotice(r *diagnosis.Result) string {
	stored := slices.ContainsFunc(r.Documents, func(d analyze.Document) bool { return d.Kind == string(documents.NodesConfig) })
	if stored || r.Health.Basis != health.Observed {
		return ""
	}
	missing := "was not captured"
	if r.Health.HasStoreDefect(integrity.StoreLostEncoding) {
		missing = "could not be read"
	} else if r.Health.Metadata.State == health.Unavailable {
		missing = "did not respond"
	}
	return "The metadata store " + missing + ". This report uses the nodes' cached metadata."
}
