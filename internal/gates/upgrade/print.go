package upgrade

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/page"
	"restate-lint/analyze/report"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/documents"
)

// Printable formats an upgrade report. It prints the verdict, and what the operator must not do
// meanwhile. For a "go", the downtime and the steps of the change follow, and otherwise the reasons
// that prevent the change. Everything that matters for safety is printed even without
// Options.ShowAll. Positions have line numbers only if the caller has called Report.Locate.
func Printable(result *Report) page.Answer {
	return page.NewAnswer(result, addUpgrade).WithJSON(func() any { return upgradeJSON(result) })
}

func addUpgrade(p *page.Page, result *Report) {
	p.MinSeverity = lint.Warning // so that the counts of nodesets match those of the check command
	p.AddHeading(3, upgradeVerdict(result), describeProgress(result)).MarkHeadline(result.Verdict != VerdictGo)
	for _, item := range lists.Filter(result.Findings, qualifiesVerdict) {
		p.AddLine(page.Amber.Span(item.Title))
	}
	if result.request.isFromIgnored {
		p.AddLine(page.Code.Span("--from"), " is ignored: the capture shows Restate ", result.From.String(),
			wording.If(len(result.Running) > 1, " and newer"), ".")
	}
	omitted := addUpgradeDetails(p, result)
	diagnosis.AddFailedRequests(p, result.checked.Gaps, "")
	addCaptureFacts(p, result)
	if p.ShowAll {
		p.AddScriptSection("Script for the restarts, which waits until each node may stop (save it, and run it with sh)",
			result.RestartLoop)
	}
	if result.Alternative != nil {
		addAlternative(p, result.Alternative)
	}
	if !p.ShowAll && !result.mustOnlyWait() {
		p.AddLine(p.ReferToAll(page.Code.Span("--all"), "The full report below"), " adds ", wording.JoinAnd(append(omitted, "evidence")), ".")
	}
}

// addCaptureFacts adds the cluster's name, the time of the capture, the running releases and the
// names of the nodes. Unless ShowAll is set, it leaves out the facts that other lines already
// state, and the names of the nodes if the report is unlikely to mention a node.
func addCaptureFacts(p *page.Page, result *Report) {
	isNameMissing := result.Verdict == VerdictGo && result.isHalfUpgraded() // this headline omits the cluster name
	listsReleases := p.ShowAll || !result.runsOneRelease()
	if isNameMissing || listsReleases || !result.CapturedAt.IsZero() {
		header := diagnosis.FormatGateHeader(result.ClusterName, &result.checked.Inventory, result.CapturedAt)
		p.AddLine(header).NoWrap = p.Width == 0
	}
	if listsReleases {
		p.AddField(8, "running", wording.Join(result.Running, "; "))
	}
	addUpgradeProgress(p, result)
	mayNameNode := func(f Finding) bool { return f.Gate == "" || f.Gate == unneededNodesID || f.Gate == onlyCopiesID }
	if p.ShowAll || !result.isUnblocked() || len(result.Running) > 1 ||
		slices.ContainsFunc(result.Findings, mayNameNode) {
		report.AddLegend(p, result.NodeNames, nil)
	}
}

// runsOneRelease reports whether all nodes are known to run exactly r.From.
func (r *Report) runsOneRelease() bool {
	return len(r.Running) == 1 && !r.Running[0].Release.Exact().IsZero()
}

// lacksLiveState reports whether the capture lacks live state, as an export does.
func (r *Report) lacksLiveState() bool { return r.checked.Health.MissingLiveState() != "" }

// addAlternative adds the verdict for the opposite direction, which is a rollback if an upgrade was
// requested, and vice versa. It adds the details of that report only with ShowAll.
func addAlternative(p *page.Page, other *Report) {
	p.IsHypothetical = true
	if p.ShowAll {
		p.AddSection("Alternative: ", upgradeVerdict(other), describeProgress(other))
		addUpgradeProgress(p, other)
		details := *other
		if !other.isUnblocked() { // the main report has printed the precautions that apply now
			details.Precautions = nil
		}
		addUpgradeDetails(p, &details)
		return
	}
	change := "The upgrade to " + other.To.String()
	if other.To.IsZero() {
		change = "A rollback to " + other.RollbackTo.String()
	}
	answer := " is blocked. See why with "
	switch {
	case other.Verdict == VerdictGo:
		answer = " is still possible" + describeScope(other) + ". Read its steps first, with "
	case other.lacksOnlyLiveState():
		answer = " has no blocker in the metadata. Read its warnings first, with "
	case other.Verdict == VerdictUnknown:
		answer = " is not known to be safe. See why with "
	case other.mustOnlyWait():
		answer = " has to wait. See why with "
	}
	p.AddLine(change, answer, p.ReferToAll(page.Code.Span("--all"), "the full report below"), ".")
}

// isHalfUpgraded reports whether an upgrade is under way: some nodes run exactly the target
// release, and all the others, of which there is at least one, still have to restart.
func (r *Report) isHalfUpgraded() bool {
	runsTarget := func(n Node) bool { return n.Release.Compare(r.To) == 0 }
	return !r.To.IsZero() && len(r.Done) > 0 && len(r.Remaining) > 0 && lists.All(r.Done, runsTarget)
}

// describeProgress returns the sentences that follow the verdict while a change is under way, with
// a leading space. They say how many nodes are done. They do not say which node is next if a
// blocker needs more than waiting. The result is "" if there is no progress to report.
func describeProgress(result *Report) string {
	done := len(result.Done)
	share := fmt.Sprintf(" %d of %d nodes", done, done+len(result.Remaining))
	switch {
	case done == 0 || len(result.Remaining) == 0:
		return ""
	case result.isHalfUpgraded():
		return share + wording.Plural(done, " runs ", " run ") + result.To.String() + "." +
			wording.If(result.mustOnlyWait(), " After the wait, "+result.nextNode()+" is next.")
	case result.To.IsZero() && result.Verdict == VerdictGo:
		return share + wording.Plural(done, " needs", " need") + " no restart. " +
			result.nextNode() + " is next, with the steps below."
	}
	return ""
}

// nextNode returns the id and the name of the node that restarts next. The operator needs the name,
// because the number in a node's id can differ from the number of its pod.
func (r *Report) nextNode() string {
	return message.NewNamer(r.checked.Snapshot).List(r.Remaining[0].ID)
}

// describeScope returns a clause that qualifies a "go" if evidence is missing, such as ", by the
// metadata alone". It returns "" if no qualification is needed.
func describeScope(result *Report) string {
	if result.lacksLiveState() {
		return ", by the metadata alone"
	}
	isAboutChange := func(f Finding) bool { return f.Class == Undecided && f.Gate != undecidedRulesID }
	return wording.If(slices.ContainsFunc(result.Findings, isAboutChange), ", as far as the capture shows")
}

// qualifiesVerdict reports whether f is printed directly below the verdict, instead of with the
// other findings of its class.
func qualifiesVerdict(f Finding) bool { return f.Gate == unwritableLogsID }

// addUpgradeProgress lists the nodes that are done, and the remaining nodes in the order of their
// restarts. It does so only with ShowAll, because the list repeats the headline and the steps.
func addUpgradeProgress(p *page.Page, result *Report) {
	if len(result.Remaining) == 0 || !p.ShowAll {
		return
	}
	if len(result.Done) > 0 {
		p.AddField(8, "done", wording.JoinAnd(result.Done))
	}
	if result.Verdict != VerdictGo {
		p.AddField(8, "pending", wording.JoinAnd(result.Remaining))
		return
	}
	next, later := result.Remaining[0], result.Remaining[1:]
	p.AddField(8, "next", next.String()+wording.If(len(later) > 0, ", then "+wording.JoinAnd(later)))
}

// upgradeVerdict returns the answer, and the question as a sentence.
func upgradeVerdict(result *Report) page.RichText {
	subject := "the cluster"
	if result.ClusterName != "" {
		subject = "cluster " + result.ClusterName.String()
	}
	changesRelease := result.runsOneRelease() && result.From != cmp.Or(result.To, result.RollbackTo)
	from := wording.If(result.Verdict == VerdictGo && changesRelease, " from "+result.From.String())
	change := "be upgraded" + from + " to " + result.To.String()
	switch {
	case result.To.IsZero():
		change = "be rolled back" + from + " to " + result.RollbackTo.String()
	case !result.RollbackTo.IsZero():
		change += " with a possible rollback to " + result.RollbackTo.String()
	}
	hasOneTarget := result.To.IsZero() || result.RollbackTo.IsZero()
	newer := lists.Filter(result.Done, func(n Node) bool { return !result.To.IsZero() && n.Release.Compare(result.To) > 0 })
	forbidsNewer := wording.If(len(newer) > 0, " Do not install that release on "+wording.JoinAnd(newer)+".")
	switch {
	case result.isComplete() && result.Verdict == VerdictGo:
		return page.Join(page.Green.Span("DONE"), ": ", describeCompletion(result, subject),
			wording.If(result.hasMigrated(), ", and all partitions have migrated"), ".")
	case result.mustOnlyWait():
		return page.Join(page.Amber.Span("WAIT"), ": ", result.Findings[0].briefTitle,
			" Do not restart any ", wording.If(result.Findings[0].advisesRestart, "other "), "node yet.",
			wording.If(result.isComplete(), " "+wording.Capitalize(describeCompletion(result, subject))+"."))
	case result.isComplete() && result.Verdict == VerdictNoGo && hasOneTarget:
		return page.Join(page.Red.Span("NO-GO"), ": ", describeCompletion(result, subject), ", but a blocker remains.")
	case result.Verdict == VerdictNoGo:
		return page.Join(page.Red.Span("NO-GO"), ": ", subject, " cannot ", change, ".")
	case result.lacksOnlyLiveState():
		return page.Join(page.Amber.Span("UNKNOWN"), ": nothing in the metadata blocks ", describeChange(result), ".",
			wording.If(result.needsSetting, " It needs the setting below."), forbidsNewer)
	case result.Verdict == VerdictUnknown:
		return page.Join(page.Amber.Span("UNKNOWN"), ": it is not known whether ", subject, " can ", change, ".",
			wording.If(result.isGoWithheld, forbidsNewer))
	}
	scope := describeScope(result) + wording.If(result.needsSetting, ", but only with the setting below")
	if result.isHalfUpgraded() {
		rollback := wording.If(!hasOneTarget, " A rollback to "+result.RollbackTo.String()+" remains possible.")
		return page.Join(page.Green.Span("GO"), ": continue with ", result.nextNode(), scope, ".", rollback)
	}
	if forbidsNewer != "" {
		return page.Join(page.Green.Span("GO"), ": only ", wording.JoinAnd(result.Remaining), " of ", subject, " can ",
			change, scope, ".", forbidsNewer)
	}
	return page.Join(page.Green.Span("GO"), ": ", subject, " can ", change, scope, ".")
}

// describeChange returns a noun phrase such as "the upgrade to 1.8.1".
func describeChange(result *Report) string {
	return wording.JoinNonEmpty(" or ",
		wording.If(!result.To.IsZero(), "the upgrade to "+result.To.String()),
		wording.If(!result.RollbackTo.IsZero(), "a rollback to "+result.RollbackTo.String()))
}

// describeCompletion returns a clause such as "all nodes of cluster prod already run 1.8.1".
// subject is the phrase for the cluster.
func describeCompletion(result *Report, subject string) string {
	target := cmp.Or(result.To, result.RollbackTo)
	nodes := "all nodes"
	if slices.ContainsFunc(result.Findings, func(f Finding) bool { return f.Gate == unneededNodesID }) {
		nodes = "all needed nodes"
	}
	clause := nodes + " of " + subject + " already run " + target.String()
	switch {
	case lists.All(result.Done, func(n Node) bool { return n.Release.Compare(target) == 0 }):
		return clause
	case result.To.IsZero():
		return clause + " or older"
	}
	return clause + " or newer"
}

// addUpgradeDetails adds the body of the report, which follows the verdict. It does not add
// result.Alternative. It returns a noun phrase, such as "a restart script", for each part that it
// left out because ShowAll is not set.
func addUpgradeDetails(p *page.Page, result *Report) (omitted []string) {
	if result.isUnblocked() {
		omitted = addProcedure(p, result)
	} else {
		omitted = addObstacles(p, result)
	}
	if result.Verdict != VerdictNoGo || p.ShowAll {
		// Save a line in the short report on a metadata export, which has to fit on one screen.
		if result.preparations == nil || p.ShowAll {
			p.AddBlankLine()
		}
		addUncheckedHazards(p, result)
	}
	return omitted
}

// headLabelWidth is the width of the labels below the verdict, in columns.
const headLabelWidth = len("Meanwhile:")

// addHead adds a labelled paragraph below the verdict. parts are those of page.Join.
func addHead(p *page.Page, label string, parts ...any) *page.Block {
	block := p.AddLabelled(0, page.Bold.Span(label), parts...)
	block.LabelWidth = headLabelWidth
	return block
}

// addMeanwhile adds the paragraph "Meanwhile:", with what the check command forbids, and the
// precautions for the change.
func addMeanwhile(p *page.Page, result *Report) {
	if result.Precautions == nil {
		report.AddMeanwhile(p, result.forbidden)
		return
	}
	report.AddMeanwhile(p, wording.JoinNonEmpty(" ", result.forbidden, "Until "+result.Precautions.Until+":"))
	for _, rule := range result.Precautions.Rules {
		p.AddIndented(headLabelWidth+1, page.Red.Spans(rule))
	}
}

// isSentence reports whether the step can be printed as part of a paragraph, because it has no
// command, branch, preconditions or list of substeps.
func isSentence(step actions.Step) bool {
	return step.Command == nil && step.Branch == "" && len(step.Preconditions) == 0 && len(step.Round.Items) == 0
}

// formatParagraph returns steps with their warnings as one paragraph.
func formatParagraph(steps []actions.Step) string {
	return strings.Join(actions.FormatSteps(steps, ""), " ")
}

// itemIndent is the indentation of findings, in columns.
const itemIndent = 2

// addWarnings adds the given warnings. Below each, it prints the warning's unnumbered steps, which
// the plan does not contain. Warnings about a changed behavior of the new release get a section of
// their own, because they are not faults of the cluster.
func addWarnings(p *page.Page, dir string, all []Finding) {
	addSection := func(title string, word page.Span, items []Finding) {
		if len(items) > 0 {
			p.AddSection(title)
		}
		for _, item := range items {
			item.Steps = lists.Filter(item.Steps, func(step actions.Step) bool { return step.Number == 0 })
			addUpgradeItem(p, dir, word, item)
		}
	}
	changes, others := lists.Split(all, isChangeInBehavior)
	addSection("Warnings", page.Amber.Span("warning"), others)
	addSection("Changes in behavior", page.Plain.Span("-"), changes)
}

func isChangeInBehavior(f Finding) bool {
	isOwnHazard := func(h hazard) bool { return h.id == f.Gate && !h.isPrecaution }
	return f.Rule == upgradeCaveatID && (f.Gate == defaultSnapshotsID || slices.ContainsFunc(upgradeHazards, isOwnHazard))
}

// addRollback adds the line that says which rollback remains possible after an upgrade. The line
// lists all settings that the rollback needs only if the operator has asked about a rollback, or
// with ShowAll. The command that checks the rollback follows only once a node is upgraded, or with
// ShowAll.
func addRollback(p *page.Page, result *Report) {
	outlook := result.briefOutlook
	if p.ShowAll || !result.RollbackTo.IsZero() {
		outlook = result.RollbackOutlook
	}
	if outlook == "" {
		return
	}
	outlook = wording.Capitalize(strings.TrimSuffix(outlook, ".")) + "."
	if !p.ShowAll && len(result.Done) == 0 {
		addHead(p, "Rollback:", outlook, " Before a rollback, ask with ", page.Code.Span("--rollback-to"), ".")
		return
	}
	addHead(p, "Rollback:", outlook, " Before a rollback, run ", result.checked.CapturePlace(), ":")
	p.AddIndented(itemIndent, page.Code.Span(result.onNewCapture(result.rollbackQuestion))).NoWrap = true
}

// uncheckedSubjects maps the Gate of an undecided finding to a noun phrase, with which the default
// text report mentions the finding instead of printing it. Undecided hazards that are not in this
// map are printed in full, because they can mean that the target release does not run on the data,
// or that a node does not start.
var uncheckedSubjects = map[string]string{
	healthID:             "whether all nodes are up",
	"cluster-features":   "the features in use",
	"partition-features": "the features in use",
	"options":            "the options of the nodes",
	defaultSnapshotsID:   "the options of the nodes",
	"old-protocols":      "old SDKs",
	"known-faults":       "some known faults",
}

// addUncheckedHazards adds the paragraph "Not checked:", which describes the undecided findings.
// One sentence sums up the findings that have a short description, and a list of the other findings
// follows. The default report of a "go" on a metadata export omits that sentence, because its first
// lines say the same.
func addUncheckedHazards(p *page.Page, result *Report) {
	isBrief := result.isUnblocked() && !p.ShowAll
	var subjects []string
	var listed []Finding
	for _, item := range slices.DeleteFunc(result.ofClass(Undecided), qualifiesVerdict) {
		subject := wording.If(!p.ShowAll, uncheckedSubjects[item.Gate])
		if item.Gate == undecidedRulesID {
			input, hint := describeInput(item.missingKind)
			subject = input + wording.If(!isBrief, wording.Parenthesize(hint))
		}
		if subject == "" || p.ShowAll {
			listed = append(listed, item)
		}
		if subject != "" && !slices.Contains(subjects, subject) {
			subjects = append(subjects, subject)
		}
	}
	switch label := page.Bold.Span("Not checked:"); {
	case len(subjects) > 0 && (!isBrief || !result.lacksLiveState()):
		p.AddLine(label, " ", wording.JoinAnd(subjects), ".", wording.If(len(listed) > 0, " Also:"))
	case len(listed) > 0:
		p.AddLine(label)
	}
	for _, item := range listed {
		p.AddBullet(itemIndent, item.Title)
		p.AddLabelled(itemIndent+2, "missing:", item.Missing)
	}
}

// describeInput returns a noun phrase for what documents of the given kind contain, such as "the
// snapshot repository". hint says how to capture such documents, and may be empty.
func describeInput(kind documents.Kind) (input, hint string) {
	switch {
	case kind == documents.ClusterMarker:
		return "the data directories", "capture with --data-dir"
	case kind == documents.SnapshotRepository:
		return "the snapshot repository", "capture with --snapshots"
	case kind == documents.ServerConfigs:
		return "the configuration files", "capture with --server-config"
	case kind.IsLive():
		return "some live state", "take a full capture"
	}
	return "some metadata", ""
}

// addUpgradeItem prints one finding, preceded by the given word, which names its class. For a
// warning, it prints the full evidence and the source only with ShowAll.
func addUpgradeItem(p *page.Page, dir string, word page.Span, item Finding) {
	width := len(word.Text) + 1
	indent := itemIndent + width + 1
	if item.Gate == "" {
		p.AddItem(itemIndent, width, word, cmp.Or(item.briefTitle, item.Title), report.RuleTag(&item.Finding))
	} else {
		p.AddItem(itemIndent, width, word, cmp.Or(item.briefTitle, item.Title), " ", wording.If(p.ShowAll, item.Why))
	}
	if item.caveats != "" {
		p.AddIndented(indent, item.caveats)
	}
	if item.isWeakness() && !showsDetails(p, &item) {
		return // its repair is no part of the change
	}
	list := report.ProblemList{Page: p, CaptureDir: dir}
	// For a hazard, print the evidence even if a list of nodesets follows. For a rule's finding, that
	// list replaces the evidence.
	if item.Gate != "" {
		addItemEvidence(p, dir, indent, &item)
	}
	if !list.AddNodesetsOf(indent, item.problems) && item.Gate == "" {
		addItemEvidence(p, dir, indent, &item)
	}
	if len(item.Steps) > 0 {
		later := p.AddBlock(page.Block{Kind: page.PlanBlock, Indent: indent, Plan: page.NewPlan(item.Steps, nil)})
		later.IsHypothetical = true // the report's plan comes first, and lacks these steps
	}
	if item.Gate != "" && p.ShowAll {
		p.AddIndented(indent, page.Code.Span(item.Rule), wording.Parenthesize(item.Source))
	} else if item.Source != "" && item.preventsGo() && !item.isKnownToCheck {
		p.AddIndented(indent, "Source: ", item.Source) // the source says whether this was measured
	}
	if item.fault != nil && item.fault.Issue != "" {
		p.AddIndented(indent, "https://github.com/restatedev/restate/issues/", item.fault.Issue).NoWrap = true
	}
}

func showsDetails(p *page.Page, item *Finding) bool { return p.ShowAll || item.Class != Warning }

// addItemEvidence adds what was observed for a finding, and where. dir is Report.Dir.
func addItemEvidence(p *page.Page, dir string, indent int, item *Finding) {
	isFromRule := item.Gate == ""
	showsObserved := showsDetails(p, item) || isFromRule || item.Pos.File != ""
	if item.Observed != "" && showsObserved {
		p.AddIndented(indent, item.Observed)
	}
	positions := analyze.FindingPositions(&item.Finding)
	if isFromRule {
		positions = positions[:1] // check prints the evidence of a rule
	}
	for _, at := range positions {
		showsPosition := showsDetails(p, item) || at.Line > 1
		if at.File != "" && showsPosition {
			p.AddIndented(indent, "at ", report.FormatPosIn(p.Options, dir, at)).NoWrap = true
		}
	}
}

func upgradeJSON(result *Report) any {
	if result == nil {
		return nil
	}
	plan := report.StepIndex{Steps: lists.Map(result.Steps, report.NewStep)}
	findings := lists.Map(result.Findings, func(f Finding) report.UpgradeFinding {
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
		Prohibition string                  `json:"prohibition,omitempty"`
	}{result, findings, plan.Steps, upgradeJSON(result.Alternative), result.checked.Verdict.Prohibition()}
}
