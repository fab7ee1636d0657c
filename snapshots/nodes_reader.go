package snapshots

import (
	"cmp"
	"math"
	"slices"

	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/internal/sorted"
	"restate-lint/snapshots/text"
)

// decodeNodes decodes a nodes_config document.
func decodeNodes(d *PendingDocument) *NodesConfiguration {
	n := &NodesConfiguration{Document: d.Document, FingerprintPos: d.Fields.Pos(), FeaturesPos: d.Fields.Pos()}
	if !d.HasList("nodes") {
		d.ReportMissing("list of nodes")
	}
	// Keep an undecodable entry if its id is readable. Otherwise references to it would look like
	// references to a node that was never registered.
	failed := d.DecodeList("nodes", func(entry text.Value) bool {
		before := len(d.Anomalies)
		node, ok := decodeNode(entry)
		if ok && d.StoreKey == "" {
			node.mistyped = findMistypedTopology(node, d.Anomalies[before:])
		}
		if node != nil {
			n.nodes = append(n.nodes, node)
		}
		if ok && !node.Removed && d.StoreKey == "" && !entry.Get("1.Node.location").Exists() {
			n.withoutLocationKey = append(n.withoutLocationKey, node)
		}
		return ok
	})
	for _, entry := range d.skipped {
		failed++
		if id, ok := text.ExactUint(entry.Get("0"), math.MaxUint32); ok {
			node := NewNode(cluster.NodeID(id), entry.Find("1").Pos())
			node.Unreadable = true
			n.nodes = append(n.nodes, node)
		}
	}
	unread, _ := n.UnreadableIDs()
	n.allListed = d.ListComplete["nodes"] && failed == len(unread)
	n.sortAndDeduplicate(d.Fields)

	n.ClusterName = d.Required("cluster_name", "cluster name").Text()
	fingerprint := d.Fields.Optional("cluster_fingerprint", "cluster fingerprint", &n.FingerprintPos)
	n.hasFingerprintField = fingerprint.Exists()
	modified := d.Fields.Optional("modified_at", "modification time", nil)
	n.Fingerprint = text.Uint[cluster.Fingerprint](fingerprint)
	n.ModifiedAt = text.Uint[cluster.HLC](modified)
	text.ReportRounded(fingerprint, modified)
	for feature := range d.Fields.Optional("features", "feature", &n.FeaturesPos).Elements(text.MaxElements) {
		n.Features = append(n.Features, feature.Text().String())
	}
	n.LacksNameLookup = d.StoreKey == "" && !d.SeenFields["name_lookup"]
	for name, entry := range d.Fields.Optional("name_lookup", "name lookup", nil).Object().All() {
		if id, ok := entry.WithName("id of node " + text.Untrusted(name).Quoted()).UintUpTo(math.MaxUint32); ok {
			lookup := NameLookup{Name: text.Untrusted(name), Node: cluster.NodeID(id), Pos: entry.Pos()}
			n.NameLookup = append(n.NameLookup, lookup)
		}
	}
	return n
}

// findMistypedTopology returns the first of anomalies, those in the entry of node, that is an invalid
// role, state or location, or nil.
func findMistypedTopology(node *Node, anomalies []text.Anomaly) *text.Anomaly {
	identity := []text.Position{node.NamePos, node.AddressPos, node.GenerationPos, node.ReleasePos}
	for _, anomaly := range anomalies {
		isAt := func(pos text.Position) bool { return pos.Offset == anomaly.Pos.Offset }
		if anomaly.Kind == text.InvalidValue && !slices.ContainsFunc(identity, isAt) {
			return new(anomaly)
		}
	}
	return nil
}

// sortAndDeduplicate sorts the nodes by id, keeps one entry per id, and reports the others as
// anomalies.
func (n *NodesConfiguration) sortAndDeduplicate(fields *text.Object) {
	distinct := sorted.MergeDuplicates(n.nodes, compareNodeIDs, compareDuplicateNodes, func(_ **Node, other *Node) {
		n.HasDuplicateIDs = true
		fields.AddAnomaly(text.Anomaly{
			Kind:     text.InvalidValue,
			Pos:      other.Pos,
			Subject:  "node id " + other.ID.String(),
			Value:    "registered twice",
			Expected: "one entry for each node id",
		})
	})
	n.setNodes(distinct)
}

// compareDuplicateNodes returns a positive number if a is to be kept instead of b, which has the
// same id. The higher generation wins, then a node over a tombstone. Restate prints entries in random
// order, so the other fields break ties before the position does.
func compareDuplicateNodes(a, b *Node) int {
	rank := map[cluster.Class]int{cluster.Registered: 2, cluster.Removed: 1}
	return cmp.Or(
		cmp.Compare(a.Generation.Generation, b.Generation.Generation),
		cmp.Compare(rank[a.class()], rank[b.class()]),
		cmp.Compare(b.Name, a.Name),
		cmp.Compare(b.Address, a.Address),
		cmp.Compare(b.StorageState, a.StorageState),
		cmp.Compare(b.WorkerState, a.WorkerState),
		cmp.Compare(b.MetadataServerState, a.MetadataServerState),
		b.Location.Compare(a.Location),
		cmp.Compare(b.Pos.Offset, a.Pos.Offset),
	)
}

// decodeNode decodes an entry [id, "Tombstone"] or [id, {"Node": …}]. On failure ok is false, and
// node is nil if the id is unreadable, or else marked Unreadable.
func decodeNode(entry text.Value) (node *Node, ok bool) {
	key, config, ok := entry.Pair()
	if !ok {
		return nil, false
	}
	id, ok := key.WithName("node id").UintUpTo(math.MaxUint32)
	if !ok {
		return nil, false
	}
	node = NewNode(cluster.NodeID(id), config.Pos())
	config = config.WithName("entry of " + node.ID.String())
	switch {
	case config.Str == "Tombstone":
		node.Removed = true
	case config.IsObject() && config.Get("Node").IsObject():
		node.decode(config.Object().Get("Node", config.Name()).Object())
	default:
		node.Unreadable = true
		config.ReportInvalid(`"Tombstone" or {"Node": …}`)
	}
	return node, !node.Unreadable
}

// decode fills a registered node from its entry in the nodes configuration or from its row in the
// table nodes.
func (node *Node) decode(fields *text.Object) {
	fields.NameSuffix = " of " + node.ID.String()
	name := fields.Get("name", "name")
	node.Name = name.Text()
	node.NamePos = name.Pos()
	node.Address = fields.Optional("address", "address", &node.AddressPos).Text()
	generation := fields.Get("current_generation", "generation")
	node.GenerationPos = generation.Pos()
	run, ok := documents.DecodeGenerationalNodeID(generation)
	isPossible := run.ID == node.ID && run.Generation > 0
	if ok && !isPossible {
		generation.ReportInvalid("a generation" + fields.NameSuffix + ", counted from 1")
	} else {
		node.Generation = run
	}

	// Each state is optional, and nested in its own configuration object.
	state := func(outer, inner, what string, at *text.Position) text.Value {
		return fields.Optional(outer, what, nil).Object().Optional(inner, what, at)
	}
	node.StorageState = text.Enum(state("log_server_config", "storage_state", "storage state", &node.StorageStatePos),
		cluster.StorageStates, cluster.StorageProvisioning)
	node.WorkerState = text.Enum(state("worker_config", "worker_state", "worker state", &node.WorkerStatePos),
		cluster.WorkerStates, cluster.WorkerProvisioning)
	metadataState := state("metadata_server_config", "metadata_server_state", "metadata server state",
		&node.MetadataServerStatePos)
	node.MetadataServerState = text.Enum(metadataState, cluster.MetadataServerStates, "")
	node.Roles = decodeRoles(fields.Optional("roles", "role", &node.RolesPos))
	node.Location = text.ParseString(fields.Optional("location", "location", &node.LocationPos), cluster.ParseLocation,
		"a location such as region.zone")
	node.Release = documents.DecodeRelease(fields.Optional("binary_version", "binary version", &node.ReleasePos))
}

// decodeRoles decodes a node's roles: an array in a document, or one boolean column per role in a
// table.
func decodeRoles(v text.Value) (list []cluster.Role) {
	if v.InRow() {
		columns := v.Object()
		return lists.Filter(cluster.Roles, func(role cluster.Role) bool {
			return columns.Get(string(role), "").CheckedBool()
		})
	}
	for element := range v.Elements(text.MaxElements) {
		role := cluster.Role(element.Str).Canonical()
		if !role.Known() {
			role = text.Enum(element, cluster.Roles, "")
		}
		list = append(list, role)
	}
	return list
}
