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

// statusLabel returns the cluster status as a short upper-case label, such as "AVAILABLE" or
// "DEGRADED, DATA AT RISK".
func statusLabel(c *remediation.Diagnosis) string { return statusLabelInCase(c, strings.ToUpper) }

// statusLabelInCase returns the status label with changeCase applied to the status words. The
// phrase that names an observing node keeps its case.
func statusLabelInCase(c *remediation.Diagnosis, changeCase func(string) string) string {
	text := serviceLabels[c.Service]
	switch {
	case c.Basis == health.Settings:
		text = "settings"
	case c.Service == health.Working && c.Topic == health.TopicDataDirs:
		text = "not seen running"
	case c.Service == health.Working && c.Basis == health.Configuration:
		text = "configuration is fine"
	case c.Service == health.Outage && c.Partitions.Total > 0 &&
		len(c.Logs.Stopped)+len(c.Partitions.Stopped)+len(c.Partitions.Undecided) == 0:
		text = "metadata outage"
	}
	return changeCase(text) + textIf(c.Observer != 0, " as "+c.Observer.String()+" sees it") + changeCase(dataWarningSuffixes[c.Data])
}

var serviceLabels = map[health.Service]string{
	health.Working: "available", health.Degraded: "degraded", health.UndecidedService: "unknown", health.Outage: "outage",
}

// dataWarningSuffixes are appended to the status label when records are lost or at risk.
var dataWarningSuffixes = map[health.Data]string{health.AtRisk: ", data at risk", health.Lost: ", data lost"}

// StatusLine returns the name of the capture and the status of its cluster on one line.
func StatusLine(r *analyze.Result) string {
	return Sanitize(r.Name.String() + ": " + statusSentence(r.Health))
}

func statusSentence(c *remediation.Diagnosis) string { return statusLabel(c) + headlineSuffix(c) }

// headlineSuffix returns the headline with the punctuation that joins it to the status label: ": No
// log can be written." or ", but N1 is the only metadata server."
func headlineSuffix(c *remediation.Diagnosis) string {
	switch {
	case c.Service != health.Working || dataWarningSuffixes[c.Data] != "" || c.Topic == health.TopicFaultTolerant:
		return ": " + c.Headline.String()
	case c.Basis == health.Configuration:
		return ". " + c.Headline.String()
	case c.Topic == health.TopicSingleNode:
		return " on its only node."
	case c.Topic == health.TopicNodes:
		return ", but " + c.Headline.String()
	case c.Topic == health.TopicOther:
		return ", but " + wording.Uncapitalize(c.Headline.String())
	}
	return ". " + c.Headline.String()
}

// statusRank ranks a cluster status for sorting and colouring: 0 is healthy, 1 undecided, 2
// degraded or data at risk, and 3 an outage or data loss.
func statusRank(c *remediation.Diagnosis) int {
	service := map[health.Service]int{health.UndecidedService: 1, health.Degraded: 2, health.Outage: 3}
	data := map[health.Data]int{health.UndecidedData: 1, health.AtRisk: 2, health.Lost: 3}
	if c.Basis == health.Settings {
		return 0 // only configuration files were checked, so there is no cluster state to rank
	} else if c.IsDataIntact() {
		return service[c.Service]
	}
	return max(service[c.Service], data[c.Data])
}

var statusRankStyles = [...]textStyle{greenStyle, boldMagentaStyle, boldMagentaStyle, boldRedStyle}

func styledStatusLabel(c *remediation.Diagnosis) styledSpan {
	return statusRankStyles[statusRank(c)].span(statusLabel(c))
}

// addLabelledStatus adds a line such as "Without N3: OUTAGE, DATA AT RISK. 2 of 4 logs cannot be
// written."
func (p *page) addLabelledStatus(label string, c *remediation.Diagnosis) *block {
	return p.addLabelled(0, label+":", styledStatusLabel(c), ". ", c.Headline.String())
}

// addStatus adds the status label, the headline and the remediation steps. The status rows are
// included only if the cluster is unhealthy and has known logs or partitions.
func (p *page) addStatus(c *remediation.Diagnosis) {
	p.addLine(styledStatusLabel(c), headlineSuffix(c))
	if statusRank(c) > 0 && c.Logs.Total+c.Partitions.Total != 0 {
		p.addStatusRows(currentStatusRows(c))
	}
	p.addStepsSection("Remediation", c.Steps)
	if unknown := c.SnapshotCoverage.Unknown; statusRank(c) == 0 && len(unknown) > 0 {
		p.addLine("Not known: whether there are usable snapshots of "+wording.NounWithIDs("partition", unknown)+". To be sure: ",
			codeStyle.span("restatectl snapshots create"+message.RangeArgs(" ", unknown)))
	}
}

func (p *page) addStatusRows(list []statusRow) {
	p.addBlankLine()
	p.addBlock(block{Kind: statusBlock, StatusRows: list})
}

// currentStatusRows returns the status rows for the metadata store, logs, partitions and data. A
// subsystem that was not observed running shows only its configured size.
func currentStatusRows(c *remediation.Diagnosis) []statusRow {
	facts := availabilityRows(&remediation.Diagnosis{}, c)
	for i, configured := range []int{c.Metadata.Members, c.Logs.Total, c.Partitions.Total} {
		unseen := i == 2 && c.PartitionsUnobserved && len(c.Partitions.Stopped) == 0
		if c.Basis != health.Configuration && !unseen || configured == 0 {
			continue
		}
		facts[i].State = fmt.Sprint(configured, " configured")
		if facts[i].WorstState == health.Works {
			facts[i].Detail = "not seen"
		}
	}
	return append(facts, dataSafetyRow(c))
}

// availabilityRows returns the status rows for the metadata store, logs and partitions in c. Logs
// and partitions that were already unavailable in before are listed separately.
func availabilityRows(before, c *remediation.Diagnosis) []statusRow {
	state, detail := describeMetadataStore(c)
	return []statusRow{
		{"metadata", state, detail, c.Metadata.State},
		groupStatusRow("logs", "writable", &before.Logs, &c.Logs),
		groupStatusRow("partitions", "working", &before.Partitions, &c.Partitions),
	}
}

func dataSafetyRow(c *remediation.Diagnosis) statusRow {
	switch {
	case c.Data == health.AtRisk:
		return statusRow{Name: "data", State: "at risk", WorstState: health.NoRedundancy}
	case c.Data == health.Lost:
		return statusRow{Name: "data", State: "records lost", WorstState: health.Stopped}
	case !c.IsDataIntact():
		return statusRow{Name: "data", State: "not known"}
	}
	return statusRow{
		Name:   "data",
		State:  "no sign of loss",
		Detail: textIf(len(c.Unresponsive) > 0, "if the disks of "+wording.JoinAnd(c.Unresponsive)+" are intact"),
	}
}

func describeMetadataStore(c *remediation.Diagnosis) (state, detail string) {
	m, alive := &c.Metadata, textIf(c.Basis != health.Configuration, " alive")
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

// groupStatusRow returns a row that counts the available logs or partitions in g and lists the
// others by state. availableWord follows the count, as in "3 of 4 writable".
func groupStatusRow[ID ~uint32](name, availableWord string, before, g *health.Group[ID]) statusRow {
	f := statusRow{Name: name, State: "not known", WorstState: health.Works}
	switch {
	case len(g.Stopped) > 0:
		f.WorstState = health.Stopped
	case len(g.Undecided) > 0:
		f.WorstState = health.Undecided
	case len(g.NoRedundancy) > 0:
		f.WorstState = health.NoRedundancy
	}
	if len(g.Undecided) != g.Total {
		stopped := slices.DeleteFunc(slices.Clone(g.Stopped), func(id ID) bool { return slices.Contains(before.Stopped, id) })
		part := func(word string, ids []ID) string { return textIf(len(ids) > 0, word+": "+wording.IDRanges(ids)) }
		f.State = fmt.Sprintf("%d of %d %s", g.Total-len(g.Stopped)-len(g.Undecided), g.Total, availableWord)
		f.Detail = joinNonEmpty("; ", part("stopped", stopped), part("stopped before", before.Stopped),
			part("no reserve", g.NoRedundancy), part("not known", g.Undecided))
	}
	return f
}
