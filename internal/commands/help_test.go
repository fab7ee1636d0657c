package commands

import (
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/urfave/cli/v2"
)

func TestHelp_FitsEightyColumns(t *testing.T) {
	fits := func(path []string, command *cli.Command) {
		_, help, _ := runBuffered(append(path, "--help"))
		for line := range strings.SplitSeq(help, "\n") {
			if utf8.RuneCountInString(line) > 80 {
				t.Errorf("%q: %q", path, line)
			}
		}
		if command != nil && command.Usage == "" || help == "" {
			t.Errorf("%q has no help", path)
		}
	}
	fits(nil, nil)
	walkCommands(newInvocation(Environment{}).rootCommand().Subcommands, nil, fits)
}

// Every flag that a help text mentions must exist, unless it belongs to another program.
func TestHelp_MentionsOnlyExistingFlags(t *testing.T) {
	mentioned := regexp.MustCompile(`--([a-z-]+)`)
	otherPrograms := regexp.MustCompile(`(?m)^  (restatectl|kubectl) [^|\n]*|"aws [^"]*"`)
	check := func(path []string, command *cli.Command) {
		for _, match := range mentioned.FindAllStringSubmatch(otherPrograms.ReplaceAllString(command.UsageText, ""), -1) {
			if _, exists := flagValues[match[1]]; !exists {
				t.Errorf("the help of %q mentions the unknown flag %s", path, match[0])
			}
		}
	}
	check(nil, newInvocation(Environment{}).rootCommand())
	forEachCommand(check)
}
