// Package linter does the main job of restate-lint for one capture. [Linter.LintCapture] reads the
// capture's files, runs the rules, and decides whether the capture passes.
// [Linter.CompareWithGolden] compares that result with the capture's golden file, and a [GoldenRun]
// does so for many captures. The commands check, golden, diff and timeline use this package, and so
// do package goldentest and other Go programs.
//
// The commands whatif, removable, upgrade and redact run their rules without this package, because
// a suppression in the configuration file must not change their answers.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package linter
