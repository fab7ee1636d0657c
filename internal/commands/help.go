package commands

import (
	"embed"
	"io"
	"strings"

	"github.com/urfave/cli/v2"
)

// helpFiles holds the help text of each command. The first line of each file is the summary. It is
// followed by an introductory paragraph and a paragraph of examples, which a test runs. The flags
// are printed after the examples.
//
//go:embed help
var helpFiles embed.FS

// exportExample replaces the line "{export}" in a help text. The example quotes metadata documents.
// It is kept in a Markdown file because a search for captures would mistake a .txt file with that
// content for a capture, whereas it ignores documentation.
//
//go:embed help/check-export.md
var exportExample string

// helpTemplate is the urfave/cli template for the help of the program and of every command.
//
//go:embed help/template
var helpTemplate string

// overviewTemplate is what the program prints without arguments. It fits a screen of 24 rows.
//
//go:embed help/overview
var overviewTemplate string

// urfave/cli wraps help text only if the template function wrapAt is defined.
func init() {
	cli.HelpPrinter = func(w io.Writer, template string, command any) {
		functions := map[string]any{
			"wrapAt": func() int { return 80 }, "split": strings.Split, "hasPrefix": strings.HasPrefix,
		}
		cli.HelpPrinterCustom(w, template, command, functions)
	}
}

// loadHelp returns the one-line summary of a command and its full help text, which begins with the
// usage line. fullName includes the program name and parent commands.
func loadHelp(fullName string, spec commandSpec) (usage, text string) {
	topic := strings.ReplaceAll(strings.TrimPrefix(fullName, Name+" "), " ", "-")
	file, _ := helpFiles.ReadFile("help/" + topic + ".txt") // a test checks that the file exists
	usage, text, _ = strings.Cut(strings.Replace(string(file), "{export}\n", exportExample, 1), "\n")
	if spec.subcommands != nil {
		fullName += " COMMAND"
	} else if spec.flags != nil {
		fullName += " [FLAGS]"
	}
	return usage, strings.TrimSpace("usage: " + strings.TrimSpace(fullName+" "+spec.argsUsage) + "\n" + text)
}

func manCommand() commandSpec {
	return commandSpec{name: "man", run: func(inv *invocation) error {
		page, err := inv.App.ToManWithSection(1)
		inv.print(page)
		return err
	}}
}
