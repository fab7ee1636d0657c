package capturediff

import (
	"fmt"
	"slices"
	"time"

	"restate-lint/analyze/describe"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/page"
	"restate-lint/analyze/report"
	"restate-lint/analyze/statediff"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
)

// Printable formats the changes to a cluster between two captures.
func Printable(d *Diff) page.Answer {
	a := page.NewAnswer(d, addDiff).WithJSON(func() any { return diffJSON(d) })
	a.SkipComment = !d.HasChanges() && d.Unchecked == nil
	return a
}

func addDiff(p *page.Page, d *Diff) {
	summary := wording.JoinWithDots(report.FormatInventory(d.ClusterName, &d.Inventory), d.period())
	p.AddLine(summary).NoWrap = p.Width == 0
	report.AddLegend(p, d.NodeNames, d.After.Unresponsive)
	p.AddBlankLine()
	statediff.AddWarnings(p, d.Difference)
	if d.BeforeVerdict.WithCaveats() == d.AfterVerdict.WithCaveats() {
		addAlignedVerdict(p, "Before and after:", d.AfterVerdict).IsHeadline = true
	} else {
		addAlignedVerdict(p, "Before:", d.BeforeVerdict)
		addAlignedVerdict(p, "After:", d.AfterVerdict).IsHeadline = true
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
	verdictsShowHealth := d.BeforeVerdict.WithCaveats() != d.AfterVerdict.WithCaveats()
	d.Events = slices.DeleteFunc(d.Events, func(e statediff.Event) bool {
		isShown := e.IsAboutHealth() && verdictsShowHealth
		return isShown || len(e.Entities) == 0
	})
	statediff.AddDifference(p, d.Difference)
	if !different {
		conclusion := "No difference."
		if d.Unchecked != nil {
			conclusion = "It is unknown whether the captures differ: they could not both be checked."
		} else if len(d.Events) > 0 {
			conclusion = "No significant difference: these changes are routine in a healthy cluster."
		} else if len(d.NoLongerCaptured) > 0 {
			conclusion = "No difference in the data that both captures contain."
		}
		p.AddParagraph(conclusion).IsHeadline = true
	}
	if !different {
		addOlderDeployments(p, d.Services)
	}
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
		p.AddIndented(2, "To roll back to an older deployment, run: ", page.Code.Span("restate deployments register --force URI")).NoWrap = true
	}
}

func addAlignedVerdict(p *page.Page, label string, v diagnosis.Verdict) *page.Block {
	return p.AddBlock(page.Block{
		Kind:       page.ParagraphBlock,
		LabelWidth: len("Before:"),
		Label:      page.Join(label),
		Body:       page.Join(diagnosis.StyledVerdict(v), " ", v.Caveats),
	})
}

func diffJSON(d *Diff) any {
	return struct {
		*Diff
		Before   diagnosis.HealthJSON `json:"before"`
		After    diagnosis.HealthJSON `json:"after"`
		Findings []report.Change      `json:"findings"`
	}{d, diagnosis.NewHealthJSON(d.Before), diagnosis.NewHealthJSON(d.After), statediff.ChangesJSON(d.Findings)}
}
