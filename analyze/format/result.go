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

// problems are those that are printed, without milder effects than are shown.
func (t Text) problems(r *analyze.Result) []*analyze.Problem {
	problems := slices.DeleteFunc(r.Problems(), func(p *analyze.Problem) bool { return p.Severity < t.Show })
	for _, p := range problems {
		p.Effects = slices.DeleteFunc(p.Effects, func(f *lint.Finding) bool { return f.Severity < t.Show })
	}
	return problems
}

// suppressed are the findings that are printed behind the problems.
func (t Text) suppressed(r *analyze.Result) (list []*lint.Finding) {
	for i := range r.Findings {
		if f := &r.Findings[i]; t.ShowSuppressed && f.Suppressed != nil && f.Severity >= t.Show {
			list = append(list, f)
		}
	}
	return list
}

const commentProblems = 30

// result is the answer, then the problems, then what was not checked.
func (p *page) result(r *analyze.Result) {
	p.say(subjectText(r.ClusterName, r))
	problems, suppressed := p.problems(r), p.suppressed(r)
	something, bad := len(problems)+len(suppressed) > 0, badness(r.Condition)+len(r.Condition.Steps) > 0
	if bad || something {
		p.blank()
	}
	p.condition(r.Condition)
	p.plan = r.Condition.Steps
	if p.All {
		var findings []*lint.Finding
		for _, problem := range problems {
			findings = append(findings, problem.Findings()...)
		}
		p.inFull(append(findings, suppressed...))
	} else if something {
		p.title("Problems")
		p.problemsOf(problems, suppressed)
	}
	p.crashes(r)
	if p.All {
		p.gaps(r.Gaps)
		p.notChecked(r)
	}
	unanswered := r.Condition.Service == health.Outage && r.Inventory.Nodes <= 0
	if (len(r.Documents) == 0 || unanswered) && r.Condition.Basis != health.Settings && !something {
		return // nothing was looked at
	}
	if something || p.All || bad {
		p.blank()
	}
	p.count(r)
	if !p.All {
		p.unread(r)
		p.missing(r)
	}
}

func (p *page) crashes(r *analyze.Result) {
	for _, o := range r.Outcomes {
		if o.State == analyze.Crashed {
			p.paragraph(boldRed.of("CRASHED["+o.Rule+"]"), ": the rule stopped on this capture, so more may be wrong than it says: ", o.Crash)
			p.say("This is a mistake in restate-lint itself: please report it.").whole = true
		}
	}
}

func (p *page) problemsOf(problems []*analyze.Problem, suppressed []*lint.Finding) {
	for i, problem := range problems {
		if p.comment && i == commentProblems {
			p.bullet(2, "… and ", wording.Count(len(problems)-i, "problem"), " more")
			break
		}
		p.problem(problem)
	}
	for _, findings := range byRule(suppressed) {
		p.cause(findings[0], findings[0].Severity, together(findings))
	}
}

// besideSeverity is the column in which all about a problem stands.
const besideSeverity = 11

// problem prints what is wrong, where, what to do first, and what it causes.
func (p *page) problem(problem *analyze.Problem) {
	first := problem.Causes[0]
	if first.Nodeset == "" {
		p.cause(first, problem.Severity, together(problem.Causes))
	} else {
		p.cause(first, problem.Severity, first.Title)
		p.nodesets(problem.Causes[1:])
	}
	for _, effects := range byRule(problem.Effects) {
		causes := phrase("causes ", code.of(effects[0].Rule), ":")
		if effects[0].Nodeset == "" {
			p.below(besideSeverity, causes, " ", together(effects))
			continue
		}
		p.below(besideSeverity, causes).whole = true
		p.nodesets(effects)
	}
}

func (p *page) nodesets(findings []*lint.Finding) {
	for i, f := range findings {
		if i == shownOfGroup {
			p.bullet(besideSeverity, "and "+wording.Thousands(len(findings)-i)+" more: "+entities(findings[i:]))
			break
		}
		nodeset := strings.ReplaceAll(f.Nodeset, " ", hardSpace)
		p.bullet(besideSeverity, f.Subject.Name()+": "+nodeset+" "+placeText(&f.At))
	}
}

func (p *page) graded(s style, severity lint.Severity, title string) {
	p.item(2, besideSeverity-3, s.of(severity.String()), title)
}

func (p *page) cause(f *lint.Finding, severity lint.Severity, title string) {
	p.graded(severityStyles[severity], severity, title)
	if f.Suppressed != nil {
		p.below(besideSeverity, "suppressed "+suppression(f.Suppressed))
	}
	if f.Nodeset != "" {
		p.below(besideSeverity, labelsKept(f.Nodeset))
	}
	p.below(besideSeverity, code.of(f.Rule), when(f.At.File != "", " at "+placeText(&f.At)))
	p.firstStep(f)
}

// firstStep prints what to do first, unless the plan says it: a command, with all that one has to know where it is dangerous to type it. Before it stands
// which nodes must not restart.
func (p *page) firstStep(f *lint.Finding) {
	if len(f.Steps) == 0 || slices.ContainsFunc(p.plan, func(step remediation.Step) bool { return sameStep(step, f.Steps[0]) }) {
		return
	}
	first := f.Steps[0]
	switch {
	case first.Command == nil && first.Warning == nil:
		first.Verification = nil
	case first.Command != nil && first.Risk != remediation.RiskCommand:
		first.Verification = nil
		if p.plan == nil || len(p.plan) > 0 { // something else says what it is for
			first.Do = nil
		}
		if first.Risk == remediation.RiskRestart {
			first.Warning = nil
		}
	}
	p.add(block{Kind: stepsBlock, indent: besideSeverity, Steps: []remediation.Step{{Warning: f.NoRestart()}, first}})
}

// sameStep reports whether two steps do the same, perhaps to more nodes.
func sameStep(a, b remediation.Step) bool {
	if a.Command != nil || b.Command != nil {
		return a.Command.Equal(b.Command)
	}
	return a.Do.Equal(b.Do) || a.Action != "" && a.Action == b.Action
}

// documentsShown bounds the lists of what is missing, or could not be read.
const documentsShown = 6

// notChecked prints the undecided rules by the documents that they lack.
func (p *page) notChecked(r *analyze.Result) {
	list := undecided(r)
	width := 0
	for _, lacking := range list {
		width = max(width, columns(lacking.document)+1)
	}
	if len(list) > 0 {
		p.title("Not checked", ", because these are missing")
	}
	for _, lacking := range list {
		p.fact(width, lacking.document, strings.Join(lacking.rules, ", "))
	}
}

// count says how much was found.
func (p *page) count(r *analyze.Result) {
	var tally Tally
	tally.Add(r)
	if p.All {
		p.say(tally.found(p.Show), " · ", tally.outcomes())
		return
	}
	found := tally.found(lint.Note)
	if n, findings := len(p.problems(r)), tally.Error+tally.Warning; n > 0 && n < findings {
		found = phrase(wording.Count(n, "problem"), ", ", wording.Count(findings, "finding"))
	}
	if tally.Error+tally.Warning+tally.Note > 0 {
		found = phrase(found, " · more: ", code.of("--all"), ", ", code.of("restate-lint explain RULE"))
	}
	p.say(found)
}

// unread says shortly what could not be read, and why.
func (p *page) unread(r *analyze.Result) {
	var unread []string
	memory, because := remembered(r), make(map[string][]string) // the tables by what is wrong with them
	for _, gap := range r.Gaps {
		reason := wording.Sentence(gap.Reason)
		switch {
		case gap.Damaged && !slices.Contains(unread, gapText(gap)):
			unread = append(unread, gapText(gap))
		case gap.Damaged || !unreadable(gap) || memory != "" && documents.Kind(gap.Kind).Stored():
		case answered(r, gap):
			reason += ". Incomplete: "
			because[reason] = append(because[reason], gap.Kind)
		case gap.Kind == "status":
			because[reason] = nil
		case gap.Cause == documents.SilentStore, gap.Cause == documents.FailedRequest && documents.Kind(gap.Kind).Live():
			reason += ". Could not be read: "
			because[reason] = append(because[reason], gap.Kind)
		default:
			unread = append(unread, gapText(gap))
		}
	}
	if len(unread) > 0 {
		p.say("Could not be read: ", strings.Join(p.capped(unread, documentsShown), ", "))
	}
	for _, reason := range p.capped(slices.Sorted(maps.Keys(because)), documentsShown) {
		p.say(reason, strings.Join(p.capped(because[reason], documentsShown), ", "))
	}
	if memory != "" {
		p.say(memory)
	}
}

// missing says in a line what was not checked.
func (p *page) missing(r *analyze.Result) {
	var missing []string
	healthy, unchecked := badness(r.Condition) == 0 && len(p.problems(r)) == 0 && !p.Complete, make(map[string]bool)
	for _, lacking := range undecided(r) {
		if healthy && captureFlags[documents.Kind(lacking.document)] != "" {
			continue // few captures have it
		}
		missing = append(missing, lacking.document)
		for _, rule := range lacking.rules {
			unchecked[rule] = true
		}
	}
	if len(missing) > 0 {
		p.say("Not checked: ", wording.Count(len(unchecked), "rule"), ". Missing: ", strings.Join(p.capped(missing, documentsShown), ", "))
	}
}

// remembered says whose memory a report is about, if it is not the metadata store.
func remembered(r *analyze.Result) string {
	stored := slices.ContainsFunc(r.Documents, func(d analyze.Document) bool { return d.Kind == string(documents.NodesConfig) })
	if stored || r.Condition.Basis != health.Observed {
		return ""
	}
	missing := "was not captured"
	if r.Condition.Metadata.State == health.Stopped {
		missing = "did not answer"
	}
	return "The metadata store " + missing + ". Nodes, logs and partitions are as the nodes remembered them."
}
