package diagnosis

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/integrity"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/page"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/report"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// AddResult adds the report on one capture: the verdict, the findings, the remediation plan, and
// what could not be checked. An urgent plan precedes the findings.
func AddResult(p *page.Page, r *Result) {
	p.AddLine(CaptureSummary(r.ClusterName, r)).NoWrap = p.Width == 0
	report.AddNewerRelease(p, &r.Inventory)
	report.AddInputs(p, r.Coverage.Inputs)
	problems, suppressed := report.VisibleProblems(p.Options, &r.Result), report.VisibleSuppressed(p.Options, r.Findings)
	var postponed []*analyze.Problem
	if r.Health.Service == health.Outage && !p.ShowAll {
		postponed = lists.Filter(problems, r.canWait)
		problems = slices.DeleteFunc(problems, r.canWait)
	}
	hasFindings, needsAttention := len(problems)+len(suppressed) > 0, StatusRank(r.Health)+len(r.Steps) > 0
	if needsAttention || hasFindings || p.ShowAll || len(r.Health.CriticalNodes()) > 0 && r.Inventory.Nodes > 1 {
		report.AddLegend(p, r.NodeNames, report.InvolvedNodes(&r.Result))
	}
	if needsAttention || hasFindings {
		p.AddBlankLine()
	}
	AddVerdict(p, r)
	list := &report.ProblemList{Page: p, HasPlan: len(r.Steps) > 0}
	if IsUrgent(r) {
		AddPlan(p, r)
		list.AddFindings(problems, suppressed)
	} else {
		list.AddFindings(problems, suppressed)
		AddPlan(p, r)
	}
	if len(postponed) > 0 {
		p.AddIndented(2, "Not shown: ", wording.Count(len(postponed), "warning"), " that can wait until the outage is over.")
	}
	report.AddRuleCrashes(p, &r.Result)
	if p.ShowAll {
		report.AddGaps(p, r.Gaps)
		report.AddUndecidedRules(p, &r.Result)
	}
	noNodeResponded := r.Health.Service == health.Outage && r.Inventory.Nodes <= 0
	if (len(r.Documents) == 0 || noNodeResponded) && r.Health.Basis != health.ConfigFilesOnly && !hasFindings {
		if r.IsPartialExport() && !p.ShowAll {
			addUnreadableSummary(p, r)
		}
		addOutcome(p, r)
		return // there was nothing to check, so a count of findings would mislead
	}
	if hasFindings || p.ShowAll || needsAttention {
		p.AddBlankLine()
	}
	addFindingCounts(p, r)
	if !p.ShowAll {
		addUnreadableSummary(p, r)
		addUndecidedSummary(p, r)
	}
	addOutcome(p, r)
}

// canWait reports whether a problem is advice that is never urgent, which distracts from an outage.
func (r *Result) canWait(problem *analyze.Problem) bool {
	return problem.Severity == lint.Warning && r.UrgencyOf(problem.Causes[0]).Priority < 0
}

// IsUrgent reports whether the plan of r comes before anything else: there is an outage, or a
// restart would cause harm until its first step is done.
func IsUrgent(r *Result) bool {
	return len(r.Steps) > 0 && (r.Health.Service == health.Outage || r.Steps[0].Risk == actions.RiskRestart)
}

// AddPlan adds the numbered steps of r.
func AddPlan(p *page.Page, r *Result) {
	p.AddStepsSection("Remediation", r.Steps)
	p.AddStepsSection(LaterTitle(r), r.LaterSteps)
}

// LaterTitle returns the title of the steps that only warnings need.
func LaterTitle(r *Result) string {
	if len(r.Steps) == 0 {
		return "Remediation"
	}
	return "Later, for the warnings"
}

// maxDocumentsShown limits the lists of missing and unreadable documents.
const maxDocumentsShown = 6

// addFindingCounts adds the summary line with the number of problems. It adds nothing where the
// line would only repeat the all-clear on a capture without liveness data, or suggest one for
// nodesets that were not checked.
func addFindingCounts(p *page.Page, r *Result) {
	var tally report.Tally
	tally.Add(&r.Result)
	switch found := tally.FormatFindings(lint.Note); {
	case p.ShowAll:
		p.AddLine(tally.FormatFindings(p.MinSeverity), " · ", wording.JoinWithDots(tally.FormatGrouping(), tally.FormatRuleStates()))
	case tally.Error+tally.Warning+tally.Note > 0:
		p.AddLine(found, " · details: ", page.Code.Span("--all"), ", ", page.Code.Span("restate-lint explain RULE"))
	case len(r.Findings) > 0, !r.Verdict.isNotChecked && (r.Verdict.Severity > 0 || !lacksLiveState(r)):
		p.AddLine(found)
	}
}

// addUnreadableSummary lists the documents that could not be read: each damaged file with its
// first error, and the others grouped by reason where a request failed.
func addUnreadableSummary(p *page.Page, r *Result) {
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
		case gap.IsUnreadable() && !slices.Contains(damagedSources, report.FormatGapSource(gap)):
			damagedSources, damaged = append(damagedSources, report.FormatGapSource(gap)), append(damaged, report.FormatGapSource(gap)+": "+gap.Reason)
		case gap.Cause == documents.Skipped:
			skipped = append(skipped, report.FormatGapSource(gap)+": "+gap.Reason)
		case gap.IsUnreadable() || !report.IsUnreadable(gap) || cacheNotice != "" && documents.Kind(gap.Kind).IsStored():
		case isPartialResponse(&r.Result, gap) && explainsPartialResponses(r.Health):
		case isPartialResponse(&r.Result, gap):
			incompleteByReason[reason] = append(incompleteByReason[reason], gap.Kind)
		case gap.Kind == "status":
			kindsByReason[reason] = nil
		case gap.Cause == documents.StoreUnresponsive, gap.Cause == documents.FailedRequest && documents.KindOf(gap.Kind) == "":
			reason += ". These documents could not be read: "
			kindsByReason[reason] = append(kindsByReason[reason], gap.Kind)
		default:
			unread = append(unread, report.FormatGapSource(gap))
		}
	}
	for _, description := range p.TruncateList(damaged, maxDocumentsShown) {
		p.AddLine("Could not be read: ", description)
	}
	for _, reason := range p.TruncateList(slices.Sorted(maps.Keys(incompleteByReason)), maxDocumentsShown) {
		if tables := incompleteByReason[reason]; len(tables) > 0 {
			reason = strings.TrimSuffix(reason, ".") + ", so " + wording.CountWithVerb(len(tables), "captured table", "is", "are") +
				" incomplete (" + strings.Join(p.TruncateList(tables, maxDocumentsShown), ", ") + ")."
		}
		p.AddLine(reason)
	}
	if len(unread) > 0 {
		p.AddLine("Could not be read: ", strings.Join(p.TruncateList(unread, maxDocumentsShown), ", "))
	}
	for _, reason := range p.TruncateList(slices.Sorted(maps.Keys(kindsByReason)), maxDocumentsShown) {
		p.AddLine(reason, strings.Join(p.TruncateList(kindsByReason[reason], maxDocumentsShown), ", "))
	}
	for _, line := range p.TruncateList(skipped, maxDocumentsShown) {
		p.AddLine("Not read: ", line)
	}
	if cacheNotice != "" {
		p.AddLine(cacheNotice)
	}
}

// explainsPartialResponses reports whether the verdict already names the nodes that did not respond
// to a query, or what is unknown without their rows.
func explainsPartialResponses(c *health.Status) bool {
	return len(c.Unresponsive)+len(c.LostEvidence) > 0
}

// lacksLiveState reports whether the capture has metadata, but no liveness data.
func lacksLiveState(r *Result) bool {
	return r.Health.Basis == health.MetadataOnly && !r.Health.Has(health.OnlyDataDirs)
}

// addUndecidedSummary names the missing evidence that could change the verdict or the remediation,
// and how to capture it. With ShowAllMissingDocuments it names all missing evidence.
func addUndecidedSummary(p *page.Page, r *Result) {
	if r.IsPartialExport() && !p.ShowAllMissingDocuments {
		return // report.AddMissingMetadata names what matters most
	}
	// For a cluster, the verdict has said what is unknown.
	if p.ShowAllMissingDocuments || r.Health.Basis == health.ConfigFilesOnly {
		report.AddUndecidedReasons(p, &r.Result)
	}
	var missing, flags []string
	for _, absent := range report.MissingDocuments(&r.Result) {
		if kind := documents.Kind(absent.Document); p.ShowAllMissingDocuments || couldChangeVerdict(r, kind) {
			missing, flags = append(missing, cmp.Or(optionalDocumentNames[kind], absent.Document)), append(flags, captureFlags[kind])
		}
	}
	slices.Sort(flags)
	capture := message.Verbatim("restate-lint capture" + strings.Join(slices.Compact(flags), "") + " | sh")
	command := page.Code.Span(capture.RedirectTo(r.CaptureFile()).String())
	if unknown := r.Health.SnapshotCoverage.Unknown; StatusRank(r.Health) == 0 && len(unknown) > 0 {
		p.AddLine("Not checked: whether a usable snapshot exists for "+wording.NounWithIDs("partition", unknown)+". To create new snapshots, run: ",
			page.Code.Span("restatectl snapshots create"+message.RangeArgs(" ", unknown))).NoWrap = p.Width == 0
	}
	switch {
	case len(missing) > 0:
		if !r.Verdict.namesMissingInput {
			names := strings.Join(p.TruncateList(missing, maxDocumentsShown), ", ")
			p.AddLine("Not checked: rules that need ", names, ".")
		}
		p.AddLine("To capture the missing input, run: ", command).NoWrap = p.Width == 0
	case health.HasUnparsedTopology(r.Capture): // live state would not help
	case lacksLiveState(r) && len(r.Documents) > 0:
		p.AddLine("Checked the metadata only. For live state, run: ", command).NoWrap = p.Width == 0
	}
}

// couldChangeVerdict reports whether a missing document is worth capturing: it could reveal a
// problem with the nodesets, or the cause of a failure that the report cannot explain otherwise.
func couldChangeVerdict(r *Result, kind documents.Kind) bool {
	c := r.Health
	switch {
	case slices.ContainsFunc(r.Gaps, func(gap analyze.ListedGap) bool { return gap.Kind == string(kind) && gap.Source != "" }),
		slices.ContainsFunc(r.Documents, func(d analyze.ListedDocument) bool { return d.Kind == string(kind) }):
		return false // it was requested, and the report already shows what is wrong with it
	case kind == documents.NodesConfig, kind == documents.BifrostConfig:
		return cachedMetadataNotice(r) == ""
	case c.Basis != health.Observed:
		return false
	case (kind == documents.LiveConfig || kind == documents.LiveLoglets) && !r.Inventory.Release.MayHave(cluster.NodeTables):
		return false // no capture of this release has the table
	case kind == documents.SnapshotRepository:
		return StatusRank(c) > 0 && len(c.SnapshotCoverage.Unknown) > 0 && len(c.Logs.Unavailable) == 0
	case kind == documents.ServerConfigs:
		return c.Has(health.FaultCrashLoop)
	}
	return c.Service == health.ServiceUnknown && captureFlags[kind] == ""
}

// cachedMetadataNotice returns a notice that the report rests on the nodes' cached metadata instead
// of the metadata store, or "" if it does not.
func cachedMetadataNotice(r *Result) string {
	stored := slices.ContainsFunc(r.Documents, func(d analyze.ListedDocument) bool { return d.Kind == string(documents.NodesConfig) })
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

// UndecidedBlocks returns the blocks that list all undecided rules, and the command that captures
// the documents that they need.
func UndecidedBlocks(r *Result) []*page.Block {
	p := &page.Page{Options: page.Options{ShowAll: true}}
	report.AddUndecidedRules(p, &r.Result)
	var flags []string
	for _, absent := range report.MissingDocuments(&r.Result) {
		flags = append(flags, captureFlags[documents.Kind(absent.Document)])
	}
	if len(flags) > 0 {
		slices.Sort(flags)
		command := "restate-lint capture" + strings.Join(slices.Compact(flags), "") + " | sh > " + r.CaptureFile()
		p.AddBlock(page.Block{
			Kind: page.StepsBlock,
			Steps: []actions.Step{{
				Do:      message.New("Capture the cluster again to include the missing input."),
				Command: message.Verbatim(command),
			}},
		})
	}
	return p.Blocks
}

// CaveatBlocks returns the blocks that limit the verdict: crashed rules, unreadable documents, and
// missing evidence that could change the verdict.
func CaveatBlocks(r *Result) []*page.Block {
	p := &page.Page{Options: page.Options{ShowAll: true}}
	report.AddNewerRelease(p, &r.Inventory)
	addOutcome(p, r)
	report.AddRuleCrashes(p, &r.Result)
	addUnreadableSummary(p, r)
	addUndecidedSummary(p, r)
	report.AddGaps(p, slices.DeleteFunc(slices.Clone(r.Gaps), func(gap analyze.ListedGap) bool { return !report.IsUnreadable(gap) }))
	return p.Blocks
}

// CaptureSummary returns a line with the cluster's name, releases and size, and the time of the
// capture.
func CaptureSummary(name text.Untrusted, r *Result) string {
	if r.Health.Basis == health.ConfigFilesOnly {
		return wording.JoinWithDots(name.String(), r.Name.String())
	}
	var damaged []documents.Kind
	for _, gap := range r.Gaps {
		if gap.IsUnreadable() {
			damaged = append(damaged, documents.Kind(gap.Kind))
		}
	}
	text := report.FormatInventory(name, &r.Inventory, damaged...)
	if len(r.Documents) == 0 {
		text = "no metadata captured"
	}
	if slices.ContainsFunc(r.Gaps, func(gap analyze.ListedGap) bool { return gap.Kind == string(documents.SchemaRegistry) && gap.Null }) {
		text += ", no services" // a node that started on an empty volume has no schema registry
	}
	if !r.CapturedAt.IsZero() {
		text += " · captured " + wording.DateTime(r.CapturedAt)
	}
	return text
}

// isPartialResponse reports whether gap affects only some nodes of a live table, because another
// file has the rows of the nodes that responded.
func isPartialResponse(r *analyze.Result, gap analyze.ListedGap) bool {
	return documents.Kind(gap.Kind).IsLive() &&
		slices.ContainsFunc(r.Documents, func(d analyze.ListedDocument) bool { return d.Kind == gap.Kind && d.Source != gap.Source })
}

// optionalDocumentNames holds the names in prose of the documents that a capture includes only on
// request.
var optionalDocumentNames = map[documents.Kind]string{
	documents.SnapshotRepository: "the snapshot repository", documents.ServerConfigs: "restate.toml",
	documents.ClusterMarker: "the cluster markers", documents.LogStore: "the log stores",
}

// captureFlags maps each optional document to the flag of the capture command that includes it. All
// other documents are always captured.
var captureFlags = map[documents.Kind]string{
	documents.SnapshotRepository: " --snapshots BUCKET", documents.ServerConfigs: " --server-config FILE",
	documents.ClusterMarker: " --data-dir DIR", documents.LogStore: " --data-dir DIR",
}
