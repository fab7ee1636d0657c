package describe

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/page"
	"restate-lint/analyze/report"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// Printable formats the description of a capture. Long tables are truncated unless
// Options.ShowAll is set.
func Printable(d *Description) page.Answer { return page.NewAnswer(d, addDescription) }

func addDescription(p *page.Page, d *Description) {
	report.AddInventory(p, d.ClusterName, &d.Inventory)
	if d.Sources != nil {
		addSources(p, d)
	}
	if d.Nodes != nil {
		addNodeTable(p, d)
	}
	if len(d.Options) > 0 {
		addOptionTable(p, d)
	}
	if d.Logs != nil {
		addLogTable(p, d)
	}
	if d.Partitions != nil {
		addPartitionTable(p, d)
	}
	if len(d.Services) > 0 {
		addServiceTable(p, d)
	}
	if d.Log != nil {
		addLogChain(p, d.Log)
	}
	if d.Loglet != nil {
		addLoglet(p, d.Loglet)
	}
	gaps := d.Gaps
	// the view of one log or loglet depends only on the nodes and logs configurations
	if d.Sources == nil && d.Nodes == nil && d.Logs == nil && d.Partitions == nil && d.Services == nil {
		gaps = slices.DeleteFunc(gaps, func(gap analyze.ListedGap) bool {
			return gap.Source == "" && gap.Kind != string(documents.NodesConfig) && gap.Kind != string(documents.BifrostConfig)
		})
	}
	report.AddGaps(p, gaps)
}

func addSources(p *page.Page, d *Description) {
	p.AddSection("documents")
	page.AddTable(p, []string{"DOCUMENT", "VERSION", "BYTES", "SOURCE", "STORE", "REMARK"}, d.Sources,
		func(s *Source) []string {
			remark := cmp.Or(wording.If(s.SupersededBy != "", "superseded by "+s.SupersededBy.String()), wording.If(!s.Complete, "incomplete"))
			return page.FormatCells(s.Kind, wording.NonZero(cluster.Version(s.Version)), wording.GroupDigits(int(s.Bytes)),
				s.Source, s.Store, remark)
		}, page.ShowAllHint)
	if len(d.Stores) == 0 {
		return
	}
	p.AddSection("stores")
	header := []string{"STORE", "KIND", "FORMAT", "BYTES", "KEYS", "OLDER-VALUES", "OTHER-KEYS", "LOGLETS", "PROBLEMS"}
	page.AddTable(p, header, d.Stores, func(s *Store) []string {
		return []string{s.Store.String(), s.Kind, s.Format, wording.GroupDigits(int(s.Bytes)), wording.NonZero(s.Values),
			wording.NonZero(s.OlderValues), wording.NonZero(s.OtherKeys), wording.NonZero(s.Loglets), wording.NonZero(s.Problems)}
	}, page.ShowAllHint)
	for _, store := range d.Stores {
		if len(store.Members) > 0 {
			p.AddSection("metadata servers")
			page.AddTable(p, []string{"DIRECTORY", "NODE", "NAME", "CLUSTER", "LAST-ENTRY", "TERM", "BYTES", "REMARK"},
				store.Members, metadataServerRow, page.ShowAllHint)
		}
	}
}

func metadataServerRow(m *MetadataServer) []string {
	remarks := wording.JoinNonEmpty(", ", wording.If(m.Used, "used"), wording.If(m.OtherCluster, "belongs to another cluster"),
		wording.If(m.Diverged, "diverged"),
		wording.If(m.EntriesBehind > 0, fmt.Sprint(m.EntriesBehind, " behind")), wording.If(m.TornWAL, "last write torn"),
		wording.If(m.Standby, "standby"))
	return page.FormatCells(m.Directory, wording.NonZero(m.Node), m.NodeName, m.ClusterName, m.LastEntry, m.Term,
		wording.GroupDigits(int(m.Bytes)), remarks)
}

// addDocumentTitle starts a section. The title includes the version of the captured document of the
// given kind.
func addDocumentTitle(p *page.Page, title string, kind documents.Kind, documents []analyze.ListedDocument) {
	for _, d := range documents {
		if d.Kind == string(kind) && d.Version > 0 {
			title += fmt.Sprintf(" (%s v%d)", d.Kind, d.Version)
		}
	}
	p.AddSection(title)
}

func addOptionTable(p *page.Page, d *Description) {
	p.AddSection("experimental and maintenance options")
	page.AddTable(p, []string{"OPTION", "KIND", "NODES", "FILES"}, d.Options, func(o *ServerOption) []string {
		return page.FormatCells(o.Name, o.Kind, wording.Join(o.Nodes, ","), wording.Join(o.Files, ","))
	}, page.ShowAllHint)
}

func addNodeTable(p *page.Page, d *Description) {
	addDocumentTitle(p, "nodes", documents.NodesConfig, d.Documents)
	names := []string{"NODE", "NAME", "CLASS", "LIVE", "GEN", "STORAGE", "WORKER", "METADATA", "LOCATION", "RELEASE",
		"IN-OPEN", "IN-SEALED", "SEQUENCES", "ROLES", "ADDRESS"}
	page.AddTable(p, names, d.Nodes, func(n *diagnosis.NodeDescription) []string {
		use := make([]string, 3)
		if n.Usage != nil {
			use = page.FormatCells(n.Usage.Open, n.Usage.Sealed, n.Usage.Sequencer)
		}
		state := page.FormatCells(n.Node, n.Name, n.Class, n.Liveness, wording.NonZero(n.Generation), n.StorageState,
			n.WorkerState, n.MetadataState, n.Location, wording.NonZero(n.Release))
		return slices.Concat(state, use, page.FormatCells(wording.Join(n.Roles, ","), n.Address))
	}, page.ShowAllHint)
}

func addLogTable(p *page.Page, d *Description) {
	addDocumentTitle(p, "logs", documents.BifrostConfig, d.Documents)
	if provider := d.Provider; provider != nil {
		size := cmp.Or(wording.NonZero(provider.TargetNodesetSize), "automatic")
		p.AddIndented(2, "new segments: ", provider.Kind,
			wording.If(provider.Replication != "", ", replication "+provider.Replication+", nodeset size "+size))
	}
	names := []string{"LOG", "SEGMENTS", "HEAD-LSN", "TAIL", "FROM-LSN", "STATE", "KIND", "LOGLET", "REPLICATION", "SEQUENCER", "NODESET"}
	page.AddTable(p, names, d.Logs, func(log *Log) []string {
		if tail := log.Tail; tail != nil {
			return append(page.FormatCells(log.Log, log.Segments, log.HeadLSN, tail.Segment, tail.FromLSN), segmentCells(p, tail)...)
		}
		return append(page.FormatCells(log.Log, log.Segments), make([]string, len(names)-2)...)
	}, "--all shows them, and --log N shows the chain of one log")
}

func addServiceTable(p *page.Page, d *Description) {
	addDocumentTitle(p, "services", documents.SchemaRegistry, d.Documents)
	page.AddTable(p, []string{"SERVICE", "SINCE-REVISION", "DEPLOYMENT", "ENDPOINT", "OLDER-DEPLOYMENTS"}, d.Services,
		func(s *Service) []string {
			var older []string
			for _, by := range s.Older[:min(len(s.Older), maxMembersShown)] {
				older = append(older, fmt.Sprintf("%s (revision %d)", by.Deployment, by.Revision))
			}
			if more := len(s.Older) - len(older); more > 0 {
				older = append(older, fmt.Sprintf("%d more", more))
			}
			return []string{s.Service.String(), wording.NonZero(s.Revision), s.Deployment.String(), s.Endpoint.String(),
				strings.Join(older, ", ")}
		}, page.ShowAllHint)
}

func addLogChain(p *page.Page, log *Log) {
	p.AddSection(fmt.Sprintf("log %d", log.Log), ": ", wording.Count(log.Segments, "segment"))
	// The newest segments matter most, so the oldest segments of a long chain are omitted.
	chain := log.Chain
	if older := len(chain) - page.MaxTableRows; older > 0 && !p.ShowAll {
		chain = chain[older:]
		p.AddIndented(2, "… ", wording.Count(older, "older segment"), ": ", page.ShowAllHint)
	}
	header := []string{"SEGMENT", "FROM-LSN", "TO-LSN", "STATE", "KIND", "LOGLET", "REPLICATION", "SEQUENCER", "NODESET"}
	page.AddTable(p, header, chain, func(s *Segment) []string {
		to := cmp.Or(wording.If(s.ToLSN != nil && *s.ToLSN < s.FromLSN, "empty"), page.FormatCells(s.ToLSN)[0], "…")
		return append(page.FormatCells(s.Segment, s.FromLSN, to), segmentCells(p, s)...)
	}, "")
}

// segmentCells returns the cells that all segment tables share: state, kind, loglet, replication,
// sequencer and nodeset.
func segmentCells(p *page.Page, s *Segment) []string {
	nodeset := cmp.Or(wording.If(s.Defect != "", "cannot be decoded: "+s.Defect), formatMembers(p, s.Nodeset))
	return page.FormatCells(s.State, s.Kind, s.Loglet, s.Replication, formatNodeGeneration(s.Sequencer), nodeset)
}

// formatNodeGeneration returns "N1:2" for the current generation of a node, a labelled form such as
// "N1:2 (older generation)" otherwise, and "" for nil.
func formatNodeGeneration(s *Generation) string {
	if s == nil {
		return ""
	}
	return s.Node.String() + wording.If(s.Relation != CurrentGeneration, wording.Parenthesize(string(s.Relation)))
}

// maxMembersShown limits the nodeset members in a table cell. Of a larger nodeset, only the members
// with a label such as "removed" are listed.
const maxMembersShown = 16

// formatMembers returns a list such as "[N1, N3, N4 (removed)]". Active members have no label.
func formatMembers(p *page.Page, members []Member) string {
	if members == nil {
		return ""
	}
	usual := cluster.Undetermined
	if slices.ContainsFunc(members, func(m Member) bool { return m.Class != usual && m.Class != cluster.Unlisted }) {
		usual = cluster.Registered
	}
	var list []string
	for _, m := range members {
		label := wording.If(m.Label != usual.String() && m.Label != cluster.Registered.String(), wording.Parenthesize(m.Label))
		if p.ShowAll || len(list) < maxMembersShown && (label != "" || len(members) <= maxMembersShown) {
			list = append(list, m.Node.String()+label)
		}
	}
	if left := len(members) - len(list); left > 0 {
		list = append(list, fmt.Sprintf("… %d more", left))
	}
	return "[" + strings.Join(list, ", ") + "]"
}

func addPartitionTable(p *page.Page, d *Description) {
	addDocumentTitle(p, "partitions", documents.PartitionTable, d.Documents)
	names := []string{"PARTITION", "LOG", "EPOCH", "LEADER", "REPLICATION", "REPLICAS", "NEXT", "POLICIES", "FIRST-KEY", "LAST-KEY"}
	page.AddTable(p, names, d.Partitions, func(partition *Partition) []string {
		return page.FormatCells(partition.Partition, partition.Log, wording.NonZero(partition.Epoch),
			formatNodeGeneration(partition.Leader), partition.Replication,
			formatMembers(p, partition.ReplicaSet), formatMembers(p, partition.Next), formatPolicies(partition.Policies),
			partition.FirstKey, partition.LastKey)
	}, page.ShowAllHint)
}

// formatPolicies returns a partition's policies, such as "placement frozen (hardware swap), leader
// pinned to N4", or "" for nil.
func formatPolicies(described *Policy) string {
	if described == nil {
		return ""
	}
	frozen := func(policy string, reason *text.Untrusted) string {
		return wording.If(reason != nil, policy+" frozen"+wording.Parenthesize(page.FormatCells(reason)[0]))
	}
	return wording.JoinNonEmpty(", ", frozen("placement", described.PlacementFrozen), frozen("leadership", described.LeadershipFrozen),
		wording.If(described.LeaderPinnedTo != "", "leader pinned to "+described.LeaderPinnedTo))
}

func addLoglet(p *page.Page, l *Loglet) {
	p.AddSection("loglet "+l.Loglet.String(), fmt.Sprintf(" (stored as loglet_id %d)", l.RawID))
	addField := func(name, text string) { p.AddField(12, name, page.BindLabels(text)) }
	for _, use := range l.Uses {
		lsns := fmt.Sprintf("LSN %d to …", use.FromLSN)
		if use.FromLSN == 0 && use.ToLSN == nil {
			lsns = "LSNs not captured"
		} else if use.ToLSN != nil && *use.ToLSN < use.FromLSN {
			lsns = fmt.Sprintf("empty at LSN %d", use.FromLSN)
		} else if use.ToLSN != nil {
			lsns = fmt.Sprintf("LSN %d to %d", use.FromLSN, *use.ToLSN)
		}
		addField("used in", fmt.Sprintf("log %d, segment %d, %s, %s", use.Log, use.Segment, use.State, lsns))
	}
	addField("kind", l.Kind.String())
	sequencer := formatNodeGeneration(l.Sequencer)
	if l.Sequencer != nil && l.Sequencer.Configured.Generation > 0 {
		sequencer += ", the nodes configuration has " + l.Sequencer.Configured.String()
	}
	addField("sequencer", sequencer)
	addField("replication", l.Replication)
	addField("nodeset", formatMembers(p, l.Nodeset))
	addField("undecodable", l.Defect)
	if len(l.Nodeset) > 0 {
		p.AddBlankLine()
		// a nodeset has at most 128 members, so the table is never truncated
		untruncated := &page.Page{Options: page.Options{ShowAll: true}}
		header := []string{"MEMBER", "CLASS", "NAME", "STORAGE", "LOCATION", "COUNTS-IN-QUORUMS", "ACCEPTS-WRITES", "RESPONDS-IF-UP"}
		page.AddTable(untruncated, header, l.Nodeset, func(m *Member) []string {
			return page.FormatCells(m.Node, memberClass(m), m.Name, m.StorageState, m.Location, m.Effective, m.AcceptsWrites, m.MayRespond)
		}, "")
		p.Blocks = append(p.Blocks, untruncated.Blocks...)
	}
	if l.Quorums != nil {
		addQuorums(p, l)
	}
	if len(l.Warnings) > 0 {
		p.AddBlankLine()
	}
	for _, warning := range l.Warnings {
		p.AddItem(0, len("Warning:"), page.Red.Span("Warning:"), warning)
	}
}

// memberClass returns the class of a nodeset member. For a member that is not registered it returns
// the label, which may be more precise: "removed or unknown".
func memberClass(m *Member) string {
	if m.Class == cluster.Registered {
		return m.Class.String()
	}
	return m.Label
}

// fMajorityDescriptions explain what each result of the f-majority check means for a loglet.
var fMajorityDescriptions = map[cluster.FMajority]string{
	cluster.Success:         "possible: the loglet can be sealed",
	cluster.SuccessWithRisk: "possible only by counting members that lost data: records may be missed",
	cluster.BestEffort:      "not possible, although every member that may have records can respond: the loglet cannot be sealed",
	cluster.NoFMajority:     "not possible: the loglet cannot be sealed",
}

var tailDescriptions = map[TailOutlook]string{
	TailFound:          "can be found",
	TailNeedsSequencer: "is sure to be found only while the sequencer runs: the members are no write quorum",
	TailUnknown:        "may not be found: without the sequencer, that can take a write quorum as well as an f-majority",
	TailNotFound:       "cannot be found",
}

func addQuorums(p *page.Page, l *Loglet) {
	q := l.Quorums
	addField := func(name string, good bool, text string) {
		if good {
			p.AddField(12, name, text)
		} else if text != "" {
			p.AddItem(2, 12, name, page.Red.Span(text))
		}
	}
	if now := q.Observed; now != nil {
		p.AddParagraph("as captured:")
		possibility := map[bool]string{true: "possible", false: "not possible"}
		addField("write quorum", now.WriteQuorum,
			possibility[now.WriteQuorum]+": "+wording.CountWithVerb(len(now.WritableMembers), "member", "accepts writes", "accept writes"))
		addField("f-majority", now.FMajority, possibility[now.FMajority])
	}
	p.AddParagraph("by configuration, if every registered member is up:")
	addField("members", len(q.Shortfalls) == 0,
		fmt.Sprintf("%d of %d count in quorums: %s", len(q.Effective), len(l.Nodeset),
			cmp.Or(wording.JoinAnd(q.Effective), "none")))
	if len(q.Shortfalls) > 0 {
		addField("missing", false, fmt.Sprintf("replication %s cannot be met: %s", l.Replication, strings.Join(q.Shortfalls, ", ")))
	}
	addField("write quorum", q.WriteQuorum, cmp.Or(wording.If(q.WriteQuorum, "possible"), "not possible: no record can be written"))
	addField("f-majority", q.FMajority == cluster.Success, fMajorityDescriptions[q.FMajority])
	if q.FindTail != "" {
		p.AddParagraph("to open the next segment:")
		addField("tail", q.FindTail == TailFound, tailDescriptions[q.FindTail])
	}
}
