package commands

import (
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/hashicorp/go-multierror"
	"golang.org/x/term"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/outcome"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/text/escape"
)

// Name is the program name used in messages and reports.
const Name = "restate-lint"

// Version is the program version recorded in reports.
const Version = analyze.Version

var toolInfo = analyze.Tool{Name: Name, Version: Version}

// An Environment provides the standard streams and environment variables to Run.
type Environment struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	// Getenv returns the value of an environment variable, or "" if it is not set.
	Getenv func(name string) string
}

// displayName escapes an untrusted name or path for printing on a terminal.
func displayName(name string) string { return text.Untrusted(filepath.ToSlash(name)).String() }

func isTerminal(stream any) bool {
	file, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}

func isPipe(stream any) bool {
	file, ok := stream.(*os.File)
	if !ok {
		return false
	}
	info, err := file.Stat()
	return err == nil && info.Mode()&os.ModeNamedPipe != 0
}

// commit is the git commit that the program was built from. It is empty unless set at link time:
//
//	go build -ldflags "-X restate-lint/internal/commands.commit=COMMIT"
var commit string

// versionText returns the output of --version: program version, commit, Go version and platform,
// the rule set digest, and the known releases of Restate.
func versionText() string {
	from := commit
	if info, ok := debug.ReadBuildInfo(); ok && from == "" {
		from = info.Main.Version // a pseudo-version with the commit, or the module's release
	}
	return fmt.Sprintf("%s %s\ncommit    %s\ngo        %s %s/%s\nrule set  %s\nRestate   1.2 to %v\n",
		Name, Version, from, runtime.Version(), runtime.GOOS, runtime.GOARCH, ruleSetDigest(rules.All()),
		cluster.NewestKnownRelease())
}

// ruleSetDigest returns the number of rules and a hash of their ids and severities, such as "78,
// 1f3870be274f". The rules must be sorted by id.
func ruleSetDigest(all []*lint.Rule) string {
	var list strings.Builder
	for _, rule := range all {
		fmt.Fprintf(&list, "%s %s\n", rule.ID, rule.Severity)
	}
	return fmt.Sprintf("%d, %.6x", len(all), sha256.Sum256([]byte(list.String())))
}

// An exitCode is a process exit status of the program.
type exitCode int

// Exit codes of the program.
const (
	exitOK         exitCode = 0 // no finding at or above the --fail-on threshold
	exitFindings   exitCode = 1 // a finding at or above the threshold, or a golden mismatch
	exitUsage      exitCode = 2 // invalid flags, arguments or configuration file
	exitUnreadable exitCode = 3 // unreadable input or unwritable output
	exitCrashed    exitCode = 4 // a rule or the program panicked
	// exitUnknown means that the command could not answer the user's question. It has the lowest
	// precedence of all nonzero codes. If it is still the code at the end of the run, the process
	// exits with exitUnreadable.
	exitUnknown exitCode = -1
)

// exitCodePrecedence lists the nonzero exit codes from highest to lowest precedence.
var exitCodePrecedence = [...]exitCode{exitCrashed, exitUsage, exitUnreadable, exitFindings, exitUnknown}

// worstExitCode returns the code with the highest precedence, or exitOK if codes is empty.
func worstExitCode(codes ...exitCode) exitCode {
	for _, bad := range exitCodePrecedence {
		if slices.Contains(codes, bad) {
			return bad
		}
	}
	return exitOK
}

// exitCodeOf returns the exit code for the outcome of one input.
func exitCodeOf(o outcome.Outcome) exitCode {
	switch {
	case o.State == outcome.Passed:
		return exitOK
	case o.State == outcome.Failed:
		return exitFindings
	case o.Cause == outcome.Crashed:
		return exitCrashed
	case o.Cause == outcome.Unreadable:
		return exitUnreadable
	}
	return exitUnknown
}

// An exitError ends a command with an exit code and a message for standard error. The message is
// empty if the error has already been printed.
type exitError struct {
	code    exitCode
	message string
}

func (e *exitError) Error() string { return e.message }

// usageErrorf returns an error with the exit code exitUsage. It formats as formatMessage does.
func usageErrorf(text string, args ...any) error {
	return &exitError{code: exitUsage, message: formatMessage(text, args...)}
}

// usageErrors converts each error in err to a usage error whose message starts with prefix. It
// returns nil if err is nil.
func usageErrors(prefix string, err error) error {
	var errs *multierror.Error
	for _, err := range splitErrors(err) {
		errs = multierror.Append(errs, usageErrorf("%s%v", prefix, err))
	}
	return errs.ErrorOrNil()
}

// formatMessage formats a message as fmt.Sprintf does, but escapes the control characters in
// arguments of type error. An error may contain line breaks from a capture.
func formatMessage(text string, args ...any) string {
	filled := slices.Clone(args)
	for i, arg := range args {
		if err, ok := arg.(error); ok {
			filled[i] = escape.Sanitize(err.Error())
		}
	}
	return fmt.Sprintf(text, filled...)
}
