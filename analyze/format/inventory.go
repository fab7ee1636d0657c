package format

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// addInventory adds a line with the cluster's name, Restate releases and size.
func (p *page) addInventory(clusterName text.Untrusted, counts *analyze.Inventory) {
	p.addLine(formatInventory(clusterName, counts))
}

var answerStyles = map[health.Answer]textStyle{
	health.Yes: greenStyle, health.No: boldRedStyle, health.Wait: boldMagentaStyle, health.Undecided: boldMagentaStyle,
}

// addGateAnswer adds the first line of a gate: "YES: " or another answer, and the reason.
func (p *page) addGateAnswer(answer health.Answer, reason string) {
	p.addLine(answerStyles[answer].span(strings.ToUpper(string(answer))), ": ", reason).IsHeadline = true
}

// addGateFooter adds the unreadable input, the inventory with the time of the capture, and the names
// of the involved nodes. The answer of a gate holds only for that moment.
func (p *page) addGateFooter(h *analyze.Header, gaps []analyze.Gap, involved []cluster.NodeID) {
	p.addGaps(slices.DeleteFunc(slices.Clone(gaps), func(gap analyze.Gap) bool {
		return !p.ShowAll && !gap.IsUnreadable() && gap.Cause != documents.Skipped
	}))
	captured := textIf(!h.CapturedAt.IsZero(), " · captured "+formatGateTime(h.CapturedAt))
	p.addParagraph(formatInventory(h.ClusterName, &h.Inventory), captured).noWrap = p.Width == 0
	p.addLegend(h.NodeNames, involved)
}

// maxNodeNamesShown limits the legend of node names.
const maxNodeNamesShown = 12

// addLegend adds the result of legend, unless it is empty.
func (p *page) addLegend(names []analyze.NodeName, involved []cluster.NodeID) {
	if line := p.TextOptions.legend(names, involved); line != "" {
		p.addLine(line)
	}
}

// legend returns a line such as "Node names: N1=restate-0, N2=restate-1", or "" without names. If
// there are too many names, it has only those of the involved nodes.
func (t TextOptions) legend(names []analyze.NodeName, involved []cluster.NodeID) string {
	var entries []string
	for _, n := range names {
		if t.ShowAll || len(names) <= maxNodeNamesShown || slices.Contains(involved, n.Node) {
			entries = append(entries, n.Node.String()+"="+n.Name.String())
		}
	}
	return textIf(len(entries) > 0, "Node names: "+strings.Join(t.truncateList(entries, maxNodeNamesShown), ", "))
}

// involvedNodes returns the nodes that the findings of r and their steps are about.
func involvedNodes(r *analyze.Result) (nodes []cluster.NodeID) {
	for f := range r.Unsuppressed {
		if f.Subject.Node != nil {
			nodes = append(nodes, *f.Subject.Node)
		}
		for i := range f.Steps {
			nodes = append(nodes, f.Steps[i].Args.Nodes...)
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// formatGateTime formats the time of a capture with seconds, or returns "" for the zero time.
func formatGateTime(t time.Time) string {
	return textIf(!t.IsZero(), t.UTC().Format("2 January 2006, 15:04:05 UTC"))
}

// captureSummary returns a line with the cluster's name, releases and size, and the time of the
// capture.
func captureSummary(name text.Untrusted, r *diagnosis.Result) string {
	if r.Health.Basis == health.ConfigFilesOnly {
		return joinWithDots(name.String(), r.Name.String())
	}
	var damaged []documents.Kind
	for _, gap := range r.Gaps {
		if gap.IsUnreadable() {
			damaged = append(damaged, documents.Kind(gap.Kind))
		}
	}
	text := formatInventory(name, &r.Inventory, damaged...)
	if len(r.Documents) == 0 {
		text = "no metadata captured"
	}
	if slices.ContainsFunc(r.Gaps, func(gap analyze.Gap) bool { return gap.Kind == string(documents.SchemaRegistry) && gap.Null }) {
		text += ", no services" // a node that started on an empty volume has no schema registry
	}
	if !r.CapturedAt.IsZero() {
		text += " · captured " + wording.DateTime(r.CapturedAt)
	}
	return text
}

// formatInventory returns the cluster's name, releases and size. The counts that come from the
// damaged documents are lower bounds.
func formatInventory(clusterName text.Untrusted, counts *analyze.Inventory, damaged ...documents.Kind) string {
	var releases []any
	for _, release := range counts.Releases {
		releases = append(releases, release)
	}
	if counts.ReleasesUnknown {
		releases = append(releases, "an unknown version")
	}
	name, restate := clusterName.String(), "Restate "+wording.JoinAnd(releases)
	if len(counts.Releases) == 0 {
		restate = "Restate version unknown"
	}
	if counts.Nodes <= 0 {
		name, restate = cmp.Or(name, "cluster of unknown name"), ""
	}
	nodes := formatCapturedCount(counts.Nodes-counts.Removed, "node", slices.Contains(damaged, documents.NodesConfig)) +
		textIf(counts.Removed > 0, fmt.Sprintf(" (and %d removed)", counts.Removed))
	logs := formatCapturedCount(counts.Logs, "log", slices.Contains(damaged, documents.BifrostConfig))
	return joinWithDots(name, restate, joinNonEmpty(", ", nodes, logs,
		textIf(counts.Partitions >= 0, wording.Count(counts.Partitions, "partition"))))
}

// formatCapturedCount returns a count such as "3 nodes", or "nodes not captured" if n is negative.
// If the document is damaged, it returns "at least 3 nodes" or "nodes unreadable".
func formatCapturedCount(n int, noun string, isDamaged bool) string {
	switch {
	case isDamaged && n <= 0:
		return noun + "s unreadable"
	case isDamaged:
		return "at least " + wording.Count(n, noun)
	case n < 0:
		return noun + "s not captured"
	}
	return wording.Count(n, noun)
}

const maxGapsShown = 12

// addGaps lists missing and unreadable documents. Documents that the capture never requested share
// one line.
func (p *page) addGaps(gaps []analyze.Gap) {
	var notCaptured, lines []string
	for _, gap := range gaps {
		switch {
		case isExpectedGap(gap):
		case gap.Source == "":
			notCaptured = append(notCaptured, gap.Kind)
		default:
			lines = append(lines, formatGapSource(gap)+": "+gap.Reason)
		}
	}
	if len(notCaptured) > 0 {
		lines = append(lines, "not captured: "+strings.Join(p.truncateList(notCaptured, maxGapsShown), ", "))
	}
	p.addListSection("Missing or unreadable input", p.truncateList(lines, maxGapsShown))
}

// formatGapSource returns "nodes_config (metadata/nodes.json)", or only the file if the kind of
// document is unknown.
func formatGapSource(gap analyze.Gap) string {
	if gap.Kind == "" {
		return gap.Source.String()
	}
	return gap.Kind + " (" + gap.Source.String() + ")"
}

// isExpectedGap reports whether a healthy capture may have this gap: a null schema registry (no
// deployments), or the rule book, which is absent up to Restate 1.7.
func isExpectedGap(gap analyze.Gap) bool {
	return gap.Kind == string(documents.SchemaRegistry) && gap.Null || gap.Kind == "rule_book"
}

// requiredKinds are the metadata documents that every cluster has.
var requiredKinds = []documents.Kind{documents.NodesConfig, documents.BifrostConfig, documents.PartitionTable}

// isUnreadable reports whether gap is a document that could not be read, or a required document
// that is null.
func isUnreadable(gap analyze.Gap) bool {
	return gap.IsUnreadable() || gap.Source != "" && gap.Kind != "" && !isExpectedGap(gap) &&
		(!gap.Null || slices.Contains(requiredKinds, documents.Kind(gap.Kind)))
}

// isPartialResponse reports whether gap affects only some nodes of a live table, because another
// file has the rows of the nodes that responded.
func isPartialResponse(r *analyze.Result, gap analyze.Gap) bool {
	return documents.Kind(gap.Kind).IsLive() &&
		slices.ContainsFunc(r.Documents, func(d analyze.Document) bool { return d.Kind == gap.Kind && d.Source != gap.Source })
}

func (p *page) addUndecidedParts(parts []analyze.UndecidedPart) {
	for i, u := range parts {
		if i == 0 {
			p.addBlankLine()
		}
		missing := textIf(len(u.Missing) > 0, wording.Join(u.Missing, ", ")+" missing or incomplete")
		p.addLabelled(0, boldStyle.span("undecided"), u.Part, ": ", u.Reason, parenthesize(missing))
	}
}

// A missingDocument is a kind of document that was not captured, with the rules that are undecided
// without it.
type missingDocument struct {
	document string
	rules    []string
}

// missingDocuments returns the documents that undecided rules need, ordered by descending number of
// rules. A rule that needs several documents is listed under each.
func missingDocuments(r *analyze.Result) (list []missingDocument) {
	absent := make(map[string][]string)
	for _, o := range r.Outcomes {
		if o.State == analyze.Undecided {
			for _, kind := range o.Missing {
				absent[string(kind)] = append(absent[string(kind)], o.Rule)
			}
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(absent)) {
		list = append(list, missingDocument{kind, absent[kind]})
	}
	slices.SortStableFunc(list, func(a, b missingDocument) int { return len(b.rules) - len(a.rules) })
	return list
}

// optionalDocumentNames holds the names in prose of the documents that a capture includes only on
// request.
var optionalDocumentNames = map[documents.Kind]string{
	documents.SnapshotRepository: "the snapshot repository", documents.ServerConfigs: "restate.toml",
	documents.ClusterMarker: "the cluster markers", documents.LogStore: "the log stores",
}

// captureFlags maps each optional document to the flag of the capture command that includes it. All
// other documents are always captured.
var captureFlags = map[documents.Kind]string{
	documents.SnapshotRepository: " --snapshots BUCKET", documents.ServerConfigs: " --server-config FILE",
	documents.ClusterMarker: " --data-dir DIR", documents.LogStore: " --data-dir DIR",
}
