// Package analyze is the engine of restate-lint. An Engine runs rules on a capture, and groups
// their findings into problems. The engine contains no checks: the caller passes them in.
//
// Most programs do not call the engine directly, but Linter.LintCapture in package linter.
// docs/guides/using-the-go-api.md has a complete example.
//
// The folders below it belong to the core, like the engine, except for three groups: diagnosis adds
// the health of the cluster, a plan and a verdict; gates answer questions before a change; and
// postmortem has the commands for after an incident. docs/architecture.md shows the tree.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package analyze
