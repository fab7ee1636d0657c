package commands

import (
	"embed"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze"
	"restate-lint/analyze/upgrade"
	"restate-lint/internal/spelling"
	"restate-lint/rules"
)

// completions are the scripts of the shells, by their names. They ask this program what may stand where the cursor is, so
// that they always fit the version that is installed.
//
//go:embed completions
var completions embed.FS

var shells = []string{"bash", "zsh", "fish"}

func completionCommand(env *Environment, program *cli.Command) *cli.Command {
	return &cli.Command{
		Name:      "completion",
		Usage:     "print a script that lets a shell complete commands, flags and rules",
		ArgsUsage: strings.Join(shells, "|"),
		Description: `Load it when the shell starts:

  bash   source <(restate-lint completion bash)    in ~/.bashrc
  zsh    source <(restate-lint completion zsh)     in ~/.zshrc, after compinit
  fish   restate-lint completion fish | source     in config.fish`,
		Action: func(c *cli.Context) error {
			words := c.Args().Slice()
			switch {
			case len(words) > 0 && words[0] == "candidates": // the scripts ask, with the words up to the cursor
				return write(env.Stdout, []byte(strings.Join(complete(program, words[1:]), "")))
			case len(words) != 1:
				return usagef("completion needs the name of a shell: %s", strings.Join(shells, ", "))
			case !slices.Contains(shells, words[0]):
				return usagef("completion: unknown shell %q; choose one of %s%s", words[0], strings.Join(shells, ", "), spelling.DidYouMean(words[0], shells))
			}
			script, err := completions.ReadFile("completions/" + words[0])
			if err != nil {
				return err
			}
			return write(env.Stdout, script)
		},
	}
}

// complete returns what may stand in the place of the last word, which may be empty or begun: lines with a word, a tab, and what it
// means. It returns nothing where a file may stand: the shell completes those.
func complete(program *cli.Command, words []string) []string {
	if len(words) == 0 {
		return nil
	}
	if words[len(words)-1] == "=" {
		words = append(words, "")
	}
	words = slices.DeleteFunc(words, func(word string) bool { return word == "=" }) // bash takes --flag=value for three words
	before, last := words[:len(words)-1], words[len(words)-1]
	if slices.Contains(before, "--") {
		return nil
	}
	var candidates []string
	if name, _, hasValue := strings.Cut(last, "="); hasValue && looksLikeFlag(last) {
		if c, err := parseCall(program, before); err == nil {
			for _, value := range valuesOf(findFlag(c.command, name)) {
				candidates = append(candidates, name+"="+value)
			}
		}
	} else if c, err := parseCall(program, before); err == nil {
		candidates = c.candidates(strings.HasPrefix(last, "-"))
	} else if c, err := parseCall(program, before[:len(before)-1]); err == nil { // the last flag lacks its value
		candidates = valuesOf(findFlag(c.command, before[len(before)-1]))
	}
	return slices.DeleteFunc(candidates, func(line string) bool { return !strings.HasPrefix(line, last) })
}

// candidates are the flags, or the other words, that may follow.
func (c *call) candidates(flags bool) (lines []string) {
	switch arguments := c.command.ArgsUsage; {
	case flags:
		lines = append(lines, "--help\tsay more\n")
		for _, flag := range c.command.Flags {
			lines = append(lines, "--"+flag.Names()[0]+"\t"+flagHelp(flag.(cli.DocGenerationFlag))[1]+"\n")
		}
	case strings.HasPrefix(arguments, "RULE"):
		return ruleCandidates(slices.Concat(rules.All(), upgrade.Gates()))
	case strings.Contains(arguments, "|") && len(c.files) == 0:
		return choices(arguments)
	default:
		for _, sub := range c.command.Subcommands {
			lines = append(lines, sub.Name+"\t"+sub.Usage+"\n")
		}
	}
	return lines
}

func ruleCandidates(all []*rules.Rule) (lines []string) {
	for _, rule := range all {
		lines = append(lines, rule.ID+"\t"+rule.Summary+"\n")
	}
	return lines
}

// valuesOf are the values of a flag: the words that its usage lists, or what the name of its value stands for.
func valuesOf(flag cli.DocGenerationFlag) (lines []string) {
	if flag == nil {
		return nil
	}
	words := strings.Fields(flagHelp(flag)[0]) // "--format, -o text|json"
	name, value := words[0], words[len(words)-1]
	switch formats, isFormat := flag.(formatFlag); {
	case strings.Contains(value, "|"):
		return choices(value)
	case value == "RULE":
		return ruleCandidates(rules.All())
	case isFormat:
		for _, f := range formats.formats {
			lines = append(lines, f.Name+"\t"+f.Usage+"\n")
		}
	case name == "--profile":
		for _, profile := range analyze.Profiles() {
			lines = append(lines, profile.Name+"\t"+profile.Summary+"\n")
		}
	}
	return lines
}

// choices are the words of a usage such as text|json.
func choices(usage string) (lines []string) {
	for word := range strings.SplitSeq(usage, "|") {
		lines = append(lines, word+"\t\n")
	}
	return lines
}
