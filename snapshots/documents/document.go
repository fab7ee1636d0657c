// Package documents defines the kinds of documents in a capture, and the gaps that record missing
// or unreadable ones. Its RawDocument holds the fields of a JSON object until package snapshots has
// detected its kind and decodes it.
package documents

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"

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
	// Size is the length of the document in bytes, and CompactSize the same without white space.
	// Both are 0 unless the document is a JSON object that was read to its end.
	Size, CompactSize int64
}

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

// A Gap records that a document, or part of one, is missing, unreadable, truncated or of unknown
// shape.
type Gap struct {
	// Key is the metadata key of the affected document, or "" if unknown.
	Key string
	// Kind is the kind of the affected document, or "" if unknown.
	Kind Kind
	// Source names the file that should have contained the document. It is "" if nothing was
	// captured.
	Source text.Untrusted
	Reason string
	// KeyNotFound is set if the metadata store is known not to have the key.
	KeyNotFound bool
	// Empty is set for an empty file. CompactEncoding is set if restatectl could not decode the
	// schema registry because of the compact encoding of Restate 1.8.
	Empty, CompactEncoding bool
	// Damaged is set if the data was captured but is partly or wholly unreadable, because its file
	// was truncated, emptied or overwritten. It is not set for input that may well be intact; see
	// IsUnreadable.
	Damaged bool
	Cause   GapCause
}

// Values of Gap.Reason that several readers use.
const (
	ReasonKeyNotFound = "null: the key does not exist in the metadata store"
	ReasonNotDocument = `not a Restate metadata document: it has no field such as "nodes" or "logs"`
)

// SkippedInput returns the gap for a file or folder that looks like evidence but was not read.
func SkippedInput(source text.Untrusted, reason string) Gap {
	return Gap{Source: source, Reason: reason, Cause: Skipped}
}

// IsUnreadable reports whether input was supplied but could not be read: it is damaged, or it is
// unsupported, undecodable or incompletely copied.
func (g Gap) IsUnreadable() bool { return g.Damaged || g.Cause.PreventsReading() }

// A GapCause classifies a gap that results from a failed request, from skipped input, or from input
// that cannot be read although it is not damaged. It is "" for all other gaps.
type GapCause string

// The causes of gaps. The values appear in JSON reports.
const (
	StoreUnresponsive GapCause = "store-unresponsive" // no request to the metadata store succeeded
	FailedRequest     GapCause = "failed-request"     // restatectl exited with an error
	Skipped           GapCause = "skipped"            // see SkippedInput
	// Unsupported input has a format that restate-lint does not know, or exceeds one of its limits.
	Unsupported GapCause = "unsupported"
	// NotCopied means that a store keeps some of its files in a directory that is not in the input.
	NotCopied GapCause = "not-copied"
	// Undecodable means that a file was read completely, but some of its log segments were not
	// understood.
	Undecodable GapCause = "undecodable"
)

// PreventsReading reports whether the cause keeps restate-lint from reading input that may well be
// intact. Such input must never be treated as lost.
func (c GapCause) PreventsReading() bool {
	return c == Unsupported || c == NotCopied || c == Undecodable
}

// CauseOf returns Unsupported for an error that matches errors.ErrUnsupported, and otherwise "".
func CauseOf(err error) GapCause {
	if errors.Is(err, errors.ErrUnsupported) {
		return Unsupported
	}
	return ""
}

// String formats the gap as "key (source): reason", leaving out an empty key or source.
func (g Gap) String() string {
	switch {
	case g.Source == "":
		return g.Key + ": " + g.Reason
	case g.Key == "":
		return g.Source.String() + ": " + g.Reason
	}
	return fmt.Sprintf("%s (%s): %s", g.Key, g.Source, g.Reason)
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

// FindDifferent returns those of others whose content differs from d. It ignores formatting and the
// order of top-level arrays, because Restate prints nodes and logs in random order. An incomplete
// or unreadable document always differs.
func (d *Document) FindDifferent(others ...*Document) (differing []*Document) {
	want, err := d.contentHashes()
	if err != nil || !d.Complete {
		return slices.Clone(others)
	}
	isSame := func(other *Document) bool {
		if !other.Complete || other.Kind != d.Kind || other.Version != d.Version {
			return false
		}
		got, err := other.contentHashes()
		return err == nil && slices.Equal(got, want)
	}
	for _, other := range others {
		if !isSame(other) {
			differing = append(differing, other)
		}
	}
	return differing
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
