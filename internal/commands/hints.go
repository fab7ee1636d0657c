package commands

import (
	"os"
	"slices"
	"strings"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text/escape"
)

// This file builds the command lines that the output suggests.

// formatCommand returns a shell command line that runs the given command of restate-lint on the
// given path arguments. It repeats --config, --no-config and the listed flags, if they are set in
// the current run.
func (inv *invocation) formatCommand(command string, flags, arguments []string) string {
	return strings.Join(append([]string{Name, command}, inv.formatArguments(flags, arguments)...), " ")
}

// formatArguments returns the shell words that follow the command in formatCommand.
func (inv *invocation) formatArguments(flags, arguments []string) (words []string) {
	for _, flag := range append(flags, "config") {
		if inv.IsSet(flag) {
			words = append(words, "--"+flag, wording.ShellQuotePath(inv.String(flag)))
		}
	}
	if inv.Bool("no-config") {
		words = append(words, "--no-config")
	}
	return append(words, lists.Map(arguments, load.QuoteArg)...)
}

// stepsCommand returns the "check --steps" command line that repeats the current check and also
// prints the steps of the repair. It returns "" if the current run already prints the steps, or if
// the input came from a pipe or has a path that cannot be printed unchanged.
func (inv *invocation) stepsCommand() string {
	if inv.Bool("steps") || inv.Bool("all") || !inv.canRereadInput() {
		return ""
	}
	words := []string{"check", "--steps"}
	for _, flag := range []string{"rule", "skip"} {
		if inv.IsSet(flag) {
			words = append(words, "--"+flag, wording.ShellQuote(strings.Join(inv.StringSlice(flag), ",")))
		}
	}
	arguments := inv.Args().Slice()
	if slices.Equal(arguments, []string{defaultCaptures}) {
		arguments = nil
	}
	command := inv.formatCommand(strings.Join(words, " "), nil, arguments)
	return wording.If(escape.Sanitize(command) == command, command)
}

// stepsCommandFor returns the "check --steps" command line for the capture at the given paths. It returns
// "" if that command could not read the input again, or if a path cannot be printed unchanged.
func (inv *invocation) stepsCommandFor(paths ...string) string {
	command := inv.formatCommand("check --steps", nil, paths)
	return wording.If(inv.canRereadInput() && escape.Sanitize(command) == command, command)
}

// canRereadInput reports whether a suggested command could read the same input again. That is not
// the case if a capture or the configuration came from standard input or a pipe.
func (inv *invocation) canRereadInput() bool {
	if inv.IsSet("config") {
		if info, err := os.Stat(inv.String("config")); err != nil || !info.Mode().IsRegular() {
			return false
		}
	}
	isStream := func(c load.CaptureRef) bool { return c.Path == "" }
	hasStream := func(c load.CaptureRef) bool { return isStream(c) || slices.ContainsFunc(c.Parts, isStream) }
	return !slices.ContainsFunc(inv.inputs, hasStream)
}
