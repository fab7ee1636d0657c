package snapshots

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// maxRows bounds what is kept of all tables: Restate has at most 65,536 partitions. Tests make it small.
var maxRows = 1 << 18

// damagedShown bounds how many damaged rows of a table are named one by one.
const damagedShown = 10

// A result is what one source has of one table.
type result struct {
	*documents.Document
	table   *table
	gaps    []string
	damaged int
}

func (of *result) damage(reason string) {
	of.Complete = false
	of.damaged++
	if of.damaged <= damagedShown {
		of.gaps = append(of.gaps, reason)
	}
}

// A resultReader reads the results of `restatectl sql` in one source: arrays of rows, or a row on each line.
type resultReader struct {
	w       *text.Scanner
	source  *text.Source
	live    *Live
	results []*result
	cells   cells  // of the row at hand, reused
	table   *table // that it is of
	lines   int    // rows that stood by themselves
	// unknown are damaged rows before it was clear which table they are of.
	unknown []string
}

// rowHead is how much of a row is looked at to tell that it is one.
const rowHead = 4 << 10

// hasField reports whether the object that comes next has one of the fields in its head.
func hasField(w *text.Scanner, names ...string) bool {
	c, _ := w.Peek()
	head := w.Ahead(rowHead)
	head = head[:min(len(head), rowHead)]
	return c == '{' && slices.ContainsFunc(names, func(name string) bool {
		return bytes.Contains(head, []byte(name)) && gjson.GetBytes(head, name).Exists() // the first is much quicker
	})
}

// startsRow reports whether the object that comes next is a row: it says which partition, log or node it is about, and is no document of a
// repository, which does so too.
func startsRow(w *text.Scanner) bool {
	return !hasField(w, "version", "cluster_name") && hasField(w, "plain_node_id", "partition_id", "log_id")
}

// array reads the array that comes next, and reports whether it has rows. Nothing behind it can be read after an error.
func (r *resultReader) array() (ok bool, err error) {
	var of *result
	start := r.w.Offset()
	rows := true
	next := 0
	err = r.w.Each('[', math.MaxInt, func(n int) error {
		rows = rows && (n > 0 || startsRow(r.w))
		if !rows {
			return r.w.Skip()
		}
		err := r.read(n)
		if err == nil {
			of, rows = r.row(of, start)
			next = n + 1
		}
		return err
	})
	if err != nil && of != nil {
		of.damage(fmt.Sprintf("unreadable from row %d on: %v", next, err))
	}
	return of != nil, err
}

// line reads a row that stands by itself, as --jsonl prints them. ok is false if a document comes next; nothing is consumed then. kept is
// false for a row of a table that nobody needs.
func (r *resultReader) line() (kept, ok bool) {
	var last *result
	if len(r.results) > 0 {
		last = r.results[len(r.results)-1]
	}
	at := r.w.Offset()
	if err := r.read(r.lines); err != nil {
		r.w.Line() // the damage ends with the line
	} else if r.cells.Cell("version").Exists() { // no table has it, and every document
		r.w.Advance(int(at - r.w.Offset()))
		return false, false
	}
	of, _ := r.row(last, at)
	r.lines++
	return of != nil, true
}

// read makes the value that comes next the row at hand.
func (r *resultReader) read(number int) error {
	same, err := r.cells.Read(r.w, r.source, number)
	r.cells.row = row{offset: int64(r.cells.Index), number: number}
	if !same {
		r.table = tableOf(&r.cells)
	}
	return err
}

// row adds the row at hand to its result, and returns that. known is false for a row of a table that nobody needs.
func (r *resultReader) row(of *result, start int64) (now *result, known bool) {
	wrong := func(reason string) string {
		return fmt.Sprintf("row %d (byte %d): %s", r.cells.number, r.cells.offset, reason)
	}
	if !r.cells.Found {
		if of != nil {
			of.damage(wrong(text.ErrNotJSON.Error()))
		} else if len(r.unknown) < damagedShown {
			r.unknown = append(r.unknown, wrong(text.ErrNotJSON.Error()))
		}
		return of, true
	}
	t := r.table
	if t == nil {
		return of, of != nil
	}
	if of == nil || of.table != t {
		of = r.result(t, start)
	}
	r.cells.document, r.cells.Columns = of.Document, t.columns
	if r.live.rows() >= maxRows {
		r.cells.problem(fmt.Sprintf("the tables have more than %d rows", maxRows))
	} else if !t.add(r.live, &r.cells) {
		r.cells.problem("it does not say what it is about")
	}
	for _, reason := range slices.Compact(r.cells.Problems) {
		of.damage(wrong(reason))
	}
	return of, true
}

func (r *resultReader) result(t *table, start int64) *result {
	i := slices.IndexFunc(r.results, func(known *result) bool { return known.table == t })
	if i < 0 {
		i = len(r.results)
		r.results = append(r.results, &result{Document: &documents.Document{Kind: t.kind, Source: r.source, Offset: start, Complete: true}, table: t})
	}
	for _, reason := range r.unknown {
		r.results[i].damage(reason)
	}
	r.unknown = nil
	return r.results[i]
}

// adopt takes over what another reader has of nodes, processors and loglets, each if there is no such table yet.
func (r *resultReader) adopt(other *resultReader) {
	for _, of := range other.results {
		if slices.ContainsFunc(r.results, func(known *result) bool { return known.table == of.table }) {
			continue
		}
		switch of.Kind {
		case documents.LiveNodes:
			r.live.Nodes = append(r.live.Nodes, other.live.Nodes...)
		case documents.LiveProcessors:
			r.live.Processors = append(r.live.Processors, other.live.Processors...)
			r.live.idle(other.live.At, time.Time{})
		case documents.LiveLoglets:
			r.live.Loglets = append(r.live.Loglets, other.live.Loglets...)
		default:
			continue
		}
		r.results = append(r.results, of)
	}
}
