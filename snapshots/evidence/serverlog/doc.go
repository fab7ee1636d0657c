// Package serverlog parses the logs of Restate servers. It decodes the messages that matter for
// diagnosing an incident, and only counts the others.
//
// [Read] accepts Restate's pretty, compact and json formats, also when wrapped by log collectors
// such as journald, Docker or Fluent Bit. [Merge] then combines the files of each server and aligns
// their clocks. Package timeline reconstructs outages from the result.
//
// A reader (read.go, the file to read first) removes the collector's wrapping from each line. It
// uses the collector's labels, such as the host name, to pass the line to the assembler of its
// server. The assembler joins lines into messages, and decodes (record.go) those that match a
// pattern in messages.go. For speed, parts of a file that are far from any known message are
// skipped without being parsed. If there are too many messages, the retries of failing replicas are
// collapsed (retries.go) before the oldest messages are dropped.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package serverlog
