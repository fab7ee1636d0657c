package report

import (
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/page"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/text/escape"
)

// PlanPointer stands for the plan in an answer to another question.
var PlanPointer = page.Join(
	"For the remediation, run ", page.Code.Span("restate-lint check --steps"), " on the capture.")

// VisibleProblems returns the problems of r of at least MinSeverity, without their effects below
// MinSeverity.
func VisibleProblems(t page.Options, r *analyze.Result) (problems []*analyze.Problem) {
	for _, p := range r.Problems {
		if p.Severity >= t.MinSeverity {
			problems = append(problems, WithVisibleEffects(t, p))
		}
	}
	return problems
}

// WithVisibleEffects returns a copy of problem without its effects below MinSeverity.
func WithVisibleEffects(options page.Options, problem *analyze.Problem) *analyze.Problem {
	shown := *problem
	shown.Effects = lists.Filter(problem.Effects, func(g analyze.Group) bool {
		return g.Findings[0].Severity >= options.MinSeverity
	})
	return &shown
}

// VisibleSuppressed returns the suppressed findings, and the suppressed parts of other findings, of
// at least MinSeverity. It returns nil unless ShowSuppressed is set.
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
	bare := lint.Finding{
		Rule:        f.Rule,
		Fingerprint: f.Fingerprint,
		Subject:     f.Subject,
		Title:       f.Title,
		Affected:    f.Affected,
	}
	return bare.Part(suppressed)
}

// AddFindings adds problems, followed by the suppressed findings. With ShowAll, it adds each of
// their findings in full.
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

// UndecidedByReason returns the undecided rules that lack no document, grouped by their reason.
func UndecidedByReason(r *analyze.Result) [][]analyze.RuleResult {
	undecided := lists.Filter(r.RuleResults, func(o analyze.RuleResult) bool {
		return o.State == analyze.Undecided && len(o.Missing) == 0
	})
	return lists.GroupBy(undecided, func(o analyze.RuleResult) string { return o.Reason })
}

// AddUndecidedReasons adds a line for each group of UndecidedByReason. It names the rules only if
// ShowAll or ShowAllMissingDocuments is set.
func AddUndecidedReasons(p *page.Page, r *analyze.Result) {
	for _, group := range UndecidedByReason(r) {
		rules := wording.Count(len(group), "rule")
		if p.ShowAll || p.ShowAllMissingDocuments {
			rules = strings.Join(lists.Map(group, func(o analyze.RuleResult) string { return o.Rule }), ", ")
		}
		p.AddLine("Not checked: ", rules, ", because ", escape.Sanitize(group[0].Reason), ".")
	}
}

// MeanwhileLabel introduces what must not be done until a repair is complete.
const MeanwhileLabel = "Meanwhile:"

// ProhibitionPointer replaces the block "Meanwhile" in output that users see many times while they
// maintain fixtures. It is followed by a line with the command "check --steps" for the capture.
const ProhibitionPointer = "Before you change the cluster, see the repair and what not to do:"

// AddMeanwhile adds the sentences that say what must not be done, unless there are none.
func AddMeanwhile(p *page.Page, sentences string) {
	if sentences != "" {
		p.AddLabelled(0, page.Bold.Span(MeanwhileLabel), page.Red.Span(sentences)).IsProhibition = true
	}
}

// AddMeanwhileParagraph is like AddMeanwhile, with a blank line before the sentences.
func AddMeanwhileParagraph(p *page.Page, sentences string) {
	if sentences != "" {
		p.AddBlankLine()
		AddMeanwhile(p, sentences)
	}
}
