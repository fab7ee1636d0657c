// Package documents says what a document of a capture is, and reads its fields before it is known which kind it is of.
package documents

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// A Document is one exported value, or what could be read of it.
type Document struct {
	Kind   Kind
	Source *text.Source
	// Offset is where the document starts in its source. A source may hold several documents.
	Offset int64
	// Version counts the writes of the value; 0 is invalid in Restate and stands here for a version that could not be read.
	// Live documents have none.
	Version cluster.Version
	// Partition is set for EpochMetadata only.
	Partition cluster.PartitionID
	// Complete is false when a part of the document is a gap: what is missing from it must not be taken as absent.
	Complete bool
}

// Key is the metadata key of the document, such as "nodes_config" or "pp_epoch_3".
func (d *Document) Key() string {
	if d.Kind == EpochMetadata {
		return "pp_epoch_" + strconv.FormatUint(uint64(d.Partition), 10)
	}
	return string(d.Kind)
}

// At returns the position of a value in the document.
func (d *Document) At(offset int64, pointer string) text.Position {
	return d.Source.At(offset, pointer)
}

// A Gap is a document, or a part of one, that is missing, unreadable, truncated or of an unknown shape.
type Gap struct {
	// Key is the metadata key of what is missing; empty where it cannot be told.
	Key string
	// Kind is the kind that Key belongs to; empty where it cannot be told.
	Kind Kind
	// Source is the name of the source that should have held it; empty for what was not captured at all.
	Source text.Untrusted
	Reason string
	// Null is true when the metadata store was asked and has no such key.
	Null bool
	// Empty is true for a file without content, and Compact where restatectl could not read the encoding of the schema registry.
	Empty, Compact bool
	// Damaged is true for what was captured and cannot be read, or not as a whole: its file was cut off, emptied or overwritten.
	Damaged bool
	Cause   GapCause
}

// A GapCause says why a capture did not get what it asked for. It is empty for all other gaps.
type GapCause string

// The causes of gaps.
const (
	SilentStore   GapCause = "silent-store"   // the metadata store answered nothing at all
	FailedRequest GapCause = "failed-request" // restatectl ended with an error
)

func (g Gap) String() string {
	switch {
	case g.Source == "":
		return g.Key + ": " + g.Reason
	case g.Key == "":
		return g.Source.String() + ": " + g.Reason
	}
	return fmt.Sprintf("%s (%s): %s", g.Key, g.Source, g.Reason)
}

// Text is the document as it stands in its source.
func (d *Document) Text() ([]byte, error) {
	f, err := d.Source.Open(d.Offset)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var w text.Scanner
	w.Reset(f)
	raw, _, err := w.Value()
	return raw, err
}

// Differing returns the documents that do not say the same as d. How they are printed and in which order they list their entries makes
// no difference: Restate prints nodes and logs in another order every time. Documents that cannot be read as a whole are never the same.
func (d *Document) Differing(others ...*Document) (differing []*Document) {
	want, err := d.content()
	for _, other := range others {
		same := err == nil && d.Complete && other.Complete && d.Kind == other.Kind && d.Version == other.Version
		if same {
			got, err := other.content()
			same = err == nil && slices.Equal(got, want)
		}
		if !same {
			differing = append(differing, other)
		}
	}
	return differing
}

// content is the hashes of all fields, and of each entry of a list by itself, in order.
func (d *Document) content() (hashes []string, err error) {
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
			text, _ := json.Marshal([]any{name, isList, entry}) // sorts the keys of objects, and cannot fail
			hash := sha256.Sum256(text)
			hashes = append(hashes, string(hash[:]))
		}
	}
	slices.Sort(hashes)
	return hashes, nil
}
