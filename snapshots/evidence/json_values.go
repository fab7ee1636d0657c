package evidence

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"

	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/disks"
	"restate-lint/snapshots/evidence/schema"
	"restate-lint/snapshots/text"
)

// startsLikeJSON reports whether head is empty or starts like JSON as restatectl prints it, unlike a
// prompt or a timestamp in brackets.
func startsLikeJSON(head []byte) bool {
	head = bytes.TrimLeft(bytes.TrimPrefix(head, []byte(text.ByteOrderMark)), jsonSpace)
	if len(head) > 0 && head[0] == '[' {
		return isEmptyArray(head) || bytes.HasPrefix(bytes.TrimLeft(head[1:], jsonSpace), []byte("{"))
	}
	return len(head) == 0 || head[0] == '{' || isNull(head)
}

const jsonSpace = " \t\r\n"

// readJSON streams the documents, table rows and status dumps at the start of the file. From the
// first content that is none of these, it treats the rest as a transcript.
func (r *Reader) readJSON(f *inputFile) {
	scanner := &r.scanner
	results := &resultReader{scanner: scanner, source: f.Source, live: r.live}
	defer func() { r.addResults(f, results) }()
	for {
		scanner.SkipByteOrderMarks()
		start, recognized, err := scanner.Offset(), true, error(nil)
		_, hasMore := scanner.Peek()
		if hasMore {
			recognized, err = r.readValue(f, results)
		}
		switch {
		case scanner.Err() != nil:
			r.addFileGap(f, text.UnwrapPathError(scanner.Err()).Error())
			return
		case !recognized:
			r.readRemainder(f, results, start, err)
			return
		case !hasMore || err != nil:
			return
		}
	}
}

// readRemainder reads f from the byte offset start on, where its content stops being JSON from
// Restate. err is the error in the JSON value at start, or nil.
func (r *Reader) readRemainder(f *inputFile, results *resultReader, start int64, err error) {
	if f.key == "" && f.mayContainPastedJSON() {
		t := searchText(f, start)
		if len(t.values)+len(f.contents)+len(results.results) > 0 || t.hasEvidence() {
			r.addTranscript(f, t, results)
		}
		if t.hasEvidence() {
			return
		}
	}
	// A syntax error suggests text that only starts with a bracket. Any other error may have hit a
	// document before the fields that identify it.
	if err != nil && f.expected && !f.hasSyntaxError(start, err) {
		r.addFileGap(f, err.Error())
	}
}

// hasSyntaxError reports whether the value at the byte offset start of f, for which the scanner
// returned err, is invalid JSON. The scanner does not validate scalars, so it reports any unclosed
// bracket as a truncation. Only the first line is validated, because other text may follow a
// truncated document.
func (f *inputFile) hasSyntaxError(start int64, err error) bool {
	if errors.Is(err, text.ErrTruncated) {
		content := f.content(maxTextSize)
		line, _, _ := bytes.Cut(content[min(start, int64(len(content))):], []byte("\n"))
		return len(line) > 0 && !isIncompleteJSON(bytes.TrimRight(line, jsonSpace))
	}
	_, isSyntax := errors.AsType[*text.SyntaxError](err)
	return isSyntax
}

var errTooManyValues = fmt.Errorf("more than %d documents in one file", text.MaxElements)

// readValue reads the scanner's next value from results.source, and reports whether it is output of
// Restate. After an error, the scanner is inside the value.
func (r *Reader) readValue(f *inputFile, results *resultReader) (recognized bool, err error) {
	scanner := &r.scanner
	if nextIsRow(scanner) {
		if kept, ok := results.readLine(); ok {
			f.hasOtherJSON = f.hasOtherJSON || !kept
			return kept || !results.cells.Found, nil
		}
	}
	f.valueCount++
	if f.valueCount > text.MaxElements {
		r.addFileGap(f, errTooManyValues.Error())
		return true, errTooManyValues
	}
	switch c, _ := scanner.Peek(); {
	case nextIsDump(scanner):
		return true, r.addDump(f, results)
	case c == '{':
		d := snapshots.ReadDocument(scanner, results.source, f.key)
		recognized, err = r.addIfDocument(f, d), d.ReadErr
		if !recognized && len(d.SeenFields) > 0 {
			f.rejectBrokenJSON(err)
		}
	case c == '[' && isEmptyArray(scanner.Lookahead(64)):
		f.hasEmptyArray = true
		return true, scanner.Skip()
	case c == '[':
		isJSON, errorCount := startsLikeJSON(scanner.Lookahead(64)), len(results.unattributedErrors)
		if recognized, err = results.readArray(); !recognized && isJSON {
			f.rejectBrokenJSON(err)
		}
		if len(results.unattributedErrors) > errorCount { // rows that are too damaged to identify
			f.hasOtherJSON, recognized = true, true
		}
	case isNull(scanner.Lookahead(5)):
		f.hasNull = true
		scanner.Advance(len("null"))
		return true, nil
	default:
		return false, nil
	}
	f.hasOtherJSON = f.hasOtherJSON || !recognized && err == nil
	return recognized, err
}

// rejectBrokenJSON records err, which may be nil, as the reason why a JSON value is no document.
func (f *inputFile) rejectBrokenJSON(err error) {
	if err != nil && f.expected && f.rejection == nil {
		f.rejection = new(f.describeGap(err.Error()))
	}
}

func isEmptyArray(next []byte) bool {
	return bytes.HasPrefix(bytes.TrimLeft(next[1:], jsonSpace), []byte("]"))
}

func isNull(next []byte) bool {
	rest, ok := bytes.CutPrefix(next, []byte("null"))
	return ok && (len(rest) == 0 || bytes.IndexByte([]byte(" \t\r\n,"), rest[0]) >= 0)
}

// addDump reads the next status dump into the snapshot. A second dump is skipped, with a gap. After
// an error, the rest of the file cannot be read.
func (r *Reader) addDump(f *inputFile, results *resultReader) error {
	s := r.capture
	if r.hasDump {
		r.addFileGap(f, "a second status dump, from another time: check it separately")
		return r.scanner.Skip()
	}
	r.hasDump = true
	d, err := readDump(results)
	if len(d.documents) > 0 {
		f.addContent(contentDump)
	}
	f.hasOtherJSON = true
	for _, document := range d.documents {
		if !r.addIfDocument(f, document) && f.rejection != nil {
			r.metadata.AddGap(*f.rejection)
			f.rejection = nil
		}
	}
	s.Record = cmp.Or(s.Record, &d.record)
	s.Observations = append(s.Observations, d.observations...)
	s.Gaps = append(s.Gaps, d.gaps...)
	if err != nil {
		r.metadata.AddGap(documents.Gap{Key: string(documents.StatusOutput), Kind: documents.StatusOutput, Source: f.Name, Reason: err.Error()})
	}
	return err
}

// addIfDocument adds d to the snapshot if it is a Restate document, and reports whether it is.
func (r *Reader) addIfDocument(f *inputFile, d *snapshots.PendingDocument) bool {
	if d.Kind == "" {
		return false
	}
	if reason := d.WrongShapeReason(); reason != "" {
		f.rejection = cmp.Or(f.rejection, &documents.Gap{Key: d.Key(), Kind: d.Kind, Source: f.Name, Reason: reason})
		return false
	}
	f.addContent(snapshots.Content(d.Kind))
	r.addDocument(d)
	return true
}

// addDocument decodes d if package snapshots does not, and adds it to the metadata.
func (r *Reader) addDocument(d *snapshots.PendingDocument) {
	s := r.capture
	var registry *schema.Registry
	switch d.Kind {
	case documents.ClusterMarker:
		s.Markers = append(s.Markers, disks.DecodeMarker(&d.RawDocument))
	case documents.SnapshotRepository:
		s.ensureRepository().Add(&d.RawDocument)
	case documents.SchemaRegistry:
		registry = schema.Decode(&d.RawDocument)
	}
	r.metadata.Add(d)
	if s.Schema == d.Document {
		s.Registry = registry
	}
}

// addResults adds the query results that were read from f, and their gaps, to the snapshot.
func (r *Reader) addResults(f *inputFile, results *resultReader) {
	for _, res := range results.results {
		if res.Kind.IsLive() {
			r.capture.Live = results.live
		}
		f.addContent(snapshots.Content(res.Kind))
		r.capture.Documents = append(r.capture.Documents, res.Document)
		f.HasSecrets = f.HasSecrets || res.Kind == documents.LiveConfig
		if more := res.errorCount - maxRowErrors; more > 0 {
			res.gaps = append(res.gaps, fmt.Sprintf("%d more errors in its rows", more))
		}
		for _, reason := range res.gaps {
			r.metadata.AddGap(documents.Gap{Key: res.Key(), Kind: res.Kind, Source: f.Name, Reason: reason})
		}
	}
	if f.expected {
		for _, reason := range results.unattributedErrors {
			r.metadata.AddGap(documents.Gap{Source: f.Name, Reason: reason})
		}
	}
}
