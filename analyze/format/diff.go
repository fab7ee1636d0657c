package format

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/capturediff"
	"restate-lint/analyze/describe"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
)

// Diff formats the changes to a cluster between two captures.
func Diff(d *capturediff.Diff) PrintableAnswer {
	a := newAnswer(d, (*page).addDiff).withJSON(func() any { return diffJSON(d) })
	a.skipComment = !d.HasChanges() && d.Unchecked == nil
	return a
}

func (p *page) addDiff(d *capturediff.Diff) {
	p.addInventory(d.ClusterName, &d.Inventory)
	p.addLegend(d.NodeNames, d.After.Unresponsive)
	p.addBlankLine()
	p.addClusterMismatch(d.Difference)
	if d.BeforeVerdict.WithCaveats() == d.AfterVerdict.WithCaveats() {
		p.addAlignedVerdict("Before and after:", d.AfterVerdict).IsHeadline = true
	} else {
		p.addAlignedVerdict("Before:", d.BeforeVerdict)
		p.addAlignedVerdict("After:", d.AfterVerdict).IsHeadline = true
	}
	different := d.HasChanges()
	for i := range d.Events {
		// do not report the restart of a node that is unresponsive again
		if e := &d.Events[i]; e.Fact == "generation" {
			e.Entities = slices.DeleteFunc(e.Entities, func(node *statediff.FactChange) bool {
				return slices.Contains(d.After.Unresponsive, cluster.NodeID(node.ID))
			})
		}
	}
	// the change of status is already printed above
	d.Events = slices.DeleteFunc(d.Events, func(e statediff.Event) bool { return e.Kind == "health" || len(e.Entities) == 0 })
	p.addDifference(d.Difference)
	if !different {
		conclusion := "No difference."
		if d.Unchecked != nil {
			conclusion = "It is unknown whether the captures differ: they could not both be checked."
		} else if len(d.Events) > 0 {
			conclusion = "No significant difference: these changes are routine in a healthy cluster."
		} else if len(d.NoLongerCaptured) > 0 {
			conclusion = "No difference in the data that both captures contain."
		}
		p.addParagraph(conclusion).IsHeadline = true
	}
	if !slices.ContainsFunc(d.Events, func(e statediff.Event) bool { return e.Kind == "service" }) {
		p.addOlderDeployments(d.Services)
	}
}

// addOlderDeployments lists the current deployment of each service that also has older deployments.
// The operator may have tried to roll back to one of them without effect.
func (p *page) addOlderDeployments(services []describe.Service) {
	var lines []string
	for _, service := range services {
		if len(service.Older) > 0 {
			lines = append(lines, fmt.Sprintf("%s is still served by %s, since revision %d.", service.Service,
				service.Deployment, service.Revision))
		}
	}
	if len(lines) > 0 {
		p.addSection("Services with older deployments")
		for _, entry := range p.truncateList(lines, maxNamesShown) {
			p.addIndented(2, entry).noWrap = true
		}
		p.addIndented(2, "To roll back to an older deployment, run: ", codeStyle.span("restate deployments register --force URI")).noWrap = true
	}
}

// Difference formats the events and changed findings between two cluster states, without the
// inventory and status that Diff adds.
func Difference(d *statediff.Difference) PrintableAnswer {
	return newAnswer(d, (*page).addStandaloneDifference)
}

func (p *page) addStandaloneDifference(d *statediff.Difference) {
	p.addClusterMismatch(d)
	p.addDifference(d)
}

func (p *page) addClusterMismatch(d *statediff.Difference) {
	if d.IdentityWarning != "" {
		p.addLine(boldRedStyle.span(d.IdentityWarning)).IsHeadline = true
	}
}

func (p *page) addAlignedVerdict(label string, v diagnosis.Verdict) *block {
	return p.addBlock(block{
		Kind:       paragraphBlock,
		labelWidth: len("Before:"),
		Label:      joinSpans(label),
		Body:       joinSpans(styledVerdict(v), " ", v.Caveats),
	})
}

var changeKindTitles = map[statediff.ChangeKind]string{
	statediff.FindingNew:          "New findings",
	statediff.FindingEscalated:    "More severe than before",
	statediff.FindingNewlyVisible: "Newly visible: the earlier capture lacked the evidence",
	statediff.FindingDowngraded:   "Less severe than before, or now suppressed",
	statediff.FindingUndecided:    "Undecided: the evidence is no longer captured",
	statediff.FindingSuperseded:   "No longer reported, but possibly hidden by a worse problem",
	statediff.FindingResolved:     "Resolved",
}

func (p *page) addDifference(d *statediff.Difference) {
	list := &ProblemList{page: p, OmitsSteps: true}
	var rows [][2]string
	for i := range d.Events {
		if e := &d.Events[i]; e.Significance != statediff.SignificanceGrowth {
			who, what := describeEvent(e)
			rows = append(rows, [2]string{who, what})
		}
	}
	p.addPairsSection("Cluster changes", rows)
	for _, kind := range statediff.ChangeKinds {
		list.CaptureDir = textIf(kind != statediff.FindingUndecided, d.Dir) // those are findings of the earlier capture
		p.addChangedFindings(list, kind, d.FindingsOfKind(kind))
	}
	if len(d.NoLongerCaptured) > 0 {
		p.addBlankLine()
		p.addLabelled(0, "No longer captured:", describeUncaptured(d.NoLongerCaptured))
	}
	if slices.ContainsFunc(d.Findings, func(c statediff.FindingChange) bool { return c.IsRegression() && c.Severity > lint.Note }) {
		p.addParagraph(planPointer)
	}
}

// planPointer stands for the plan in an answer to another question.
var planPointer = joinSpans("For the remediation, run ", codeStyle.span("restate-lint check"), " on the capture.")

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

// addChangedFindings adds a section for the findings with one kind of change. Resolved and
// superseded findings are listed without positions.
func (p *page) addChangedFindings(list *ProblemList, kind statediff.ChangeKind, records []statediff.Record) {
	if len(records) == 0 {
		return
	}
	p.addSection(changeKindTitles[kind])
	findings, stored := statediff.SplitRecords(records)
	for _, record := range stored {
		p.addRecord(&record)
	}
	problems := analyze.GroupProblems(findings)
	if kind != statediff.FindingResolved && kind != statediff.FindingSuperseded {
		list.addProblems(problems, TextOptions{ShowSuppressed: true}.visibleSuppressed(findings))
		return
	}
	for _, problem := range problems {
		p.addSeverityItem(plainStyle, problem.Severity, problem.Title)
	}
}

// Record formats one finding of a state with the details that the state has, but without steps,
// after a blank line.
func Record(r *statediff.Record) PrintableAnswer {
	if r.Finding != nil {
		withoutSteps := *r.Finding
		withoutSteps.Steps = nil
		return Finding(&withoutSteps)
	}
	return newAnswer(r, func(p *page, r *statediff.Record) {
		p.addBlankLine()
		p.addRecord(r)
		for _, line := range p.truncateList(r.Affected.Lines(), maxRangeLinesShown) {
			p.addIndented(problemIndent, line)
		}
	})
}

// addRecord adds one line for a finding that is known only from a golden file.
func (p *page) addRecord(r *statediff.Record) {
	p.addSeverityItem(plainStyle, r.Severity, r.Title(), textIf(r.Suppressed, " (suppressed)"))
}

// maxNamesShown limits the entities, or ranges of ids, that one line or list of a diff names.
const maxNamesShown = 6

// describeEvent returns the two columns of a diff event: the affected entities ("N4", "partitions
// 0-2, 7" or "312 of 512 partitions") and the change.
func describeEvent(e *statediff.Event) (subject, description string) {
	var names []string
	var numbers []uint32
	for _, changed := range e.Entities {
		names, numbers = append(names, changed.Entity), append(numbers, changed.ID)
	}
	if e.Kind == "log" || e.Kind == "partition" {
		names = wording.FormatRanges(numbers)
	}
	kind, list := wording.Plural(len(e.Entities), e.Kind, e.Kind+"s"), strings.Join(names, ", ")
	switch {
	case e.Kind == "health":
		return "cluster", e.Description
	case len(names) > maxNamesShown:
		return wording.GroupDigits(len(e.Entities)) + " of " + wording.Count(e.TotalEntities, e.Kind), e.Description
	case e.Kind == "node":
		return list, e.Description
	// these names are too long for the first column
	case e.Kind == "setting" || e.Kind == "deployment":
		return kind, list + " " + e.Description
	}
	return strings.TrimSpace(kind + " " + list), e.Description
}
