package pasted

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// MaxEntries limits both the loglets and the nodes that an Output keeps.
const MaxEntries = 1 << 16

// A Node is a registered node that a table lists.
type Node struct {
	ID cluster.NodeID
	// StorageState is "" if no table shows it. StorageStatePos is its position.
	StorageState    cluster.StorageState
	StorageStatePos text.Position
	// hasStateColumn is set if the node is in a table that has a column for storage states.
	hasStateColumn bool
	// lacksLogServer is set if a table shows that the node lacks the log-server role. mayBeMigrating
	// is set if it also lacks the other roles that a migration of the metadata store suspends.
	lacksLogServer, mayBeMigrating bool
}

// An Output collects what the tables of restatectl say about nodes and loglets. The zero value is
// empty and ready for Add.
type Output struct {
	// Truncated is set if the tables have more loglets or nodes than are kept.
	Truncated bool
	// LacksNodesets is set if a table of loglets was shortened, or has a nodeset that is
	// unreadable.
	LacksNodesets bool
	// HasEffectiveNodesets is set if a table of LogsDescribe was ignored.
	HasEffectiveNodesets bool

	loglets map[cluster.LogletID]*snapshots.Loglet
	absent  map[cluster.NodeID]snapshots.Presence // nodes that restatectl itself reported as absent
	// hasChain holds the logs that are in a table of all their segments.
	hasChain map[cluster.LogID]bool
	// ineffective holds the nodeset members that `logs describe` omits from the effective nodeset.
	ineffective map[cluster.NodeID]bool

	// nodes holds the rows of the tables that show nodesVersion, the highest version of the nodes
	// configuration. hasAllNodes is set if one of these tables lists every registered node.
	nodes        map[cluster.NodeID]Node
	nodesVersion uint64
	nodesSource  *text.Source // contains the first table that states nodesVersion
	hasAllNodes  bool
}

// Loglets returns the loglets that the tables list, sorted by id. It marks a loglet as sealed if
// the tables also list a later loglet of the same log.
func (o *Output) Loglets() []*snapshots.Loglet {
	byID := func(a, b *snapshots.Loglet) int { return cmp.Compare(a.ID, b.ID) }
	loglets := slices.SortedFunc(maps.Values(o.loglets), byID)
	for i := 1; i < len(loglets); i++ {
		if previous := loglets[i-1]; previous.ID.Log() == loglets[i].ID.Log() {
			previous.Sealed = true
		}
	}
	return loglets
}

// NodesWithLostData returns the nodes in the storage state data-loss, sorted by id. The receiver
// may be nil.
func (o *Output) NodesWithLostData() (nodes []Node) {
	if o == nil {
		return nil
	}
	for _, id := range slices.Sorted(maps.Keys(o.nodes)) {
		if o.nodes[id].StorageState.AwaitsRepair() {
			nodes = append(nodes, o.nodes[id])
		}
	}
	return nodes
}

// HasAllNodes reports whether the tables list every registered node. The receiver may be nil.
func (o *Output) HasAllNodes() bool { return o != nil && o.hasAllNodes }

// NodesVersion returns the highest version of the nodes configuration that any table states, and
// the source that contains that table. It returns 0 and nil if no table states a version.
func (o *Output) NodesVersion() (uint64, *text.Source) { return o.nodesVersion, o.nodesSource }

// Presence returns what the tables prove about the given node, such as that it is registered,
// disabled or removed. It never returns snapshots.Unknown, which only the document nodes_config can
// prove.
func (o *Output) Presence(id cluster.NodeID) snapshots.Presence {
	node, listed := o.nodes[id]
	switch {
	case o.absent[id] != "":
		return o.absent[id]
	case node.StorageState.HoldsNoData(), listed && node.StorageState == "" && o.ineffective[id]:
		return snapshots.Disabled
	case node.hasStateColumn && node.StorageState == "": // the cell is empty, or not understood
		return snapshots.Unverified
	case listed:
		return snapshots.Registered
	case o.hasAllNodes:
		return snapshots.RemovedOrUnknown
	}
	return snapshots.Unverified
}

// NodesWithoutLogServer returns the nodes that the tables show without the log-server role, in
// ascending order. It returns none if all nodes seem to run in metadata migration mode.
func (o *Output) NodesWithoutLogServer() []cluster.NodeID {
	ids := slices.Sorted(maps.Keys(o.nodes))
	if lists.All(ids, func(id cluster.NodeID) bool { return o.nodes[id].mayBeMigrating }) {
		return nil
	}
	return lists.Filter(ids, func(id cluster.NodeID) bool { return o.nodes[id].lacksLogServer })
}

// Add adds the facts in table.
func (o *Output) Add(table *Table) {
	if o.loglets == nil {
		o.loglets = map[cluster.LogletID]*snapshots.Loglet{}
		o.absent = map[cluster.NodeID]snapshots.Presence{}
		o.nodes = map[cluster.NodeID]Node{}
		o.ineffective = make(map[cluster.NodeID]bool)
		o.hasChain = make(map[cluster.LogID]bool)
	}
	switch table.Command {
	case Status, NodesList, SQLNodes, LogServers:
		o.addNodes(table)
	case LogsList, LogsDescribeExtra, SQLLogs, LogletInfo:
		if table.Partial && table.Command != LogletInfo {
			o.LacksNodesets = true
		}
		for _, row := range table.Rows {
			o.addLogletRow(table, row)
		}
	case LogsDescribe:
		o.HasEffectiveNodesets = true
	}
}

// OmitsOlderSegments reports whether, for some log, the tables show a segment other than the first,
// but no table lists all segments of that log. This matters because `logs list` shows only the last
// segment of each log, while a removed node is usually in the older, sealed ones.
func (o *Output) OmitsOlderSegments() bool {
	for id := range o.loglets {
		if id.Index() > 0 && !o.hasChain[id.Log()] {
			return true
		}
	}
	return false
}

// addNodes adds a table of registered nodes, unless one of a newer nodes configuration was added.
func (o *Output) addNodes(table *Table) {
	if len(table.Rows) == 0 {
		return
	}
	version := cmp.Or(table.nodesVersion(), o.nodesVersion)
	if version < o.nodesVersion {
		return
	}
	if version > o.nodesVersion {
		o.nodes = map[cluster.NodeID]Node{}
		o.nodesVersion = version
		o.nodesSource = table.Source
		o.hasAllNodes = false
	}
	hasAll, rolesOf := table.listsAllNodes(), table.roleReader()
	for _, row := range table.Rows {
		id, err := row.nodeID()
		if full := len(o.nodes) == MaxEntries; err != nil || full {
			hasAll = false
			o.Truncated = o.Truncated || full
			continue
		}
		o.addNode(id, table, row, rolesOf(row))
	}
	o.hasAllNodes = o.hasAllNodes || hasAll
}

// listsAllNodes reports whether a table of nodes has a row for each. Tables without names list only
// the log servers, or what a query or redaction left.
func (t *Table) listsAllNodes() bool { return !t.Partial && slices.Contains(t.Columns, "NAME") }

// nodesVersion returns the version of the nodes configuration that a table of nodes shows, or 0.
func (t *Table) nodesVersion() uint64 {
	if len(t.Rows) > 0 {
		if version, err := strconv.ParseUint(t.Rows[0].Cell("NODES_CONFIGURATION_VERSION"), 10, 32); err == nil {
			return version
		}
	}
	return t.NodesVersion
}

func (r Row) nodeID() (cluster.NodeID, error) {
	name, _, _ := strings.Cut(r.Cell("NODE", "NODE-ID", "PLAIN_NODE_ID"), ":")
	return cluster.ParseNodeID(name)
}

var stateColumns = []string{"STORAGE-STATE", "STORAGE_STATE"}

func (t *Table) hasStateColumn() bool {
	return slices.ContainsFunc(t.Columns, func(name string) bool { return slices.Contains(stateColumns, name) })
}

// addNode records that node id is registered, with its storage state if row shows one.
func (o *Output) addNode(id cluster.NodeID, table *Table, row Row, roles rowRoles) {
	node := o.nodes[id]
	node.ID = id
	if roles != mayHaveLogServer {
		node.lacksLogServer, node.mayBeMigrating = true, roles == onlyMigrationRoles
	}
	node.hasStateColumn = node.hasStateColumn || table.hasStateColumn()
	if state := cluster.StorageState(row.Cell(stateColumns...)); state.Known() {
		node.StorageState = state
		node.StorageStatePos = table.Source.Pos(row.Offset(stateColumns...), "")
	}
	o.nodes[id] = node
	if o.absent[id] == snapshots.RemovedOrUnknown {
		delete(o.absent, id) // the node joined after restatectl missed it
	}
}

// addAbsent records that restatectl reported the named node as absent, with the given presence.
// Once a node is recorded as snapshots.Removed, later calls do not change that.
func (o *Output) addAbsent(name string, presence snapshots.Presence) {
	switch id, err := cluster.ParseNodeID(name); {
	case err != nil || o.absent[id] == snapshots.Removed:
	case len(o.absent) == MaxEntries:
		o.Truncated = true
	default:
		o.absent[id] = presence
	}
}

// deletedNodePattern matches the remark on a removed sequencer, without its spaces.
var deletedNodePattern = text.LazyRegexp(`node(N\d{1,9})hasbeenpermanentlydeleted`)

// deletedSequencer returns the id of the sequencer if the row says that it was removed, or "".
func (r Row) deletedSequencer() string {
	_, remark, _ := strings.Cut(r.compactCell("SEQUENCER", "Sequencer"), "(")
	if match := deletedNodePattern().FindStringSubmatch(remark); match != nil {
		return match[1]
	}
	return ""
}

// hasNodeset reports whether the row is about a kind of segment that has a nodeset.
func (r Row) hasNodeset() bool {
	kind := strings.ToLower(r.Cell("KIND"))
	return !slices.Contains([]string{"sealed", "local", "memory", "in-memory", "inmemory"}, kind)
}

// addLogletRow adds a row that describes a loglet or a segment.
func (o *Output) addLogletRow(table *Table, row Row) {
	if missing := row.Cell(missingNodeColumn); missing != "" {
		o.addAbsent(missing, snapshots.RemovedOrUnknown)
		return
	}
	if !row.hasNodeset() {
		return
	}
	o.addAbsent(row.deletedSequencer(), snapshots.Removed)
	loglet, err := parseLoglet(table, row)
	id := loglet.ID
	o.addIneffective(loglet.Nodeset, parseNodeset(row.compactCell("EFF-NODESET")))
	showsChain := table.Command == LogsDescribeExtra || table.Command == SQLLogs
	if showsChain && err == nil && len(o.hasChain) < MaxEntries {
		o.hasChain[id.Log()] = true
	}
	switch known := o.loglets[id]; {
	case err != nil || loglet.Nodeset == nil:
		o.LacksNodesets = true
	case known != nil: // a nodeset never changes
		known.Sealed = known.Sealed || loglet.Sealed
	case len(o.loglets) == MaxEntries:
		o.Truncated = true
	default:
		o.loglets[id] = loglet
	}
}

// parseLoglet returns the loglet that row describes. If its id is malformed, it returns an error
// together with the other fields.
func parseLoglet(table *Table, row Row) (*snapshots.Loglet, error) {
	cell := row.compactCell
	nodesetColumns := []string{"NODESET", "Nodeset", "PARAMS"}
	nodeset := cell(nodesetColumns...)
	if strings.HasPrefix(nodeset, "{") {
		nodeset = strings.ReplaceAll(gjson.Get(nodeset, "nodeset").Raw, `"`, "")
	}
	idFromIndex := cell("LOG_ID") + "_" + cell("SEGMENT_INDEX")
	name, _, _ := strings.Cut(cmp.Or(cell("LOGLET-ID", "LOGLET_ID", logletIDField), idFromIndex), "(")
	id, err := cluster.ParseLogletID(name)
	loglet := &snapshots.Loglet{
		ID: id, Sealed: strings.Contains(cell("Used in"), "SEALED"),
		Nodeset: parseNodeset(nodeset), Pos: table.Source.Pos(row.Offset(nodesetColumns...), ""),
	}
	sequencer, _, _ := strings.Cut(cell("SEQUENCER", "Sequencer"), "(")
	// both stay zero if they are malformed
	loglet.Replication, _ = cluster.ParseReplication(cell("REPLICATION", "Replication"))
	loglet.Sequencer, _ = cluster.ParseGenerationalNodeID(sequencer)
	return loglet, err
}

// addIneffective records in o.ineffective the members of a nodeset that are missing from its
// effective nodeset (the column EFF-NODESET). Such members are removed or disabled. If the row does
// not show that column, the second argument is nil and nothing is recorded.
func (o *Output) addIneffective(nodeset, effective []cluster.NodeID) {
	for _, id := range nodeset {
		if effective != nil && !slices.Contains(effective, id) && len(o.ineffective) < MaxEntries {
			o.ineffective[id] = true
		}
	}
}

// parseNodeset parses "[N1,N2]" or "[1,2]". It returns nil if list is malformed or truncated.
func parseNodeset(list string) (nodeset []cluster.NodeID) {
	list, hasStart := strings.CutPrefix(list, "[")
	list, hasEnd := strings.CutSuffix(list, "]")
	if !hasStart || !hasEnd || strings.Count(list, ",") >= cluster.MaxNodesetSize {
		return nil
	}
	for member := range strings.SplitSeq(list, ",") {
		id, err := cluster.ParseNodeID(member)
		if err != nil || slices.Contains(nodeset, id) {
			return nil
		}
		nodeset = append(nodeset, id)
	}
	return nodeset
}
