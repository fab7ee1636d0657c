// Package analyze is the engine of restate-lint. An Engine runs rules on a capture, and groups
// their findings into problems. The engine contains no checks: the caller passes them in.
//
// Most programs do not call the engine directly, but Linter.LintCapture in package linter.
// docs/guides/using-the-go-api.md has a complete example.
//
// The packages in the subfolders belong to the core of restate-lint, like the engine, with three
// exceptions. Package health assesses the cluster, the packages in repair plan the steps that
// restore it, and package diagnosis joins both with the findings. docs/architecture.md shows the
// tree.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package analyze
