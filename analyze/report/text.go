package report

import (
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/page"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/text/escape"
)

// PlanPointer returns the sentence that tells the reader of p how to get the remediation plan. Commands
// other than check print it instead of the plan itself. On a web page it has the path of the capture, if
// that is known, because the reader has not typed the command.
func PlanPointer(p *page.Page) page.RichText {
	if p.IsWebPage && p.StepsCommand != "" {
		return page.Join("For the remediation, run ", page.Code.Span(p.StepsCommand), ".")
	}
	return page.Join("For the remediation, run ", page.Code.Span("restate-lint check --steps"), " on the capture.")
}

// PlanPointerTask is the page.Block.Task of PlanPointer.
const PlanPointerTask = "Get the steps of the repair."

// VisibleProblems returns the problems of r whose severity is at least t.MinSeverity. The results
// are copies, from which the effects below that severity are removed.
func VisibleProblems(t page.Options, r *analyze.Result) (problems []*analyze.Problem) {
	for _, p := range r.Problems {
		if p.Severity >= t.MinSeverity {
			problems = append(problems, WithVisibleEffects(t, p))
		}
	}
	return problems
}

// WithVisibleEffects returns a copy of the problem without the effects whose severity is below
// options.MinSeverity.
func WithVisibleEffects(options page.Options, problem *analyze.Problem) *analyze.Problem {
	shown := *problem
	shown.Effects = lists.Filter(problem.Effects, func(g analyze.Group) bool {
		return g.Findings[0].Severity >= options.MinSeverity
	})
	return &shown
}

// VisibleSuppressed returns the suppressed findings that a report should print, including the
// suppressed parts of partly suppressed findings. It omits those below t.MinSeverity, and returns
// nil unless t.ShowSuppressed is set.
func VisibleSuppressed(t page.Options, findings []lint.Finding) (list []*lint.Finding) {
	if !t.ShowSuppressed {
		return nil
	}
	for i := range findings {
		if f := suppressedPart(&findings[i]); f != nil && f.Severity >= t.MinSeverity {
			list = append(list, f)
		}
	}
	return list
}

// suppressedPart returns the part of f that is suppressed, or nil if there is none. If all of f is
// suppressed, that is f itself. If only some ranges are, it is a new finding that affects only
// those ranges, and has a title but no details.
func suppressedPart(f *lint.Finding) *lint.Finding {
	if f.Suppressed != nil {
		return f
	}
	suppressed := f.Affected.Filter(func(r lint.Range) bool { return r.Suppressed != nil })
	if suppressed.IsZero() {
		return nil
	}
	bare := lint.Finding{
		Rule:        f.Rule,
		Fingerprint: f.Fingerprint,
		Subject:     f.Subject,
		Title:       f.Title,
		Affected:    f.Affected,
	}
	return bare.Part(suppressed)
}

// AddFindings adds the given problems, followed by the suppressed findings. It normally adds a
// short entry for each problem. If p.ShowAll is set, it adds every finding with all its details
// instead.
func (p *ProblemList) AddFindings(problems []ListedProblem, suppressed []*lint.Finding) {
	if p.ShowAll {
		p.addFullFindings(problems, suppressed)
	} else {
		p.addProblems(problems, suppressed)
	}
}

// AddRuleCrashes adds a paragraph for each rule that panicked.
func AddRuleCrashes(p *page.Page, r *analyze.Result) {
	for _, o := range r.RuleResults {
		if o.State == analyze.Crashed {
			p.AddParagraph(page.Red.Span("CRASHED["+o.Rule+"]"),
				": the rule crashed on this capture, so its findings may be incomplete: ", o.Crash)
			p.AddLine("This is a bug in restate-lint: please report it.").NoWrap = true
		}
	}
}

// AddUndecidedRules lists the undecided rules, grouped by the missing document or the reason.
func AddUndecidedRules(p *page.Page, r *analyze.Result) {
	list := MissingDocuments(r)
	width := 0
	for _, absent := range list {
		width = max(width, page.DisplayWidth(absent.Document)+1)
	}
	if len(list) > 0 {
		p.AddSection("Not checked", ", because this input is missing")
	}
	for _, absent := range list {
		p.AddField(width, absent.Document, strings.Join(absent.Rules, ", "))
	}
	if len(UndecidedByReason(r)) > 0 {
		p.AddBlankLine()
		AddUndecidedReasons(p, r)
	}
}

// UndecidedByReason returns the rules that could not reach a result for a reason other than a
// missing document. Rules with the same reason form a group.
func UndecidedByReason(r *analyze.Result) [][]analyze.RuleResult {
	undecided := lists.Filter(r.RuleResults, func(o analyze.RuleResult) bool {
		return o.State == analyze.Undecided && len(o.Missing) == 0
	})
	return lists.GroupBy(undecided, func(o analyze.RuleResult) string { return o.Reason })
}

// AddUndecidedReasons adds a line for each reason, other than a missing document, for which rules
// are undecided. The line gives the number of those rules, or their ids if p.ShowAll or
// p.ShowAllMissingDocuments is set.
func AddUndecidedReasons(p *page.Page, r *analyze.Result) {
	for _, group := range UndecidedByReason(r) {
		rules := wording.Count(len(group), "rule")
		if p.ShowAll || p.ShowAllMissingDocuments {
			rules = strings.Join(lists.Map(group, func(o analyze.RuleResult) string { return o.Rule }), ", ")
		}
		p.AddLine("Not checked: ", rules, ", because ", escape.Sanitize(group[0].Reason), ".")
	}
}

// MeanwhileLabel is the label of the lines that tell the operator what not to do until a repair is
// complete.
const MeanwhileLabel = "Meanwhile:"

// ProhibitionPointer is a line that refers the user to "check --steps" for the warnings about what
// not to do. It replaces the full "Meanwhile:" block (see AddMeanwhile) in output that users see
// many times while they maintain test fixtures. The caller must print the "check --steps" command
// for the capture on the next line.
const ProhibitionPointer = "Before you change the cluster, see the repair and what not to do:"

// AddMeanwhile adds the given sentences, which tell the operator what not to do, in red after the
// label "Meanwhile:". It adds nothing if the text is empty.
func AddMeanwhile(p *page.Page, sentences string) {
	if sentences != "" {
		p.AddLabelled(0, page.Bold.Span(MeanwhileLabel), page.Red.Span(sentences)).IsProhibition = true
	}
}

// AddRepair adds the summary of a plan, aligned with the line of AddMeanwhile.
func AddRepair(p *page.Page, summary string) {
	p.AddLabelled(0, page.Bold.Span("Repair:"), summary).LabelWidth = len(MeanwhileLabel)
}

// AddRepairParagraph adds a blank line, the summary of a plan and the prohibitions. It leaves out
// what is empty.
func AddRepairParagraph(p *page.Page, summary, prohibitions string) {
	if summary == "" {
		AddMeanwhileParagraph(p, prohibitions)
		return
	}
	p.AddBlankLine()
	AddRepair(p, summary)
	AddMeanwhile(p, prohibitions)
}

// AddMeanwhileParagraph is like AddMeanwhile, with a blank line before the sentences.
func AddMeanwhileParagraph(p *page.Page, sentences string) {
	if sentences != "" {
		p.AddBlankLine()
		AddMeanwhile(p, sentences)
	}
}
