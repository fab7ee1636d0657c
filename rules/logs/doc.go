// Package logs has the rules about logs: whether they can be written and trimmed, and whether their
// segments have the configured replication.
package logs
