package commands

import (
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
