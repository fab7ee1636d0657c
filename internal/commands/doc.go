// Package commands implements the command line of restate-lint. It parses flags, loads captures,
// calls the analysis packages, and writes their results in the requested formats.
//
// Start with commands.go: Run builds the command tree, and passes an invocation (invocation.go) to
// the selected command. check.go is a typical one. It reads its input through captures.go, passes
// each capture to Linter.LintCapture (set up in linter.go), and writes through outputs.go.
//
// Each command has its own file, and its help text is in the directory help. A command writes only
// its result to Stdout; diagnostics go to Stderr. Commands never call os.Exit: they raise the exit
// code of the invocation, or return an error that carries an exit code.
//
// Independent errors are collected in a *multierror.Error, and each is printed as its own message.
//
// The comments use these terms. To raise the exit code is to set it, unless the current code takes
// precedence. A dated series is a set of captures whose names differ only in a date. A prohibition
// is an instruction about what the operator must not do, which reports print after "Meanwhile:". A
// gate is a command that says whether a change, such as an upgrade, may go ahead.
package commands
