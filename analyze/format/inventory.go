package format

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

// inventory says in a line which cluster was captured, and how big it is.
func (p *page) inventory(clusterName text.Untrusted, counts *analyze.Inventory) {
	p.say(inventoryText(clusterName, counts))
}

// subjectText says which cluster was checked, how big it is, and when it was captured.
func subjectText(name text.Untrusted, r *analyze.Result) string {
	if r.Condition.Basis == health.Settings {
		return dotted(name.String(), r.Name.String())
	}
	text := inventoryText(name, &r.Inventory)
	if len(r.Documents) == 0 {
		text = "no cluster seen"
	}
	if slices.ContainsFunc(r.Gaps, func(gap analyze.Gap) bool { return gap.Kind == string(documents.SchemaRegistry) && gap.Null }) {
		text += ", no services" // as on an empty volume
	}
	if !r.CapturedAt.IsZero() {
		text += " · captured " + wording.Minute(r.CapturedAt)
	}
	return text
}

func inventoryText(clusterName text.Untrusted, counts *analyze.Inventory) string {
	var releases []any
	for _, release := range counts.Releases {
		releases = append(releases, release)
	}
	if counts.ReleasesUnknown || len(releases) == 0 {
		releases = append(releases, "unknown version")
	}
	name, restate := clusterName.String(), "Restate "+wording.And(releases)
	if counts.Nodes <= 0 {
		name, restate = cmp.Or(name, "cluster of unknown name"), ""
	}
	nodes := size(counts.Nodes-counts.Removed, "node") + when(counts.Removed > 0, fmt.Sprintf(" (and %d removed)", counts.Removed))
	return dotted(name, restate, nodes+", "+size(counts.Logs, "log")+", "+size(counts.Partitions, "partition"))
}

// size counts what was captured; -1 is for what was not.
func size(n int, noun string) string {
	if n < 0 {
		return noun + "s not captured"
	}
	return wording.Count(n, noun)
}

const gapsShown = 12

// gaps prints gaps; those of documents that nobody tried to capture go on one line.
func (p *page) gaps(gaps []analyze.Gap) {
	var never, lines []string
	for _, gap := range gaps {
		switch {
		case isUnused(gap):
		case gap.Source == "":
			never = append(never, gap.Kind)
		default:
			lines = append(lines, gapText(gap)+": "+gap.Reason)
		}
	}
	if len(never) > 0 {
		lines = append(lines, "not captured: "+strings.Join(p.capped(never, gapsShown), ", "))
	}
	p.list("gaps", p.capped(lines, gapsShown), bold.ornament(":"))
}

// gapText is "nodes_config (metadata/nodes.json)", or the source alone where nobody knows what it should be.
func gapText(gap analyze.Gap) string {
	if gap.Kind == "" {
		return gap.Source.String()
	}
	return gap.Kind + " (" + gap.Source.String() + ")"
}

// isUnused is true for what a healthy capture may lack: a registry without deployments, and the rule book up to Restate 1.7.
func isUnused(gap analyze.Gap) bool {
	return gap.Kind == string(documents.SchemaRegistry) && gap.Null || gap.Kind == "rule_book"
}

// mainKinds are what every cluster has.
var mainKinds = []documents.Kind{documents.NodesConfig, documents.BifrostConfig, documents.PartitionTable}

// unreadable is true for a document that cannot be read, and for one of the main kinds that is null.
func unreadable(gap analyze.Gap) bool {
	return gap.Damaged || gap.Source != "" && gap.Kind != "" && !isUnused(gap) && (!gap.Null || slices.Contains(mainKinds, documents.Kind(gap.Kind)))
}

// answered reports whether a gap is only about some nodes: others answered, and their rows are in another file.
func answered(r *analyze.Result, gap analyze.Gap) bool {
	return documents.Kind(gap.Kind).Live() && slices.ContainsFunc(r.Documents, func(d analyze.Document) bool { return d.Kind == gap.Kind && d.Source != gap.Source })
}

func (p *page) undecidedParts(parts []analyze.UndecidedPart) {
	for i, u := range parts {
		if i == 0 {
			p.blank()
		}
		missing := when(len(u.Missing) > 0, wording.Joined(u.Missing, ", ")+" not captured as a whole")
		p.labelled(0, bold.of("undecided"), u.Part, ": ", u.Reason, bracketed(missing))
	}
}

// Rules that are undecided for lack of one document.
type undecidedRules struct {
	document string
	rules    []string
}

// undecided lists the documents that undecided rules lack, the most wanted first. A rule that lacks several is named at each.
func undecided(r *analyze.Result) (list []undecidedRules) {
	lacking := make(map[string][]string)
	for _, o := range r.Outcomes {
		if o.State == analyze.Undecided {
			for _, kind := range o.Missing {
				lacking[string(kind)] = append(lacking[string(kind)], o.Rule)
			}
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(lacking)) {
		list = append(list, undecidedRules{kind, lacking[kind]})
	}
	slices.SortStableFunc(list, func(a, b undecidedRules) int { return len(b.rules) - len(a.rules) })
	return list
}

// captureFlags are those that add documents to a capture. All others are always in it.
var captureFlags = map[documents.Kind]string{
	documents.SnapshotRepository: " --snapshots BUCKET", documents.ServerConfigs: " --server-config FILE",
	documents.ClusterMarker: " --data-dir DIR", documents.LogStore: " --data-dir DIR",
}
