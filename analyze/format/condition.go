package format

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots/wording"
)

// verdict is a condition in two words: "WORKING", "DEGRADED, DATA AT RISK".
func verdict(c *remediation.Diagnosis) string { return spelled(c, strings.ToUpper) }

// spelled is the verdict with its own words in some case. The id of a node stays as it is.
func spelled(c *remediation.Diagnosis, spell func(string) string) string {
	text := string(c.Service)
	switch {
	case c.Basis == health.Settings:
		text = "settings"
	case c.Service == health.Working && c.Topic == health.TopicDataDirs:
		text = "not seen running"
	case c.Service == health.Working && c.Basis == health.Configuration:
		text = "configuration is fine"
	case c.Service == health.Outage && c.Partitions.Total > 0 && len(c.Logs.Stopped)+len(c.Partitions.Stopped)+len(c.Partitions.Undecided) == 0:
		text = "metadata outage"
	}
	return spell(text) + when(c.Observer != 0, " as "+c.Observer.String()+" sees it") + spell(dataWarnings[c.Data])
}

// dataWarnings follow a verdict if something shows that records are lost or at risk.
var dataWarnings = map[health.Data]string{health.AtRisk: ", data at risk", health.Lost: ", data lost"}

// Line says in one line how a cluster is.
func Line(r *analyze.Result) string {
	return Clean(r.Name.String() + ": " + conditionText(r.Condition))
}

func conditionText(c *remediation.Diagnosis) string { return verdict(c) + after(c) }

// after is the headline as it follows the verdict: ": No log can be written.", or ", but N1 is the only metadata server."
func after(c *remediation.Diagnosis) string {
	switch {
	case c.Service != health.Working || dataWarnings[c.Data] != "" || c.Topic == health.TopicFaultTolerant:
		return ": " + c.Headline.String()
	case c.Basis == health.Configuration:
		return ". " + c.Headline.String()
	case c.Topic == health.TopicSingleNode:
		return " on its only node."
	case c.Topic == health.TopicNodes:
		return ", but " + c.Headline.String()
	case c.Topic == health.TopicOther:
		return ", but " + wording.Clause(c.Headline.String())
	}
	return ". " + c.Headline.String() // an older report does not say how it begins
}

// badness is 0 for a cluster that works and has its data, and at most 3.
func badness(c *remediation.Diagnosis) int {
	service := map[health.Service]int{health.UndecidedService: 1, health.Degraded: 2, health.Outage: 3}
	data := map[health.Data]int{health.UndecidedData: 1, health.AtRisk: 2, health.Lost: 3}
	if c.Basis == health.Settings {
		return 0 // nothing is known of a cluster, and nothing is missing
	} else if c.IsDataIntact() {
		return service[c.Service]
	}
	return max(service[c.Service], data[c.Data])
}

var badnessStyles = [...]style{green, boldMagenta, boldMagenta, boldRed}

func coloured(c *remediation.Diagnosis) span { return badnessStyles[badness(c)].of(verdict(c)) }

// verdict is "Without N3: OUTAGE, DATA AT RISK. 2 of 4 logs cannot be written. …".
func (p *page) verdict(label string, c *remediation.Diagnosis) *block {
	return p.labelled(0, label+":", coloured(c), ". ", c.Headline.String())
}

// condition prints the verdict. Unless the cluster is healthy, or nothing is known of it, the facts follow. What to do is never left out.
func (p *page) condition(c *remediation.Diagnosis) {
	p.say(coloured(c), after(c))
	if badness(c) > 0 && c.Logs.Total+c.Partitions.Total != 0 {
		p.facts(factsNow(c))
	}
	p.steps("What to do", c.Steps)
	if unknown := c.SnapshotCoverage.Unknown; badness(c) == 0 && len(unknown) > 0 {
		p.say("Not known: whether there are usable snapshots of "+wording.Numbered("partition", unknown)+". To be sure: ",
			code.of("restatectl snapshots create"+message.RangeArgs(" ", unknown)))
	}
}

func (p *page) facts(list []fact) {
	p.blank()
	p.add(block{Kind: factsBlock, Facts: list})
}

// factsNow says how each part of a cluster is. Where nobody saw it, only its size is known.
func factsNow(c *remediation.Diagnosis) []fact {
	facts := factsOf(&remediation.Diagnosis{}, c)
	for i, configured := range []int{c.Metadata.Members, c.Logs.Total, c.Partitions.Total} {
		unseen := i == 2 && c.PartitionsUnobserved && len(c.Partitions.Stopped) == 0
		if c.Basis != health.Configuration && !unseen || configured == 0 {
			continue
		}
		facts[i].State = fmt.Sprint(configured, " configured")
		if facts[i].Worst == health.Works {
			facts[i].Detail = "not seen"
		}
	}
	return append(facts, dataFact(c))
}

// factsOf says what the metadata store, the logs and the partitions can do, and tells what stopped from what had before.
func factsOf(before, c *remediation.Diagnosis) []fact {
	state, detail := metadataFact(c)
	return []fact{
		{"metadata", state, detail, c.Metadata.State},
		groupFact("logs", "writable", &before.Logs, &c.Logs),
		groupFact("partitions", "working", &before.Partitions, &c.Partitions),
	}
}

func dataFact(c *remediation.Diagnosis) fact {
	switch {
	case c.Data == health.AtRisk:
		return fact{Name: "data", State: "at risk", Worst: health.NoRedundancy}
	case c.Data == health.Lost:
		return fact{Name: "data", State: "records lost", Worst: health.Stopped}
	case !c.IsDataIntact():
		return fact{Name: "data", State: "not known"}
	}
	return fact{Name: "data", State: "no sign of loss", Detail: when(len(c.Unresponsive) > 0, "if the disks of "+wording.And(c.Unresponsive)+" are intact")}
}

func metadataFact(c *remediation.Diagnosis) (state, detail string) {
	m, alive := &c.Metadata, when(c.Basis != health.Configuration, " alive")
	if m.Members > 0 {
		detail = fmt.Sprintf("%d of %s%s, %d needed", m.Alive, wording.Count(m.Members, "server"), alive, m.Quorum)
	}
	switch m.State {
	case health.Works:
		if c.Basis == health.Configuration && m.Members == 0 {
			return "not seen", ""
		}
		return "works", detail
	case health.NoRedundancy:
		return "works", detail + ": no reserve"
	case health.Stopped:
		if m.Members == 0 {
			return "no answer", "nothing can be changed"
		}
		return "no majority", detail + ": nothing can be changed"
	}
	return "not known", detail
}

// groupFact says how many logs or partitions are fine, and what is wrong with the others.
func groupFact[ID ~uint32](name, fine string, before, g *health.Group[ID]) fact {
	f := fact{Name: name, State: "not known", Worst: health.Works}
	switch {
	case len(g.Stopped) > 0:
		f.Worst = health.Stopped
	case len(g.Undecided) > 0:
		f.Worst = health.Undecided
	case len(g.NoRedundancy) > 0:
		f.Worst = health.NoRedundancy
	}
	if len(g.Undecided) != g.Total {
		stopped := slices.DeleteFunc(slices.Clone(g.Stopped), func(id ID) bool { return slices.Contains(before.Stopped, id) })
		part := func(word string, ids []ID) string { return when(len(ids) > 0, word+": "+wording.Numbers(ids)) }
		f.State = fmt.Sprintf("%d of %d %s", g.Total-len(g.Stopped)-len(g.Undecided), g.Total, fine)
		f.Detail = listed("; ", part("stopped", stopped), part("stopped before", before.Stopped), part("no reserve", g.NoRedundancy), part("not known", g.Undecided))
	}
	return f
}
