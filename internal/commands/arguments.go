package commands

import (
	"cmp"
	"slices"
	"strings"

	"github.com/hashicorp/go-multierror"
	"github.com/urfave/cli/v2"

	"restate-lint/rules/spelling"
)

// completionFlag is the last argument when a shell requests completion candidates.
const completionFlag = "--generate-bash-completion"

// flagAliases maps spellings that are common in other tools to the flags of this program.
var flagAliases = map[string]string{
	"--json":      "--format=json",
	"--no-color":  "--color=never",
	"--no-colour": "--color=never",
	"version":     "--version",
}

// reorderArgs rewrites a command line into the order that urfave/cli requires: commands and flags,
// then "--", then positional arguments. This allows flags after positional arguments. It also
// expands flagAliases, and inserts "check" if the first argument is a capture.
func reorderArgs(root *cli.Command, words []string) ([]string, error) {
	var path, commandsAndFlags, positional []string
	var errs *multierror.Error
	command, help := root, false
	isCompletion := len(words) > 0 && words[len(words)-1] == completionFlag && !slices.Contains(words, "--")
	for len(words) > 0 {
		word := words[0]
		words = words[1:]
		if canonical := flagAliases[word]; canonical != "" && findFlag(command, canonical) != nil {
			word = canonical
		}
		if command == root && positional == nil && root.Command(word) == nil && word != "help" &&
			isCaptureArgument(word) && !(isCompletion && word == "-") {
			word, words = "check", slices.Insert(slices.Clone(words), 0, word)
		}
		switch flag := findFlag(command, word); {
		case word == "--":
			positional, words = append(positional, words...), nil
		case word == "--help" || word == "-h" || word == "help" && command == root:
			help = true
		case positional == nil && command.Command(word) != nil:
			command = command.Command(word)
			path, commandsAndFlags = append(path, word), append(commandsAndFlags, word)
		case !looksLikeFlag(word) || isCompletion:
			positional = append(positional, word)
		case flag == nil && command.Subcommands != nil:
			// The flag may take a value, so the subcommand and its flags are unknown.
			return nil, unknownFlagError(command, path, word)
		case flag == nil:
			errs = multierror.Append(errs, unknownFlagError(command, path, word))
		case !flag.TakesValue() || strings.Contains(word, "="):
			commandsAndFlags = append(commandsAndFlags, word)
		case len(words) == 0 || looksLikeFlag(words[0]):
			errs = multierror.Append(errs, usageErrorf("the flag %s needs a value%s", word, helpHint(Name, path...)))
		default:
			commandsAndFlags, words = append(commandsAndFlags, word+"="+words[0]), words[1:]
		}
	}
	switch {
	case errs != nil:
		return nil, errs
	case isCompletion: // drop all other arguments, so that completion never runs the command
		return append(path, completionFlag), nil
	case help && (positional == nil || command.Subcommands == nil):
		return append(path, "--help"), nil
	}
	return slices.Concat(commandsAndFlags, []string{"--"}, positional), nil
}

// isCaptureArgument reports whether argument is "-" or an existing path, optionally followed by
// "/...".
func isCaptureArgument(argument string) bool {
	return argument == "-" || !looksLikeFlag(argument) && pathExists(strings.TrimSuffix(argument, "/..."))
}

// looksLikeFlag reports whether argument starts with "-". The exceptions are "-" and "-/PATH",
// which name standard input.
func looksLikeFlag(argument string) bool {
	return len(argument) > 1 && argument[0] == '-' && argument[1] != '/'
}

func unknownFlagError(command *cli.Command, path []string, word string) error {
	word, _, _ = strings.Cut(word, "=")
	suggestion := ""
	if strings.ContainsAny(word, "./") {
		suggestion = "; a file whose name starts with - goes behind --"
	} else { // cli.SuggestFlag always returns a flag, so check that it is similar
		name := strings.TrimLeft(word, "-")
		closest := cli.SuggestFlag(command.Flags, name, true)
		if spelling.Nearest(name, []string{strings.TrimLeft(closest, "-")}) != "" {
			suggestion = "; did you mean " + closest + "?"
		}
	}
	return usageErrorf("unknown flag %q%s%s", word, suggestion, helpHint(Name, path...))
}

// commandSynonyms maps command names that are common in other tools to the command to suggest.
var commandSynonyms = map[string]string{
	"status": "check", "lint": "check", "health": "check", "doctor": "check", "nodes": "describe", "show": "describe",
	"compare": "diff", "history": "timeline", "logs": "timeline",
	"update": "accept",
}

// unknownCommandError returns a usage error for the unknown subcommand words[0] of parent, with a
// suggestion if a command is similar. A command line that contains the word "restart" gets a
// pointer to whatif.
func unknownCommandError(parent *cli.Command, words []string) error {
	if slices.Contains(strings.Fields(strings.Join(words, " ")), "restart") {
		return usageErrorf("may a node be restarted? Ask: %s whatif --without NODE CAPTURE", Name)
	}
	suggestion, name := "", cmp.Or(commandSynonyms[words[0]], words[0])
	near := slices.DeleteFunc(slices.Clone(parent.Subcommands), func(c *cli.Command) bool {
		return spelling.Nearest(name, c.Names()) == ""
	})
	if len(near) > 0 {
		suggestion = ". " + cli.SuggestCommand(near, name)
	}
	return usageErrorf("%q is not a command%s%s", words[0], suggestion, helpHint(parent.HelpName))
}

func helpHint(name string, subcommands ...string) string {
	return "\nrun \"" + strings.Join(append([]string{name}, subcommands...), " ") + " --help\" for usage"
}
