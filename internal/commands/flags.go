package commands

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"
	"golang.org/x/term"

	"restate-lint/analyze/format"
	"restate-lint/rules/spelling"
	"restate-lint/snapshots/text"
)

// toggle is a flag without a value.
func toggle(name, usage string, short ...string) cli.Flag {
	return &cli.BoolFlag{Name: name, Aliases: short, Usage: usage, DisableDefaultText: true}
}

// parsed is a flag whose value is read into a variable before the command runs.
func parsed[T any](name, usage string, into *T, parse func(string) (T, error)) cli.Flag {
	return &cli.StringFlag{Name: name, Usage: usage, Action: func(_ *cli.Context, text string) (err error) {
		if *into, err = parse(text); err != nil {
			return usagef("--%s: %v", name, err)
		}
		return nil
	}}
}

// A choice is a flag whose value is one of some words, the first of which is the default.
type choice struct {
	*cli.StringFlag
	words []string
}

func choiceFlag(name, usage string, words ...string) cli.Flag {
	flag, wrong := &cli.StringFlag{Name: name, Value: words[0], Usage: usage + ": `" + strings.Join(words, "|") + "`"}, "--"+name+": unknown value"
	if name == "format" { // people know -o from kubectl
		flag.Aliases, wrong = []string{"o"}, "unknown format"
	}
	flag.Action = func(_ *cli.Context, word string) error {
		if slices.Contains(words, word) {
			return nil
		}
		return notOneOf(wrong, word, words)
	}
	return choice{flag, words}
}

func notOneOf(what, word string, words []string) error {
	return usagef("%s %q; choose one of %s%s", what, word, strings.Join(words, ", "), spelling.DidYouMean(word, words))
}

func colourFlag() cli.Flag {
	return choiceFlag("color", "colour the text; auto does on a terminal, or as NO_COLOR and FORCE_COLOR say", "auto", "always", "never")
}

func allFlag() cli.Flag { return toggle("all", "print long lists and tables as a whole") }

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

// text is the format for people as the flags and the terminal want it.
func (c *call) text() format.Text {
	text := format.Text{All: c.Bool("all"), ShowSuppressed: c.Bool("show-suppressed")}
	switch when, force := c.String("color"), c.Getenv("FORCE_COLOR"); {
	case when == "always":
		text.Palette.On = true
	case when == "never" || c.Getenv("NO_COLOR") != "":
	case force != "":
		text.Palette.On = force != "0"
	default:
		text.Palette.On = c.Getenv("TERM") != "dumb" && isTerminal(c.Stdout)
	}
	if isTerminal(c.Stdout) {
		text.Width, _, _ = term.GetSize(int(c.Stdout.(*os.File).Fd())) // 0 if it is not known
	}
	return text
}

// mostListed bounds a file with names of nodes, in bytes.
const mostListed = 1 << 20

// nodeWords takes lists of nodes apart and reads the files that they name. What is the flag or argument that has them.
func nodeWords(what string, values []string) (words []string, err error) {
	for _, value := range values {
		for word := range strings.SplitSeq(value, ",") {
			word = strings.TrimSpace(word)
			file, isFile := strings.CutPrefix(word, "@")
			if file == "" {
				return nil, usagef("%s: %q names no node", what, text.Untrusted(value))
			} else if !isFile {
				words = append(words, word)
			} else if words, err = appendListed(words, file); err != nil {
				return nil, usagef("%s: %v", what, err)
			}
		}
	}
	return words, nil
}

// appendListed adds the nodes in a file: some on each line, with commas between them. A # begins a comment.
func appendListed(words []string, file string) ([]string, error) {
	text, err := readFile(file, mostListed)
	before := len(words)
	for line := range strings.Lines(string(text)) {
		line, _, _ = strings.Cut(line, "#")
		for word := range strings.SplitSeq(line, ",") {
			if word := strings.TrimSpace(word); word != "" {
				words = append(words, word)
			}
		}
	}
	if err == nil && len(words) == before {
		err = fmt.Errorf("%s names no node", shown(file))
	}
	return words, err
}
