package commands_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"restate-lint/internal/commands"
)

// flagValues maps every flag of the program to the placeholders that its value may have in the
// help, separated by spaces; a boolean flag has none. A new flag must be added here. If the idea
// already has a flag, use that flag instead.
var flagValues = map[string]string{
	"format": "FORMAT[=FILE]", "output": "FILE DIR", "quiet": "", "color": "auto|always|never", "all": "", "force": "",
	"to": "RELEASE", "target-version": "RELEASE", "from": "RELEASE", "rollback-to": "RELEASE", "uses": "FEATURE,...",
	"rule": "RULE,...", "skip": "RULE,...", "profile": "NAME", "config": "FILE", "no-config": "",
	"fail-on": "error|warning|note|never", "show": "warning|note|error", "show-suppressed": "", "require-complete": "", "root": "DIR",
	"without": "NODE,...", "lost": "NODE,...", "node": "NODE,...", "partition": "ID,...", "since": "TIME", "until": "TIME",
	"survey": "", "replication": "PROPERTY", "new-store": "", "verify": "DIR",
	"documents": "", "nodes": "", "logs": "", "partitions": "", "services": "", "log": "ID", "loglet": "ID",
	"dir": "DIR", "pending": "DIR", "only": "all|new|gone", "key": "KEY,...", "allow-new-errors": "", "prune": "",
	"keep": "KIND,...", "names": "FILE", "finding": "FINDING",
	"address": "URL,...", "server-config": "FILE", "data-dir": "DIR", "snapshots": "LOCATION", "server-log": "FILE",
	"ingress-port": "PORT", "no-ingress-reads": "",
}

// shortFlags lists the only flags that have a one-letter form.
var shortFlags = map[string][]string{"output": {"o"}, "quiet": {"q"}}

// companionFlags maps a flag to the flags that every command with that flag must also have.
var companionFlags = map[string][]string{
	"format": {"output", "quiet", "color"}, "rule": {"skip"}, "skip": {"rule"}, "config": {"no-config"}, "no-config": {"config"},
}

var placeholderPattern = regexp.MustCompile("`(.*?)`")

func forEachCommand(do func(path []string, command *cli.Command)) {
	walkCommands(commands.CommandTree().Subcommands, nil, do)
}

func hasFlag(command *cli.Command, name string) bool {
	return slices.ContainsFunc(command.Flags, func(flag cli.Flag) bool { return slices.Contains(flag.Names(), name) })
}

// placeholderOf returns the name that the help gives to the value of flag, or "" if it has none.
func placeholderOf(flag cli.Flag) string {
	if match := placeholderPattern.FindStringSubmatch(flag.(cli.DocGenerationFlag).GetUsage()); match != nil {
		return match[1]
	}
	return ""
}

// isEnumFlag reports whether the help of flag lists its values, as in "auto|always|never".
func isEnumFlag(flag cli.Flag) bool { return strings.Contains(placeholderOf(flag), "|") }

// isPlainFlag reports whether flag has a type of urfave/cli. The program has its own types for
// lists, enums and --format.
func isPlainFlag(flag cli.Flag) bool {
	switch flag.(type) {
	case *cli.BoolFlag, *cli.StringFlag, *cli.StringSliceFlag:
		return true
	}
	return false
}

func TestFlags_FollowConventions(t *testing.T) {
	used := make(map[string]bool)
	forEachCommand(func(path []string, command *cli.Command) {
		for _, visible := range command.VisibleFlags() {
			flag, name := visible.(cli.DocGenerationFlag), visible.Names()[0]
			used[name] = true
			placeholder := placeholderOf(flag)
			want, known := flagValues[name]
			if !known || !slices.Contains(strings.Split(want, " "), placeholder) || flag.TakesValue() != (want != "") {
				t.Errorf("%s --%s %s: flagValues has %q (listed: %v)", path, name, placeholder, want, known)
			}
			if aliases := flag.Names()[1:]; !slices.Equal(aliases, shortFlags[name]) {
				t.Errorf("%s --%s has the aliases %q, want %q", path, name, aliases, shortFlags[name])
			}
			if want := strings.HasSuffix(placeholder, ",...") || isEnumFlag(flag) || name == "format"; isPlainFlag(flag) == want {
				t.Errorf("%s --%s %s is a %T: exactly the lists, the enums and --format have their own types", path, name, placeholder, flag)
			}
			for _, companion := range companionFlags[name] {
				if !hasFlag(command, companion) {
					t.Errorf("%s has --%s, but no --%s", path, name, companion)
				}
			}
		}
		if !hasFlag(command, "to") && (hasFlag(command, "from") || hasFlag(command, "rollback-to")) {
			t.Errorf("%s takes a release, but has no --to", path)
		}
	})
	for name := range flagValues {
		if !used[name] {
			t.Errorf("no command has --%s", name)
		}
	}
}

func TestFlags_FormatRejectsUnknownFormat(t *testing.T) {
	t.Chdir(t.TempDir())
	forEachCommand(func(path []string, command *cli.Command) {
		if !hasFlag(command, "format") {
			return
		}
		code, _, stderr := runBuffered(append(path, "--format=nonsense"))
		if code != exitUsage || !strings.Contains(stderr, `unknown format "nonsense"`) {
			t.Errorf("%s --format=nonsense: exit code %d: %s", path, code, stderr)
		}
	})
}

func TestFlags_OutputIsNeverAFormat(t *testing.T) {
	t.Chdir(t.TempDir())
	forEachCommand(func(path []string, command *cli.Command) {
		if !hasFlag(command, "output") {
			return
		}
		code, _, stderr := runBuffered(append(path, "-o", "json"))
		if _, err := os.Lstat("json"); code != exitUsage || !strings.Contains(stderr, "--output takes a path") || err == nil {
			t.Errorf("%s -o json: exit code %d: %s", path, code, stderr)
		}
	})
}

func TestFlags_ListsMayBeCommaSeparatedOrRepeated(t *testing.T) {
	root := commands.CommandTree()
	forEachCommand(func(path []string, command *cli.Command) {
		for _, flag := range command.VisibleFlags() {
			name := "--" + flag.Names()[0]
			if !flag.(cli.DocGenerationFlag).TakesValue() {
				continue
			}
			joined, _, errJoined := commands.ReorderArgs(root, append(path, name, "a,b"))
			repeated, _, errRepeated := commands.ReorderArgs(root, append(path, name, "a", name+"=b"))
			isList := strings.HasSuffix(placeholderOf(flag), ",...")
			if errJoined != nil || errRepeated != nil || slices.Equal(joined, repeated) != isList {
				t.Errorf("%s %s: %q (%v) and %q (%v); is a list: %v", path, name, joined, errJoined, repeated, errRepeated, isList)
			}
		}
	})
}
