package format

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/describe"
	"restate-lint/analyze/diagnosis"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// Describe formats the description of a capture. Long tables are truncated unless
// TextOptions.ShowAll is set.
func Describe(d *describe.Description) PrintableAnswer { return newAnswer(d, (*page).addDescription) }

func (p *page) addDescription(d *describe.Description) {
	p.addInventory(d.ClusterName, &d.Inventory)
	if d.Sources != nil {
		p.addSources(d)
	}
	if d.Nodes != nil {
		p.addNodeTable(d)
	}
	if len(d.Options) > 0 {
		p.addOptionTable(d)
	}
	if d.Logs != nil {
		p.addLogTable(d)
	}
	if d.Partitions != nil {
		p.addPartitionTable(d)
	}
	if len(d.Services) > 0 {
		p.addServiceTable(d)
	}
	if d.Log != nil {
		p.addLogChain(d.Log)
	}
	if d.Loglet != nil {
		p.addLoglet(d.Loglet)
	}
	gaps := d.Gaps
	// the view of one log or loglet depends only on the nodes and logs configurations
	if d.Sources == nil && d.Nodes == nil && d.Logs == nil && d.Partitions == nil && d.Services == nil {
		gaps = slices.DeleteFunc(gaps, func(gap analyze.Gap) bool {
			return gap.Source == "" && gap.Kind != string(documents.NodesConfig) && gap.Kind != string(documents.BifrostConfig)
		})
	}
	p.addGaps(gaps)
}

const showAllHint = "--all shows them"

func (p *page) addSources(d *describe.Description) {
	p.addSection("documents")
	addTable(p, []string{"DOCUMENT", "VERSION", "BYTES", "SOURCE", "STORE", "REMARK"}, d.Sources,
		func(s *describe.Source) []string {
			remark := cmp.Or(textIf(s.SupersededBy != "", "superseded by "+s.SupersededBy.String()), textIf(!s.Complete, "incomplete"))
			return formatCells(s.Kind, formatNonZero(cluster.Version(s.Version)), wording.GroupDigits(int(s.Bytes)),
				s.Source, s.Store, remark)
		}, showAllHint)
	if len(d.Stores) == 0 {
		return
	}
	p.addSection("stores")
	header := []string{"STORE", "KIND", "FORMAT", "BYTES", "KEYS", "OLDER-VALUES", "OTHER-KEYS", "LOGLETS", "PROBLEMS"}
	addTable(p, header, d.Stores, func(s *describe.Store) []string {
		return []string{s.Store.String(), s.Kind, s.Format, wording.GroupDigits(int(s.Bytes)), formatNonZero(s.Values),
			formatNonZero(s.OlderValues), formatNonZero(s.OtherKeys), formatNonZero(s.Loglets), formatNonZero(s.Problems)}
	}, showAllHint)
	for _, store := range d.Stores {
		if len(store.Members) > 0 {
			p.addSection("metadata servers")
			addTable(p, []string{"DIRECTORY", "NODE", "NAME", "CLUSTER", "LAST-ENTRY", "TERM", "BYTES", "REMARK"},
				store.Members, metadataServerRow, showAllHint)
		}
	}
}

func metadataServerRow(m *describe.MetadataServer) []string {
	remarks := joinNonEmpty(", ", textIf(m.Used, "used"), textIf(m.OtherCluster, "belongs to another cluster"),
		textIf(m.Diverged, "diverged"),
		textIf(m.EntriesBehind > 0, fmt.Sprint(m.EntriesBehind, " behind")), textIf(m.TornWAL, "last write torn"),
		textIf(m.Standby, "standby"))
	return formatCells(m.Directory, formatNonZero(m.Node), m.NodeName, m.ClusterName, m.LastEntry, m.Term,
		wording.GroupDigits(int(m.Bytes)), remarks)
}

// addDocumentTitle starts a section. The title includes the version of the captured document of the
// given kind.
func (p *page) addDocumentTitle(title string, kind documents.Kind, documents []analyze.Document) {
	for _, d := range documents {
		if d.Kind == string(kind) && d.Version > 0 {
			title += fmt.Sprintf(" (%s v%d)", d.Kind, d.Version)
		}
	}
	p.addSection(title)
}

func (p *page) addOptionTable(d *describe.Description) {
	p.addSection("experimental and maintenance options")
	addTable(p, []string{"OPTION", "KIND", "NODES", "FILES"}, d.Options, func(o *describe.ServerOption) []string {
		return formatCells(o.Name, o.Kind, wording.Join(o.Nodes, ","), wording.Join(o.Files, ","))
	}, showAllHint)
}

func (p *page) addNodeTable(d *describe.Description) {
	p.addDocumentTitle("nodes", documents.NodesConfig, d.Documents)
	names := []string{"NODE", "NAME", "CLASS", "LIVE", "GEN", "STORAGE", "WORKER", "METADATA", "LOCATION", "RELEASE",
		"IN-OPEN", "IN-SEALED", "SEQUENCES", "ROLES", "ADDRESS"}
	addTable(p, names, d.Nodes, func(n *diagnosis.NodeDescription) []string {
		use := make([]string, 3)
		if n.Usage != nil {
			use = formatCells(n.Usage.Open, n.Usage.Sealed, n.Usage.Sequencer)
		}
		state := formatCells(n.Node, n.Name, n.Class, n.Liveness, formatNonZero(n.Generation), n.StorageState,
			n.WorkerState, n.MetadataState, n.Location, formatNonZero(n.Release))
		return slices.Concat(state, use, formatCells(wording.Join(n.Roles, ","), n.Address))
	}, showAllHint)
}

func (p *page) addLogTable(d *describe.Description) {
	p.addDocumentTitle("logs", documents.BifrostConfig, d.Documents)
	if provider := d.Provider; provider != nil {
		size := cmp.Or(formatNonZero(provider.TargetNodesetSize), "automatic")
		p.addIndented(2, "new segments: ", provider.Kind,
			textIf(provider.Replication != "", ", replication "+provider.Replication+", nodeset size "+size))
	}
	names := []string{"LOG", "SEGMENTS", "HEAD-LSN", "TAIL", "FROM-LSN", "STATE", "KIND", "LOGLET", "REPLICATION", "SEQUENCER", "NODESET"}
	addTable(p, names, d.Logs, func(log *describe.Log) []string {
		if tail := log.Tail; tail != nil {
			return append(formatCells(log.Log, log.Segments, log.HeadLSN, tail.Segment, tail.FromLSN), p.segmentCells(tail)...)
		}
		return append(formatCells(log.Log, log.Segments), make([]string, len(names)-2)...)
	}, "--all shows them, and --log N shows the chain of one log")
}

func (p *page) addServiceTable(d *describe.Description) {
	p.addDocumentTitle("services", documents.SchemaRegistry, d.Documents)
	addTable(p, []string{"SERVICE", "SINCE-REVISION", "DEPLOYMENT", "ENDPOINT", "OLDER-DEPLOYMENTS"}, d.Services,
		func(s *describe.Service) []string {
			var older []string
			for _, by := range s.Older[:min(len(s.Older), maxMembersShown)] {
				older = append(older, fmt.Sprintf("%s (revision %d)", by.Deployment, by.Revision))
			}
			if more := len(s.Older) - len(older); more > 0 {
				older = append(older, fmt.Sprintf("%d more", more))
			}
			return []string{s.Service.String(), formatNonZero(s.Revision), s.Deployment.String(), s.Endpoint.String(),
				strings.Join(older, ", ")}
		}, showAllHint)
}

func (p *page) addLogChain(log *describe.Log) {
	p.addSection(fmt.Sprintf("log %d", log.Log), ": ", wording.Count(log.Segments, "segment"))
	// The newest segments matter most, so the oldest segments of a long chain are omitted.
	chain := log.Chain
	if older := len(chain) - maxTableRows; older > 0 && !p.ShowAll {
		chain = chain[older:]
		p.addIndented(2, "… ", wording.Count(older, "older segment"), ": ", showAllHint)
	}
	header := []string{"SEGMENT", "FROM-LSN", "TO-LSN", "STATE", "KIND", "LOGLET", "REPLICATION", "SEQUENCER", "NODESET"}
	addTable(p, header, chain, func(s *describe.Segment) []string {
		to := cmp.Or(textIf(s.ToLSN != nil && *s.ToLSN < s.FromLSN, "empty"), formatCells(s.ToLSN)[0], "…")
		return append(formatCells(s.Segment, s.FromLSN, to), p.segmentCells(s)...)
	}, "")
}

// segmentCells returns the cells that all segment tables share: state, kind, loglet, replication,
// sequencer and nodeset.
func (p *page) segmentCells(s *describe.Segment) []string {
	nodeset := cmp.Or(textIf(s.Defect != "", "cannot be decoded: "+s.Defect), p.formatMembers(s.Nodeset))
	return formatCells(s.State, s.Kind, s.Loglet, s.Replication, formatNodeGeneration(s.Sequencer), nodeset)
}

// formatNodeGeneration returns "N1:2" for the current generation of a node, a labelled form such as
// "N1:2 (older generation)" otherwise, and "" for nil.
func formatNodeGeneration(s *describe.Generation) string {
	if s == nil {
		return ""
	}
	return s.Node.String() + textIf(s.Relation != describe.CurrentGeneration, parenthesize(string(s.Relation)))
}

// maxMembersShown limits the nodeset members in a table cell. Of a larger nodeset, only the members
// with a label such as "removed" are listed.
const maxMembersShown = 16

// formatMembers returns a list such as "[N1, N3, N4 (removed)]". Active members have no label.
func (p *page) formatMembers(members []describe.Member) string {
	if members == nil {
		return ""
	}
	usual := cluster.Undetermined
	if slices.ContainsFunc(members, func(m describe.Member) bool { return m.Class != usual }) {
		usual = cluster.Registered
	}
	var list []string
	for _, m := range members {
		label := textIf(m.Label != usual.String() && m.Label != cluster.Registered.String(), parenthesize(m.Label))
		if p.ShowAll || len(list) < maxMembersShown && (label != "" || len(members) <= maxMembersShown) {
			list = append(list, m.Node.String()+label)
		}
	}
	if left := len(members) - len(list); left > 0 {
		list = append(list, fmt.Sprintf("… %d more", left))
	}
	return "[" + strings.Join(list, ", ") + "]"
}

func (p *page) addPartitionTable(d *describe.Description) {
	p.addDocumentTitle("partitions", documents.PartitionTable, d.Documents)
	names := []string{"PARTITION", "LOG", "EPOCH", "LEADER", "REPLICATION", "REPLICAS", "NEXT", "POLICIES", "FIRST-KEY", "LAST-KEY"}
	addTable(p, names, d.Partitions, func(partition *describe.Partition) []string {
		return formatCells(partition.Partition, partition.Log, formatNonZero(partition.Epoch),
			formatNodeGeneration(partition.Leader), partition.Replication,
			p.formatMembers(partition.ReplicaSet), p.formatMembers(partition.Next), formatPolicies(partition.Policies),
			partition.FirstKey, partition.LastKey)
	}, showAllHint)
}

// formatPolicies returns a partition's policies, such as "placement frozen (hardware swap), leader
// pinned to N4", or "" for nil.
func formatPolicies(described *describe.Policy) string {
	if described == nil {
		return ""
	}
	frozen := func(policy string, reason *text.Untrusted) string {
		return textIf(reason != nil, policy+" frozen"+parenthesize(formatCells(reason)[0]))
	}
	return joinNonEmpty(", ", frozen("placement", described.PlacementFrozen), frozen("leadership", described.LeadershipFrozen),
		textIf(described.LeaderPinnedTo != "", "leader pinned to "+described.LeaderPinnedTo))
}

func (p *page) addLoglet(l *describe.Loglet) {
	p.addSection("loglet "+l.Loglet.String(), fmt.Sprintf(" (stored as loglet_id %d)", l.RawID))
	addField := func(name, text string) { p.addField(12, name, bindLabels(text)) }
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
	addField("nodeset", p.formatMembers(l.Nodeset))
	addField("undecodable", l.Defect)
	if len(l.Nodeset) > 0 {
		p.addBlankLine()
		// a nodeset has at most 128 members, so the table is never truncated
		untruncated := &page{TextOptions: TextOptions{ShowAll: true}}
		header := []string{"MEMBER", "CLASS", "NAME", "STORAGE", "LOCATION", "COUNTS-IN-QUORUMS", "ACCEPTS-WRITES", "RESPONDS-IF-UP"}
		addTable(untruncated, header, l.Nodeset, func(m *describe.Member) []string {
			return formatCells(m.Node, memberClass(m), m.Name, m.StorageState, m.Location, m.Effective, m.AcceptsWrites, m.MayRespond)
		}, "")
		p.blocks = append(p.blocks, untruncated.blocks...)
	}
	if l.Quorums != nil {
		p.addQuorums(l)
	}
	if len(l.Warnings) > 0 {
		p.addBlankLine()
	}
	for _, warning := range l.Warnings {
		p.addItem(0, len("Warning:"), boldRedStyle.span("Warning:"), warning)
	}
}

// memberClass returns the class of a nodeset member. For a member that is not registered it returns
// the label, which may be more precise: "removed or unknown".
func memberClass(m *describe.Member) string {
	if m.Class == cluster.Registered {
		return m.Class.String()
	}
	return m.Label
}

// fMajorityDescriptions explain what each result of the f-majority check means for a loglet.
var fMajorityDescriptions = map[cluster.FMajority]string{
	cluster.Success:         "possible: the loglet can be sealed and its tail found",
	cluster.SuccessWithRisk: "possible only by counting members that lost data: records may be missed",
	cluster.BestEffort:      "not possible, although every member that may have records can respond: the loglet cannot be sealed, and its tail cannot be found",
	cluster.NoFMajority:     "not possible: the loglet cannot be sealed, and its tail cannot be found",
}

func (p *page) addQuorums(l *describe.Loglet) {
	q := l.Quorums
	addField := func(name string, good bool, text string) {
		if good {
			p.addField(12, name, text)
		} else if text != "" {
			p.addItem(2, 12, name, boldRedStyle.span(text))
		}
	}
	if now := q.Observed; now != nil {
		p.addParagraph("as captured:")
		possibility := map[bool]string{true: "possible", false: "not possible"}
		addField("write quorum", now.WriteQuorum,
			possibility[now.WriteQuorum]+": "+wording.CountWithVerb(len(now.WritableMembers), "member", "accepts writes", "accept writes"))
		addField("f-majority", now.FMajority, possibility[now.FMajority])
	}
	p.addParagraph("by configuration, if every registered member is up:")
	addField("members", len(q.Shortfalls) == 0,
		fmt.Sprintf("%d of %d count in quorums: %s", len(q.Effective), len(l.Nodeset),
			cmp.Or(wording.JoinAnd(q.Effective), "none")))
	if len(q.Shortfalls) > 0 {
		addField("missing", false, fmt.Sprintf("replication %s cannot be met: %s", l.Replication, strings.Join(q.Shortfalls, ", ")))
	}
	addField("write quorum", q.WriteQuorum, cmp.Or(textIf(q.WriteQuorum, "possible"), "not possible: no record can be written"))
	addField("f-majority", q.FMajority == cluster.Success, fMajorityDescriptions[q.FMajority])
}
