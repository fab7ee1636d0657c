package commands

import (
	"embed"
	"io"
	"strings"

	"github.com/urfave/cli/v2"
)

// helpFiles has a text for each command. Its first line says what the command does.
//
//go:embed help
var helpFiles embed.FS

// helpTemplate is how the library prints the help of the program and of each command.
//
//go:embed help/template
var helpTemplate string

// The library breaks lines only if it is told where.
func init() {
	cli.HelpPrinter = func(w io.Writer, template string, command any) {
		cli.HelpPrinterCustom(w, template, command, map[string]any{"wrapAt": func() int { return 78 }, "split": strings.Split})
	}
}

// helpOf says in a line what a command does, and then how it is called and all the rest.
func helpOf(typed string, d command) (usage, text string) {
	file, _ := helpFiles.ReadFile("help/" + strings.ReplaceAll(strings.TrimPrefix(typed, Name+" "), " ", "-") + ".txt") // a test misses it
	usage, text, _ = strings.Cut(string(file), "\n")
	if d.below != nil {
		typed += " COMMAND"
	} else if d.flags != nil {
		typed += " [FLAGS]"
	}
	return usage, strings.TrimSpace("usage: " + strings.TrimSpace(typed+" "+d.arguments) + "\n" + text)
}

func manCommand() command {
	return command{name: "man", run: func(c *call) error {
		page, err := c.App.ToManWithSection(1)
		c.print(page)
		return err
	}}
}
