package documents

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"io"
	"slices"
	"strconv"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// A Document describes one exported value, such as a metadata document or a query result: its kind,
// location and version.
type Document struct {
	Kind   Kind
	Source *text.Source
	// Offset is the byte offset of the document in Source, which may contain several documents.
	Offset int64
	// Version is the metadata version, which counts writes from 1. It is 0 if it could not be read,
	// and for query results.
	Version cluster.Version
	// Partition is the partition id of an EpochMetadata document, and 0 for other kinds.
	Partition cluster.PartitionID
	// Complete is false if part of the document could not be read. An entry that it lacks may then
	// exist nevertheless.
	Complete bool
	// IsStoreValue is set if the document was read from a copy of a metadata store. Unlike an exported
	// file, such a document cannot have been shortened or written by hand.
	IsStoreValue bool
	// Size is the length of the document in bytes, and CompactSize the same without white space.
	// Both are 0 unless the document is a JSON object that was read to its end.
	Size, CompactSize int64
	// SizeBeforeMasking is the CompactSize that a schema registry had before the capture script masked
	// its secrets. It is 0 for a document in which nothing is masked.
	SizeBeforeMasking int64
}

// IsMasked reports whether the capture script has replaced secrets in the document, which therefore
// must not be written back to the metadata store. The receiver may be nil.
func (d *Document) IsMasked() bool { return d != nil && d.SizeBeforeMasking > 0 }

// Key returns the metadata key of the document, such as "nodes_config" or "pp_epoch_3".
func (d *Document) Key() string {
	if d.Kind == EpochMetadata {
		return "pp_epoch_" + strconv.FormatUint(uint64(d.Partition), 10)
	}
	return string(d.Kind)
}

// Pos returns the position of the value with the given source offset and JSON pointer.
func (d *Document) Pos(offset int64, pointer string) text.Position {
	return d.Source.Pos(offset, pointer)
}

// Text reads the document's JSON from its source again.
func (d *Document) Text() ([]byte, error) {
	f, err := d.Source.Open(d.Offset)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var scanner text.Scanner
	scanner.Reset(f)
	raw, _, err := scanner.ReadValue()
	return raw, err
}

// FindDifferent compares each of the given documents with d, and returns the ones whose content
// differs. It ignores formatting and the order of top-level arrays, because Restate prints nodes
// and logs in random order. An incomplete or unreadable document always differs. A masked
// document equals an unmasked one of the same version.
func (d *Document) FindDifferent(others ...*Document) []*Document {
	want, err := d.contentHashes()
	raw, textErr := d.Text()
	if err != nil || textErr != nil || !d.Complete {
		return slices.Clone(others)
	}
	return lists.Filter(others, func(other *Document) bool {
		if !other.Complete || other.Kind != d.Kind || other.Version != d.Version {
			return true
		}
		if other.IsMasked() != d.IsMasked() || other.hasText(raw) {
			return false
		}
		got, err := other.contentHashes()
		return err != nil || !slices.Equal(got, want)
	})
}

// hasText reports whether the document's JSON is exactly raw. It is much cheaper than contentHashes.
func (d *Document) hasText(raw []byte) bool {
	if d.Size != int64(len(raw)) {
		return false
	}
	f, err := d.Source.Open(d.Offset)
	if err != nil {
		return false
	}
	defer f.Close()
	own := make([]byte, len(raw))
	_, err = io.ReadFull(f, own)
	return err == nil && bytes.Equal(own, raw)
}

// contentHashes returns the sorted hashes of the document's top-level fields. Each element of an
// array is hashed separately.
func (d *Document) contentHashes() (hashes []string, err error) {
	raw, err := d.Text()
	if err != nil {
		return nil, err
	}
	var fields map[string]any
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber()
	if err := decoder.Decode(&fields); err != nil {
		return nil, err
	}
	for name, value := range fields {
		entries, isList := value.([]any)
		if !isList {
			entries = []any{value}
		}
		for _, entry := range entries {
			// Marshal sorts the keys of objects. It cannot fail on values that were just decoded.
			text, _ := json.Marshal([]any{name, isList, entry})
			hash := sha256.Sum256(text)
			hashes = append(hashes, string(hash[:]))
		}
	}
	slices.Sort(hashes)
	return hashes, nil
}
