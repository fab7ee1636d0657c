package format

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

// Describe shows what was captured. Big clusters are cut unless Text.All is set.
func Describe(d *analyze.Description) Answer { return answer(d, (*page).description) }

func (p *page) description(d *analyze.Description) {
	p.inventory(d.ClusterName, &d.Inventory)
	if d.Sources != nil {
		p.sources(d)
	}
	if d.Nodes != nil {
		p.nodes(d)
	}
	if d.Logs != nil {
		p.logs(d)
	}
	if d.Partitions != nil {
		p.partitions(d)
	}
	if len(d.Services) > 0 {
		p.services(d)
	}
	if d.Log != nil {
		p.chain(d.Log)
	}
	if d.Loglet != nil {
		p.loglet(d.Loglet)
	}
	gaps := d.Gaps
	if d.Sources == nil && d.Nodes == nil && d.Logs == nil && d.Partitions == nil && d.Services == nil { // one log or loglet needs two documents only
		gaps = slices.DeleteFunc(gaps, func(gap analyze.Gap) bool {
			return gap.Source == "" && gap.Kind != string(documents.NodesConfig) && gap.Kind != string(documents.BifrostConfig)
		})
	}
	p.gaps(gaps)
}

const allShows = "--all shows them"

func (p *page) sources(d *analyze.Description) {
	p.title("documents")
	table(p, []string{"DOCUMENT", "VERSION", "BYTES", "SOURCE", "OF", "REMARK"}, d.Sources, func(s *analyze.SourceDescription) []string {
		remark := cmp.Or(when(s.Instead != "", s.Instead.String()+" is used"), when(!s.Complete, "incomplete"))
		return cells(s.Kind, positive(cluster.Version(s.Version)), wording.Thousands(int(s.Bytes)), s.Source, s.Store, remark)
	}, allShows)
	if len(d.Stores) == 0 {
		return
	}
	p.title("stores")
	table(p, []string{"STORE", "KIND", "FORMAT", "BYTES", "KEYS", "OLDER-VALUES", "OTHER-KEYS", "LOGLETS", "PROBLEMS"}, d.Stores, func(s *analyze.StoreDescription) []string {
		return []string{s.Store.String(), s.Kind, s.Format, wording.Thousands(int(s.Bytes)), positive(s.Values), positive(s.History), positive(s.Others), positive(s.Loglets), positive(s.Problems)}
	}, allShows)
	for _, store := range d.Stores {
		if len(store.Members) > 0 {
			p.title("metadata servers")
			table(p, []string{"DIRECTORY", "NODE", "NAME", "CLUSTER", "LAST-ENTRY", "TERM", "BYTES", "REMARK"}, store.Members, serverRow, allShows)
		}
	}
}

func serverRow(m *analyze.MetadataServerDescription) []string {
	remarks := listed(", ", when(m.Used, "used"), when(m.Foreign, "of another cluster"), when(m.Differs, "differs"),
		when(m.Behind > 0, fmt.Sprint(m.Behind, " behind")), when(m.Torn, "ends within a record"), when(m.Standby, "standby"))
	return cells(m.Directory, positive(m.Node), m.NodeName, m.ClusterName, m.LastEntry, m.Term, wording.Thousands(int(m.Bytes)), remarks)
}

// part prints the heading of what one kind of document says.
func (p *page) part(title string, kind documents.Kind, documents []analyze.Document) {
	for _, d := range documents {
		if d.Kind == string(kind) && d.Version > 0 {
			title += fmt.Sprintf(" (%s v%d)", d.Kind, d.Version)
		}
	}
	p.title(title)
}

func (p *page) nodes(d *analyze.Description) {
	p.part("nodes", documents.NodesConfig, d.Documents)
	names := []string{"NODE", "NAME", "CLASS", "LIVE", "GEN", "STORAGE", "WORKER", "METADATA", "LOCATION", "RELEASE", "IN-OPEN", "IN-SEALED", "SEQUENCES", "ROLES", "ADDRESS"}
	table(p, names, d.Nodes, func(n *analyze.NodeDescription) []string {
		use := make([]string, 3)
		if n.Use != nil {
			use = cells(n.Use.Open, n.Use.Sealed, n.Use.Sequencer)
		}
		state := cells(n.Node, n.Name, n.Class, n.Liveness, positive(n.Generation), n.StorageState, n.WorkerState, n.MetadataState, n.Location, positive(n.Release))
		return slices.Concat(state, use, cells(wording.Joined(n.Roles, ","), n.Address))
	}, allShows)
}

func (p *page) logs(d *analyze.Description) {
	p.part("logs", documents.BifrostConfig, d.Documents)
	if provider := d.Provider; provider != nil {
		size := cmp.Or(positive(provider.TargetNodesetSize), "automatic")
		p.below(2, "new segments: ", provider.Kind, when(provider.Replication != "", ", replication "+provider.Replication+", nodeset size "+size))
	}
	names := []string{"LOG", "SEGMENTS", "HEAD-LSN", "TAIL", "FROM-LSN", "STATE", "KIND", "LOGLET", "REPLICATION", "SEQUENCER", "NODESET"}
	table(p, names, d.Logs, func(log *analyze.LogDescription) []string {
		if tail := log.Tail; tail != nil {
			return append(cells(log.Log, log.Segments, log.HeadLSN, tail.Segment, tail.FromLSN), p.segmentCells(tail)...)
		}
		return append(cells(log.Log, log.Segments), make([]string, len(names)-2)...)
	}, "--all shows them, --log N one with its chain")
}

func (p *page) services(d *analyze.Description) {
	p.part("services", documents.SchemaRegistry, d.Documents)
	table(p, []string{"SERVICE", "SINCE-REVISION", "DEPLOYMENT", "ENDPOINT", "OLDER-DEPLOYMENTS"}, d.Services, func(s *analyze.ServiceDescription) []string {
		var older []string
		for _, by := range s.Older[:min(len(s.Older), membersShown)] {
			older = append(older, fmt.Sprintf("%s (revision %d)", by.Deployment, by.Revision))
		}
		if more := len(s.Older) - len(older); more > 0 {
			older = append(older, fmt.Sprintf("%d more", more))
		}
		return []string{s.Service.String(), positive(s.Revision), s.Deployment.String(), s.Endpoint.String(), strings.Join(older, ", ")}
	}, allShows)
}

func (p *page) chain(log *analyze.LogDescription) {
	p.title(fmt.Sprintf("log %d", log.Log), ": ", wording.Count(log.Segments, "segment"))
	// The newest segments matter most, so a long chain is cut at its head.
	chain := log.Chain
	if older := len(chain) - rowsShown; older > 0 && !p.All {
		chain = chain[older:]
		p.below(2, "… ", wording.Count(older, "older segment"), ": ", allShows)
	}
	table(p, []string{"SEGMENT", "FROM-LSN", "TO-LSN", "STATE", "KIND", "LOGLET", "REPLICATION", "SEQUENCER", "NODESET"}, chain, func(s *analyze.SegmentDescription) []string {
		to := cmp.Or(when(s.ToLSN != nil && *s.ToLSN < s.FromLSN, "empty"), cells(s.ToLSN)[0], "…")
		return append(cells(s.Segment, s.FromLSN, to), p.segmentCells(s)...)
	}, "")
}

// segmentCells are what tables of segments have in common: state, kind, loglet, replication, sequencer, nodeset.
func (p *page) segmentCells(s *analyze.SegmentDescription) []string {
	nodeset := cmp.Or(when(s.Defect != "", "cannot be decoded: "+s.Defect), p.memberList(s.Nodeset))
	return cells(s.State, s.Kind, s.Loglet, s.Replication, runWithRelation(s.Sequencer), nodeset)
}

// runWithRelation is "N1:2" for a current one, and "N1:2 (older generation)" otherwise.
func runWithRelation(s *analyze.SequencerDescription) string {
	if s == nil {
		return ""
	}
	return s.Node.String() + when(s.Relation != analyze.CurrentGeneration, bracketed(string(s.Relation)))
}

// membersShown is how many members of a nodeset are listed in a table. Of a larger one, only the unusual ones are.
const membersShown = 16

// memberList is "[N1, N3, N4 (removed)]": the usual members have no label.
func (p *page) memberList(members []analyze.MemberDescription) string {
	if members == nil {
		return ""
	}
	usual := cluster.Undetermined
	if slices.ContainsFunc(members, func(m analyze.MemberDescription) bool { return m.Class != usual }) {
		usual = cluster.Active
	}
	var list []string
	for _, m := range members {
		label := when(m.Label != usual.String(), bracketed(m.Label))
		if p.All || len(list) < membersShown && (label != "" || len(members) <= membersShown) {
			list = append(list, m.Node.String()+label)
		}
	}
	if left := len(members) - len(list); left > 0 {
		list = append(list, fmt.Sprintf("… %d more", left))
	}
	return "[" + strings.Join(list, ", ") + "]"
}

func (p *page) partitions(d *analyze.Description) {
	p.part("partitions", documents.PartitionTable, d.Documents)
	names := []string{"PARTITION", "LOG", "EPOCH", "LEADER", "REPLICATION", "REPLICAS", "NEXT", "POLICIES", "FIRST-KEY", "LAST-KEY"}
	table(p, names, d.Partitions, func(partition *analyze.PartitionDescription) []string {
		return cells(partition.Partition, partition.Log, positive(partition.Epoch), runWithRelation(partition.Leader), partition.Replication,
			p.memberList(partition.ReplicaSet), p.memberList(partition.Next), policies(partition.Policies), partition.FirstKey, partition.LastKey)
	}, allShows)
}

// policies is "placement frozen (hardware swap), leader pinned to N4".
func policies(described *analyze.PolicyDescription) string {
	if described == nil {
		return ""
	}
	frozen := func(what string, reason *text.Untrusted) string {
		return when(reason != nil, what+" frozen"+bracketed(cells(reason)[0]))
	}
	return listed(", ", frozen("placement", described.PlacementFrozen), frozen("leadership", described.LeadershipFrozen),
		when(described.LeaderPinnedTo != "", "leader pinned to "+described.LeaderPinnedTo))
}

func (p *page) loglet(l *analyze.LogletDescription) {
	p.title("loglet "+l.Loglet.String(), fmt.Sprintf(" (raw %d)", l.Raw))
	fact := func(name, text string) { p.fact(12, name, labelsKept(text)) }
	for _, use := range l.Uses {
		lsns := fmt.Sprintf("LSN %d to …", use.FromLSN)
		if use.ToLSN != nil && *use.ToLSN < use.FromLSN {
			lsns = fmt.Sprintf("empty at LSN %d", use.FromLSN)
		} else if use.ToLSN != nil {
			lsns = fmt.Sprintf("LSN %d to %d", use.FromLSN, *use.ToLSN)
		}
		fact("used in", fmt.Sprintf("log %d, segment %d, %s, %s", use.Log, use.Segment, use.State, lsns))
	}
	fact("kind", l.Kind.String())
	sequencer := runWithRelation(l.Sequencer)
	if l.Sequencer != nil && l.Sequencer.Configured.Generation > 0 {
		sequencer += ", the nodes configuration has " + l.Sequencer.Configured.String()
	}
	fact("sequencer", sequencer)
	fact("replication", l.Replication)
	fact("undecodable", l.Defect)
	if len(l.Nodeset) > 0 {
		p.blank()
		whole := &page{Text: Text{All: true}} // a nodeset has at most 128 members
		table(whole, []string{"MEMBER", "CLASS", "NAME", "STORAGE", "LOCATION", "COUNTS", "MAY-WRITE", "MAY-ANSWER"}, l.Nodeset, func(m *analyze.MemberDescription) []string {
			return cells(m.Node, m.Class, m.Name, m.StorageState, m.Location, m.Effective, m.AcceptsWrites, m.MayAnswer)
		}, "")
		p.blocks = append(p.blocks, whole.blocks...)
	}
	if l.Quorums != nil {
		p.quorums(l)
	}
}

// majorityWords say what an f-majority means for the loglet.
var majorityWords = map[cluster.FMajority]string{
	cluster.Success:         "possible: it can be sealed and its tail be found",
	cluster.SuccessWithRisk: "possible only by counting members that lost data: records may be missed",
	cluster.BestEffort:      "not possible, although every member that may have records can answer: it cannot be sealed, nor its tail be found",
	cluster.None:            "not possible: it cannot be sealed, nor its tail be found",
}

func (p *page) quorums(l *analyze.LogletDescription) {
	q := l.Quorums
	fact := func(name string, good bool, text string) {
		if good {
			p.fact(12, name, text)
		} else if text != "" {
			p.item(2, 12, name, boldRed.of(text))
		}
	}
	if now := q.Now; now != nil {
		p.paragraph("as captured:")
		can := map[bool]string{true: "possible", false: "not possible"}
		fact("write quorum", now.WriteQuorum, can[now.WriteQuorum]+": "+wording.Counted(len(now.Storing), "member", "takes records", "take records"))
		fact("f-majority", now.FMajority, can[now.FMajority])
	}
	p.paragraph("by configuration, if the process of every registered member runs:")
	fact("effective", len(q.Missing) == 0, fmt.Sprintf("%d of %s count: %s", len(q.Effective), wording.Count(len(l.Nodeset), "member"), cmp.Or(wording.And(q.Effective), "none")))
	if len(q.Missing) > 0 {
		fact("missing", false, fmt.Sprintf("replication %s cannot be met: %s", l.Replication, strings.Join(q.Missing, ", ")))
	}
	fact("write quorum", q.WriteQuorum, cmp.Or(when(q.WriteQuorum, "possible"), "not possible: no record can be written"))
	fact("f-majority", q.FMajority == cluster.Success, majorityWords[q.FMajority])
}
