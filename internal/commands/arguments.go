package commands

import (
	"cmp"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/go-multierror"
	"github.com/urfave/cli/v2"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/spelling"
	"restate-lint/snapshots/base/wording"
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
func (inv *invocation) reorderArgs(root *cli.Command, words []string) ([]string, error) {
	isCompletion := len(words) > 0 && words[len(words)-1] == completionFlag && !slices.Contains(words, "--")
	parser := &argumentParser{root: root, command: root, remaining: words, isCompletion: isCompletion}
	parser.values = make(map[string]string)
	for len(parser.remaining) > 0 {
		if err := parser.parseWord(); err != nil {
			return nil, err
		}
	}
	positional := parser.positional
	if runtime.GOOS == "windows" { // its shells leave wildcards to the program
		positional = expandWildcards(positional)
	}
	hasUnknownCommand := positional != nil && parser.command.Subcommands != nil
	switch {
	case parser.errs != nil:
		return nil, parser.errs
	case isCompletion: // drop all other arguments, so that completion never runs the command
		return append(parser.path, completionFlag), nil
	case parser.wantsHelp && !hasUnknownCommand:
		return append(parser.path, "--help"), nil
	case positional == nil && slices.Contains([]string{"check", "accept", "review"}, parser.command.Name):
		positional = []string{defaultCaptures}
		// review reads the user's answers from standard input, so a pipe is expected there.
		if isPipe(inv.Stdin) && parser.command.Name != "review" {
			inv.printError("no CAPTURE given: checking the current directory. Use - to read standard input")
		}
	}
	return slices.Concat(parser.commandsAndFlags, []string{"--"}, positional), nil
}

// expandWildcards replaces each argument that has * or ? with the paths that it matches, if any.
func expandWildcards(arguments []string) (expanded []string) {
	for _, argument := range arguments {
		matches, _ := filepath.Glob(argument) // an invalid pattern matches nothing
		if len(matches) == 0 || !strings.ContainsAny(argument, "*?") {
			matches = []string{argument}
		}
		expanded = append(expanded, matches...)
	}
	return expanded
}

// An argumentParser sorts the words of a command line into commands, flags and positional
// arguments.
type argumentParser struct {
	root         *cli.Command
	isCompletion bool
	remaining    []string // the words that have not been parsed

	command          *cli.Command // the innermost command so far
	path             []string     // the names that lead from root to command
	commandsAndFlags []string
	positional       []string
	values           map[string]string // the value of each non-repeatable flag, by its long name
	wantsHelp        bool
	errs             *multierror.Error // the errors after which parsing can continue
}

// takeWord removes and returns the first remaining word.
func (p *argumentParser) takeWord() string {
	word := p.remaining[0]
	p.remaining = p.remaining[1:]
	return word
}

// parseWord consumes the next word of the command line. It returns an error only if parsing cannot
// continue. Other errors are collected in p.errs.
func (p *argumentParser) parseWord() error {
	word := p.takeWord()
	if canonical := flagAliases[word]; canonical != "" && findFlag(p.command, canonical) != nil {
		word = canonical
	}
	switch {
	case p.impliesCheck(word):
		p.enterCommand("check")
		p.positional = append(p.positional, word)
	case word == "--":
		p.positional = append(p.positional, p.remaining...)
		p.remaining = nil
	case word == "--help", word == "-h", word == "help" && p.command == p.root:
		p.wantsHelp = true
	case p.positional == nil && p.command.Command(word) != nil:
		p.enterCommand(word)
	case !looksLikeFlag(word) || p.isCompletion:
		p.positional = append(p.positional, word)
	default:
		return p.parseFlag(word)
	}
	return nil
}

// impliesCheck reports whether word is the path of a capture where a command is expected, as in
// "restate-lint prod". Such a command line runs check.
func (p *argumentParser) impliesCheck(word string) bool {
	expectsCommand := p.command == p.root && p.positional == nil
	namesCommand := p.root.Command(word) != nil || word == "help"
	completesFlag := p.isCompletion && word == "-"
	return expectsCommand && !namesCommand && !completesFlag && isCaptureArgument(word)
}

func (p *argumentParser) enterCommand(name string) {
	p.command = p.command.Command(name)
	p.path = append(p.path, name)
	p.commandsAndFlags = append(p.commandsAndFlags, name)
}

// parseFlag parses word as a flag. If the flag's value is the next word, it consumes that word too.
// Like parseWord, it returns an error only if parsing cannot continue.
func (p *argumentParser) parseFlag(word string) error {
	flag := findFlag(p.command, word)
	name, value, hasValue := strings.Cut(word, "=")
	switch {
	case flag == nil && p.positional != nil && p.command.Subcommands != nil:
		p.remaining = nil // the mistyped command before the flag is the error to report
	case flag == nil && isFlagOfSubcommand(p.command, cmp.Or(flagAliases[word], word)):
		return usageErrorf("put flags after the command: %s COMMAND %s ...",
			strings.Join(append([]string{Name}, p.path...), " "), name)
	case flag == nil && p.command.Subcommands != nil:
		// The flag may take a value, so the subcommand and its flags are unknown.
		return unknownFlagError(p.command, p.path, word)
	case flag == nil:
		p.errs = multierror.Append(p.errs, unknownFlagError(p.command, p.path, word))
	case !flag.TakesValue() && hasValue && !isBoolean(value):
		p.errs = multierror.Append(p.errs,
			usageErrorf("invalid boolean value %q for %s%s", value, name, helpHint(Name, p.path...)))
	case !flag.TakesValue():
		p.recordValue(flag, cmp.Or(value, "true"))
		p.commandsAndFlags = append(p.commandsAndFlags, word)
	case hasValue:
		p.addFlag(flag, name, value)
	case len(p.remaining) == 0 || looksLikeFlag(p.remaining[0]):
		p.errs = multierror.Append(p.errs, usageErrorf("the flag %s needs a value%s", word, helpHint(Name, p.path...)))
	default:
		p.addFlag(flag, name, p.takeWord())
	}
	return nil
}

func isBoolean(value string) bool {
	_, err := strconv.ParseBool(value)
	return err == nil
}

// isFlagOfSubcommand reports whether word is a flag of any command below parent.
func isFlagOfSubcommand(parent *cli.Command, word string) bool {
	return slices.ContainsFunc(parent.Subcommands, func(sub *cli.Command) bool {
		return findFlag(sub, word) != nil || isFlagOfSubcommand(sub, word)
	})
}

// defaultCaptures is the argument of check and the golden commands if none is given. It selects
// every capture in the current directory and its subdirectories.
const defaultCaptures = "./..."

// addFlag adds name=value to the flags. The value of a listFlag is split at commas, and the flag is
// repeated for each element.
func (p *argumentParser) addFlag(flag cli.Flag, name, value string) {
	p.recordValue(flag, value)
	elements := []string{value}
	if _, isList := flag.(listFlag); isList {
		elements = lists.Map(strings.Split(value, ","), strings.TrimSpace)
	}
	for _, element := range elements {
		p.commandsAndFlags = append(p.commandsAndFlags, name+"="+element)
	}
}

// recordValue records the value of a flag that cannot be repeated. If the flag was already given
// with a different value, it adds an error to p.errs, because urfave/cli would silently keep the
// last value.
func (p *argumentParser) recordValue(flag cli.Flag, value string) {
	if repeatable, ok := flag.(cli.DocGenerationSliceFlag); ok && repeatable.IsSliceFlag() {
		return
	}
	name := flag.Names()[0]
	if earlier, isSet := p.values[name]; isSet && earlier != value {
		p.errs = multierror.Append(p.errs,
			usageErrorf("--%s takes one value, but was given %q and %q", name, earlier, value))
	}
	p.values[name] = value
}

// isCaptureArgument reports whether argument is "-" or an existing path, optionally followed by
// "/...".
func isCaptureArgument(argument string) bool {
	if argument == "-" {
		return true
	}
	return !looksLikeFlag(argument) && pathExists(strings.TrimSuffix(filepath.ToSlash(argument), "/..."))
}

// looksLikeFlag reports whether argument starts with "-". The exceptions are "-" and "-/PATH",
// which name standard input.
func looksLikeFlag(argument string) bool {
	return len(argument) > 1 && argument[0] == '-' && argument[1] != '/'
}

// flagSynonyms maps flag names that are common in other tools to the equivalent flag of this
// program. The error for an unknown flag suggests that equivalent if the command supports it.
var flagSynonyms = map[string]string{
	"out": "output", "silent": "quiet", "verbose": "all", "exclude": "skip",
	"disable": "skip", "ignore": "skip", "golden": "dir", "goldens": "dir",
}

// goldenWords occur in the names of the flags and commands with which other tools compare and
// update golden files. See goldenHint.
var goldenWords = []string{"golden", "baseline", "expect", "accept", "approve", "bless", "update", "compare"}

// goldenHint returns a hint that points to the golden commands if any of the words that the user
// typed contains one of goldenWords. The hint begins with a line break. Otherwise it returns "".
func goldenHint(words ...string) string {
	typed := strings.ToLower(strings.Join(words, " "))
	isGuess := slices.ContainsFunc(goldenWords, func(word string) bool { return strings.Contains(typed, word) })
	return wording.If(isGuess, "\n\"golden check\" compares with golden files, and \"golden accept\" writes them")
}

func unknownFlagError(command *cli.Command, path []string, word string) error {
	word, _, _ = strings.Cut(word, "=")
	suggestion := ""
	name := strings.ToLower(strings.TrimLeft(word, "-"))
	switch synonym := flagSynonyms[name]; {
	case strings.ContainsAny(word, "./"):
		suggestion = "; put -- before a file name that starts with -"
	case findFlag(command, synonym) != nil:
		suggestion = "; did you mean --" + synonym + "?"
	case name == "address":
		suggestion = "; to read a running cluster, first run: " + Name + " capture --address URL | sh > NEW-CAPTURE"
	case name == "u": // short for --update in other tools
		suggestion = goldenHint("update")
	case goldenHint(name) != "":
		suggestion = goldenHint(name)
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
	"analyze": "check", "analyse": "check", "validate": "check", "verify": "check", "run": "check",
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
	name := strings.ToLower(words[0])
	name = cmp.Or(commandSynonyms[name], name)
	near := lists.Filter(parent.Subcommands, func(c *cli.Command) bool {
		return spelling.Nearest(name, c.Names()) != ""
	})
	suggestion := ""
	if len(near) > 0 {
		suggestion = ". " + cli.SuggestCommand(near, name)
	}
	return usageErrorf("%q is not a command%s%s%s",
		words[0], suggestion, goldenHint(parent.Name, words[0]), helpHint(parent.HelpName))
}

func helpHint(name string, subcommands ...string) string {
	return "\nrun \"" + strings.Join(append([]string{name}, subcommands...), " ") + " --help\" for usage"
}
