package commands

import (
	"embed"
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/upgrade"
	"restate-lint/rules"
)

// completions are the scripts of the shells, by their names. They ask this program what may stand where the cursor is, so
// that they always fit the version that is installed.
//
//go:embed completions
var completions embed.FS

var shells = []string{"bash", "zsh", "fish"}

func completionCommand() command {
	return command{name: "completion", arguments: strings.Join(shells, "|"), run: func(c *call) error {
		shell := c.Args().First()
		if c.NArg() != 1 {
			return usagef("completion needs the name of a shell: %s", strings.Join(shells, ", "))
		} else if !slices.Contains(shells, shell) {
			return notOneOf("completion: unknown shell", shell, shells)
		}
		script, err := completions.ReadFile("completions/" + shell)
		c.print(string(script))
		return err
	}}
}

// complete prints what may follow the words before the cursor, and nothing where a file may stand. The scripts add a "-" if a flag is
// begun. The library knows commands and flags; their values are ours.
func complete(c *cli.Context, words []string) {
	last := words[len(words)-2]
	flag := findFlag(c.Command, last)
	var offers []string
	switch {
	case looksLikeFlag(last) && flag != nil && flag.TakesValue() && !strings.Contains(last, "="):
		offers = valuesOf(flag)
	case last == "-" || (last == c.Command.Name || last == "help") && c.Command.Subcommands != nil:
		cli.DefaultCompleteWithFlags(c.Command)(c)
	case c.Command.Name == "explain":
		offers = ruleOffers(slices.Concat(rules.All(), upgrade.Gates()))
	case last == "completion":
		offers = shells
	}
	for _, offer := range offers {
		_, _ = fmt.Fprintln(c.App.Writer, offer) // the call remembers what cannot be written
	}
}

// valuesOf are the values of a flag, each with what it means behind a colon.
func valuesOf(flag cli.DocGenerationFlag) (offers []string) {
	switch flag := flag.(type) {
	case choice:
		return flag.words
	case formatFlag:
		for _, f := range flag.formats {
			offers = append(offers, f.Name+":"+f.Usage)
		}
	}
	switch flag.Names()[0] {
	case "rule", "skip":
		return ruleOffers(rules.All())
	case "profile":
		for _, profile := range analyze.Profiles() {
			offers = append(offers, profile.Name+":"+profile.Summary)
		}
	}
	return offers
}

func ruleOffers(all []*lint.Rule) (offers []string) {
	for _, rule := range all {
		offers = append(offers, rule.ID+":"+rule.Summary)
	}
	return offers
}
