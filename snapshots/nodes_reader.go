package snapshots

import (
	"cmp"
	"math"
	"unicode/utf8"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/base/lists"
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
	n.mayLackEntries = !d.ListComplete["nodes"]
	n.ClusterName = d.Required("cluster_name", "cluster name").Text()
	for _, entry := range d.Lists["nodes"] {
		node := decodeNode(entry)
		if node == nil {
			n.mayLackEntries, d.Complete = true, false
			continue
		}
		n.nodes = append(n.nodes, node)
		d.Complete = d.Complete && !node.Unreadable
		location := entry.Get("1.Node.location")
		isDefault := d.IsStoreValue && !location.Exists()
		if node.class() == cluster.Registered && !isDefault && !isLocation(location) {
			n.withoutLocation = append(n.withoutLocation, node)
		}
	}
	n.sortAndDeduplicate(d.Fields)

	fingerprint := d.Fields.Optional("cluster_fingerprint", "cluster fingerprint", &n.FingerprintPos)
	n.hasFingerprintField = fingerprint.Exists()
	modified := d.Fields.Optional("modified_at", "modification time", nil)
	n.Fingerprint = text.Uint[cluster.Fingerprint](fingerprint)
	n.ModifiedAt = text.Uint[cluster.HLC](modified)
	text.ReportRounded(fingerprint, modified)
	for _, v := range []text.Value{fingerprint, modified} {
		if v.Raw == "0" { // any other invalid value was reported above
			checkPositive(v)
		}
	}
	known := clusterFeatures(n.nodes)
	for feature := range d.Fields.NotNull("features", "feature", false, &n.FeaturesPos).Elements(text.MaxElements) {
		n.Features = append(n.Features, text.Enum(feature.Incidental(), known, ""))
	}
	n.decodeNameLookup(d)
	return n
}

// decodeNameLookup decodes the field name_lookup of d.
func (n *NodesConfiguration) decodeNameLookup(d *PendingDocument) {
	lookup := d.Fields.NotNull("name_lookup", "name lookup", false, nil).Object()
	n.LacksNameLookup = !lookup.Found && !d.IsStoreValue
	for name, entry := range lookup.All() {
		id, ok := entry.WithName("id of node ", text.Untrusted(name).Quoted()).UintUpTo(math.MaxUint32)
		if !ok {
			n.LacksNameLookup = true
			continue
		}
		n.NameLookup = append(n.NameLookup,
			NameLookup{Name: text.Untrusted(name), Node: cluster.NodeID(id), Pos: entry.Pos()})
	}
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

// compareDuplicateNodes decides which of two entries with the same id to keep. It returns a
// positive number if the first entry should be kept. It prefers the higher generation, and then a
// registered node to a tombstone. Restate prints entries in random order, so ties are broken by the
// other fields first, and only then by the position in the file.
func compareDuplicateNodes(a, b *Node) int {
	rank := func(node *Node) int {
		switch {
		case node.Unreadable:
			return 0
		case node.Removed:
			return 1
		}
		return 2
	}
	return cmp.Or(
		cmp.Compare(a.Generation.Generation, b.Generation.Generation),
		cmp.Compare(rank(a), rank(b)),
		cmp.Compare(b.Name, a.Name),
		cmp.Compare(b.Address, a.Address),
		cmp.Compare(b.StorageState, a.StorageState),
		cmp.Compare(b.WorkerState, a.WorkerState),
		cmp.Compare(b.MetadataServerState, a.MetadataServerState),
		b.Location.Compare(a.Location),
		cmp.Compare(b.Pos.Offset, a.Pos.Offset),
	)
}

// decodeNode decodes an entry [id, "Tombstone"] or [id, {"Node": …}]. It returns nil if the id
// cannot be read. An entry of another shape yields a node that is marked Unreadable, because
// references to its id would otherwise look like references to an unknown node.
func decodeNode(entry text.Value) *Node {
	key, config, ok := entry.Pair()
	if !ok {
		return nil
	}
	id, ok := key.WithName("node id").UintUpTo(math.MaxUint32)
	if !ok { // fall back to the id in current_generation
		if id, ok = text.ExactUint(config.Get("Node.current_generation.0"), math.MaxUint32); !ok {
			return nil
		}
	}
	node := NewNode(cluster.NodeID(id), config.Pos())
	config = config.WithName("entry of " + node.ID.String())
	switch {
	case config.Str == "Tombstone":
		node.Removed = true
	case config.IsObject() && config.Get("Node").IsObject():
		node.decode(config.Object().Get("Node", config.Name()).Object())
	case config.IsObject() && len(config.Map()) == 0:
		node.Unreadable = true
		config.Object().Get("Node", config.Name()).ReportInvalid("an object")
	default:
		node.Unreadable = true
		config.ReportInvalid(`"Tombstone" or {"Node": …}`)
	}
	return node
}

// decode fills a registered node from its entry in the nodes configuration or from its row in the
// SQL table "nodes". It tolerates a missing "address", although Restate always writes one, because
// only the rules about addresses need it.
func (node *Node) decode(fields *text.Object) {
	fields.NameSuffix = " of " + node.ID.String()
	name := fields.Get("name", "name")
	node.Name = name.Text()
	node.NamePos = name.Pos()
	address := fields.NotNull("address", "address", false, &node.AddressPos)
	node.Address = address.Text()
	generation := fields.Get("current_generation", "generation")
	node.GenerationPos = generation.Pos()
	run, ok := documents.DecodeGenerationalNodeID(generation)
	isPossible := run.ID == node.ID && run.Generation > 0
	if ok && !isPossible {
		generation.ReportInvalid("a generation" + fields.NameSuffix + ", counted from 1")
	} else {
		node.Generation = run
	}

	listed := fields.NotNull("roles", "role", true, &node.RolesPos)
	roles, areRolesRead := decodeRoles(listed)
	node.Roles, node.hasNoRoles = roles, areRolesRead && len(roles) == 0 && coversAllRoles(listed)
	node.decodeStates(fields)
	node.markUnread(FieldRoles, !areRolesRead || node.mayHaveRenamedRole())
	if !areRolesRead && !fields.Get("log_server_config", "").Exists() { // a log server must have it
		node.StorageState, node.Unread = "", node.Unread|FieldStorageState
	}
	location := fields.NotNull("location", "location", false, &node.LocationPos)
	node.Location = text.ParseString(location, cluster.ParseLocation, "a location such as region.zone")
	node.markUnread(FieldLocation, !location.IsOmitted() && !location.InRow() && !isLocation(location.Result))
	release := fields.NotNull("binary_version", "binary version", false, &node.ReleasePos)
	node.Release = documents.DecodeRelease(release)
	node.markUnread(FieldRelease, !release.IsOmitted() && !release.InRow() && node.Release.IsZero())
	if !fields.InRow() {
		checkAddresses(address, fields.Optional("ctrl_address", "control address", nil), node.Release)
	}
}

// checkAddresses records an anomaly for each address of a node that its release cannot decode. Since
// Restate 1.8.2, an invalid control address counts as absent, as does an invalid entry of the lists
// "addresses" and "ctrl_addresses". Those lists are not read, because they vanish and come back
// whenever an older node or a metadata server rewrites the document.
func checkAddresses(address, control text.Value, release cluster.Release) {
	isLenient := release.Has(cluster.AddressLists)
	isNewForm := isLenient && PathAddressPattern().MatchString(address.Str)
	if address.Type == gjson.String && utf8.ValidString(address.Str) && !isNewForm { // else it was reported, or is valid
		checkAddress(address)
	}
	if !isLenient {
		checkAddress(control)
	}
}

// markUnread adds field to node.Unread if isUnread is set.
func (node *Node) markUnread(field NodeFields, isUnread bool) {
	if isUnread {
		node.Unread |= field
	}
}

// isLocation reports whether v is a valid location, which may be empty.
func isLocation(v gjson.Result) bool {
	_, err := cluster.ParseLocation(v.Str)
	return v.Type == gjson.String && err == nil
}

// decodeRoles decodes a node's roles: an array in a document, or one boolean column per role in a
// table row. For a document, it returns nil and false unless v is an array of strings.
func decodeRoles(v text.Value) (list []cluster.Role, ok bool) {
	if v.InRow() {
		columns := v.Object()
		return lists.Filter(cluster.Roles, func(role cluster.Role) bool {
			return columns.Get(string(role), "").CheckedBool()
		}), true
	}
	ok = v.IsArray()
	for element := range v.Elements(text.MaxElements) {
		role := cluster.Role(element.Str).Canonical()
		if !role.Known() {
			role = text.Enum(element, cluster.Roles, "")
		}
		list = append(list, role)
		ok = ok && element.Type == gjson.String
	}
	if !ok {
		return nil, false
	}
	return list, true
}

// coversAllRoles reports whether v, the roles of a node, is a complete list, so that a role that it
// does not mention is one that the node lacks. The array in a document is always complete. A table
// row is complete only if it has a column for each role.
func coversAllRoles(v text.Value) bool {
	return !v.InRow() || lists.All(cluster.Roles, func(role cluster.Role) bool {
		return v.Object().Get(string(role), "").IsBool()
	})
}

// decodeStates decodes the storage, worker and metadata server states of the node. node.Roles must
// be set already.
//
// Each state is nested in a configuration object, which is required only if the node has the
// corresponding role. Old releases omit some of these objects, so such an object is required only
// if another key proves that the entry is new enough. For example, worker_config (Restate 1.4) is
// required if binary_version (Restate 1.6) is present.
func (node *Node) decodeStates(fields *text.Object) {
	hasWorkerConfig := fields.Get("worker_config", "").Exists() // since Restate 1.4
	hasRelease := fields.Get("binary_version", "").Exists()     // since Restate 1.6
	var ok bool

	config := fields.NotNull("log_server_config", "storage state", node.HasRole(cluster.RoleLogServer), nil)
	node.StorageState, ok = decodeState(config, "storage_state", &node.StorageStatePos,
		cluster.StorageStates, cluster.StorageProvisioning)
	node.markUnread(FieldStorageState, !ok)

	config = fields.NotNull("worker_config", "worker state", node.HasRole(cluster.RoleWorker) && hasRelease, nil)
	node.WorkerState, ok = decodeState(config, "worker_state", &node.WorkerStatePos,
		cluster.WorkerStates, cluster.WorkerProvisioning)
	node.markUnread(FieldWorkerState, !ok)

	isRequired := node.HasRole(cluster.RoleMetadataServer) && (hasRelease || hasWorkerConfig)
	config = fields.NotNull("metadata_server_config", "metadata server state", isRequired, nil)
	node.MetadataServerState, ok = decodeState(config, "metadata_server_state", &node.MetadataServerStatePos,
		cluster.MetadataServerStates, "")
	node.markUnread(FieldMetadataServerState, !ok)
}

// decodeState decodes the state under the given key in config, the configuration object of one
// role, and stores its position in *pos. It returns fallback if config is omitted. It returns ""
// and false if the state is missing or malformed.
func decodeState[State ~string](
	config text.Value, key string, pos *text.Position, known []State, fallback State,
) (state State, ok bool) {
	fields := config.Object()
	fields.NameSuffix = "" // config.Name() already includes the suffix
	v := fields.NotNull(key, config.Name(), true, pos)
	state = text.Enum(v, known, fallback)
	if config.IsOmitted() || v.InRow() || v.Type == gjson.String {
		return state, true
	}
	return "", false
}

// requireLocations handles nodes whose location is missing or malformed in a cluster that
// replicates across zones or regions. It records a missing location as an anomaly, and marks these
// nodes so that no quorum is computed with them. An old release cannot explain the omission,
// because Restate 1.2 added locations and this kind of replication together.
func (s *Snapshot) requireLocations() {
	nodes := s.Nodes
	if nodes == nil || len(nodes.withoutLocation) == 0 || !s.replicatesByLocation() {
		return
	}
	for _, node := range nodes.withoutLocation {
		if !node.HasUnread(FieldLocation) && len(s.Anomalies) < text.MaxAnomalies {
			s.Anomalies = append(s.Anomalies, Anomaly{Document: nodes.Document, Anomaly: text.Anomaly{
				Kind: text.InvalidValue, Pos: node.Pos, Subject: "location of " + node.String(), MissingKey: "location",
				Value: "nothing", Expected: `"region.zone", or "" for none, because the replication depends on it`,
			}})
		}
		node.Unread |= FieldLocation
		node.lacksNeededLocation = !node.StorageState.HoldsNoData() // a disabled member counts nowhere
	}
}

// replicatesByLocation reports whether the replication property of the partitions, of a segment or
// of the default log provider specifies a number of zones or regions.
func (s *Snapshot) replicatesByLocation() bool {
	byLocation := func(r cluster.Replication) bool { return r.Zone > 0 || r.Region > 0 }
	for log := range s.Logs.All() {
		for _, segment := range log.Segments {
			if p := segment.Placement; p != nil && p.ReplicationErr == nil && byLocation(p.Replication) {
				return true
			}
		}
	}
	forPartitions := s.Partitions != nil && byLocation(s.Partitions.Replication)
	return forPartitions || byLocation(s.Logs.ReplicatedProvider().Replication)
}
