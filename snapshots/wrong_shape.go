package snapshots

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/tidwall/gjson"

	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// A mismatch is a place at which a file has a shape that Restate never writes, as JSON does that
// was written or abridged by hand.
type mismatch struct {
	offset  int // in bytes, from the start of the source
	problem string
	// lacksKeys is set if keys are absent, as opposed to a value of the wrong type.
	lacksKeys bool
}

// missingKeys returns the mismatch for the object at offset, which lacks keys, or nil without any.
func missingKeys(offset int, keys ...string) *mismatch {
	if len(keys) == 0 {
		return nil
	}
	problem := wording.JoinAnd(lists.Map(keys, strconv.Quote)) + wording.Plural(len(keys), " is", " are") + " missing"
	return &mismatch{offset: offset, problem: problem, lacksKeys: true}
}

// requireKeys returns a mismatch if v is an object that lacks any of keys, and otherwise nil.
func requireKeys(v gjson.Result, keys ...string) *mismatch {
	if !v.IsObject() {
		return nil
	}
	return missingKeys(v.Index, lists.Filter(keys, func(key string) bool { return !v.Get(key).Exists() })...)
}

// wrongType returns the mismatch for the value at offset, which should look like want.
func wrongType(offset int, want string) *mismatch {
	return &mismatch{offset: offset, problem: "expected " + want}
}

// A shapeCheck collects the mismatches in the entries of one document: its nodes, segments or
// partitions.
type shapeCheck struct {
	// isStored is set for a value from a metadata store, in which a mismatch is real corruption.
	isStored bool
	// first is the first mismatch, and firstSkipped that of the first entry that is not decoded.
	first, firstSkipped *mismatch
	hasValidEntry       bool
}

// admit records the mismatch of an entry, which may be nil, and reports whether to decode the entry.
// One that lacks keys is skipped, because their zero values would look like faults of the cluster.
func (c *shapeCheck) admit(found *mismatch) bool {
	if found == nil || c.isStored {
		c.hasValidEntry = true
		return true
	}
	c.first = cmp.Or(c.first, found)
	if found.lacksKeys {
		c.firstSkipped = cmp.Or(c.firstSkipped, found)
	}
	return !found.lacksKeys
}

// checkShape sets d.WrongShape, or else replaces the entries that lack keys with one gap.
func (d *PendingDocument) checkShape() {
	if d.shape.isStored {
		return
	}
	switch d.Kind {
	case documents.NodesConfig:
		d.admitEntries("nodes", nodeMismatch)
	case documents.PartitionTable:
		d.admitEntries("partitions", partitionMismatch)
	}
	whole := d.fieldsMismatch()
	if !d.shape.hasValidEntry && d.ReadErr == nil {
		whole = cmp.Or(whole, d.shape.first)
	}
	switch {
	case d.hasOtherFormat():
		d.WrongShape = &documents.Gap{
			Key: d.Key(), Kind: d.Kind, Source: d.Source.Name, Reason: documents.ReasonOtherFormat, HasHint: true,
		}
	case whole != nil:
		d.WrongShape = new(d.gapFor(whole))
	case d.shape.firstSkipped != nil:
		d.Complete = false
		d.Gaps = append(d.Gaps, d.gapFor(d.shape.firstSkipped))
	}
}

// hasOtherFormat reports whether d lists nodes or logs, but neither its top level nor any of its
// entries has the shape of an export. Naming its first mismatch would not help.
func (d *PendingDocument) hasOtherFormat() bool {
	isCompared := d.Kind == documents.NodesConfig || d.Kind == documents.BifrostConfig
	hasOnlyForeignEntries := d.shape.first != nil && !d.shape.hasValidEntry
	return isCompared && hasOnlyForeignEntries && d.fieldsMismatch() != nil
}

// admitEntries moves the entries that shapeCheck.admit refuses from the list name to d.skipped.
func (d *PendingDocument) admitEntries(name string, check func(text.Value) *mismatch) {
	d.Lists[name] = slices.DeleteFunc(d.Lists[name], func(entry text.Value) bool {
		isTombstone := entry.Get("1").Str == "Tombstone" // shows nothing of the shape of the others
		if isTombstone || d.shape.admit(check(entry)) {
			return false
		}
		d.skipped = append(d.skipped, entry)
		return true
	})
}

// gapFor returns the gap that describes found, with a hint.
func (d *PendingDocument) gapFor(found *mismatch) documents.Gap {
	hint := "Export the document again with `restatectl metadata get`"
	if d.Kind == documents.NodesConfig || d.Kind == documents.BifrostConfig {
		hint = documents.ExampleHint
	}
	key := d.Key()
	if d.Kind == documents.EpochMetadata { // the partition is known only after decoding
		key = ""
		if id, isKnown := partitionOfEpoch(&d.RawDocument); isKnown {
			d.Partition = id
			key = d.Key()
		}
	}
	return documents.Gap{
		Key: key, Kind: d.Kind, Source: d.Source.Name, Pos: new(d.Pos(int64(found.offset), "")),
		Reason: found.problem + ". " + hint, HasHint: true,
	}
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
