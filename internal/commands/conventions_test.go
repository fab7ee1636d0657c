package commands

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"
)

// flagValues maps every flag of the program to the placeholders that its value may have in the
// help, separated by spaces; a boolean flag has none. A new flag must be added here. If the idea
// already has a flag, use that flag instead.
var flagValues = map[string]string{
	"format": "FORMAT[=FILE]", "output": "FILE DIR", "quiet": "", "color": "auto|always|never", "all": "", "force": "",
	"to": "RELEASE", "target-version": "RELEASE", "from": "RELEASE", "rollback-to": "RELEASE", "uses": "FEATURE,...",
	"rule": "RULE,...", "skip": "RULE,...", "config": "FILE", "no-config": "",
	"fail-on": "error|warning|note|never", "show": "warning|note|error", "show-suppressed": "", "require-complete": "", "root": "DIR",
	"require-fault-tolerance": "", "skip-unrelated": "", "steps": "",
	"without": "NODE,...", "node": "NODE,...", "partition": "ID,...", "since": "TIME", "until": "TIME",
	"survey": "", "role": "ROLE,...", "replication": "PROPERTY", "assume-healthy": "",
	"documents": "", "nodes": "", "logs": "", "partitions": "", "services": "", "log": "ID", "loglet": "ID",
	"dir": "DIR", "only": "all|new", "allow-new-errors": "", "prune": "",
	"keep": "KIND,...", "names": "FILE",
	"address": "URL,...", "server-config": "FILE", "data-dir": "DIR", "snapshots": "LOCATION", "server-log": "FILE",
	"ingress-port": "PORT", "no-ingress-reads": "",
}

// shortFlags lists the only flags that have a one-letter form.
var shortFlags = map[string][]string{"output": {"o"}, "quiet": {"q"}}

// companionFlags maps a flag to the flags that every command with that flag must also have.
var companionFlags = map[string][]string{
	"format":    {"output", "quiet", "color"},
	"rule":      {"skip"},
	"skip":      {"rule"},
	"config":    {"no-config"},
	"no-config": {"config"},
}

var placeholderPattern = regexp.MustCompile("`(.*?)`")

func forEachCommand(do func(path []string, command *cli.Command)) {
	walkCommands(newInvocation(Environment{}).rootCommand().Subcommands, nil, do)
}

func TestFlags_FollowConventions(t *testing.T) {
	used := make(map[string]bool)
	forEachCommand(func(path []string, command *cli.Command) {
		for _, visible := range command.VisibleFlags() {
			flag, name := visible.(cli.DocGenerationFlag), visible.Names()[0]
			used[name] = true
			placeholder := ""
			if match := placeholderPattern.FindStringSubmatch(flag.GetUsage()); match != nil {
				placeholder = match[1]
			}
			switch want, known := flagValues[name]; {
			case !known:
				t.Errorf("%s --%s is missing from flagValues", path, name)
			case !slices.Contains(strings.Split(want, " "), placeholder):
				t.Errorf("%s --%s has the placeholder %q, want one of %q", path, name, placeholder, want)
			case flag.TakesValue() != (want != ""):
				t.Errorf("%s --%s: TakesValue() = %t, want %t", path, name, flag.TakesValue(), want != "")
			}
			if aliases := flag.Names()[1:]; !slices.Equal(aliases, shortFlags[name]) {
				t.Errorf("%s --%s has the aliases %q, want %q", path, name, aliases, shortFlags[name])
			}
			if _, isList := flag.(listFlag); isList != strings.HasSuffix(placeholder, ",...") {
				t.Errorf("%s --%s %s: a flag is a listFlag exactly if its placeholder ends with \",...\"", path, name, placeholder)
			}
			if _, isFormat := flag.(formatFlag); isFormat != (name == "format") {
				t.Errorf("%s --%s: only --format selects a format, and it must be a formatFlag", path, name)
			}
			for _, companion := range companionFlags[name] {
				if findFlag(command, companion) == nil {
					t.Errorf("%s has --%s, but no --%s", path, name, companion)
				}
			}
		}
		for _, name := range []string{"from", "rollback-to"} {
			if findFlag(command, name) != nil && findFlag(command, "to") == nil {
				t.Errorf("%s takes a release with --%s, but has no --to", path, name)
			}
		}
	})
	for name := range flagValues {
		if !used[name] {
			t.Errorf("flagValues lists --%s, which no command has", name)
		}
	}
}

func TestFlags_OutputIsNeverAFormat(t *testing.T) {
	t.Chdir(t.TempDir())
	forEachCommand(func(path []string, command *cli.Command) {
		if findFlag(command, "output") == nil {
			return
		}
		code, _, stderr := runBuffered(append(path, "-o", "json"))
		if code != int(exitUsage) {
			t.Errorf("%s -o json exits with %d, want %d", path, code, exitUsage)
		}
		if want := "--output takes a path"; !strings.Contains(stderr, want) {
			t.Errorf("%s -o json prints the error %q, want it to contain %q", path, stderr, want)
		}
		if pathExists("json") {
			t.Errorf("%s -o json created the path json, want no output", path)
		}
	})
}

func TestFlags_ListsMayBeCommaSeparatedOrRepeated(t *testing.T) {
	inv := newInvocation(Environment{})
	forEachCommand(func(path []string, command *cli.Command) {
		for _, flag := range command.VisibleFlags() {
			name := "--" + flag.Names()[0]
			if !flag.(cli.DocGenerationFlag).TakesValue() {
				continue
			}
			joined, err := inv.reorderArgs(inv.rootCommand(), append(path, name, "a,b"))
			if err != nil {
				t.Fatalf("reorderArgs(%s %s a,b) failed: %v", path, name, err)
			}
			repeated, err := inv.reorderArgs(inv.rootCommand(), append(path, name, "a", name+"=b"))
			_, addsUp := flag.(cli.DocGenerationSliceFlag)
			if (err == nil) != addsUp {
				t.Fatalf("reorderArgs(%s with %s twice) error = %v, want an error: %t", path, name, err, !addsUp)
			}
			isList := strings.HasSuffix(flagValues[flag.Names()[0]], ",...")
			if slices.Equal(joined, repeated) != isList {
				t.Errorf("reorderArgs() = %q with a comma and %q with a repeated flag, want them equal: %t",
					joined, repeated, isList)
			}
		}
	})
}
