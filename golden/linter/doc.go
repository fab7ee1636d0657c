// Package linter does the main job of restate-lint for one capture. [Linter.LintCapture] takes the
// capture from its files to its outcome, and [Linter.CompareWithGolden] compares that result with
// an accepted one. The commands check, golden, diff and timeline, package goldentest and Go
// programs all go through it.
//
// The gates (whatif, removable and upgrade) and redact run their rules without it, because no
// suppression may change their answers.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package linter
