package commands

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/urfave/cli/v2"

	"restate-lint/internal/testing/testpath"
)

func TestHelp_FitsEightyColumns(t *testing.T) {
	fits := func(path []string, command *cli.Command) {
		_, help, _ := runBuffered(append(path, "--help"))
		for line := range strings.SplitSeq(help, "\n") {
			canBreak := strings.Contains(strings.TrimSpace(line), " ") // unlike the JSON string in an example
			if width := utf8.RuneCountInString(line); canBreak && width > 80 {
				t.Errorf("%s --help prints a line of %d columns, want at most 80: %q", path, width, line)
			}
		}
		if help == "" {
			t.Errorf("%s --help prints nothing, want a help text", path)
		}
		if command != nil && command.Usage == "" {
			t.Errorf("%s has an empty Usage, want a summary", path)
		}
	}
	fits(nil, nil)
	walkCommands(newInvocation(Environment{}).rootCommand().Subcommands, nil, fits)
}

// Every flag that a help text mentions must exist, unless it belongs to another program.
func TestHelp_MentionsOnlyExistingFlags(t *testing.T) {
	mentioned := regexp.MustCompile(`--([a-z-]+)`)
	otherPrograms := regexp.MustCompile(`(?m)^  (env|kubectl) (\\\n|[^|\n])*|"aws [^"]*"`)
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

func TestHelp_PrintsTheSmallestExport(t *testing.T) {
	_, help, _ := runBuffered([]string{"help", "check"})
	for _, name := range []string{"nodes_config.json", "bifrost_config.json"} {
		content, err := os.ReadFile(testpath.Module("snapshots/examples/minimal/" + name))
		if err != nil {
			t.Fatal(err)
		}
		want := strings.ReplaceAll(name+":\n"+strings.TrimSpace(string(content)), "\n", "\n  ")
		if !strings.Contains(help, want) {
			t.Errorf("help check lacks:\n%s", want)
		}
	}
}

// A node that joins between the two exports would be unknown if the nodes were exported first.
func TestHelp_ExportsLogsBeforeNodes(t *testing.T) {
	keys := regexp.MustCompile(`get --key \w+`).FindAllString(mustExit(t, "--help", 0), -1)
	if want := []string{"get --key bifrost_config", "get --key nodes_config"}; !slices.Equal(keys, want) {
		t.Errorf("the example in --help runs %q, want %q", keys, want)
	}
}

func TestHelp_FitsItsRows(t *testing.T) {
	fits := func(path []string, limit int) {
		_, help, _ := runBuffered(append(path, "--help"))
		if rows := strings.Count(help, "\n"); rows > limit {
			t.Errorf("%s --help prints %d rows, want at most %d: move details to the manual", path, rows, limit)
		}
	}
	fits(nil, 50)
	walkCommands(newInvocation(Environment{}).rootCommand().Subcommands, nil,
		func(path []string, _ *cli.Command) { fits(path, 60) })
}
