// Package logs has the rules about logs: whether they can be written and trimmed, and whether their
// segments have the configured replication.
//
// Each rule has a file that is named after its id. Most compare the log chains with the log servers
// that Restate can select; those about availability only word a fault that package health found.
// Read log_trim_blocked.go first.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package logs
