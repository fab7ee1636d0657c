package snapshots

import (
	"cmp"
	"math"
	"slices"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// decodeNodes makes the nodes configuration of a document.
func decodeNodes(d *draft) *Nodes {
	n := &Nodes{Document: d.Document}
	if !d.HasList("nodes") {
		d.Lacks("list of nodes")
	}
	// An entry whose id can be told is added although it cannot be understood: references to it must not pass for those to a node
	// that was never registered.
	failed := d.Each("nodes", func(entry text.Value) bool {
		node, ok := decodeNode(entry)
		if node != nil {
			n.nodes = append(n.nodes, node)
		}
		return ok
	})
	unread, _ := n.Unreadable()
	n.listed = d.Whole["nodes"] && failed == len(unread)
	n.sort(d.Fields)

	fields := d.Fields
	if v := fields.Get("cluster_name", "cluster name"); !v.IsNull() || d.Complete {
		n.ClusterName, _ = v.Text()
	}
	var numbers []text.Value
	n.FingerprintAt, n.FeaturesAt = d.At(d.Offset, ""), d.At(d.Offset, "")
	if v, ok := fields.Optional("cluster_fingerprint", "cluster fingerprint", &n.FingerprintAt); ok {
		fingerprint, _ := v.Uint(math.MaxUint64)
		n.Fingerprint, numbers = cluster.Fingerprint(fingerprint), append(numbers, v)
	}
	if v := fields.Get("modified_at", "modification time"); !v.IsNull() {
		modified, _ := v.Uint(math.MaxUint64)
		n.ModifiedAt, numbers = cluster.HLC(modified), append(numbers, v)
	}
	text.ReportRounded(numbers)
	if v, ok := fields.Optional("features", "feature", &n.FeaturesAt); ok {
		for _, feature := range v.Elements(text.MaxElements) {
			name, _ := feature.Text()
			n.Features = append(n.Features, name.String())
		}
	}
	if v := fields.Get("name_lookup", "name lookup"); !v.IsNull() {
		names, _ := v.Object()
		for name, entry := range names.All() {
			entry.What = "id of node " + Untrusted(name).Quoted()
			if id, ok := entry.Uint(math.MaxUint32); ok {
				n.NameLookup = append(n.NameLookup, NameLookup{Name: Untrusted(name), Node: cluster.NodeID(id), At: entry.At()})
			}
		}
	}
	return n
}

// sort orders the nodes by their ids. Of several entries with one id the first stays; Restate prints the entries in any order, so
// their places must not decide unless nothing else does.
func (n *Nodes) sort(fields text.Object) {
	rank := func(node *Node) int {
		return map[cluster.Class]int{cluster.Active: 2, cluster.Removed: 1}[node.class()]
	}
	slices.SortStableFunc(n.nodes, func(a, b *Node) int {
		return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(b.Generation.Generation, a.Generation.Generation), cmp.Compare(rank(b), rank(a)),
			cmp.Compare(a.Name, b.Name), cmp.Compare(a.Address, b.Address), cmp.Compare(a.Storage, b.Storage), cmp.Compare(a.Worker, b.Worker),
			cmp.Compare(a.Metadata, b.Metadata), cmp.Compare(a.Location.String(), b.Location.String()))
	})
	kept := n.nodes[:0]
	for i, node := range n.nodes {
		if i > 0 && node.ID == kept[len(kept)-1].ID {
			fields.Add(text.Oddity{Kind: InvalidValue, At: node.At, What: "node id " + node.ID.String(), Value: "registered twice", Want: "one entry for each node id"})
			continue
		}
		kept = append(kept, node)
	}
	n.nodes = kept
}

// decodeNode reads an entry [id, "Tombstone"] or [id, {"Node": …}]. The node is nil where not even the id can be told, and
// Unreadable where nothing else can.
func decodeNode(entry text.Value) (node *Node, ok bool) {
	key, config, ok := entry.Pair()
	if !ok {
		return nil, false
	}
	key.What = "node id"
	id, ok := key.Uint(math.MaxUint32)
	if !ok {
		return nil, false
	}
	node = newNode(cluster.NodeID(id), config.At())
	config.What = "entry of " + node.ID.String()
	body := config.Get("Node")
	switch {
	case config.Type == gjson.String && config.Str == "Tombstone":
		node.Removed = true
	case config.IsObject() && body.IsObject():
		entry, _ := config.Object()
		fields, _ := entry.Get("Node", config.What).Object()
		node.decode(fields)
	default:
		node.Unreadable = true
		config.Invalid(`"Tombstone" or {"Node": …}`)
	}
	return node, !node.Unreadable
}

func (node *Node) decode(fields text.Object) {
	of := " of " + node.ID.String()
	name := fields.Get("name", "name"+of)
	node.Name, _ = name.Text()
	node.NameAt = name.At()
	if v, ok := fields.Optional("address", "address"+of, &node.AddressAt); ok {
		node.Address, _ = v.Text()
	}
	generation := fields.Get("current_generation", "generation"+of)
	node.GenerationAt = generation.At()
	if run, ok := generationalNodeID(generation); ok && (run.ID != node.ID || run.Generation == 0) {
		generation.Invalid("a run" + of + ", counted from 1")
	} else {
		node.Generation = run
	}

	// Each state has an object of its own around it, and may be left out.
	state := func(outer, inner, what string, at *Position) (text.Value, bool) {
		config, ok := fields.Get(outer, what+of).Fields()
		if !ok {
			return config.Value, false
		}
		return config.Optional(inner, what+of, at)
	}
	node.Storage, node.Worker = cluster.StorageProvisioning, cluster.WorkerProvisioning
	if v, ok := state("log_server_config", "storage_state", "storage state", &node.StorageAt); ok {
		node.Storage = text.Enum(v, cluster.StorageStates)
	}
	if v, ok := state("worker_config", "worker_state", "worker state", &node.WorkerAt); ok {
		node.Worker = text.Enum(v, cluster.WorkerStates)
	}
	if v, ok := state("metadata_server_config", "metadata_server_state", "metadata server state", &node.MetadataAt); ok {
		node.Metadata = text.Enum(v, cluster.MetadataServerStates)
	}
	if v, ok := fields.Optional("roles", "role"+of, &node.RolesAt); ok {
		for _, role := range v.Elements(text.MaxElements) {
			if !cluster.Role(role.Str).Known() {
				node.Roles = append(node.Roles, text.Enum(role, cluster.Roles))
				continue
			}
			node.Roles = append(node.Roles, cluster.Role(role.Str).Canonical())
		}
	}
	var err error
	if v, ok := fields.Optional("location", "location"+of, &node.LocationAt); ok {
		if s, ok := v.Text(); ok {
			if node.Location, err = cluster.ParseLocation(string(s)); err != nil {
				v.Invalid("a location such as region.zone")
			}
		}
	}
	if v, ok := fields.Optional("binary_version", "binary version"+of, &node.ReleaseAt); ok {
		node.Release = documents.Release(v)
	}
}

// generationalNodeID reads the metadata's form of one, [id, generation].
func generationalNodeID(v text.Value) (id cluster.GenerationalNodeID, ok bool) {
	var parts []uint64
	v.ForEach(func(_, part gjson.Result) bool {
		n, rounded, ok := text.ParseUint(part)
		if ok && !rounded && n <= math.MaxUint32 {
			parts = append(parts, n)
		}
		return len(parts) < 3
	})
	if !v.IsArray() || len(parts) != 2 || v.Get("#").Int() != 2 {
		v.Invalid("a pair [node id, generation]")
		return id, false
	}
	return cluster.GenerationalNodeID{ID: cluster.NodeID(parts[0]), Generation: uint32(parts[1])}, true
}
