package commands

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/hashicorp/go-multierror"
	"github.com/urfave/cli/v2"

	"restate-lint/internal/lists"
	"restate-lint/snapshots/text/escape"
)

// Run runs the program and returns its exit code. arguments excludes the program name. A panic is
// recovered and reported as an internal error.
func Run(arguments []string, env Environment) (code int) {
	c := newInvocation(env)
	defer func() { c.progress.stop() }()
	defer func() {
		if problem := recover(); problem != nil {
			c.printError("internal error, please report it: %s", escape.Sanitize(fmt.Sprint(problem)))
			code = int(exitCrashed)
		}
	}()
	return int(c.finish(c.run(arguments)))
}

func (c *invocation) run(words []string) error {
	root := c.rootCommand()
	arranged, err := c.reorderArgs(root, words)
	if err != nil {
		return err
	}
	c.commandLine = append([]string{Name}, words...)
	app := &cli.App{
		Name:                      Name,
		Usage:                     root.Usage,
		UsageText:                 root.UsageText,
		Flags:                     root.Flags,
		Commands:                  root.Subcommands,
		Action:                    root.Action,
		BashComplete:              root.BashComplete,
		OnUsageError:              root.OnUsageError,
		CustomAppHelpTemplate:     helpTemplate,
		EnableBashCompletion:      true,
		DisableSliceFlagSeparator: true,
		HideHelp:                  true,
		Writer:                    c.stdout,
		ExitErrHandler:            func(*cli.Context, error) {},
	}
	return app.Run(append([]string{Name}, arranged...))
}

// rootCommand builds the command tree. Subcommands are listed in the order of the help text.
func (c *invocation) rootCommand() *cli.Command {
	return c.buildCommand("", commandSpec{
		name: Name,
		flags: []cli.Flag{
			boolFlag("version", "print the version, the commit, the rule set and the known releases of Restate"),
		},
		subcommands: slices.Concat(
			inGroup("check and inspect",
				checkCommand(), captureCommand(), describeCommand(), exportCommand(), rulesCommand(), explainCommand()),
			inGroup("before a change", whatIfCommand(), removableCommand(), upgradeCommand()),
			inGroup("after an incident", diffCommand(), timelineCommand()),
			inGroup("CI", goldenCommand(), configCommand()),
			inGroup("sharing", redactCommand()),
			inGroup("shell integration", completionCommand(), manCommand()),
		),
		run: func(call *invocation) error {
			if call.Bool("version") {
				call.print(versionText())
				return nil
			}
			call.raiseExitCode(exitUsage)
			call.App.Writer = call.Stderr
			return cli.ShowAppHelp(call.Context)
		},
	})
}

func goldenCommand() commandSpec {
	subcommands := []commandSpec{goldenCheckCommand(), goldenAcceptCommand(), goldenReviewCommand()}
	return commandSpec{name: "golden", subcommands: subcommands}
}

// inGroup returns specs with heading as their group in the help text.
func inGroup(heading string, specs ...commandSpec) []commandSpec {
	for i := range specs {
		specs[i].group = heading
	}
	return specs
}

// buildCommand converts spec and its subcommands to urfave/cli commands. parentPath holds the names
// of the parent commands, each followed by a space.
func (c *invocation) buildCommand(parentPath string, spec commandSpec) *cli.Command {
	fullName := parentPath + spec.name
	built := &cli.Command{
		Name:               spec.name,
		Category:           cmp.Or(spec.group, "commands"),
		ArgsUsage:          spec.argsUsage,
		CustomHelpTemplate: helpTemplate,
		// The default help flag of urfave/cli is a global that concurrent runs would share. The
		// library recognizes this replacement by its name.
		HideHelp:     true,
		Flags:        append(spec.flags, &cli.BoolFlag{Name: "help", Aliases: []string{"h"}, Hidden: true}),
		OnUsageError: func(_ *cli.Context, err error, _ bool) error { return usageErrorf("%v", err) },
		BashComplete: func(context *cli.Context) { printCompletions(context, c.commandLine) },
		Before:       validateFlags,
		Action: func(context *cli.Context) error {
			c.Context = context
			defer c.reportNewerRelease(spec)
			return c.runCommand(spec)
		},
	}
	built.Usage, built.UsageText = loadHelp(fullName, spec)
	for _, sub := range spec.subcommands {
		built.Subcommands = append(built.Subcommands, c.buildCommand(fullName+" ", sub))
	}
	return built
}

// runCommand validates the positional arguments and output flags, then runs the command.
func (c *invocation) runCommand(spec commandSpec) (err error) {
	writesFixedFormat := findFlag(c.Command, "output") != nil && findFlag(c.Command, "format") == nil
	switch {
	case spec.subcommands != nil && c.Args().Present():
		return unknownCommandError(c.Command, c.Args().Slice())
	case spec.run == nil:
		names := lists.Map(spec.subcommands, func(sub commandSpec) string { return sub.name })
		return usageErrorf("%s needs a command: %s", spec.name, strings.Join(names, ", "))
	case spec.argsUsage == "" && c.NArg() == 1 && writesFixedFormat:
		return usageErrorf("%s takes no arguments; did you mean --output %s?", spec.name, displayName(c.Args().First()))
	case spec.argsUsage == "" && c.Args().Present():
		return usageErrorf("%s takes no arguments; unexpected %q%s",
			spec.name, c.Args().First(), helpHint(c.Command.HelpName))
	}
	c.outputs, err = parseOutputs(c.Context)
	if err != nil {
		return err
	}
	if c.Bool("quiet") {
		c.Stdout, c.stdout.dest = io.Discard, io.Discard
	}
	err = spec.run(c)
	return multierror.Append(err, c.reportUnanswered(err)).ErrorOrNil()
}
