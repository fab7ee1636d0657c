package commands

import (
	"embed"
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze/lint"
	"restate-lint/docs"
	"restate-lint/internal/commands/format"
	"restate-lint/internal/gates/upgrade"
	"restate-lint/rules"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/compat"
)

// completionScripts holds one completion script per shell. The scripts call the program to get
// their candidates, so they always match the installed version.
//
//go:embed completions
var completionScripts embed.FS

var supportedShells = []string{"bash", "zsh", "fish"}

func completionCommand() commandSpec {
	return commandSpec{name: "completion", argsUsage: strings.Join(supportedShells, "|"), run: runCompletion}
}

func runCompletion(inv *invocation) error {
	shell := inv.Args().First()
	if inv.NArg() != 1 {
		return usageErrorf("completion needs the name of a shell: %s", strings.Join(supportedShells, ", "))
	} else if !slices.Contains(supportedShells, shell) {
		return invalidChoiceError("completion: unknown shell", shell, supportedShells)
	}
	script, err := completionScripts.ReadFile("completions/" + shell)
	inv.print(string(script))
	return err
}

// printCompletions prints the completion candidates for a command line, or nothing where the shell
// should complete file names. words ends with completionFlag, which the scripts precede with "-"
// when completing a flag name. urfave/cli completes command and flag names; this function adds flag
// values and rule ids.
func printCompletions(context *cli.Context, words []string) {
	last := words[len(words)-2]
	flag := findFlag(context.Command, last)
	followsCommand := last == context.Command.Name || last == "help"
	var candidates []string
	switch {
	case looksLikeFlag(last) && flag != nil && flag.TakesValue() && !strings.Contains(last, "="):
		candidates = flagValueCompletions(flag)
	case last == "-", followsCommand && context.Command.Subcommands != nil:
		cli.DefaultCompleteWithFlags(context.Command)(context)
	case context.Command.Name == "explain":
		candidates = ruleCompletions(slices.Concat(rules.All(), upgrade.GateRules()))
		for _, topic := range docs.Pages() {
			candidates = append(candidates, topic.Name+":"+topic.Title)
			for _, section := range topic.Sections() {
				candidates = append(candidates, section.Name+":"+section.Title)
			}
		}
		candidates = append(candidates, docs.Terms()...)
	case last == "completion":
		candidates = supportedShells
	}
	for _, candidate := range candidates {
		_, _ = fmt.Fprintln(context.App.Writer, candidate) // invocation.finish reports write errors
	}
}

// flagValueCompletions returns the completion candidates for the value of flag, as "value" or
// "value:description".
func flagValueCompletions(flag cli.DocGenerationFlag) []string {
	switch flag := flag.(type) {
	case enumFlag:
		return flag.values
	case formatFlag:
		return lists.Map(flag.formats, func(f format.Format) string { return f.Name + ":" + f.Usage })
	}
	switch flag.Names()[0] {
	case "rule", "skip":
		return ruleCompletions(rules.All())
	case "to", "from", "rollback-to", "target-version":
		return lists.Map(compat.KnownReleases(), func(minor compat.Minor) string { return minor.LatestPatch.String() })
	}
	return nil
}

func ruleCompletions(all []*lint.Rule) []string {
	return lists.Map(all, func(rule *lint.Rule) string { return rule.ID + ":" + rule.Summary })
}
