package snapshots

import (
	"bytes"
	"cmp"
	"errors"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// ReadFile adds the metadata documents in source, which holds the output of one or more runs of
// `restatectl metadata get`. Any other content ends the reading. It is recorded as a gap if it
// follows a document, or if the file is expected to hold one.
func (b *Builder) ReadFile(source *text.Source, isExpected bool) {
	b.AddInputFile(string(source.Name))
	hasDocument, err := b.readDocuments(source)
	if err == nil {
		return
	}
	if isExpected || hasDocument {
		gap := documents.GapForFile(string(source.Name), text.UnwrapPathError(err).Error())
		gap.Empty = errors.Is(err, errEmpty)
		gap.KeyNotFound = errors.Is(err, errKeyNotFound)
		b.AddGap(gap)
	}
}

var (
	errEmpty       = errors.New("empty")
	errKeyNotFound = errors.New(documents.ReasonKeyNotFound)
	errNotDocument = errors.New(documents.ReasonNotDocument)
)

// readDocuments adds the documents at the start of source. The error says why the rest of the file
// was not read, unless the gaps of the last document do.
func (b *Builder) readDocuments(source *text.Source) (hasDocument bool, err error) {
	content, err := source.OpenRegular()
	if err != nil {
		return false, err
	}
	defer content.Close()
	scanner := new(text.Scanner)
	scanner.Reset(content)
	for range text.MaxElements {
		scanner.SkipByteOrderMarks()
		first, hasMore := scanner.Peek()
		switch {
		case !hasMore && hasDocument:
			return true, scanner.Err()
		case !hasMore:
			return false, cmp.Or(scanner.Err(), errEmpty)
		case !hasDocument && isOnlyNull(source):
			return false, errKeyNotFound
		case first != '{':
			return hasDocument, errNotDocument
		}
		d := ReadDocument(scanner, source, "")
		if !d.Kind.IsStored() {
			return hasDocument, cmp.Or(d.ReadErr, errNotDocument)
		}
		if reason := d.WrongShapeReason(); reason != "" {
			return hasDocument, errors.New(reason)
		}
		b.Add(d)
		hasDocument = true
		if d.ReadErr != nil {
			return true, nil //nolint:nilerr // Add has recorded the error as a gap
		}
	}
	return true, text.ErrTooMany
}

// isOnlyNull reports whether source is what restatectl prints for a key that does not exist.
func isOnlyNull(source *text.Source) bool {
	const maxSize = 16
	return source.Size <= maxSize && string(bytes.TrimSpace(source.Head(maxSize))) == "null"
}

// ExportHint tells the user how to obtain usable input. It ends the error for any input that is not
// understood.
const ExportHint = "check the output of `restatectl metadata get -k bifrost_config` " +
	"and `restatectl metadata get -k nodes_config`, " +
	"or take a full capture with `restate-lint capture`"
