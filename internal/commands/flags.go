package commands

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/hashicorp/go-multierror"
	"github.com/urfave/cli/v2"
	"golang.org/x/term"

	"restate-lint/analyze/page"
	"restate-lint/snapshots/base/spelling"
	"restate-lint/snapshots/text"
)

// boolFlag returns a boolean flag with optional short aliases.
func boolFlag(name, usage string, short ...string) cli.Flag {
	return &cli.BoolFlag{Name: name, Aliases: short, Usage: usage, DisableDefaultText: true}
}

// parsedFlag returns a string flag whose value is parsed into *target before the command runs. A
// parse error becomes a usage error.
func parsedFlag[T any](name, usage string, target *T, parse func(string) (T, error)) cli.Flag {
	return &cli.StringFlag{Name: name, Usage: usage, Action: func(_ *cli.Context, text string) (err error) {
		*target, err = parse(text)
		if err != nil {
			return usageErrorf("--%s: %v", name, err)
		}
		return nil
	}}
}

// A listFlag takes a comma-separated list and can be repeated. reorderArgs splits the lists, so
// cli.Context.StringSlice returns single elements. Paths may contain commas, so a flag that takes
// paths is never a listFlag.
type listFlag struct{ *cli.StringSliceFlag }

func newListFlag(name, usage string) cli.Flag {
	return listFlag{&cli.StringSliceFlag{Name: name, Usage: usage}}
}

// An enumFlag is a flag that accepts one of a fixed list of values. The first value is the default.
type enumFlag struct {
	*cli.StringFlag
	values []string
	// description is the text for the help, without the values. The manual page uses Usage, which
	// lists them.
	description string
}

// String returns the two lines of the flag in the help text, separated by a tab.
func (f enumFlag) String() string {
	return fmt.Sprintf("--%s %s\t%s (default: %s)", f.Name, strings.Join(f.values, "|"), f.description, f.values[0])
}

func newEnumFlag(name, usage string, values ...string) cli.Flag {
	flag := &cli.StringFlag{Name: name, Value: values[0], Usage: usage + ": `" + strings.Join(values, "|") + "`"}
	flag.Action = func(_ *cli.Context, word string) error {
		if slices.Contains(values, word) {
			return nil
		}
		return invalidChoiceError("--"+name+": unknown value", word, values)
	}
	return enumFlag{flag, values, usage}
}

// validateFlags runs the actions of all flags that are set, and returns all their errors.
// urfave/cli runs them again afterwards, but would stop at the first error.
func validateFlags(c *cli.Context) error {
	var errs *multierror.Error
	given := c.LocalFlagNames() // c.IsSet would search all flags for each name
	isGiven := func(name string) bool { return slices.Contains(given, name) }
	for _, flag := range c.Command.Flags {
		if actionable, ok := flag.(cli.ActionableFlag); ok && slices.ContainsFunc(flag.Names(), isGiven) {
			errs = multierror.Append(errs, actionable.RunAction(c))
		}
	}
	return errs.ErrorOrNil()
}

func invalidChoiceError(prefix, value string, allowed []string) error {
	return usageErrorf("%s %q; choose one of %s%s",
		prefix, value, strings.Join(allowed, ", "), spelling.DidYouMean(value, allowed))
}

func colorFlag() cli.Flag {
	return newEnumFlag("color", "when to use color", "auto", "always", "never")
}

func quietFlag() cli.Flag { return boolFlag("quiet", "print nothing to standard output", "q") }

func allFlag() cli.Flag {
	return boolFlag("all", "print all details, lists and tables in full")
}

// findFlag returns the flag of command that an argument such as --name or --name=value refers to,
// or nil.
func findFlag(command *cli.Command, argument string) cli.DocGenerationFlag {
	name, _, _ := strings.Cut(strings.TrimLeft(argument, "-"), "=")
	for _, flag := range command.Flags {
		if slices.Contains(flag.Names(), name) {
			return flag.(cli.DocGenerationFlag)
		}
	}
	return nil
}

// textStyle returns the settings of the text format (colors, width, verbosity), derived from the
// flags, the environment variables and the terminal.
func (inv *invocation) textStyle() page.Options {
	text := page.Options{ShowAll: inv.Bool("all"), ShowSuppressed: inv.Bool("show-suppressed")}
	text.IsReadLocally = true
	text.Palette.Enabled = inv.usesColor()
	screen := inv.Stdout
	if text.IsPiped = isPipe(inv.Stdout); text.IsPiped { // a pager shows the text on the terminal of standard error
		screen = inv.Stderr
	}
	if isTerminal(screen) {
		text.Width, _, _ = term.GetSize(int(screen.(*os.File).Fd())) // 0 if the width is unknown
	}
	return text
}

// usesColor reports whether text is colored. --color takes precedence over NO_COLOR, FORCE_COLOR
// and the terminal, in this order.
func (inv *invocation) usesColor() bool {
	switch when := inv.String("color"); {
	case when == "always":
		return true
	case when == "never" || inv.Getenv("NO_COLOR") != "":
		return false
	case inv.Getenv("FORCE_COLOR") != "":
		return inv.Getenv("FORCE_COLOR") != "0"
	}
	return inv.Getenv("TERM") != "dumb" && enableColors(inv.Stdout)
}

// maxNodeListBytes limits the size of an @FILE that lists nodes.
const maxNodeListBytes = 1 << 20

// parseNodeSelectors splits comma-separated lists of node selectors and expands each @FILE to the
// selectors in that file. flagName names the flag or argument in error messages.
func parseNodeSelectors(flagName string, values []string) (selectors []string, err error) {
	var errs *multierror.Error
	for _, value := range values {
		for word := range strings.SplitSeq(value, ",") {
			word = strings.TrimSpace(word)
			file, isFile := strings.CutPrefix(word, "@")
			switch {
			case file == "":
				errs = multierror.Append(errs, usageErrorf("%s: %q is not a node", flagName, text.Untrusted(value)))
			case isFile:
				selectors, err = appendSelectorsFromFile(selectors, file)
				if err != nil {
					errs = multierror.Append(errs, usageErrorf("%s: %v", flagName, err))
				}
			default:
				selectors = append(selectors, word)
			}
		}
	}
	return selectors, errs.ErrorOrNil()
}

// appendSelectorsFromFile appends the node selectors in file, which are separated by commas or line
// breaks. "#" starts a comment. A file without selectors is an error.
func appendSelectorsFromFile(selectors []string, file string) ([]string, error) {
	text, err := readBoundedFile(file, maxNodeListBytes)
	before := len(selectors)
	for line := range strings.Lines(string(text)) {
		line, _, _ = strings.Cut(line, "#")
		for word := range strings.SplitSeq(line, ",") {
			if word := strings.TrimSpace(word); word != "" {
				selectors = append(selectors, word)
			}
		}
	}
	if err == nil && len(selectors) == before {
		err = fmt.Errorf("%s lists no nodes", displayName(file))
	}
	return selectors, err
}
