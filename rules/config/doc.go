// Package config parses the configuration file of restate-lint, which sets rule severities and
// options, and suppresses findings. Suppressor.OptionsFor supplies the settings and the
// suppressions for a check, which Linter.LintCapture in package linter runs.
//
// Parsing is strict: unknown keys and invalid values are errors with a source position. A
// configuration file cannot execute code or include other files.
//
// Start with config.go: Parse decodes a File (decode.go), and a validator collects its mistakes. A
// Resolver (resolver.go) selects the file of each capture, and keeps one Suppressor (suppress.go)
// per file, so that an entry is reported as unused only if it matches in no capture.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package config
