// Package serverlog parses the logs of Restate servers. It decodes the messages that matter for
// diagnosing an incident, and only counts the others.
//
// [Read] accepts Restate's pretty, compact and json formats, also when wrapped by log collectors
// such as journald, Docker or Fluent Bit. [Merge] then combines the files of each server and aligns
// their clocks. Package timeline reconstructs outages from the result.
package serverlog
