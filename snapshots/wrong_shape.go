package snapshots

import (
	"fmt"
	"slices"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// WrongShapeReason returns a gap reason if d resembles a nodes configuration or log metadata, but
// has a shape that no cluster exports, as hand-written JSON does. Otherwise it returns "". Values
// from a store and truncated documents are never rejected, and neither are documents in which only
// some entries are malformed: those may show real corruption.
func (d *PendingDocument) WrongShapeReason() string {
	if d.StoreKey != "" || d.ReadErr != nil {
		return ""
	}
	var mismatch string
	switch {
	case d.Kind == documents.NodesConfig && d.Complete:
		mismatch = d.nodesShapeMismatch()
	case d.Kind == documents.BifrostConfig:
		mismatch = d.logsShapeMismatch()
	}
	if mismatch == "" {
		return ""
	}
	return fmt.Sprintf("not in the format of `restatectl metadata get -k %s`: %s "+
		"(see snapshots/examples/removed-and-unknown/%[1]s.json in the restate-lint repository)", d.Kind, mismatch)
}

const mismatchNoVersion = `"version" is missing`

func (d *PendingDocument) nodesShapeMismatch() string {
	entries := d.Lists["nodes"]
	anyHas := func(path string) bool {
		return slices.ContainsFunc(entries, func(entry text.Value) bool {
			return entry.IsArray() && entry.Get(path).Exists()
		})
	}
	switch {
	case !d.SeenFields["version"]:
		return mismatchNoVersion
	case !d.HasList("nodes"):
		return `the list "nodes" is missing`
	case len(entries) > 0 && !anyHas("1"):
		return `the entries of "nodes" are not pairs [id, {"Node": …}]`
	case anyHas("1.name") && !anyHas("1.Node"):
		return `"Node" is missing in every entry of "nodes"`
	case anyHas("1.Node") && !anyHas("1.Node.name"):
		return `"name" is missing in every node`
	case anyHas("1.Node") && !anyHas("1.Node.current_generation"):
		return `"current_generation" is missing in every node`
	case !d.SeenFields["cluster_name"]:
		return `"cluster_name" is missing`
	}
	return ""
}

func (d *PendingDocument) logsShapeMismatch() string {
	switch {
	case !d.SeenFields["version"]:
		return mismatchNoVersion
	case d.logs == nil:
		return `the list "logs" is missing`
	case d.shape.entryCount > 0 && d.shape.pairCount == 0:
		return `the entries of "logs" are not pairs [id, {"chain": …}]`
	case d.shape.entryCount > 0 && d.shape.chainCount == 0:
		return `"chain" is missing in every log`
	case d.shape.hasSegmentFields && !d.shape.hasSegmentShape:
		return `"kind" or the string "params" is missing in every segment, ` +
			`which must be [base LSN, {"kind": …, "params": "…"}]`
	}
	return ""
}

// A logsShape records how much of Restate's structure the entries of the log metadata have.
type logsShape struct {
	entryCount       int  // elements of "logs"
	pairCount        int  // entries that are pairs
	chainCount       int  // entries that have a field "chain"
	segmentCount     int  // elements of all chains
	hasSegmentFields bool // at least one segment is an object, or contains one
	hasSegmentShape  bool // at least one segment has a kind, and a string as its parameters
}

// recordSegment records the structure of a chain element, until one has the shape of a segment.
func (s *logsShape) recordSegment(element text.Value) {
	if s.hasSegmentShape {
		return
	}
	s.hasSegmentFields = s.hasSegmentFields || element.IsObject() || element.Get("1").IsObject()
	s.hasSegmentShape = element.Get("1.kind").Exists() && element.Get("1.params").Type == gjson.String
}

// isPlaceholder reports whether d has version 0 and no entries. A node that started without a
// metadata quorum returns such a value in place of a document (seen with Restate 1.8.1).
func (d *PendingDocument) isPlaceholder() bool {
	hasList := d.logs != nil || d.HasList("nodes") || d.HasList("partitions")
	entries := d.logs.Len() + len(d.Lists["nodes"]) + len(d.Lists["partitions"])
	if !hasList || entries > 0 || len(d.Gaps) > 0 {
		return false
	}
	return d.Fields.Optional("version", "version", nil).Raw == "0"
}
