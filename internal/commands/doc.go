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
package commands
