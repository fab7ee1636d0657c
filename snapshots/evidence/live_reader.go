package evidence

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"time"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// maxRows limits the rows kept from all SQL tables together. Restate has at most 65,536 partitions.
const maxRows = 1 << 18

const reasonTooManyRows = "the tables have more than 262,144 rows"

// maxRowErrors limits how many damaged rows of a table are reported individually.
const maxRowErrors = 10

// A queryResult describes the rows of one SQL table in one source, and their errors.
type queryResult struct {
	*documents.Document
	table      *tableSpec
	gaps       []string
	errorCount int
}

func (res *queryResult) addError(reason string) {
	res.Complete = false
	res.errorCount++
	if res.errorCount <= maxRowErrors {
		res.gaps = append(res.gaps, reason)
	}
}

// A resultReader parses the output of `restatectl sql` in one source: JSON arrays of rows, or one
// row per line.
type resultReader struct {
	scanner      *text.Scanner
	source       *text.Source
	live         *LiveState
	results      []*queryResult
	cells        rowCells   // the current row; reused
	table        *tableSpec // the table of the current row
	lineRowCount int        // rows read outside of an array
	// isFiltered is set while the rows come from a query for only a part of their table.
	isFiltered bool
	// unattributedErrors describes damaged rows that were read before their table was identified.
	unattributedErrors []string
}

// rowSniffSize is the number of bytes inspected to recognize a JSON object as a row.
const rowSniffSize = 4 << 10

// nextHasAnyField reports whether the scanner's next value is an object with one of the named
// fields in its first rowSniffSize bytes. If the object has a syntax error, fields on later lines
// are ignored, because gjson would otherwise find fields that belong to the following values.
func nextHasAnyField(scanner *text.Scanner, names ...string) bool {
	c, _ := scanner.Peek()
	head := scanner.Lookahead(rowSniffSize)
	head = head[:min(len(head), rowSniffSize)]
	return c == '{' && slices.ContainsFunc(names, func(name string) bool {
		if !bytes.Contains(head, []byte(name)) { // a fast prefilter
			return false
		}
		field := gjson.GetBytes(head, name)
		if !field.Exists() {
			return false
		}
		lineStart := bytes.LastIndexByte(head[:field.Index], '\n')
		return lineStart < 0 || isIncompleteJSON(head[:lineStart+1])
	})
}

// isIncompleteJSON reports whether prefix is the start of a JSON value, without a syntax error.
func isIncompleteJSON(prefix []byte) bool {
	return errors.Is(json.NewDecoder(bytes.NewReader(prefix)).Decode(new(json.RawMessage)), io.ErrUnexpectedEOF)
}

// nextIsRow reports whether the scanner's next object is a table row: it has a partition, log or
// node id, and lacks the fields of snapshot repository files, which also have such ids.
func nextIsRow(scanner *text.Scanner) bool {
	return nextHasAnyField(scanner, "plain_node_id", "partition_id", "log_id") &&
		!nextHasAnyField(scanner, "version", "cluster_name")
}

// readArray reads the next JSON array and reports whether it contained rows of a known table. After
// an error, the rest of the source cannot be read.
func (r *resultReader) readArray() (ok bool, err error) {
	var result *queryResult
	start := r.scanner.Offset()
	holdsRows := true
	next := 0
	err = r.scanner.EachElement('[', math.MaxInt, func(n int) error {
		if n == 0 {
			holdsRows = nextIsRow(r.scanner)
		}
		if !holdsRows {
			return r.scanner.Skip()
		}
		err := r.scanRow(n)
		if err == nil {
			result, holdsRows = r.addRow(result, start)
			next = n + 1
		}
		return err
	})
	if err != nil && result != nil {
		result.addError(fmt.Sprintf("unreadable from row %d on: %v", next, err))
	}
	return result != nil, err
}

// readLine reads one row in the format of `restatectl sql --jsonl`. If the next object is a
// document instead, ok is false and nothing is consumed. kept is false for a row of an unknown
// table.
func (r *resultReader) readLine() (kept, ok bool) {
	var last *queryResult
	if len(r.results) > 0 {
		last = r.results[len(r.results)-1]
	}
	at := r.scanner.Offset()
	if err := r.scanRow(r.lineRowCount); err != nil {
		r.scanner.ReadLine() // resume at the next line
	} else if r.cells.Cell("version").Exists() { // every document has this field, and no table
		r.scanner.Advance(int(at - r.scanner.Offset())) // rewinds
		return false, false
	}
	result, _ := r.addRow(last, at)
	r.lineRowCount++
	return result != nil, true
}

// scanRow reads the next JSON value as the current row, whose zero-based index is number.
func (r *resultReader) scanRow(number int) error {
	hasSameColumns, err := r.cells.Read(r.scanner, r.source, number)
	r.cells.rowRef = rowRef{offset: int64(r.cells.Index), number: number}
	if !hasSameColumns {
		r.table = detectTable(&r.cells)
	}
	return err
}

// addRow adds the current row to the queryResult of its table, and returns that queryResult. The
// argument result is what addRow returned for the previous row, or nil. A row of an unknown table
// is skipped; known is then false if the argument result is nil.
func (r *resultReader) addRow(result *queryResult, start int64) (current *queryResult, known bool) {
	locate := func(reason string) string {
		return fmt.Sprintf("row %d (byte %d): %s", r.cells.number, r.cells.offset, reason)
	}
	if !r.cells.Found {
		if result != nil {
			result.addError(locate(text.ErrNotJSON.Error()))
		} else if len(r.unattributedErrors) < maxRowErrors {
			r.unattributedErrors = append(r.unattributedErrors, locate(text.ErrNotJSON.Error()))
		}
		return result, true
	}
	table := r.table
	if table == nil {
		return result, result != nil
	}
	if result == nil || result.table != table || result.Source != r.source {
		result = r.resultFor(table, start)
	}
	result.Complete = result.Complete && !r.isFiltered
	r.cells.document = result.Document
	r.cells.Columns = table.columns
	if r.live.rowCount() >= maxRows {
		r.cells.addError(reasonTooManyRows)
	} else if !table.add(r.live, &r.cells) {
		r.cells.addError("the row has no valid id")
	}
	for _, reason := range slices.Compact(r.cells.Errors) {
		result.addError(locate(reason))
	}
	return result, true
}

// resultFor returns the queryResult for the given table in the current source. If there is none
// yet, it creates one that begins at the byte offset start. It also moves r.unattributedErrors, the
// errors of earlier rows whose table was unknown, to that result.
func (r *resultReader) resultFor(table *tableSpec, start int64) *queryResult {
	i := slices.IndexFunc(r.results, func(known *queryResult) bool {
		return known.table == table && known.Source == r.source
	})
	if i < 0 {
		i = len(r.results)
		r.results = append(r.results, &queryResult{
			Document: &documents.Document{Kind: table.kind, Source: r.source, Offset: start, Complete: true},
			table:    table,
		})
	}
	for _, reason := range r.unattributedErrors {
		r.results[i].addError(reason)
	}
	r.unattributedErrors = nil
	return r.results[i]
}

// addMissingTables copies the SQL tables "nodes", "partition_state" and "loglet_workers" from the
// given reader into r. It skips each table that r already has.
func (r *resultReader) addMissingTables(other *resultReader) {
	for _, result := range other.results {
		if slices.ContainsFunc(r.results, func(known *queryResult) bool { return known.table == result.table }) {
			continue
		}
		switch result.Kind {
		case documents.LiveNodes:
			r.live.Nodes = append(r.live.Nodes, other.live.Nodes...)
		case documents.LiveProcessors:
			r.live.Processors = append(r.live.Processors, other.live.Processors...)
			r.live.recordReport(other.live.Time, time.Time{})
		case documents.LiveLoglets:
			r.live.Loglets = append(r.live.Loglets, other.live.Loglets...)
		default:
			continue
		}
		r.results = append(r.results, result)
	}
}
