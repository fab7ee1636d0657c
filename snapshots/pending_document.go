package snapshots

import (
	"math"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// listElementNames maps each array field that is read element by element to the noun that messages
// use for an element.
var listElementNames = map[string]string{
	"nodes":          "node",
	"partitions":     "partition",
	"deployments_v2": "deployment",
	"deployments":    "deployment",
	"subscriptions":  "subscription",
	"kafka_clusters": "Kafka cluster",
}

// A PendingDocument is a RawDocument that has not been added to a Snapshot yet. Logs are decoded
// while they are read, because their JSON can be too large to hold in memory.
type PendingDocument struct {
	documents.RawDocument
	// WrongShape is not nil if the document comes from a file that differs too much from an export to
	// be decoded, such as JSON whose author guessed the format. The caller must then record this gap
	// instead of passing the document to Builder.Add.
	WrongShape *documents.Gap

	logs  *Logs
	shape shapeCheck
}

// ReadDocument reads the scanner's next JSON object, which is part of source, and detects its kind
// and version. The Kind of the result is "" if the object is not a Restate document. storeKey is the
// metadata key if source is a value from a metadata store, and otherwise "".
func ReadDocument(scanner *text.Scanner, source *text.Source, storeKey string) *PendingDocument {
	d := new(PendingDocument)
	d.Read(scanner, source, storeKey, d.readList)
	d.Kind = d.detectKind()
	if d.Kind.IsStored() {
		d.Version = decodeVersion(d.Required("version", "version"))
		d.checkShape()
	}
	return d
}

// ResemblesExport reports whether d has a valid version or a valid entry. If d is not structured
// like an export (d.WrongShape is set), this distinguishes an edited export from the JSON of
// another program.
func (d *PendingDocument) ResemblesExport() bool { return d.Version > 0 || d.shape.hasValidEntry }

// decodeVersion decodes the version of a metadata document. It returns 0 for an invalid one.
func decodeVersion(v text.Value) cluster.Version {
	version, ok := v.UintUpTo(math.MaxUint32)
	if ok && version == 0 {
		v.ReportInvalid("a version of 1 or more")
	}
	return cluster.Version(version)
}

// readList is the documents.ListReader for the top-level arrays of a document.
func (d *PendingDocument) readList(scanner *text.Scanner, name string) (done bool, err error) {
	if name == "logs" {
		d.logs = &Logs{Document: d.Document}
		reader := &logsReader{RawDocument: &d.RawDocument, logs: d.logs, shape: &d.shape, scanner: scanner}
		return true, reader.readLogs()
	}
	if listElementNames[name] == "" {
		return false, nil
	}
	return true, d.ReadList(scanner, name, listElementNames[name])
}

// detectKind infers the kind of the document from its fields. It also recognizes a truncated
// document, of which only the first fields were read. It returns "" if the object is not a Restate
// document.
func (d *PendingDocument) detectKind() documents.Kind {
	has := d.SeenFields
	// The files of the snapshot repository have a cluster name and a version too.
	startsLikeNodes := has["cluster_name"] && has["version"] &&
		!d.HasAnyField("snapshot_id", "node_name", "partition_id")
	// A package.json can have these two keys as well, but its version is a string.
	startsLikeLogs := has["config"] && has["version"] && d.Fields.Optional("version", "version", nil).Str == ""
	partitions := d.Lists["partitions"]
	hasKeyRanges := len(partitions) > 0 && partitions[0].Get("1.key_range").Exists()
	// The SDKs of AWS and the tools of Kafka have a list "partitions" too, but not of pairs.
	hasForeignPartitions := d.StoreKey == "" && len(partitions) > 0 && !partitions[0].IsArray()

	switch {
	case d.StoreKey == string(documents.RuleBook):
		return documents.RuleBook
	case has["cluster_name"] && has["max_version"] && has["current_version"] && !d.HasList("nodes"):
		return documents.ClusterMarker
	case has["snapshot_id"] && has["min_applied_lsn"]:
		return documents.SnapshotRepository
	case d.HasList("nodes") || startsLikeNodes:
		return documents.NodesConfig
	case d.logs != nil || startsLikeLogs:
		return documents.BifrostConfig
	case has["num_partitions"] || hasKeyRanges:
		return documents.PartitionTable
	case d.HasList("partitions") && !hasForeignPartitions:
		return documents.SchedulingPlan
	case has["version"] && d.HasAnyField("deployments_v2", "deployments", "services", "subscriptions"):
		return documents.SchemaRegistry
	case has["version"] && d.HasAnyField("leader_metadata", "current", "next"):
		return documents.EpochMetadata
	}
	return ""
}
