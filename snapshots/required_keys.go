package snapshots

import (
	"cmp"
	"strings"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// This file checks the outline of a document: the required keys and the nesting by which a file is
// recognized as an export. The decoders of nodes_config and bifrost_config check the remaining
// keys.

// fieldsMismatch checks the top-level fields of d, and returns the first one that is missing or has
// the wrong shape, or nil. It does not check the entries of the lists of nodes, logs or partitions.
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
		return cmp.Or(d.requireFields("version", "logs"), requireList("logs"))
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

// requireFields returns a mismatch if d lacks any of the given top-level keys, and otherwise nil.
// It also returns nil if d was not read to its end.
func (d *PendingDocument) requireFields(keys ...string) *mismatch {
	if d.ReadErr != nil {
		return nil
	}
	return missingKeys(int(d.Offset), lists.Filter(keys, func(key string) bool { return !d.SeenFields[key] })...)
}

// requireVariant checks a JSON object that encodes one variant of an enum, such as {"Node": …}. It
// returns nil if v contains the given key. It also returns nil if v has a single key with another
// name, because a later release may add variants. For any other object, it returns a mismatch. A
// value that is not an object is accepted.
func requireVariant(v gjson.Result, key string) *mismatch {
	if found := requireKeys(v, key); found != nil && v.Get("@keys.#").Int() != 1 {
		return found
	}
	return nil
}

// nodeMismatch checks that an element of "nodes" has the form [id, {"Node": {…}}], without
// examining the fields of the node. It returns the first mismatch, or nil. It also accepts another
// capitalized key in place of "Node", which the decoder reports.
func nodeMismatch(entry text.Value) *mismatch {
	pair, isPair := entry.TwoElements()
	if !isPair || !pair[1].IsObject() {
		return wrongType(entry.Index, `a pair [id, {"Node": {…}}]`)
	}
	if pair[1].Get("Node").IsObject() {
		return nil
	}
	if name := pair[1].Get("@keys.0").Str; name != strings.ToLower(name) && requireVariant(pair[1], "Node") == nil {
		return nil // spelled like a variant, so the decoder reports it
	}
	return cmp.Or(requireVariant(pair[1], "Node"), wrongType(pair[1].Index, `{"Node": {…}}`))
}

// partitionMismatch returns the first mismatch in an element of "partitions", or nil.
func partitionMismatch(entry text.Value) *mismatch {
	partition := entry.Get("1")
	return cmp.Or(requireKeys(partition, "key_range"), requireKeys(partition.Get("key_range"), "start", "end"))
}

// segmentMismatch checks that an element of a chain has the form [base LSN, {…}], and that the
// object has the key "kind" or "params". It returns the first mismatch, or nil.
func segmentMismatch(element text.Value) *mismatch {
	pair, isPair := element.TwoElements()
	if !isPair || !pair[1].IsObject() {
		return wrongType(element.Index, `a pair [base LSN, {"kind": …, "params": "…"}]`)
	}
	if pair[1].Get("kind").Exists() || pair[1].Get("params").Exists() {
		return nil
	}
	return requireKeys(pair[1], "kind", "params")
}
