package commands

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"math"
	"runtime"
	"slices"
	"strings"

	"github.com/hashicorp/go-multierror"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/analyze/health"
	"restate-lint/analyze/recovery"
	"restate-lint/analyze/upgrade"
	"restate-lint/snapshots"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

// captureArguments returns the arguments of a command that takes captures: at least one, and no more than most.
func (c *call) captureArguments(most int) ([]string, error) {
	arguments := c.Args().Slice()
	switch {
	case len(arguments) == 0:
		return nil, usagef("%s needs a CAPTURE: a file, a directory, an archive, - for standard input, or DIR/... for every capture below a directory", c.Command.Name)
	case len(arguments) > most:
		return nil, usagef("%s takes %s; unexpected %q", c.Command.Name, wording.Count(most, "capture"), arguments[most])
	case timesStdin(arguments) > 1:
		return nil, errStdinTwice
	case slices.Contains(arguments, ""):
		return nil, usagef("the name of a CAPTURE is empty")
	}
	return arguments, nil
}

var errStdinTwice = usagef("standard input (-) can be read only once")

// timesStdin counts how often standard input is named, as a whole or as an archive.
func timesStdin(arguments []string) (n int) {
	for _, argument := range arguments {
		if argument == "-" || strings.HasPrefix(argument, "-/") {
			n++
		}
	}
	return n
}

// findAll adds all captures that the arguments name to the inputs. It returns what could not be found.
func (c *call) findAll() ([]analyze.Failure, error) {
	arguments, err := c.captureArguments(math.MaxInt)
	if err != nil {
		return nil, err
	}
	return c.find(arguments...), nil
}

// find adds the captures that some arguments name to the inputs. It complains about what could not be found, and returns that with the paths
// as they were given.
func (c *call) find(arguments ...string) (failures []analyze.Failure) {
	captures, err := load.FindWith(c.Stdin, arguments...)
	c.inputs = append(c.inputs, captures...)
	for _, problem := range problemsIn(err) {
		c.fail(problem)
		failure := analyze.Failure{Capture: ".", Reason: problem.Error()}
		if of, ok := errors.AsType[*load.PathError](problem); ok {
			failure = analyze.Failure{Capture: text.Untrusted(of.Name()), Path: of.Path, Reason: of.Err.Error()}
		}
		failures = append(failures, failure)
	}
	return failures
}

func problemsIn(err error) []error {
	if several, ok := errors.AsType[*multierror.Error](err); ok {
		return several.Errors
	} else if err != nil {
		return []error{err}
	}
	return nil
}

// readOnly reads the capture that the only argument names.
func (c *call) readOnly() (*snapshots.Snapshot, error) {
	arguments, err := c.captureArguments(1)
	if err != nil {
		return nil, err
	}
	return c.read(arguments[0], "one capture")
}

// read reads the one capture that an argument names. Takes says how many the command takes in all.
func (c *call) read(argument, takes string) (*snapshots.Snapshot, error) {
	before := len(c.inputs)
	if len(c.find(argument)) > 0 {
		return nil, &exit{code: unreadable}
	}
	if found := len(c.inputs) - before; found != 1 {
		return nil, usagef("%s takes %s, but %q contains %d", c.Command.Name, takes, argument, found)
	}
	s, err := c.inputs[before].Read()
	if err != nil {
		return nil, errors.New(message("%s: %v", shown(c.inputs[before].Name), err))
	}
	return s, nil
}

// noAnswer ends a command that has no answer about a capture. Flag is the one that asked for what is not there; empty for none.
func noAnswer(s *snapshots.Snapshot, flag string, err error) error {
	text := message("%s: %v", s.Name, err)
	switch {
	case errors.Is(err, analyze.ErrNoNodes), errors.Is(err, upgrade.ErrNoAnswer), errors.Is(err, recovery.ErrNoRecovery):
		return errors.New(text)
	case flag != "":
		return usagef("%s: %s", flag, text)
	}
	return usagef("%s", text)
}

// An outcome is what was made of a capture, or why it could not be read.
type outcome[T any] struct {
	made    T
	err     error
	failure *analyze.Failure
}

// readOne reads a capture and makes something of it. A panic is a failure of this capture alone.
func readOne[T any](capture load.Capture, do func(load.Capture, *snapshots.Snapshot) (T, error)) (o outcome[T]) {
	defer func() {
		if problem := recover(); problem != nil {
			o.failure = &analyze.Failure{Capture: text.Untrusted(capture.Name), Reason: cmp.Or(fmt.Sprint(problem), "panic"), Crashed: true}
		}
	}()
	s, err := capture.Read()
	if err != nil {
		err = s.NoDocumentsError(len(capture.Files) == 1, health.Glimpse(s.Observations))
		return outcome[T]{failure: &analyze.Failure{Capture: text.Untrusted(capture.Name), Reason: err.Error()}}
	}
	o.made, o.err = do(capture, s)
	return o
}

// readAll reads the inputs side by side, one for each core. Outcomes and complaints come in the order of the inputs.
func readAll[T any](c *call, do func(load.Capture, *snapshots.Snapshot) (T, error)) iter.Seq2[load.Capture, outcome[T]] {
	return func(yield func(load.Capture, outcome[T]) bool) {
		// Go collects garbage each time the heap has doubled, and one capture keeps little: a fleet would spend a third of its time on that.
		// This counts as heap, and takes no memory because nobody touches it.
		ballast := make([]byte, min(len(c.inputs), 10)<<20)
		defer runtime.KeepAlive(ballast)
		work := make(chan func())
		defer close(work)
		for range runtime.GOMAXPROCS(0) {
			go func() {
				for do := range work {
					do()
				}
			}()
		}
		var begun []chan outcome[T]
		for i, capture := range c.inputs {
			for len(begun) < min(i+runtime.GOMAXPROCS(0), len(c.inputs)) {
				next, done := c.inputs[len(begun)], make(chan outcome[T], 1)
				begun = append(begun, done)
				work <- func() { done <- readOne(next, do) }
			}
			o := <-begun[i]
			begun[i] = nil
			if f := o.failure; f != nil && f.Crashed {
				c.note(crashed)
				c.printError("%s: internal error, please report it: %s", f.Capture, format.Clean(f.Reason))
			} else if f != nil {
				c.fail(fmt.Errorf("%s: %s", f.Capture, f.Reason))
			}
			if !yield(capture, o) {
				return
			}
		}
	}
}
