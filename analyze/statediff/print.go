package statediff

import (
	"maps"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/page"
	"restate-lint/analyze/report"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
)

// Printable formats the events and changed findings between two cluster states, without the
// inventory and the verdicts that the diff command adds.
func Printable(d *Difference) page.Answer {
	return page.NewAnswer(d, AddStandaloneDifference)
}

// AddStandaloneDifference calls AddWarnings and AddDifference.
func AddStandaloneDifference(p *page.Page, d *Difference) {
	AddWarnings(p, d)
	AddDifference(p, d)
}

// AddWarnings adds a headline if d compares different clusters or servers, or goes back in time.
func AddWarnings(p *page.Page, d *Difference) {
	for _, warning := range d.warnings() {
		p.AddLine(page.Red.Span(warning)).IsHeadline = true
	}
}

var changeKindTitles = map[ChangeKind]string{
	FindingNew:          "New findings",
	FindingEscalated:    "More severe than before",
	FindingNewlyVisible: "Newly visible: the earlier capture lacked the evidence",
	FindingDowngraded:   "Less severe than before, or now suppressed",
	FindingUndecided:    "Undecided: the evidence is no longer captured",
	FindingSuperseded:   "No longer reported, but possibly hidden by a worse problem",
	FindingResolved:     "Resolved",
}

// sectionTitle returns the title of the section that lists the change c of d.
func (d *Difference) sectionTitle(c FindingChange) string {
	switch {
	case c.IDRegisteredAgain:
		return "Undecided: the id is registered again, but only the node's old disk has the records"
	case c.Kind == FindingUndecided && d.IsDiscontinuous():
		return "Undecided: this capture does not continue the earlier one"
	}
	return changeKindTitles[c.Kind]
}

// AddDifference adds the events of d, its changed findings, and the facts that are no longer captured.
func AddDifference(p *page.Page, d *Difference) {
	list := &report.ProblemList{Page: p, OmitsSteps: true}
	var rows [][2]string
	for i := range d.Events {
		if e := &d.Events[i]; e.Significance != SignificanceGrowth {
			who, what := describeEvent(e)
			rows = append(rows, [2]string{who, what})
		}
	}
	p.AddPairsSection("Cluster changes", rows)
	sections := make(map[string][]Record)
	for _, c := range d.Findings {
		sections[d.sectionTitle(c)] = append(sections[d.sectionTitle(c)], c.Record)
	}
	for _, c := range d.Findings {
		title := d.sectionTitle(c)
		if records, isPending := sections[title]; isPending {
			delete(sections, title)
			p.AddSection(title)
			list.CaptureDir = wording.If(!c.Kind.IsDisappearance(), d.Dir)
			addChangedFindings(p, list, c.Kind, records)
		}
	}
	if len(d.NoLongerCaptured) > 0 {
		p.AddBlankLine()
		p.AddLabelled(0, "No longer captured:", describeUncaptured(d.NoLongerCaptured))
	}
	needsRepair := func(c FindingChange) bool { return c.IsRegression() && c.Severity > lint.Note }
	if slices.ContainsFunc(d.Findings, needsRepair) {
		p.AddParagraph(report.PlanPointer)
	}
}

// describeUncaptured puts Difference.NoLongerCaptured into words: "logs; the liveness and release
// of nodes".
func describeUncaptured(keys []string) string {
	factsByKind := make(map[string][]string)
	for _, key := range keys {
		kind, fact, _ := strings.Cut(key, " ")
		factsByKind[kind] = append(factsByKind[kind], fact)
	}
	var parts []string
	for _, kind := range slices.Sorted(maps.Keys(factsByKind)) {
		switch facts := factsByKind[kind]; {
		case kind == "health":
			parts = append(parts, "evidence of the cluster's health")
		case facts[0] == "":
			parts = append(parts, kind+"s")
		case kind == "cluster":
			parts = append(parts, "the cluster's "+wording.JoinAnd(facts))
		default:
			parts = append(parts, "the "+wording.JoinAnd(facts)+" of "+kind+"s")
		}
	}
	return strings.Join(parts, "; ")
}

// addChangedFindings adds the findings with one kind of change. Resolved and
// superseded findings are listed without positions.
func addChangedFindings(p *page.Page, list *report.ProblemList, kind ChangeKind, records []Record) {
	findings, stored := SplitRecords(records)
	for _, record := range stored {
		addRecord(p, &record)
	}
	problems := analyze.GroupProblems(findings)
	if kind != FindingResolved && kind != FindingSuperseded {
		list.AddProblems(problems, report.VisibleSuppressed(page.Options{ShowSuppressed: true}, findings))
		return
	}
	for _, problem := range problems {
		report.AddSeverityItem(p, page.Plain, problem.Severity, problem.Title)
	}
}

// PrintableRecord formats one finding of a state with the details that the state has, but without steps,
// after a blank line.
func PrintableRecord(r *Record) page.Answer {
	if r.Finding != nil {
		withoutSteps := *r.Finding
		withoutSteps.Steps = nil
		return report.PrintableFinding(&withoutSteps)
	}
	return page.NewAnswer(r, func(p *page.Page, r *Record) {
		p.AddBlankLine()
		addRecord(p, r)
		for _, line := range p.TruncateList(r.Affected.Lines(), report.MaxRangeLinesShown) {
			p.AddIndented(report.ProblemIndent, line)
		}
	})
}

// addRecord adds one line for a finding that is known only from a golden file.
func addRecord(p *page.Page, r *Record) {
	report.AddSeverityItem(p, page.Plain, r.Severity, r.Title(), wording.If(r.Suppressed, " (suppressed)"))
}

// MaxNamesShown limits the entities, or ranges of ids, that one line or list of a diff names.
const MaxNamesShown = 6

// describeEvent returns the two columns of a diff event: the affected entities ("N4", "partitions
// 0-2, 7" or "312 of 512 partitions") and the change.
func describeEvent(e *Event) (subject, description string) {
	var names []string
	var numbers []uint32
	for _, changed := range e.Entities {
		names = append(names, changed.Entity)
		numbers = append(numbers, changed.ID)
	}
	if e.Kind == "log" || e.Kind == "partition" {
		names = wording.FormatRanges(numbers)
	}
	kind := wording.Plural(len(e.Entities), e.Kind, e.Kind+"s")
	list := strings.Join(names, ", ")
	switch {
	case e.Kind == "health":
		return "cluster", e.Description
	case len(names) > MaxNamesShown:
		return wording.GroupDigits(len(e.Entities)) + " of " + wording.Count(e.TotalEntities, e.Kind), e.Description
	case e.Kind == "node":
		return list, e.Description
	// these names are too long for the first column
	case e.Kind == "setting" || e.Kind == "deployment":
		return kind, list + " " + e.Description
	}
	return strings.TrimSpace(kind + " " + list), e.Description
}

// ChangesJSON returns the changes as the JSON output of diff has them. The result is never nil.
func ChangesJSON(changes []FindingChange) []report.Change {
	return lists.Map(changes, func(c FindingChange) report.Change {
		converted := report.Change{
			Kind: string(c.Kind), Rule: c.Rule, Fingerprint: c.Fingerprint, Severity: c.Severity,
			Affected: report.NewSet(c.Affected), IDRegisteredAgain: c.IDRegisteredAgain,
		}
		if c.Finding != nil {
			converted.Title = c.Finding.Title
		}
		return converted
	})
}
