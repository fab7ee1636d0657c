package commands

import (
	"cmp"
	"slices"
	"strings"

	"github.com/hashicorp/go-multierror"
	"github.com/urfave/cli/v2"

	"restate-lint/internal/lists"
	"restate-lint/internal/spelling"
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
// expands flagAliases and comma-separated lists, inserts "check" if the first argument is a
// capture, and supplies the default argument of "check" and "golden check".
func (c *invocation) reorderArgs(root *cli.Command, words []string) ([]string, error) {
	var path, commandsAndFlags, positional []string
	var errs *multierror.Error
	command := root
	help := false
	isCompletion := len(words) > 0 && words[len(words)-1] == completionFlag && !slices.Contains(words, "--")
	for len(words) > 0 {
		word := words[0]
		words = words[1:]
		if canonical := flagAliases[word]; canonical != "" && findFlag(command, canonical) != nil {
			word = canonical
		}
		expectsCommand := command == root && positional == nil
		namesCommand := root.Command(word) != nil || word == "help"
		completesFlag := isCompletion && word == "-"
		if expectsCommand && !namesCommand && !completesFlag && isCaptureArgument(word) {
			words = append([]string{word}, words...)
			word = "check"
		}
		switch flag := findFlag(command, word); {
		case word == "--":
			positional = append(positional, words...)
			words = nil
		case word == "--help", word == "-h", word == "help" && command == root:
			help = true
		case positional == nil && command.Command(word) != nil:
			command = command.Command(word)
			path = append(path, word)
			commandsAndFlags = append(commandsAndFlags, word)
		case !looksLikeFlag(word) || isCompletion:
			positional = append(positional, word)
		case flag == nil && command.Subcommands != nil:
			// The flag may take a value, so the subcommand and its flags are unknown.
			return nil, unknownFlagError(command, path, word)
		case flag == nil:
			errs = multierror.Append(errs, unknownFlagError(command, path, word))
		case !flag.TakesValue():
			commandsAndFlags = append(commandsAndFlags, word)
		case strings.Contains(word, "="):
			name, value, _ := strings.Cut(word, "=")
			commandsAndFlags = appendFlag(commandsAndFlags, flag, name, value)
		case len(words) == 0 || looksLikeFlag(words[0]):
			errs = multierror.Append(errs, usageErrorf("the flag %s needs a value%s", word, helpHint(Name, path...)))
		default:
			commandsAndFlags = appendFlag(commandsAndFlags, flag, word, words[0])
			words = words[1:]
		}
	}
	hasUnknownCommand := positional != nil && command.Subcommands != nil
	switch {
	case errs != nil:
		return nil, errs
	case isCompletion: // drop all other arguments, so that completion never runs the command
		return append(path, completionFlag), nil
	case help && !hasUnknownCommand:
		return append(path, "--help"), nil
	case positional == nil && slices.Contains([]string{"check", "accept", "review"}, command.Name):
		positional = []string{defaultCaptures}
		if isPipe(c.Stdin) && command.Name != "review" { // review reads its answers there
			c.printError("no CAPTURE given: checking the current directory. Use - to read standard input")
		}
	}
	return slices.Concat(commandsAndFlags, []string{"--"}, positional), nil
}

// defaultCaptures names every capture in the current directory and its subdirectories.
const defaultCaptures = "./..."

// appendFlag appends name=value to arguments. The value of a listFlag is split at commas, and the
// flag is repeated for each element.
func appendFlag(arguments []string, flag cli.Flag, name, value string) []string {
	if _, isList := flag.(listFlag); !isList {
		return append(arguments, name+"="+value)
	}
	for element := range strings.SplitSeq(value, ",") {
		arguments = append(arguments, name+"="+strings.TrimSpace(element))
	}
	return arguments
}

// isCaptureArgument reports whether argument is "-" or an existing path, optionally followed by
// "/...".
func isCaptureArgument(argument string) bool {
	if argument == "-" {
		return true
	}
	return !looksLikeFlag(argument) && pathExists(strings.TrimSuffix(argument, "/..."))
}

// looksLikeFlag reports whether argument starts with "-". The exceptions are "-" and "-/PATH",
// which name standard input.
func looksLikeFlag(argument string) bool {
	return len(argument) > 1 && argument[0] == '-' && argument[1] != '/'
}

// flagSynonyms maps the name of a flag that other tools have to the flag to suggest, for commands
// that have the latter but not the former.
var flagSynonyms = map[string]string{
	"out": "output", "silent": "quiet", "verbose": "all", "exclude": "skip",
}

func unknownFlagError(command *cli.Command, path []string, word string) error {
	word, _, _ = strings.Cut(word, "=")
	suggestion := ""
	name := strings.TrimLeft(word, "-")
	switch synonym := flagSynonyms[name]; {
	case strings.ContainsAny(word, "./"):
		suggestion = "; put -- before a file name that starts with -"
	case findFlag(command, synonym) != nil:
		suggestion = "; did you mean --" + synonym + "?"
	default: // cli.SuggestFlag always returns a flag, so check that it is similar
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
		return usageErrorf("to check whether a node can be restarted, run: %s whatif --without NODE CAPTURE", Name)
	}
	name := cmp.Or(commandSynonyms[words[0]], words[0])
	near := lists.Filter(parent.Subcommands, func(c *cli.Command) bool {
		return spelling.Nearest(name, c.Names()) != ""
	})
	suggestion := ""
	if len(near) > 0 {
		suggestion = ". " + cli.SuggestCommand(near, name)
	}
	return usageErrorf("%q is not a command%s%s", words[0], suggestion, helpHint(parent.HelpName))
}

func helpHint(name string, subcommands ...string) string {
	return "\nrun \"" + strings.Join(append([]string{name}, subcommands...), " ") + " --help\" for usage"
}
