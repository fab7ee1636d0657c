package capturediff

import (
	"fmt"
	"slices"
	"time"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/outcome"
	"restate-lint/analyze/page"
	"restate-lint/analyze/report"
	"restate-lint/analyze/statediff"
	"restate-lint/internal/postmortem/describe"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// Printable formats the changes to a cluster between two captures.
func Printable(diff *Diff) page.Answer {
	a := page.NewAnswer(diff, addDiff).WithJSON(func() any { return diffJSON(diff) })
	a.SkipComment = !diff.HasChanges() && diff.Unchecked == nil && diff.OnlyNew.State != outcome.Failed
	return a
}

func addDiff(p *page.Page, diff *Diff) {
	summary := wording.JoinWithDots(report.FormatInventory(diff.ClusterName, &diff.Inventory), diff.period())
	p.AddLine(summary).NoWrap = p.Width == 0
	report.AddLegend(p, diff.NodeNames, diff.After.Unresponsive)
	p.AddBlankLine()
	statediff.AddWarnings(p, diff.Difference)
	label := "Before and after:"
	if diff.BeforeVerdict.WithCaveats() != diff.AfterVerdict.WithCaveats() {
		addAlignedVerdict(p, "Before:", diff.BeforeVerdict)
		label = "After:"
	}
	// On a page, a restore is the only heading.
	isAlarm := diff.AfterVerdict.Severity == lint.Error && !diff.MayBeRestored()
	addAlignedVerdict(p, label, diff.AfterVerdict).MarkHeadline(isAlarm)
	report.AddMeanwhile(p, diff.Prohibition)
	hasChanges := diff.HasChanges()
	p.RefersToAll = hasChanges // the lists of changes are cut off
	diff.removeRedundantEvents()
	statediff.AddDifference(p, diff.Difference)
	statediff.AddPlanPointer(p, diff.Difference)
	switch {
	case diff.OnlyNew.State == outcome.Failed:
		p.AddParagraph("Something got worse, or may have: ", diff.OnlyNew.Reason, ".").IsHeadline = true
	case !hasChanges:
		p.AddParagraph(diff.describeNoChange()).IsHeadline = true
		addOlderDeployments(p, diff.Services)
	case diff.OnlyNew.State == outcome.Passed && diff.Unchecked == nil:
		p.AddParagraph("Nothing got worse, apart from any notes and suppressed findings.").IsHeadline = true
	}
}

// removeRedundantEvents removes the events that the two verdicts already state or supersede.
func (d *Diff) removeRedundantEvents() {
	for i := range d.Events {
		// do not report the restart of a node that is unresponsive again
		if e := &d.Events[i]; e.Fact == statediff.GenerationFact {
			e.Entities = slices.DeleteFunc(e.Entities, func(node *statediff.FactChange) bool {
				return slices.Contains(d.After.Unresponsive, cluster.NodeID(node.ID))
			})
		}
	}
	verdictsShowHealth := d.BeforeVerdict.WithCaveats() != d.AfterVerdict.WithCaveats()
	d.Events = slices.DeleteFunc(d.Events, func(e statediff.Event) bool {
		isShown := e.IsAboutHealth() && verdictsShowHealth
		return isShown || len(e.Entities) == 0
	})
}

// describeNoChange returns the conclusion of a diff without significant changes.
func (d *Diff) describeNoChange() string {
	switch {
	case d.Unchecked != nil:
		return "It is unknown whether the captures differ: they could not both be checked."
	case len(d.Events) > 0:
		return "No significant difference: these changes are routine in a healthy cluster."
	case len(d.NoLongerCaptured) > 0:
		return "No difference in the data that both captures contain."
	}
	return "No difference."
}

// period returns the times of the two captures, or "" if neither is known.
func (d *Diff) period() string {
	if d.BeforeCapturedAt.IsZero() && d.CapturedAt.IsZero() {
		return ""
	}
	format := func(t time.Time) string {
		if t.IsZero() {
			return "unknown time"
		}
		return t.Format("2006-01-02 15:04:05 UTC")
	}
	return format(d.BeforeCapturedAt) + " → " + format(d.CapturedAt)
}

// addOlderDeployments lists the current deployment of each service that also has older deployments.
// If nothing changed, the operator may have tried to roll back to one of them without effect.
func addOlderDeployments(p *page.Page, services []describe.Service) {
	var lines []string
	for _, service := range services {
		if len(service.Older) > 0 {
			lines = append(lines, fmt.Sprintf("%s is still served by %s, since revision %d.", service.Service,
				service.Deployment, service.Revision))
		}
	}
	if len(lines) > 0 {
		p.AddSection("Services with older deployments")
		for _, entry := range p.TruncateList(lines, statediff.MaxNamesShown) {
			p.AddIndented(2, entry).NoWrap = true
		}
		command := page.Code.Span("restate deployments register --force URI")
		p.AddIndented(2, "To roll back to an older deployment, run: ", command).NoWrap = true
	}
}

func addAlignedVerdict(p *page.Page, label string, v diagnosis.Verdict) *page.Block {
	block := p.AddLabelled(0, label, diagnosis.StyledVerdict(v), " ", v.Caveats)
	block.LabelWidth = len("Before:")
	return block
}

func diffJSON(diff *Diff) any {
	return struct {
		*Diff
		Before   diagnosis.HealthJSON `json:"before"`
		After    diagnosis.HealthJSON `json:"after"`
		Findings []report.Change      `json:"findings"`
	}{
		diff,
		diagnosis.NewHealthJSON(diff.Before),
		diagnosis.NewHealthJSON(diff.After),
		statediff.ChangesJSON(diff.Findings),
	}
}
