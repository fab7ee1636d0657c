package commands

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze/format"
	"restate-lint/golden/safefile"
	"restate-lint/snapshots/load"
)

// A command is something that the program does, or a name for those below it.
type command struct {
	name string
	// arguments say in the help what follows the name; empty if nothing may.
	arguments string
	flags     []cli.Flag
	run       func(*call) error
	below     []command
}

// A call is one run of the program: its flags and arguments, what it reads and writes, and the code that it will exit with.
type call struct {
	*cli.Context
	Environment
	words []string // the command line as it was typed
	// inputs are the captures that were found. Nothing is written into them.
	inputs  []load.Capture
	outputs []*output
	stdout  *sink
	files   []*sink
	code    exitCode
}

// An output is a format that was asked for, and where it goes.
type output struct {
	format format.Format
	file   string // empty for standard output
	// to and options are there once the call has opened its outputs.
	to      *sink
	options format.Options
}

// A sink is where output goes. It remembers what went wrong, and the call tells that at its end.
type sink struct {
	name string
	to   io.Writer
	err  error
}

func (s *sink) Write(text []byte) (int, error) {
	if s.err == nil {
		_, s.err = s.to.Write(text)
	}
	return len(text), nil
}

func (s *sink) print(text string) { _, _ = s.Write([]byte(text)) }

func newCall(env Environment) *call {
	return &call{Environment: env, stdout: &sink{name: "standard output", to: env.Stdout}}
}

func (c *call) print(text string) { c.stdout.print(text) }

// note makes the call exit with a code, unless a worse one applies.
func (c *call) note(code exitCode) { c.code = worst(c.code, code) }

// noteIf is note for a code that applies only if something holds.
func (c *call) noteIf(holds bool, code exitCode) {
	if holds {
		c.note(code)
	}
}

// printError writes to standard error. The text may have several lines, and an error among the arguments takes one.
func (c *call) printError(text string, args ...any) {
	lines := strings.Split(message(text, args...), "\n")
	for i := range lines {
		lines[i] = format.Clean(lines[i])
	}
	// There is nobody left to tell if even this cannot be written.
	_, _ = fmt.Fprintf(c.Stderr, "%s: %s\n", Name, strings.Join(lines, "\n"))
}

// fail says that something could not be read or written, and goes on. It does nothing without an error.
func (c *call) fail(err error) {
	if err != nil {
		c.note(unreadable)
		c.printError("%v", err)
	}
}

// conclude closes all files, reports how the command ended, and returns the exit code. An error of unknown origin is one of reading or writing.
func (c *call) conclude(err error) exitCode {
	for _, file := range c.files {
		c.fail(fileError(file.name, cmp.Or(file.err, file.to.(io.Closer).Close())))
	}
	if c.stdout.err != nil {
		c.fail(fmt.Errorf("standard output: %w", safefile.Reason(c.stdout.err)))
	}
	if err != nil {
		end := &exit{code: unreadable, message: err.Error()}
		errors.As(err, &end)
		c.note(end.code)
		if end.message != "" {
			c.printError("%s", end.message)
		}
	}
	return c.code
}
