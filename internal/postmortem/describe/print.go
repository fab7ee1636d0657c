package describe

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/page"
	"restate-lint/analyze/report"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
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
	if description.Loglet != nil && !description.hasOverview() && !p.ShowAll {
		p.Width = cmp.Or(p.Width, logletWidth)
	}
	unreadable := report.UnreadableKinds(description.snapshot.Snapshot)
	report.AddInventory(p, description.ClusterName, &description.Inventory, unreadable...)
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
	if description.Log != nil {
		addLogChain(p, description.Log)
	}
	addWarnings(p, lists.Map(description.AbsentMembers, func(absent AbsentMembers) string {
		return describeAbsentMembers(absent) + " Run `restate-lint check` on this capture."
	}))
	if description.Partitions != nil {
		addPartitionTable(p, description)
	}
	if len(description.Services) > 0 {
		addServiceTable(p, description)
	}
	if description.Loglet != nil {
		addLoglet(p, description.Loglet, description.snapshot.HasInvalidValue(documents.NodesConfig))
	}
	addGaps(p, description)
	if description.Loglet != nil {
		addNextCommand(p, description.Loglet, cmp.Or(description.StepsCommand, "restate-lint check --steps CAPTURE"))
	}
}

// addGaps reports the problems with the input. It adds a warning for each unreadable part of
// nodes_config and bifrost_config, because those leave cells in the tables empty, and for each
// value that is not understood. It then lists any other missing input that the capture tried to
// collect, or that the description needs.
func addGaps(p *page.Page, description *Description) {
	mistakes := lists.Filter(description.snapshot.Mistakes(), func(gap documents.Gap) bool {
		return gap.Kind.HasNodesOrNodesets()
	})
	warnings := documents.Mistakes(mistakes).Describe(p.CaptureDir)
	others := lists.Filter(description.Gaps, func(gap documents.Gap) bool {
		kind, wasRequested := documents.Kind(gap.Key), gap.Source != ""
		return !(gap.IsUnreadable() && kind.HasNodesOrNodesets()) && (wasRequested || description.selected.needs(kind))
	})
	for _, value := range description.snapshot.UnknownValues {
		isListed := func(gap documents.Gap) bool { return gap.Kind == value.Kind && gap.IsUnknownValue() }
		if !slices.ContainsFunc(mistakes, isListed) {
			warnings = append(warnings, wording.Capitalize(value.Reason)+".")
		}
	}
	addWarnings(p, p.TruncateList(warnings, report.MaxGapsShown))
	report.AddGaps(p, others)
}

// describeAbsentMembers returns a sentence of bounded length, such as "2 sealed segments name N4
// (removed): 0_0 and 1_0."
func describeAbsentMembers(absent AbsentMembers) string {
	noun := absent.State.display(absent.Trimmed) + " segment"
	segments := wording.CountWithVerb(len(absent.Loglets), noun, "names", "name")
	return fmt.Sprintf("%s %s: %s.",
		segments, wording.JoinAnd(lists.Map(absent.Members, markMember)), wording.JoinAnd(absent.Loglets))
}

func addWarnings(p *page.Page, warnings []string) {
	if len(warnings) > 0 {
		p.AddBlankLine()
	}
	for _, warning := range warnings {
		p.AddItem(0, len("Warning:"), page.Red.Span("Warning:"), warning)
	}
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

// nodeDetails are the columns of the node table that the overview omits, so that a node usually
// fits on one line of 80 characters.
var nodeDetails = []string{"GEN", "WORKER", "METADATA", "RELEASE", "SEQUENCES", "ROLES", "ADDRESS"}

func addNodeTable(p *page.Page, description *Description) {
	addDocumentTitle(p, "nodes", documents.NodesConfig, description.Documents)
	names := []string{"NODE", "NAME", "MEMBERSHIP", "LIVE", "GEN", "STORAGE", "WORKER", "METADATA", "LOCATION",
		"RELEASE", "OPEN-SEGMENTS", "SEALED-SEGMENTS", "SEQUENCES", "ROLES", "ADDRESS"}
	isBrief := description.selected == Overview() && !p.ShowAll
	page.AddTable(p, names, description.Nodes, func(n *diagnosis.NodeDescription) []string {
		use := make([]string, 3)
		if n.Usage != nil {
			use = page.FormatCells(n.Usage.Open, n.Usage.Sealed, n.Usage.Sequencer)
		}
		// The function required marks an empty value as unreadable if the document has an invalid value. It is
		// applied to the values that Restate always writes.
		hasInvalidValue := description.snapshot.HasInvalidValue(documents.NodesConfig)
		node := description.snapshot.Nodes.Get(n.Node)
		required := func(value string) string {
			return cmp.Or(value, wording.If(hasInvalidValue && node != nil && !node.Removed, unreadableLabel))
		}
		state := page.FormatCells(n.Node, required(n.Name.String()), n.Class, n.Liveness,
			required(wording.NonZero(n.Generation)), required(string(n.StorageState)), required(string(n.WorkerState)),
			n.MetadataState, n.Location, wording.NonZero(n.Release))
		cells := slices.Concat(state, use, page.FormatCells(required(wording.Join(n.Roles, ",")), n.Address))
		for i, name := range names {
			if isBrief && slices.Contains(nodeDetails, name) {
				cells[i] = "" // AddTable drops an empty column
			}
		}
		return cells
	}, page.ShowAllHint)
	if isBrief {
		p.AddIndented(2, "--nodes adds roles, addresses, releases and further states")
	}
}

func addLogTable(p *page.Page, description *Description) {
	addDocumentTitle(p, "logs", documents.BifrostConfig, description.Documents)
	if provider := description.Provider; provider != nil {
		size := cmp.Or(wording.NonZero(provider.TargetNodesetSize), "automatic")
		p.AddIndented(2, "new segments: ", provider.Kind,
			wording.If(provider.Replication != "", ", replication "+provider.Replication+", nodeset size "+size))
	}
	names := append([]string{"LOG", "SEGMENTS", "FIRST-LSN", "LOGLET", "FROM-LSN"}, segmentColumns...)
	showsKind := p.ShowAll || slices.ContainsFunc(description.Logs, func(log Log) bool { return hasOtherKind(log.Tail) })
	page.AddTable(p, names, description.Logs, func(log *Log) []string {
		if tail := log.Tail; tail != nil {
			cells := page.FormatCells(log.Log, log.Segments, log.HeadLSN, tail.Loglet,
				wording.If(p.ShowAll, fmt.Sprint(tail.FromLSN)))
			return append(cells, segmentCells(p, tail, showsKind)...)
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
	showsKind := p.ShowAll || slices.ContainsFunc(chain, func(s Segment) bool { return hasOtherKind(&s) })
	showsIndex := p.ShowAll || slices.ContainsFunc(chain, func(s Segment) bool {
		return s.Loglet == nil || s.Loglet.Index() != s.Segment
	})
	header := append([]string{"SEGMENT", "LOGLET", "LSN-RANGE"}, segmentColumns...)
	page.AddTable(p, header, chain, func(s *Segment) []string {
		lsns := fmt.Sprint(s.FromLSN, " to ", cmp.Or(page.FormatCells(s.ToLSN)[0], "…"))
		if s.ToLSN != nil && *s.ToLSN < s.FromLSN {
			lsns = fmt.Sprint("empty at ", s.FromLSN)
		}
		cells := page.FormatCells(wording.If(showsIndex, fmt.Sprint(s.Segment)), s.Loglet, lsns)
		return append(cells, segmentCells(p, s, showsKind)...)
	}, "")
}

// segmentColumns are the last columns of every table of segments. NODESET comes early among them,
// because on a narrow terminal the last columns are moved below their row.
var segmentColumns = []string{"STATE", "NODESET", "REPLICATION", "SEQUENCER", "KIND"}

// hasOtherKind reports whether s, which may be nil, is neither replicated nor a seal marker.
func hasOtherKind(s *Segment) bool {
	return s != nil && s.Kind != snapshots.Replicated && s.Kind != snapshots.SealMarker
}

// segmentCells returns the cells of segment s for the columns in segmentColumns. The cell for KIND
// is empty unless showsKind is set.
func segmentCells(p *page.Page, s *Segment, showsKind bool) []string {
	nodeset := wording.JoinNonEmpty("; ", formatMembers(p, s.Nodeset),
		wording.If(s.WhyUndecoded != "", "unreadable: "+s.WhyUndecoded))
	state := s.State.display(s.Trimmed)
	return page.FormatCells(state, nodeset, s.Replication, formatNodeGeneration(s.Sequencer),
		wording.If(showsKind, s.Kind.String()))
}

// formatNodeGeneration returns "N1:2", with a label such as "(older generation)" if that is known not
// to be the current generation of the node. It returns "" for nil.
func formatNodeGeneration(s *Generation) string {
	if s == nil {
		return ""
	}
	isUnusual := s.Relation != CurrentGeneration && s.Relation != undeterminedGeneration
	return s.Node.String() + wording.If(isUnusual, wording.Parenthesize(string(s.Relation)))
}

// markMember converts m to the form in which findings print a member, such as "N4 (removed)". The
// state is left empty for an ordinary member, and for a member about which the capture contains
// nothing.
func markMember(m Member) lint.Member {
	isUnusual := m.Class != cluster.Undetermined && !m.IsOrdinary
	return lint.Member{Node: m.Node, State: wording.If(isUnusual, m.Label)}
}

// undeterminedLabel describes a member whose entry was not captured, or could not be read.
const undeterminedLabel = "undetermined"

// unreadableLabel takes the place of a value that is missing or malformed.
const unreadableLabel = "unreadable"

// maxMembersShown limits the nodeset members in a table cell. Of a larger nodeset, only the members
// with a label such as "removed" are listed.
const maxMembersShown = 16

// formatMembers returns a list such as "[N1, N3, N4 (removed)]". Active members have no label.
func formatMembers(p *page.Page, members []Member) string {
	if members == nil {
		return ""
	}
	// "Undetermined" is worth a label only if the class of another member is known.
	hasKnownClass := slices.ContainsFunc(members, func(m Member) bool {
		return m.Class != cluster.Undetermined && m.Class != cluster.Unlisted
	})
	var list []string
	for _, member := range members {
		label := wording.Parenthesize(markMember(member).State)
		if member.Class == cluster.Undetermined && hasKnownClass {
			label = wording.Parenthesize(undeterminedLabel)
		}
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
