package commands

import (
	"cmp"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"restate-lint/rules/spelling"
)

// completing ends a command line by which a shell asks what may follow.
const completing = "--generate-bash-completion"

// flagAliases are flags that people know from other programs.
var flagAliases = map[string]string{"--json": "--format=json", "--no-color": "--color=never", "--no-colour": "--color=never", "version": "--version"}

// reorderArgs puts a command line into the order in which the library reads it: commands and flags, "--", then the arguments. People put flags
// behind the arguments too, where the library would take them for files.
func reorderArgs(program *cli.Command, words []string) ([]string, error) {
	var path, front, files []string
	command, help := program, false
	completes := len(words) > 0 && words[len(words)-1] == completing && !slices.Contains(words, "--")
	for len(words) > 0 {
		word := words[0]
		words = words[1:]
		if meant := flagAliases[word]; meant != "" && findFlag(command, meant) != nil {
			word = meant
		}
		if command == program && files == nil && program.Command(word) == nil && word != "help" && isCapture(word) && !(completes && word == "-") {
			word, words = "check", slices.Insert(slices.Clone(words), 0, word)
		}
		switch flag := findFlag(command, word); {
		case word == "--":
			files, words = append(files, words...), nil
		case word == "--help" || word == "-h" || word == "help" && command == program:
			help = true
		case files == nil && command.Command(word) != nil:
			command = command.Command(word)
			path, front = append(path, word), append(front, word)
		case !looksLikeFlag(word) || completes:
			files = append(files, word)
		case flag == nil:
			return nil, unknownFlag(command, path, word)
		case !flag.TakesValue() || strings.Contains(word, "="):
			front = append(front, word)
		case len(words) == 0 || looksLikeFlag(words[0]):
			return nil, usagef("the flag %s needs a value%s", word, hint(Name, path...))
		default:
			front, words = append(front, word+"="+words[0]), words[1:]
		}
	}
	switch {
	case completes: // nothing else is handed on, so that the command never runs
		return append(path, completing), nil
	case help && (files == nil || command.Subcommands == nil):
		return append(path, "--help"), nil
	}
	return slices.Concat(front, []string{"--"}, files), nil
}

// isCapture reports whether an argument without a command is something to check.
func isCapture(argument string) bool {
	return argument == "-" || !looksLikeFlag(argument) && exists(strings.TrimSuffix(argument, "/..."))
}

// looksLikeFlag is false for "-", which stands for standard input, and for what leads into an archive there.
func looksLikeFlag(argument string) bool {
	return len(argument) > 1 && argument[0] == '-' && argument[1] != '/'
}

func unknownFlag(command *cli.Command, path []string, word string) error {
	word, _, _ = strings.Cut(word, "=")
	suggestion := ""
	if strings.ContainsAny(word, "./") {
		suggestion = "; a file whose name starts with - goes behind --"
	} else { // the library names a flag for any word
		name := strings.TrimLeft(word, "-")
		meant := cli.SuggestFlag(command.Flags, name, true)
		if spelling.Nearest(name, []string{strings.TrimLeft(meant, "-")}) != "" {
			suggestion = "; did you mean " + meant + "?"
		}
	}
	return usagef("unknown flag %q%s%s", word, suggestion, hint(Name, path...))
}

// otherNames are what people call commands that have another name here.
var otherNames = map[string]string{
	"status": "check", "lint": "check", "health": "check", "doctor": "check", "nodes": "describe", "show": "describe", "compare": "diff", "history": "timeline", "logs": "timeline",
	"update": "accept",
}

// unknownCommand says what the first word may have meant. People type whole questions, too.
func unknownCommand(above *cli.Command, words []string) error {
	if slices.Contains(strings.Fields(strings.Join(words, " ")), "restart") {
		return usagef("may a node be restarted? Ask: %s whatif --without NODE CAPTURE", Name)
	}
	suggestion, name := "", cmp.Or(otherNames[words[0]], words[0])
	near := slices.DeleteFunc(slices.Clone(above.Subcommands), func(c *cli.Command) bool { return spelling.Nearest(name, c.Names()) == "" })
	if len(near) > 0 {
		suggestion = ". " + cli.SuggestCommand(near, name)
	}
	return usagef("%q is not a command%s%s", words[0], suggestion, hint(above.HelpName))
}

func hint(name string, below ...string) string {
	return "\nrun \"" + strings.Join(append([]string{name}, below...), " ") + " --help\" for usage"
}
