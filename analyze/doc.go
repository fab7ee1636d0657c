// Package analyze is the engine of restate-lint. An Engine runs rules on a capture, and groups
// their findings into problems. The engine contains no checks: the caller passes them in.
//
// Most programs do not call the engine directly, but Linter.LintCapture in package linter.
// docs/guides/using-the-go-api.md has a complete example.
//
// The packages in the subfolders belong to the core of restate-lint, like the engine, with three
// exceptions. Package diagnosis adds the health of the cluster, a remediation plan and a verdict.
// The packages in gates decide whether a change, such as an upgrade, is safe. The packages in
// postmortem implement the commands for analyzing an incident. docs/architecture.md shows the tree.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package analyze
