// Package commands is the command line of restate-lint: it turns flags into calls and reports into output.
//
// Every command has a file of its own, and its help is in the folder help. A command prints its result, and nothing else;
// everything else goes to Stderr. It never exits: it notes the exit code, or returns an error that carries one.
package commands

import (
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze/format"
)

// Run runs the program with the arguments that follow its name, and returns its exit code. It does not panic.
func Run(arguments []string, env Environment) (code int) {
	c := newCall(env)
	defer func() {
		if problem := recover(); problem != nil {
			c.printError("internal error, please report it: %s", format.Clean(fmt.Sprint(problem)))
			code = int(crashed)
		}
	}()
	return int(c.conclude(c.run(arguments)))
}

func (c *call) run(words []string) error {
	program := c.program()
	arranged, err := reorderArgs(program, words)
	if err != nil {
		return err
	}
	c.words = append([]string{Name}, words...)
	app := &cli.App{
		Name: Name, Usage: program.Usage, UsageText: program.UsageText, Flags: program.Flags, Commands: program.Subcommands,
		Action: program.Action, BashComplete: program.BashComplete, OnUsageError: program.OnUsageError, CustomAppHelpTemplate: helpTemplate,
		EnableBashCompletion: true, DisableSliceFlagSeparator: true, HideHelp: true,
		Writer: c.stdout, ExitErrHandler: func(*cli.Context, error) {},
	}
	return app.Run(append([]string{Name}, arranged...))
}

// program is the program as a command, with all others below it in the order of the help.
func (c *call) program() *cli.Command {
	return c.build("", command{
		name:  Name,
		flags: []cli.Flag{toggle("version", "print the version, the commit and the rule set")},
		below: []command{
			captureCommand(), checkCommand(), renderCommand(), describeCommand(), exportCommand(), redactCommand(), minimizeCommand(),
			whatIfCommand(), diffCommand(), timelineCommand(), removableCommand(), recoverCommand(), upgradeCommand(),
			{name: "golden", below: []command{goldenCheckCommand(), goldenAcceptCommand(), goldenReviewCommand()}},
			configCommand(), rulesCommand(), explainCommand(), completionCommand(), manCommand(),
		},
		run: func(c *call) error {
			if c.Bool("version") {
				c.print(versionText())
				return nil
			}
			c.note(wrongUsage)
			c.App.Writer = c.Stderr
			return cli.ShowAppHelp(c.Context)
		},
	})
}

// build describes a command to the library. Above is what people type before its name.
func (c *call) build(above string, d command) *cli.Command {
	typed := above + d.name
	built := &cli.Command{
		Name: d.name, ArgsUsage: d.arguments, CustomHelpTemplate: helpTemplate,
		// The flag for help that the library would add is shared by all runs in a process. It knows this one by its name.
		HideHelp:     true,
		Flags:        append(d.flags, &cli.BoolFlag{Name: "help", Aliases: []string{"h"}, Hidden: true}),
		OnUsageError: func(_ *cli.Context, err error, _ bool) error { return usagef("%v", err) },
		BashComplete: func(context *cli.Context) { complete(context, c.words) },
		Action: func(context *cli.Context) error {
			c.Context = context
			return c.do(d)
		},
	}
	built.Usage, built.UsageText = helpOf(typed, d)
	for _, sub := range d.below {
		built.Subcommands = append(built.Subcommands, c.build(typed+" ", sub))
	}
	return built
}

// do runs a command, unless its arguments or formats are wrong.
func (c *call) do(d command) (err error) {
	switch {
	case d.below != nil && c.Args().Present():
		return unknownCommand(c.Command, c.Args().Slice())
	case d.run == nil:
		var names []string
		for _, sub := range d.below {
			names = append(names, sub.name)
		}
		return usagef("%s needs a command: %s", d.name, strings.Join(names, ", "))
	case d.arguments == "" && c.Args().Present():
		return usagef("%s takes no arguments; unexpected %q%s", d.name, c.Args().First(), hint(c.Command.HelpName))
	}
	if c.outputs, err = outputsOf(c.Context); err != nil {
		return err
	}
	return d.run(c)
}
