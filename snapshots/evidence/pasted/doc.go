// Package pasted parses text as operators paste it from a terminal into issues and change records:
// several commands in one text, with prompts, color codes or quote markers.
//
// JSONValues finds the JSON in such a text, and ReadTables the tables of restatectl. An Output
// collects what the rows prove, which is less than the metadata does:
//
//   - `status`, `nodes list` and the SQL table nodes show the registered nodes and omit tombstones.
//     A node that they do not list is either removed or unknown.
//   - `logs list` shows the whole nodeset of each log's open segment, and no sealed segment.
//   - `logs describe --extra` and the SQL table logs show the whole nodesets of some or all
//     segments. Without --extra, `logs describe` omits removed nodes, so it proves nothing.
//   - `replicated-loglet info` shows the whole nodeset of one loglet. It reports a removed
//     sequencer. It panics on an unknown member, and in Restate 1.2 also on a removed one.
//
// Read table.go first, which recognizes a table by its columns. lines.go splits a line into words
// with their terminal columns, table_reader.go assembles the words into cells and rows, and
// pasted.go collects the facts in the rows.
//
// The formats are those of restatectl 1.5 to 1.7.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package pasted
