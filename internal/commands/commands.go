// Package commands is the command line of restate-lint: it turns flags into calls and reports into output.
//
// Every command is a function of an Environment in a file of its own. A command writes its result, and nothing else,
// to Stdout; everything else goes to Stderr. It never exits: its action returns an error that carries the exit code
// (see environment.go).
package commands

import (
	"fmt"
	"io"
	"slices"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze/format"
)

// Run runs the program with the arguments that follow its name, and returns its exit code. It does not panic.
func Run(arguments []string, env Environment) (code int) {
	defer func() {
		if problem := recover(); problem != nil {
			env.complain("internal error, please report it: %s", format.Clean(fmt.Sprint(problem)))
			code = int(crashed)
		}
	}()
	return int(conclude(&env, run(arguments, &env)))
}

func run(arguments []string, env *Environment) error {
	call, err := parseCall(newProgram(env), arguments)
	if err != nil {
		return err
	}
	command := call.command
	if call.help {
		return write(env.Stdout, []byte(helpOf(call.name, command)))
	}
	if command.Action == nil {
		return usagef("%s needs a command: %s", command.Name, subcommandNames(command, ", "))
	}
	if command.ArgsUsage == "" && len(call.files) > 0 {
		return usagef("%s takes no arguments; unexpected %q%s", command.Name, call.files[0], call.hint())
	}
	// The library only reads the flags: it would print usage errors to standard output.
	app := &cli.App{
		Name:                      command.Name,
		Flags:                     command.Flags,
		Action:                    command.Action,
		HideHelp:                  true,
		HideVersion:               true,
		DisableSliceFlagSeparator: true,
		Writer:                    io.Discard,
		ExitErrHandler:            func(*cli.Context, error) {},
		OnUsageError:              func(_ *cli.Context, err error, _ bool) error { return usagef("%v", err) },
	}
	return app.Run(slices.Concat([]string{Name}, call.flags, []string{"--"}, call.files))
}

// newProgram returns the program as a command, with all others below it in the order of the help.
func newProgram(env *Environment) *cli.Command {
	program := &cli.Command{
		Name:  Name,
		Usage: "say how a Restate cluster is, from a capture of it",
		Description: `A CAPTURE is a file, a directory, an archive (tar, zip, gzip, zstd), - for standard input, or DIR/... for every
capture below a directory or in an archive. "restate-lint help COMMAND" says more about a command.

exit codes: 0 all is well, 1 an outage, or findings at or above --fail-on, 2 wrong usage, 3 an input could not be read, 4 a rule
crashed`,
		Flags: []cli.Flag{&cli.BoolFlag{Name: "version", Usage: "print the version, the commit and the rule set"}},
	}
	program.Action = func(c *cli.Context) error {
		if c.Bool("version") {
			return write(env.Stdout, []byte(versionText()))
		}
		_, _ = io.WriteString(env.Stderr, helpOf(Name, program)) // the exit code says the same
		return exitWith(wrongUsage)
	}
	program.Subcommands = []*cli.Command{
		captureCommand(env),
		checkCommand(env),
		renderCommand(env),
		describeCommand(env),
		exportCommand(env),
		redactCommand(env),
		minimizeCommand(env),
		whatIfCommand(env),
		diffCommand(env),
		timelineCommand(env),
		removableCommand(env),
		recoverCommand(env),
		upgradeCommand(env),
		goldenCommand(env),
		configCommand(env),
		rulesCommand(env),
		explainCommand(env),
		completionCommand(env, program),
		manCommand(env, program),
	}
	return program
}

func goldenCommand(env *Environment) *cli.Command {
	return &cli.Command{
		Name:  "golden",
		Usage: "compare captures with their accepted reports",
		Subcommands: []*cli.Command{
			goldenCheckCommand(env),
			goldenAcceptCommand(env),
			goldenReviewCommand(env),
		},
	}
}
