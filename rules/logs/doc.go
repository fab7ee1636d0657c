// Package logs contains the rules about logs: whether they can be written and trimmed, and whether
// their segments have the configured replication.
//
// Each rule is in a file that is named after its id. Most rules compare the segments of the logs
// with the log servers that Restate can select for a nodeset. The rules about availability only
// turn a fault that package health has found into a finding. Read log_trim_blocked.go first.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package logs
