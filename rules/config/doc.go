// Package config parses the configuration file of restate-lint, which sets rule severities and
// options, defines profiles, and suppresses findings. File.RuleSettings supplies the settings for
// diagnosis.Check, and a Suppressor applies the suppressions to its results.
//
// Parsing is strict: unknown keys and invalid values are errors with a source position. A
// configuration file cannot execute code or include other files.
package config
