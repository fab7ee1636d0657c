package commands

import (
	"cmp"
	"os"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"
	"golang.org/x/term"

	"restate-lint/analyze/format"
	"restate-lint/analyze/upgrade"
	"restate-lint/internal/spelling"
	"restate-lint/internal/wording"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
)

// choiceFlag is a flag whose value is one of some words, the first of which is the default. People know -o for the format from kubectl.
func choiceFlag(name, usage string, words ...string) *cli.StringFlag {
	var short []string
	if name == "format" {
		short = []string{"o"}
	}
	return &cli.StringFlag{
		Aliases: short,
		Name:    name,
		Value:   words[0],
		Usage:   usage + "`" + strings.Join(words, "|") + "`",
		Action: func(_ *cli.Context, word string) error {
			if slices.Contains(words, word) {
				return nil
			}
			return notOneOf(name, word, words)
		},
	}
}

func notOneOf(name, word string, words []string) error {
	what := "--" + name + ": unknown value"
	if name == "format" { // people may have typed -o
		what = "unknown format"
	}
	return usagef("%s %q; choose one of %s%s", what, word, strings.Join(words, ", "), spelling.DidYouMean(word, words))
}

// captureArguments returns the arguments of a command that takes captures: at least one, and no more than most.
func captureArguments(c *cli.Context, most int) ([]string, error) {
	arguments := c.Args().Slice()
	switch {
	case len(arguments) == 0:
		return nil, usagef("%s needs a CAPTURE: a file, a directory, an archive, - for standard input, or DIR/... for every capture below a directory", c.Command.Name)
	case len(arguments) > most:
		return nil, usagef("%s takes %s; unexpected %q", c.Command.Name, wording.Count(most, "capture"), arguments[most])
	case timesStdin(arguments) > 1:
		return nil, usagef("standard input (-) can be read only once")
	case slices.Contains(arguments, ""):
		return nil, usagef("the name of a CAPTURE is empty")
	}
	return arguments, nil
}

// timesStdin counts how often standard input is named, as a whole or as an archive.
func timesStdin(arguments []string) (n int) {
	for _, argument := range arguments {
		if argument == "-" || strings.HasPrefix(argument, "-/") {
			n++
		}
	}
	return n
}

// releaseFlag reads a flag that is a release; the zero release when it was not given.
func releaseFlag(c *cli.Context, name string) (release cluster.Release, err error) {
	if c.IsSet(name) {
		if release, err = upgrade.ParseTarget(c.String(name)); err != nil {
			err = usagef("--%s: %v", name, err)
		}
	}
	return release, err
}

// A call is what a command line asks for.
type call struct {
	name    string // of the command, as people type it: "restate-lint golden check"
	command *cli.Command
	// flags are those that were given, with their values, and files the other arguments.
	flags, files []string
	help         bool
}

// habits are flags that people know from other programs.
var habits = map[string]string{"--json": "--format=json", "--no-color": "--color=never", "--no-colour": "--color=never", "version": "--version"}

// parseCall reads a command line. Flags may stand behind the arguments too, where the library would take them for files.
func parseCall(program *cli.Command, arguments []string) (*call, error) {
	c := &call{name: Name, command: program}
	for len(arguments) > 0 {
		argument := arguments[0]
		arguments = arguments[1:]
		if meant := habits[argument]; meant != "" && findFlag(c.command, meant) != nil {
			argument = meant
		}
		switch {
		case argument == "--":
			c.files = append(c.files, arguments...)
			return c, nil
		case argument == "--help" || argument == "-h" || argument == "help" && c.command == program:
			c.help = true
		case looksLikeFlag(argument):
			flag := findFlag(c.command, argument)
			if flag == nil {
				return nil, c.unknownFlag(argument)
			}
			if flag.TakesValue() && !strings.Contains(argument, "=") {
				if len(arguments) == 0 || looksLikeFlag(arguments[0]) {
					return nil, usagef("the flag %s needs a value%s", argument, c.hint())
				}
				argument += "=" + arguments[0]
				arguments = arguments[1:]
			}
			c.flags = append(c.flags, argument)
		case len(c.command.Subcommands) > 0:
			named := func(name string) int {
				return slices.IndexFunc(c.command.Subcommands, func(sub *cli.Command) bool { return sub.Name == name })
			}
			i := named(argument)
			if i < 0 && c.command == program && isCapture(argument) {
				c.files = append(c.files, argument)
				argument = "check"
				i = named(argument)
			}
			if i < 0 {
				return nil, c.unknownCommand(argument, arguments)
			}
			c.command = c.command.Subcommands[i]
			c.name += " " + argument
		default:
			c.files = append(c.files, argument)
		}
	}
	return c, nil
}

// isCapture reports whether an argument without a command is something to check.
func isCapture(argument string) bool {
	_, err := os.Stat(strings.TrimSuffix(argument, "/..."))
	return err == nil || argument == "-"
}

// looksLikeFlag is false for "-", which stands for standard input, and for what leads into an archive there.
func looksLikeFlag(argument string) bool {
	return len(argument) > 1 && argument[0] == '-' && argument[1] != '/'
}

// findFlag returns the flag of a command that an argument such as --name or --name=value gives; nil for none.
func findFlag(command *cli.Command, argument string) cli.DocGenerationFlag {
	name, _, _ := strings.Cut(strings.TrimLeft(argument, "-"), "=")
	for _, flag := range command.Flags {
		if slices.Contains(flag.Names(), name) {
			return flag.(cli.DocGenerationFlag)
		}
	}
	return nil
}

func (c *call) unknownFlag(argument string) error {
	argument, _, _ = strings.Cut(argument, "=")
	names := []string{"--help"}
	for _, flag := range c.command.Flags {
		names = append(names, "--"+flag.Names()[0])
	}
	suggestion := spelling.DidYouMean("--"+strings.TrimLeft(argument, "-"), names)
	if suggestion == "" && strings.ContainsAny(argument, "./") {
		suggestion = "; a file whose name starts with - goes behind --"
	}
	return usagef("unknown flag %q%s%s", argument, suggestion, c.hint())
}

// otherNames are what people call commands that have another name here.
var otherNames = map[string]string{
	"status": "check", "lint": "check", "health": "check", "doctor": "check", "nodes": "describe", "show": "describe", "compare": "diff", "history": "timeline", "logs": "timeline",
	"update": "accept",
}

// unknownCommand says what was meant. People type whole questions, too: the rest follows the name.
func (c *call) unknownCommand(name string, rest []string) error {
	if words := strings.Fields(name + " " + strings.Join(rest, " ")); slices.Contains(words, "restart") {
		return usagef("may a node be restarted? Ask: %s whatif --without NODE CAPTURE", Name)
	}
	suggestion := spelling.DidYouMean(cmp.Or(otherNames[name], name), strings.Split(subcommandNames(c.command, " "), " "))
	return usagef("%q is not a command%s%s", name, suggestion, c.hint())
}

func (c *call) hint() string { return "\nrun \"" + c.name + " --help\" for usage" }

func subcommandNames(command *cli.Command, separator string) string {
	var names []string
	for _, sub := range command.Subcommands {
		names = append(names, sub.Name)
	}
	return strings.Join(names, separator)
}

func colourFlag() cli.Flag {
	return choiceFlag("color", "colour the text; auto: on a terminal, or as NO_COLOR and FORCE_COLOR say", "auto", "always", "never")
}

// palette decides whether the text of a command with a colourFlag is coloured.
func (env *Environment) palette(c *cli.Context) format.Palette {
	force := env.Getenv("FORCE_COLOR")
	switch when := c.String("color"); {
	case when == "always":
		return format.Palette{On: true}
	case when == "never" || env.Getenv("NO_COLOR") != "":
		return format.Palette{}
	case force != "":
		return format.Palette{On: force != "0"}
	}
	return format.Palette{On: env.Getenv("TERM") != "dumb" && isTerminal(env.Stdout)}
}

// textOf is the text format as the flags want it.
func (env *Environment) textOf(c *cli.Context, show rules.Severity, named bool) format.Text {
	text := format.Text{Palette: env.palette(c), Show: show, All: c.Bool("all"), ShowSuppressed: c.Bool("show-suppressed"), Named: named}
	if isTerminal(env.Stdout) {
		text.Width, _, _ = term.GetSize(int(env.Stdout.(*os.File).Fd())) // 0 if it is not known
	}
	return text
}

func exists(file string) bool {
	_, err := os.Lstat(file)
	return err == nil
}
