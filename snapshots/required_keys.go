package snapshots

import (
	"cmp"
	"strings"

	"github.com/tidwall/gjson"

	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// This file lists the keys that Restate always writes, and without which a diagnosis would be wrong.
// A key that old releases lack is required only beside one that is at least as new. Restate also
// always writes "name_lookup" and "address", but without them, only their rules are undecided.

// fieldsMismatch returns the first mismatch outside the entries of d, or nil.
func (d *PendingDocument) fieldsMismatch() *mismatch {
	field := func(name string) gjson.Result { return d.Fields.Optional(name, name, nil).Result }
	requireList := func(name string) *mismatch { // arrays are not among the fields
		if value := field(name); value.Exists() {
			return wrongType(value.Index, "a list of pairs [id, {…}]")
		}
		return nil
	}
	switch d.Kind {
	case documents.NodesConfig:
		return cmp.Or(d.requireFields("version", "cluster_name", "nodes"), requireList("nodes"))
	case documents.BifrostConfig:
		provider := field("config").Get("default_provider")
		return cmp.Or(d.requireFields("version", "logs"), requireList("logs"), requireVariant(provider, "replicated"),
			requireKeys(provider.Get("replicated"), "replication_property"))
	case documents.PartitionTable:
		return cmp.Or(d.requireFields("version", "num_partitions"), requireVariant(field("replication"), "limit"))
	case documents.EpochMetadata:
		var current *mismatch
		if d.HasAnyField("epoch", "next") { // Restate 1.4 added all three
			current = d.requireFields("current")
		}
		return cmp.Or(current, requireKeys(field("leader_metadata"), "partition_id", "node_id"),
			requireKeys(field("current"), "version", "replication", "replica_set"),
			requireKeys(field("next"), "version", "replication", "replica_set"))
	}
	return nil
}

// requireFields is requireKeys for the document. It returns nil if d was not read to its end.
func (d *PendingDocument) requireFields(keys ...string) *mismatch {
	if d.ReadErr != nil {
		return nil
	}
	return missingKeys(int(d.Offset), lists.Filter(keys, func(key string) bool { return !d.SeenFields[key] })...)
}

// requireVariant is requireKeys for an object whose only key names its variant. A single other key
// is no mismatch, because a later release may add variants.
func requireVariant(v gjson.Result, key string) *mismatch {
	if found := requireKeys(v, key); found != nil && v.Get("@keys.#").Int() != 1 {
		return found
	}
	return nil
}

// nodeMismatch returns the first mismatch in an element of "nodes", or nil.
func nodeMismatch(entry text.Value) *mismatch {
	pair, isPair := entry.TwoElements()
	if !isPair || !pair[1].IsObject() || pair[0].Type != gjson.Number {
		return wrongType(entry.Index, `a pair [id, {"Node": {…}}]`)
	}
	node := pair[1].Get("Node")
	if !node.IsObject() {
		if name := pair[1].Get("@keys.0").Str; name != strings.ToLower(name) && requireVariant(pair[1], "Node") == nil {
			return nil // spelled like a variant, so the decoder reports it
		}
		return cmp.Or(requireVariant(pair[1], "Node"), wrongType(pair[1].Index, `{"Node": {…}}`))
	}
	roles := node.Get("roles")
	hasRole := func(want cluster.Role) bool {
		for _, role := range roles.ForEach {
			if role.Str == string(want) {
				return true
			}
		}
		return false
	}
	worker := node.Get("worker_config")               // since Restate 1.4
	hasRelease := node.Get("binary_version").Exists() // since Restate 1.6
	keys := []string{"name", "current_generation", "roles"}
	if hasRole(cluster.RoleLogServer) { // the role is as old as its state
		keys = append(keys, "log_server_config")
	}
	if hasRole(cluster.RoleMetadataServer) && (hasRelease || worker.Exists()) {
		keys = append(keys, "metadata_server_config")
	}
	if hasRole(cluster.RoleWorker) && hasRelease {
		keys = append(keys, "worker_config")
	}
	return cmp.Or(requireKeys(node, keys...),
		requireKeys(node.Get("log_server_config"), "storage_state"),
		requireKeys(node.Get("metadata_server_config"), "metadata_server_state"),
		requireKeys(worker, "worker_state"))
}

// partitionMismatch returns the first mismatch in an element of "partitions", or nil.
func partitionMismatch(entry text.Value) *mismatch {
	partition := entry.Get("1")
	return cmp.Or(requireKeys(partition, "key_range"), requireKeys(partition.Get("key_range"), "start", "end"))
}

// segmentMismatch returns the first mismatch in an element of a chain, or nil. mayBeFirst is set if
// the segment can have the index 0, which is what an absent index means, as in Restate 1.0.
func segmentMismatch(element text.Value, mayBeFirst bool) *mismatch {
	pair, isPair := element.TwoElements()
	segment := pair[1]
	if !isPair || !segment.IsObject() {
		return wrongType(element.Index, `a pair [base LSN, {"kind": …, "params": "…"}]`)
	}
	keys := []string{"kind", "params"}
	if !mayBeFirst {
		keys = append(keys, "index")
	}
	if found := requireKeys(segment, keys...); found != nil {
		return found
	}
	params := segment.Get("params")
	if params.Type != gjson.String {
		return &mismatch{offset: params.Index, problem: `"params" must be a string with JSON in it`}
	}
	if parseLogletKind(segment.Get("kind").Str) != Replicated {
		return nil
	}
	fields, err := element.Find("1.params").EmbeddedObject()
	if err != nil {
		return nil //nolint:nilerr // the decoder reports the defect
	}
	found := requireKeys(fields.Result, "loglet_id", "sequencer", "replication", "nodeset")
	if replication := fields.Result.Get("replication"); found == nil && len(replication.Map()) == 0 {
		found = requireKeys(replication, "node") // any other scope would do too
	}
	if found != nil {
		found.offset = params.Index
		found.problem += ` in "params"`
	}
	return found
}

// requireLocations makes the nodes that lack the key "location" unreadable, if another document asks
// for copies in several zones or regions. Restate 1.2 added both.
func (b *Builder) requireLocations() {
	nodes := b.snapshot.Nodes
	if nodes == nil || len(nodes.withoutLocationKey) == 0 || !b.snapshot.replicatesByLocation() {
		return
	}
	b.AddGap(documents.Gap{
		Key: nodes.Document.Key(), Kind: documents.NodesConfig, Source: nodes.Document.Source.Name,
		Pos: new(nodes.withoutLocationKey[0].Pos), HasHint: true,
		Reason: `"location" is missing, but the replication depends on it. Write "region.zone", or "" for none`,
	})
	nodes.Document.Complete = false
	for _, node := range nodes.withoutLocationKey {
		*node = *NewNode(node.ID, node.Pos)
		node.Unreadable = true
	}
}

// replicatesByLocation reports whether the replication of partitions or logs names zones or regions.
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
