// Package redact anonymizes a capture, or a series of captures and server logs, for sharing.
// It implements the redact command.
//
// An allowlist, places.txt, specifies which values are kept in which fields. Everything else is
// replaced by a random pseudonym or omitted. New verifies that the redacted capture produces the
// same findings and the same health as the original.
//
// Start with redact.go. The rewriter (rewrite.go) classifies each file with the parsers that read
// captures, and writes a new file of the same kind:
//
//   - documents.go: JSON, also if it is damaged. fields.go and protobuf.go redact its values.
//   - logs.go: server logs.
//   - tool_output.go: the tables and errors of restatectl.
//   - listings.go: listings of directories and buckets, and the names of files.
//   - settings.go, variables.go and manifests.go: the configuration of servers.
//
// It takes its rules from allowlist.go and its replacements from pseudonyms.go. verify.go then checks
// the original and the copy, and compares the reports. series.go repeats all that for many captures.
package redact
