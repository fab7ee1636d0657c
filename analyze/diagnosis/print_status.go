package diagnosis

import (
	"fmt"
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/integrity"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/page"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text/escape"
)

// StatusLine returns the name of the capture and its verdict on one line.
func StatusLine(r *Result) string {
	return escape.Sanitize(r.Name.String() + ": " + r.Verdict.Text())
}

// StatusRank is StatusSeverity as a number: 0 for a healthy cluster, up to 3.
func StatusRank(c *health.Status) int { return int(StatusSeverity(c)) }

// VerdictStyles is indexed by the severity of a verdict.
var VerdictStyles = [...]page.Style{page.Green, page.Amber, page.Amber, page.Red}

// AlertOf returns the highlight of a state, which is empty for an available part of the cluster.
func AlertOf(state health.State) page.Alert {
	switch state {
	case health.Unavailable:
		return page.AlertUnavailable
	case health.NoRedundancy:
		return page.AlertNoRedundancy
	case health.Unknown:
		return page.AlertUnknown
	}
	return ""
}

// StyledVerdict returns the text of v with its label coloured.
func StyledVerdict(v Verdict) page.RichText {
	return page.Join(VerdictStyles[v.Severity].Span(v.Label), v.AfterLabel())
}

// AddLabelledVerdict adds v after a label. A period replaces the verdict's own colon.
func AddLabelledVerdict(p *page.Page, label string, v Verdict) *page.Block {
	if v.Punctuation == ':' {
		v.Punctuation, v.Explanation = '.', wording.Capitalize(v.Explanation)
	}
	return p.AddLabelled(0, label+":", StyledVerdict(v), " ", v.Caveats)
}

// AddVerdict adds the verdict and its caveats. The status rows follow if the cluster is unhealthy,
// and the capture shows more about its logs or partitions than the verdict does. With ShowAll they
// also follow for a healthy cluster, if they can tell observed states from inferred ones.
func AddVerdict(p *page.Page, r *Result) {
	p.AddLine(StyledVerdict(r.Verdict))
	if more := wording.JoinNonEmpty(" ", r.Verdict.Caveats, wording.If(p.ShowAll, r.Verdict.Details)); more != "" {
		p.AddLine(more)
	}
	c := r.Health
	informative := c.Basis != health.MetadataOnly || c.Service == health.Degraded || c.Service == health.Outage ||
		c.Has(health.OnlyDataDirs) && c.Service == health.ServiceAvailable ||
		c.Service == health.ServiceUnknown && r.Verdict.Severity < lint.Error
	triedToObserve := c.Observed != nil || c.IngressReadsFailed
	if (StatusRank(c) > 0 || p.ShowAll && triedToObserve) && c.Logs.Total+c.Partitions.Total != 0 && informative {
		AddStatusRows(p, selectStatusRows(p.Options, c))
		AddUnknownReasons(p, c.UnknownReasons)
		if c.IngressReadsFailed {
			p.AddBlankLine()
			p.AddItem(2, 0, "", "Not checked: all test requests to the ingresses failed. They need curl 7.52 or later, "+
				"and the right port. To set the port, use `restate-lint capture --ingress-port PORT`.")
		}
	}
}

// selectStatusRows returns the rows that add to the verdict on c. While the cluster serves requests,
// those are the partitions of a degraded cluster, and data whose safety is unknown.
func selectStatusRows(t page.Options, c *health.Status) (rows []page.StatusRow) {
	all := CurrentStatusRows(c, t.ShowAll)
	if t.ShowAll || c.Service == health.Outage || c.Service == health.ServiceUnknown {
		return all
	}
	partitions, data := all[2], all[3]
	if c.Service == health.Degraded && c.Basis == health.Observed {
		rows = append(rows, partitions)
	}
	if c.Data == health.DataUnknown && !c.Has(health.ClaimsUnknown) {
		rows = append(rows, data)
	}
	return rows
}

// AddStatusRows adds the rows as one block after a blank line, or nothing if list is empty.
func AddStatusRows(p *page.Page, list []page.StatusRow) {
	if len(list) > 0 {
		p.AddBlankLine()
		p.AddBlock(page.Block{Kind: page.StatusBlock, StatusRows: list})
	}
}

// AddUnknownReasons adds the reasons why the state of a part of the cluster is unknown. The status
// rows name these parts, so a reason does so only if it is one of several, or is about one part. Of
// the reasons for the same parts, only the first is shown unless ShowAll is set.
func AddUnknownReasons(p *page.Page, reasons []health.UnknownReason) {
	partsOf := func(r health.UnknownReason) string {
		return wording.JoinNonEmpty("; ", wording.If(r.Metadata, "metadata"), wording.NounWithIDs("log", r.Logs),
			wording.NounWithIDs("partition", r.Partitions), wording.If(r.Data, "data"))
	}
	if !p.ShowAll {
		reasons = slices.CompactFunc(slices.Clone(reasons), func(a, b health.UnknownReason) bool { return partsOf(a) == partsOf(b) })
	}
	if len(reasons) > 0 {
		p.AddBlankLine()
	}
	for _, r := range reasons {
		p.AddItem(2, 0, "", "Why unknown"+wording.If(len(reasons) > 1 || len(r.Logs)+len(r.Partitions) == 1 && !r.Metadata, " ("+partsOf(r)+")")+": "+r.Reason.String())
	}
}

// CurrentStatusRows returns the status rows for the metadata store, logs, partitions and data. A
// subsystem that was not observed running shows only its configured size. withBasis adds whether
// each state was observed or inferred.
func CurrentStatusRows(c *health.Status, withBasis bool) []page.StatusRow {
	facts := AvailabilityRows(&health.Status{}, c)
	for i, configured := range []int{c.Metadata.Members, c.Logs.Total, c.Partitions.Total} {
		unseen := i == 2 && c.PartitionsUnobserved && len(c.Partitions.Unavailable) == 0
		if c.Basis != health.MetadataOnly && !unseen || configured == 0 {
			continue
		}
		facts[i].State = fmt.Sprint(configured, " configured")
		if facts[i].Alert == "" {
			facts[i].Detail = "not observed"
		}
	}
	reopening := slices.DeleteFunc(slices.Clone(c.SealedLogs), func(id cluster.LogID) bool {
		return c.Logs.State(id) == health.Unavailable || c.Logs.State(id) == health.Unknown
	})
	if len(reopening) > 0 {
		facts[1].Detail = wording.JoinNonEmpty("; ", wording.NounWithIDs("log", reopening)+" will open a new segment at the next write", facts[1].Detail)
	}
	if seen := c.Observed; seen != nil && withBasis {
		metadata := "observed"
		if !seen.Metadata {
			metadata = wording.If(c.Metadata.State != health.Unknown, "inferred")
		}
		for i, basis := range []string{
			metadata,
			describeBasis("log", &c.Logs, seen.Logs), describeBasis("partition", &c.Partitions, seen.Partitions),
		} {
			facts[i].Detail = wording.JoinNonEmpty("; ", facts[i].Detail, basis)
		}
	}
	return append(facts, dataSafetyRow(c))
}

// describeBasis returns whether the known states in g were observed or inferred, or "" if no state
// is known. noun is "log" or "partition", and observed lists the ids with an observed state.
func describeBasis[ID ~uint32](noun string, g *health.Group[ID], observed []ID) string {
	subject := wording.If(len(g.Unknown) > 0, "known states are ")
	switch known := g.Total - len(g.Unknown); {
	case known == 0:
		return ""
	case len(observed) == 0:
		return subject + "inferred"
	case len(observed) == known:
		return subject + "observed"
	}
	return subject + "observed for " + wording.NounWithIDs(noun, observed) + ", otherwise inferred"
}

// AvailabilityRows returns the status rows for the metadata store, logs and partitions in c. Logs
// and partitions that were already unavailable in before are listed separately.
func AvailabilityRows(before, c *health.Status) []page.StatusRow {
	state, detail := describeMetadataStore(c)
	return []page.StatusRow{
		{Name: "metadata", State: state, Detail: detail, Alert: AlertOf(c.Metadata.State)},
		groupStatusRow("log", "writable", "not writable", &before.Logs, &c.Logs),
		groupStatusRow("partition", "available", "unavailable", &before.Partitions, &c.Partitions),
	}
}

var dataStates = map[health.Data]string{
	health.Safe:        "no loss detected",
	health.DataUnknown: "unknown",
	health.AtRisk:      "at risk",
	health.Lost:        "records lost",
}

// DescribeData returns the words with which reports and tables state data safety, or "" for "".
func DescribeData(data health.Data) string { return dataStates[data] }

func dataSafetyRow(c *health.Status) page.StatusRow {
	state := DescribeData(c.Data)
	switch {
	case c.Data == health.AtRisk:
		return page.StatusRow{Name: "data", State: state, Detail: summarizeDataRisks(c), Alert: page.AlertNoRedundancy}
	case c.Data == health.Lost:
		return page.StatusRow{Name: "data", State: state, Detail: summarizeDataRisks(c), Alert: page.AlertUnavailable}
	case c.Data == health.DataUnknown:
		detail := c.DescribeLostEvidence(health.ClaimDataSafe)
		if unknown := c.SnapshotCoverage.Unknown; detail == "" && len(unknown) > 0 {
			detail = "snapshots not checked: " + wording.NounWithIDs("partition", unknown)
		}
		return page.StatusRow{Name: "data", State: state, Detail: detail}
	}
	row := page.StatusRow{Name: "data", State: DescribeData(health.Safe)}
	assumed := slices.DeleteFunc(slices.Clone(c.Unresponsive), func(id cluster.NodeID) bool { return slices.Contains(c.LostDisks, id) })
	assumed = lists.SortedUnion(assumed, c.NodesWith(health.FaultNoLogServerRole))
	if n := len(assumed); n > 0 {
		row.Detail = "provided the " + wording.Plural(n, "disk of ", "disks of ") + wording.JoinAnd(assumed) +
			wording.Plural(n, " is intact", " are intact")
	} else if len(c.LostDisks) > 0 {
		row.Detail = wording.JoinAnd(c.LostDisks) + " held no records that the logs still need"
	}
	return row
}

func describeMetadataStore(c *health.Status) (state, detail string) {
	m, detail := &c.Metadata, c.DescribeQuorum()
	switch m.State {
	case health.Available:
		if c.Basis == health.MetadataOnly && m.Members == 0 {
			return "not observed", ""
		}
		return "available", detail
	case health.NoRedundancy:
		return "available", wording.JoinNonEmpty(": ", detail, "no redundancy")
	case health.Unavailable:
		if c.HasStoreDefect(integrity.StoreLostEncoding) {
			return "unreadable", "metadata cannot be changed"
		} else if m.Members == 0 {
			return "unresponsive", "metadata cannot be changed"
		}
		return "no quorum", detail
	}
	return "unknown", detail
}

// groupStatusRow returns a row that counts the available logs or partitions in g and lists the
// others by state. noun is "log" or "partition"; available and unavailable are the words for the
// two states, as in "3 of 4 writable".
func groupStatusRow[ID ~uint32](noun, available, unavailable string, before, g *health.Group[ID]) page.StatusRow {
	f := page.StatusRow{Name: noun + "s", State: "unknown"}
	switch {
	case len(g.Unavailable) > 0:
		f.Alert = page.AlertUnavailable
	case len(g.Unknown) > 0:
		f.Alert = page.AlertUnknown
	case len(g.NoRedundancy) > 0:
		f.Alert = page.AlertNoRedundancy
	}
	if len(g.Unknown) != g.Total {
		stopped := slices.DeleteFunc(slices.Clone(g.Unavailable), func(id ID) bool { return before.State(id) == health.Unavailable })
		part := func(state string, ids []ID) string {
			return wording.If(len(ids) > 0, state+": "+wording.NounWithIDs(noun, ids))
		}
		working := g.Total - len(g.Unavailable) - len(g.Unknown)
		f.State = fmt.Sprintf("%d of %d %s", working, g.Total, available)
		if len(g.Unknown) > 0 && working == 0 {
			// "0 of 4 available" would claim too much
			f.State = fmt.Sprintf("at most %d of %d %s", len(g.Unknown), g.Total, available)
		} else if len(g.Unknown) > 0 && len(g.Unavailable) > 0 {
			f.State = fmt.Sprintf("%d %s, %d %s, %d unknown", working, available, len(g.Unavailable), unavailable, len(g.Unknown))
		} else if len(g.Unknown) > 0 {
			f.State += fmt.Sprintf(" (%d unknown)", len(g.Unknown))
		}
		f.Detail = wording.JoinNonEmpty("; ", part(unavailable, stopped), part("already "+unavailable, before.Unavailable),
			part("no redundancy", g.NoRedundancy), part("unknown", g.Unknown))
	}
	return f
}
