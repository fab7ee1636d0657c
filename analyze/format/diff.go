package format

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/wording"
)

// Diff says what happened to a cluster between two captures.
func Diff(d *statediff.Diff) Answer {
	a := answer(d, (*page).diff)
	a.noNews = !d.Any()
	return a
}

func (p *page) diff(d *statediff.Diff) {
	p.inventory(d.ClusterName, &d.Inventory)
	p.blank()
	p.anotherCluster(d.Difference)
	if conditionText(d.Before) == conditionText(d.After) {
		p.change("Before and after:", d.After).Main = true
	} else {
		p.change("Before:", d.Before)
		p.change("After:", d.After).Main = true
	}
	different := d.Any()
	for i := range d.Events {
		if e := &d.Events[i]; e.Fact == "run" { // a node that restarted may be dead again
			e.Entities = slices.DeleteFunc(e.Entities, func(node *statediff.FactChange) bool {
				return slices.Contains(d.After.Unresponsive, cluster.NodeID(node.ID))
			})
		}
	}
	d.Events = slices.DeleteFunc(d.Events, func(e statediff.Event) bool { return e.Kind == "condition" || len(e.Entities) == 0 }) // was said
	p.difference(d.Difference)
	if !different {
		same := "No difference."
		if len(d.Events) > 0 {
			same = "No difference that counts: healthy clusters do this by themselves."
		} else if len(d.Unseen) > 0 {
			same = "No difference in what both captures show."
		}
		p.paragraph(same).Main = true
	}
	if !slices.ContainsFunc(d.Events, func(e statediff.Event) bool { return e.Kind == "service" }) {
		p.stillServed(d.Services)
	}
}

// stillServed names the deployments of services that also have older ones. Somebody may have tried to go back to these.
func (p *page) stillServed(services []analyze.ServiceDescription) {
	var still []string
	for _, service := range services {
		if len(service.Older) > 0 {
			still = append(still, fmt.Sprintf("%s is still served by %s, since revision %d.", service.Service, service.Deployment, service.Revision))
		}
	}
	if len(still) > 0 {
		p.title("Services with older deployments")
		for _, line := range p.capped(still, namesShown) {
			p.below(2, line).whole = true
		}
		p.below(2, "To go back to an older one: ", code.of("restate deployments register --force URI")).whole = true
	}
}

// Difference says what happened to a cluster, and which problems differ.
func Difference(d *statediff.Difference) Answer { return answer(d, (*page).differenceAlone) }

func (p *page) differenceAlone(d *statediff.Difference) {
	p.anotherCluster(d)
	p.difference(d)
}

func (p *page) anotherCluster(d *statediff.Difference) {
	if d.Headline != "" {
		p.say(boldRed.of(d.Headline)).Main = true
	}
}

func (p *page) change(label string, c *remediation.Diagnosis) *block {
	return p.add(block{Kind: paragraphBlock, width: len("Before:"), Name: phrase(label), Words: phrase(coloured(c), after(c))})
}

var changeTitles = map[statediff.ChangeKind]string{
	statediff.New:    "New problems",
	statediff.Graver: "Worse than before",
	statediff.Seen:   "Found now, but the evidence was not captured before",
	statediff.Milder: "Better than before",
	statediff.Unseen: "Not found any more, but the evidence was not captured",
	statediff.Gone:   "Solved",
}

func (p *page) difference(d *statediff.Difference) {
	var rows [][2]string
	for i := range d.Events {
		if e := &d.Events[i]; e.Weight != statediff.Growth {
			who, what := happened(e)
			rows = append(rows, [2]string{who, what})
		}
	}
	p.pairs("What happened", rows)
	for _, kind := range statediff.ChangeKinds {
		p.changed(kind, d.Of(kind))
	}
	if len(d.Unseen) > 0 {
		p.blank()
		p.labelled(0, "Not captured any more:", strings.Join(p.capped(d.Unseen, gapsShown), ", "))
	}
}

// changed prints the problems that differ in one way. Those that are solved need neither places nor steps.
func (p *page) changed(kind statediff.ChangeKind, findings []lint.Finding) {
	if len(findings) == 0 {
		return
	}
	p.title(changeTitles[kind])
	r := &analyze.Result{Findings: findings}
	if kind != statediff.Gone {
		p.problemsOf(r.Problems(), Text{ShowSuppressed: true}.suppressed(r))
		return
	}
	for _, problem := range r.Problems() {
		p.graded(plain, problem.Severity, together(problem.Causes))
	}
}

// namesShown is how many entities, or ranges of them, an event names.
const namesShown = 6

// happened is an event in two parts: "N4", "partitions 0-2, 7" or "312 of 512 partitions", and what happened to them.
func happened(e *statediff.Event) (who, what string) {
	var names []string
	var numbers []uint32
	for _, changed := range e.Entities {
		names, numbers = append(names, changed.Entity), append(numbers, changed.ID)
	}
	if e.Kind == "log" || e.Kind == "partition" {
		names = cluster.Ranges(numbers)
	}
	kind, list := wording.Agree(len(e.Entities), e.Kind, e.Kind+"s"), strings.Join(names, ", ")
	switch {
	case e.Kind == "condition":
		return "cluster", e.What
	case len(names) > namesShown:
		return wording.Thousands(len(e.Entities)) + " of " + wording.Count(e.Of, e.Kind), e.What
	case e.Kind == "node":
		return list, e.What
	case e.Kind == "setting" || e.Kind == "deployment": // the names are too long for a column
		return kind, list + " " + e.What
	}
	return strings.TrimSpace(kind + " " + list), e.What
}
