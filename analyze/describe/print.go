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
func Printable(description *Description) page.Answer {
	return page.NewAnswer(description, addDescription)
}

func addDescription(p *page.Page, description *Description) {
	report.AddInventory(p, description.ClusterName, &description.Inventory)
	if description.Sources != nil {
		addSources(p, description)
	}
	if description.Nodes != nil {
		addNodeTable(p, description)
	}
	if len(description.Options) > 0 {
		addOptionTable(p, description)
	}
	if description.Logs != nil {
		addLogTable(p, description)
	}
	if description.Partitions != nil {
		addPartitionTable(p, description)
	}
	if len(description.Services) > 0 {
		addServiceTable(p, description)
	}
	if description.Log != nil {
		addLogChain(p, description.Log)
	}
	if description.Loglet != nil {
		addLoglet(p, description.Loglet)
	}
	gaps := description.Gaps
	// the view of one log or loglet depends only on the nodes and logs configurations
	if !description.hasOverview() {
		gaps = slices.DeleteFunc(slices.Clone(gaps), func(gap analyze.ListedGap) bool {
			affectsLogs := gap.Kind == string(documents.NodesConfig) || gap.Kind == string(documents.BifrostConfig)
			return gap.Source == "" && !affectsLogs
		})
	}
	report.AddGaps(p, gaps)
}

// hasOverview reports whether d describes more than one log or loglet.
func (d *Description) hasOverview() bool {
	return d.Sources != nil || d.Nodes != nil || d.Logs != nil || d.Partitions != nil || d.Services != nil
}

func addSources(p *page.Page, description *Description) {
	p.AddSection("documents")
	header := []string{"DOCUMENT", "VERSION", "BYTES", "SOURCE", "STORE", "REMARK"}
	page.AddTable(p, header, description.Sources, sourceRow, page.ShowAllHint)
	if len(description.Stores) == 0 {
		return
	}
	p.AddSection("stores")
	header = []string{"STORE", "KIND", "FORMAT", "BYTES", "KEYS", "OLDER-VALUES", "OTHER-KEYS", "LOGLETS", "PROBLEMS"}
	page.AddTable(p, header, description.Stores, storeRow, page.ShowAllHint)
	for _, store := range description.Stores {
		if len(store.Members) > 0 {
			p.AddSection("metadata servers")
			header = []string{"DIRECTORY", "NODE", "NAME", "CLUSTER", "LAST-ENTRY", "TERM", "BYTES", "REMARK"}
			page.AddTable(p, header, store.Members, metadataServerRow, page.ShowAllHint)
		}
	}
}

func sourceRow(source *Source) []string {
	remark := wording.If(!source.Complete, "incomplete")
	if source.SupersededBy != "" {
		remark = "superseded by " + source.SupersededBy.String()
	}
	version := wording.NonZero(cluster.Version(source.Version))
	size := wording.GroupDigits(int(source.Bytes))
	return page.FormatCells(source.Kind, version, size, source.Source, source.Store, remark)
}

func storeRow(store *Store) []string {
	cells := []string{store.Store.String(), store.Kind, store.Format, wording.GroupDigits(int(store.Bytes))}
	for _, count := range []int{store.Values, store.OlderValues, store.OtherKeys, store.Loglets, store.Problems} {
		cells = append(cells, wording.NonZero(count))
	}
	return cells
}

func metadataServerRow(server *MetadataServer) []string {
	remarks := wording.JoinNonEmpty(", ",
		wording.If(server.Used, "used"),
		wording.If(server.OtherCluster, "belongs to another cluster"),
		wording.If(server.Diverged, "diverged"),
		wording.If(server.EntriesBehind > 0, fmt.Sprint(server.EntriesBehind, " behind")),
		wording.If(server.TornWAL, "last write torn"),
		wording.If(server.Standby, "standby"))
	return page.FormatCells(server.Directory, wording.NonZero(server.Node), server.NodeName, server.ClusterName,
		server.LastEntry, server.Term, wording.GroupDigits(int(server.Bytes)), remarks)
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

func addOptionTable(p *page.Page, description *Description) {
	p.AddSection("experimental and maintenance options")
	page.AddTable(p, []string{"OPTION", "KIND", "NODES", "FILES"}, description.Options, func(o *ServerOption) []string {
		return page.FormatCells(o.Name, o.Kind, wording.Join(o.Nodes, ","), wording.Join(o.Files, ","))
	}, page.ShowAllHint)
}

func addNodeTable(p *page.Page, description *Description) {
	addDocumentTitle(p, "nodes", documents.NodesConfig, description.Documents)
	names := []string{"NODE", "NAME", "CLASS", "LIVE", "GEN", "STORAGE", "WORKER", "METADATA", "LOCATION", "RELEASE",
		"IN-OPEN", "IN-SEALED", "SEQUENCES", "ROLES", "ADDRESS"}
	page.AddTable(p, names, description.Nodes, func(n *diagnosis.NodeDescription) []string {
		use := make([]string, 3)
		if n.Usage != nil {
			use = page.FormatCells(n.Usage.Open, n.Usage.Sealed, n.Usage.Sequencer)
		}
		state := page.FormatCells(n.Node, n.Name, n.Class, n.Liveness, wording.NonZero(n.Generation), n.StorageState,
			n.WorkerState, n.MetadataState, n.Location, wording.NonZero(n.Release))
		return slices.Concat(state, use, page.FormatCells(wording.Join(n.Roles, ","), n.Address))
	}, page.ShowAllHint)
}

func addLogTable(p *page.Page, description *Description) {
	addDocumentTitle(p, "logs", documents.BifrostConfig, description.Documents)
	if provider := description.Provider; provider != nil {
		size := cmp.Or(wording.NonZero(provider.TargetNodesetSize), "automatic")
		p.AddIndented(2, "new segments: ", provider.Kind,
			wording.If(provider.Replication != "", ", replication "+provider.Replication+", nodeset size "+size))
	}
	names := []string{"LOG", "SEGMENTS", "HEAD-LSN", "TAIL", "FROM-LSN",
		"STATE", "KIND", "LOGLET", "REPLICATION", "SEQUENCER", "NODESET"}
	page.AddTable(p, names, description.Logs, func(log *Log) []string {
		if tail := log.Tail; tail != nil {
			cells := page.FormatCells(log.Log, log.Segments, log.HeadLSN, tail.Segment, tail.FromLSN)
			return append(cells, segmentCells(p, tail)...)
		}
		return append(page.FormatCells(log.Log, log.Segments), make([]string, len(names)-2)...)
	}, "--all shows them, and --log N shows the chain of one log")
}

func addServiceTable(p *page.Page, description *Description) {
	addDocumentTitle(p, "services", documents.SchemaRegistry, description.Documents)
	header := []string{"SERVICE", "SINCE-REVISION", "DEPLOYMENT", "ENDPOINT", "OLDER-DEPLOYMENTS"}
	page.AddTable(p, header, description.Services, serviceRow, page.ShowAllHint)
}

func serviceRow(service *Service) []string {
	var older []string
	for _, by := range service.Older[:min(len(service.Older), maxMembersShown)] {
		older = append(older, fmt.Sprintf("%s (revision %d)", by.Deployment, by.Revision))
	}
	if more := len(service.Older) - len(older); more > 0 {
		older = append(older, fmt.Sprintf("%d more", more))
	}
	return []string{service.Service.String(), wording.NonZero(service.Revision), service.Deployment.String(),
		service.Endpoint.String(), strings.Join(older, ", ")}
}

func addLogChain(p *page.Page, log *Log) {
	p.AddSection(fmt.Sprintf("log %d", log.Log), ": ", wording.Count(log.Segments, "segment"))
	// The newest segments matter most, so the oldest segments of a long chain are omitted.
	chain := log.Chain
	if older := len(chain) - page.MaxTableRows; older > 0 && !p.ShowAll {
		chain = chain[older:]
		p.AddIndented(2, "… ", wording.Count(older, "older segment"), ": ", page.ShowAllHint)
	}
	header := []string{"SEGMENT", "FROM-LSN", "TO-LSN",
		"STATE", "KIND", "LOGLET", "REPLICATION", "SEQUENCER", "NODESET"}
	page.AddTable(p, header, chain, func(s *Segment) []string {
		to := cmp.Or(page.FormatCells(s.ToLSN)[0], "…")
		if s.ToLSN != nil && *s.ToLSN < s.FromLSN {
			to = "empty"
		}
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
	// "Undetermined" is worth a label only if the class of another member is known.
	hasKnownClass := func(m Member) bool { return m.Class != cluster.Undetermined && m.Class != cluster.Unlisted }
	usual := cluster.Undetermined
	if slices.ContainsFunc(members, hasKnownClass) {
		usual = cluster.Registered
	}
	var list []string
	for _, member := range members {
		isUnusual := member.Label != usual.String() && member.Label != cluster.Registered.String()
		label := wording.If(isUnusual, wording.Parenthesize(member.Label))
		isWanted := label != "" || len(members) <= maxMembersShown
		fits := isWanted && len(list) < maxMembersShown
		if p.ShowAll || fits {
			list = append(list, member.Node.String()+label)
		}
	}
	if left := len(members) - len(list); left > 0 {
		list = append(list, fmt.Sprintf("… %d more", left))
	}
	return "[" + strings.Join(list, ", ") + "]"
}

func addPartitionTable(p *page.Page, description *Description) {
	addDocumentTitle(p, "partitions", documents.PartitionTable, description.Documents)
	names := []string{"PARTITION", "LOG", "EPOCH", "LEADER", "REPLICATION", "REPLICAS", "NEXT", "POLICIES",
		"FIRST-KEY", "LAST-KEY"}
	page.AddTable(p, names, description.Partitions, func(partition *Partition) []string {
		return page.FormatCells(partition.Partition, partition.Log, wording.NonZero(partition.Epoch),
			formatNodeGeneration(partition.Leader), partition.Replication,
			formatMembers(p, partition.ReplicaSet), formatMembers(p, partition.Next),
			formatPolicies(partition.Policies), partition.FirstKey, partition.LastKey)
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
	return wording.JoinNonEmpty(", ",
		frozen("placement", described.PlacementFrozen),
		frozen("leadership", described.LeadershipFrozen),
		wording.If(described.LeaderPinnedTo != "", "leader pinned to "+described.LeaderPinnedTo))
}

// fieldNameWidth aligns the values in the description of a loglet.
const fieldNameWidth = len("write quorum")

func addLoglet(p *page.Page, loglet *Loglet) {
	p.AddSection("loglet "+loglet.Loglet.String(), fmt.Sprintf(" (stored as loglet_id %d)", loglet.RawID))
	addField := func(name, text string) { p.AddField(fieldNameWidth, name, page.BindLabels(text)) }
	for _, use := range loglet.Uses {
		addField("used in", fmt.Sprintf("log %d, segment %d, %s, %s", use.Log, use.Segment, use.State, formatLSNs(use)))
	}
	addField("kind", loglet.Kind.String())
	sequencer := formatNodeGeneration(loglet.Sequencer)
	if loglet.Sequencer != nil && loglet.Sequencer.Configured.Generation > 0 {
		sequencer += ", the nodes configuration has " + loglet.Sequencer.Configured.String()
	}
	addField("sequencer", sequencer)
	addField("replication", loglet.Replication)
	addField("nodeset", formatMembers(p, loglet.Nodeset))
	addField("undecodable", loglet.Defect)
	if len(loglet.Nodeset) > 0 {
		p.AddBlankLine()
		addMemberTable(p, loglet.Nodeset)
	}
	if loglet.Quorums != nil {
		addQuorums(p, loglet)
	}
	if len(loglet.Warnings) > 0 {
		p.AddBlankLine()
	}
	for _, warning := range loglet.Warnings {
		p.AddItem(0, len("Warning:"), page.Red.Span("Warning:"), warning)
	}
}

func formatLSNs(use LogletUse) string {
	switch {
	case use.ToLSN == nil && use.FromLSN == 0:
		return "LSNs not captured"
	case use.ToLSN == nil:
		return fmt.Sprintf("LSN %d to …", use.FromLSN)
	case *use.ToLSN < use.FromLSN:
		return fmt.Sprintf("empty at LSN %d", use.FromLSN)
	}
	return fmt.Sprintf("LSN %d to %d", use.FromLSN, *use.ToLSN)
}

// addMemberTable never truncates its table, because a nodeset has at most 128 members.
func addMemberTable(p *page.Page, nodeset []Member) {
	untruncated := &page.Page{Options: page.Options{ShowAll: true}}
	header := []string{"MEMBER", "CLASS", "NAME", "STORAGE", "LOCATION",
		"COUNTS-IN-QUORUMS", "ACCEPTS-WRITES", "RESPONDS-IF-UP"}
	page.AddTable(untruncated, header, nodeset, func(m *Member) []string {
		return page.FormatCells(m.Node, memberClass(m), m.Name, m.StorageState, m.Location,
			m.Effective, m.AcceptsWrites, m.MayRespond)
	}, "")
	p.Blocks = append(p.Blocks, untruncated.Blocks...)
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
	cluster.BestEffort: "not possible, although every member that may have records can respond: " +
		"the loglet cannot be sealed",
	cluster.NoFMajority: "not possible: the loglet cannot be sealed",
}

var tailDescriptions = map[TailOutlook]string{
	TailFound:          "can be found",
	TailNeedsSequencer: "is sure to be found only while the sequencer runs: the members do not form a write quorum",
	TailUnknown: "may not be found: " +
		"without the sequencer, that can take a write quorum as well as an f-majority",
	TailNotFound: "cannot be found",
}

func addQuorums(p *page.Page, loglet *Loglet) {
	quorums := loglet.Quorums
	addField := func(name string, good bool, text string) {
		if good {
			p.AddField(fieldNameWidth, name, text)
		} else if text != "" {
			p.AddItem(2, fieldNameWidth, name, page.Red.Span(text))
		}
	}
	if now := quorums.Observed; now != nil {
		p.AddParagraph("as captured:")
		possibility := map[bool]string{true: "possible", false: "not possible"}
		writers := wording.CountWithVerb(len(now.WritableMembers), "member", "accepts writes", "accept writes")
		addField("write quorum", now.WriteQuorum, possibility[now.WriteQuorum]+": "+writers)
		addField("f-majority", now.FMajority, possibility[now.FMajority])
	}
	p.AddParagraph("by configuration, if every registered member is up:")
	addField("members", len(quorums.Shortfalls) == 0,
		fmt.Sprintf("%d of %d count in quorums: %s", len(quorums.Effective), len(loglet.Nodeset),
			cmp.Or(wording.JoinAnd(quorums.Effective), "none")))
	if len(quorums.Shortfalls) > 0 {
		shortfalls := strings.Join(quorums.Shortfalls, ", ")
		addField("missing", false, fmt.Sprintf("replication %s cannot be met: %s", loglet.Replication, shortfalls))
	}
	writes := "possible"
	if !quorums.WriteQuorum {
		writes = "not possible: no record can be written"
	}
	addField("write quorum", quorums.WriteQuorum, writes)
	addField("f-majority", quorums.FMajority == cluster.Success, fMajorityDescriptions[quorums.FMajority])
	if quorums.FindTail != "" {
		p.AddParagraph("to open the next segment:")
		addField("tail", quorums.FindTail == TailFound, tailDescriptions[quorums.FindTail])
	}
}
