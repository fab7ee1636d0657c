package commands

import (
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"

	"golang.org/x/term"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/analyze/lint"
	"restate-lint/rules"
	"restate-lint/snapshots/text"
)

// Name is how the program calls itself.
const Name = "restate-lint"

// Version is the version of the program, as reports state it.
const Version = "0.1.0"

var tool = analyze.Tool{Name: Name, Version: Version}

// An Environment is what a command knows of the world around it.
type Environment struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	// Getenv returns an environment variable; empty when it is not set.
	Getenv func(name string) string
}

// shown is a name or a path, of a capture or the command line, as people may see it.
func shown(name string) string { return text.Untrusted(name).String() }

func isTerminal(stream any) bool {
	file, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}

// commit is the commit that the program was built from, where whoever builds it says so:
//
//	go build -ldflags "-X restate-lint/internal/commands.commit=COMMIT"
var commit string

// versionText says which program this is. Two programs with the same rule set have rules of the same ids and severities.
func versionText() string {
	from := commit
	if info, ok := debug.ReadBuildInfo(); ok && from == "" {
		from = info.Main.Version // which has the commit, or is the release that Go downloaded
	}
	return fmt.Sprintf("%s %s\ncommit    %s\ngo        %s %s/%s\nrule set  %s\n",
		Name, Version, from, runtime.Version(), runtime.GOOS, runtime.GOARCH, ruleSet(rules.All()))
}

// ruleSet is the number of rules, and a hash of their ids and severities: "78, 1f3870be274f". The rules are sorted by id.
func ruleSet(all []*lint.Rule) string {
	var list strings.Builder
	for _, rule := range all {
		fmt.Fprintf(&list, "%s %s\n", rule.ID, rule.Severity)
	}
	return fmt.Sprintf("%d, %.6x", len(all), sha256.Sum256([]byte(list.String())))
}

// An exitCode is what the program exits with.
type exitCode int

// The exit codes.
const (
	clean      exitCode = 0 // nothing at or above the threshold
	found      exitCode = 1 // findings at or above it, or a difference from a golden
	wrongUsage exitCode = 2 // wrong flags, arguments or configuration
	unreadable exitCode = 3 // an input could not be read at all, output could not be written, or evidence is missing that was required
	crashed    exitCode = 4 // a rule or the program itself crashed
)

// precedence has the codes from the one that hides all others to the mildest.
var precedence = [...]exitCode{crashed, wrongUsage, unreadable, found}

// worst returns the code to exit with when several apply.
func worst(codes ...exitCode) exitCode {
	for _, bad := range precedence {
		if slices.Contains(codes, bad) {
			return bad
		}
	}
	return clean
}

// An exit is the end of a command: its code, and a message for standard error unless everything was said.
type exit struct {
	code    exitCode
	message string
}

func (e *exit) Error() string { return e.message }

// usagef ends a command that was called in a wrong way.
func usagef(text string, args ...any) error {
	return &exit{code: wrongUsage, message: message(text, args...)}
}

// message fills in a text. An error may hold line breaks of a capture, so it is cleaned.
func message(text string, args ...any) string {
	filled := slices.Clone(args)
	for i, arg := range args {
		if err, ok := arg.(error); ok {
			filled[i] = format.Clean(err.Error())
		}
	}
	return fmt.Sprintf(text, filled...)
}
