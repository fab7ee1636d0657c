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
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/upgrade"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/gather"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/text/escape"
)

// captureArguments returns the positional arguments of a command that takes captures. It returns a
// usage error unless there are 1 to maxArguments of them, none is empty, and at most one names
// standard input.
func (c *invocation) captureArguments(maxArguments int) ([]string, error) {
	arguments := c.Args().Slice()
	switch {
	case len(arguments) == 0:
		return nil, usageErrorf("%s needs a CAPTURE: files, a directory, an archive, or - for standard input%s",
			c.Command.Name, helpHint(c.Command.HelpName))
	case len(arguments) > maxArguments:
		return nil, usageErrorf("%s takes %s; unexpected %q", c.Command.Name, wording.Count(maxArguments, "capture"),
			arguments[maxArguments])
	case countStdinArguments(arguments) > 1:
		return nil, errStdinTwice
	case slices.Contains(arguments, ""):
		return nil, usageErrorf("the CAPTURE argument is empty")
	}
	return arguments, nil
}

var errStdinTwice = usageErrorf("standard input (-) can be read only once")

// countStdinArguments counts the arguments that name standard input: "-", or "-/PATH" for a path in
// an archive on standard input.
func countStdinArguments(arguments []string) (n int) {
	for _, argument := range arguments {
		if argument == "-" || strings.HasPrefix(argument, "-/") {
			n++
		}
	}
	return n
}

// isPathArgument reports whether argument names an existing file or directory, or standard input.
func isPathArgument(argument string) bool {
	return pathExists(argument) || countStdinArguments([]string{argument}) > 0
}

// findArgumentCaptures validates the positional arguments and passes them to findCaptures.
func (c *invocation) findArgumentCaptures() ([]analyze.CaptureFailure, error) {
	arguments, err := c.captureArguments(math.MaxInt)
	if err != nil {
		return nil, err
	}
	return c.findCaptures(arguments...)
}

// findCaptures appends the captures that arguments name to c.inputs. It prints an error for each
// path that cannot be used, and returns those paths, as the user typed them, as failures. It
// returns a usage error if two loose files contain the same document.
func (c *invocation) findCaptures(arguments ...string) (failures []analyze.CaptureFailure, err error) {
	captures, err := c.loader().Find(arguments...)
	if err := duplicateDocumentError(err); err != nil {
		return nil, err
	}
	c.inputs = append(c.inputs, captures...)
	for _, problem := range splitErrors(err) {
		c.reportIOError(problem)
		failure := analyze.CaptureFailure{Capture: ".", Reason: problem.Error()}
		if pathErr, ok := errors.AsType[*load.PathError](problem); ok {
			failure = analyze.CaptureFailure{Capture: text.Untrusted(pathErr.Name()), Path: pathErr.Path, Reason: pathErr.Err.Error()}
		}
		failures = append(failures, failure)
	}
	return failures, nil
}

// duplicateDocumentError returns a usage error if err, from package load, reports that two loose
// files contain the same document. Otherwise it returns nil.
func duplicateDocumentError(err error) error {
	for _, problem := range splitErrors(err) {
		if errors.Is(problem, load.ErrDuplicateDocument) {
			return usageErrorf("%v", problem)
		}
	}
	return nil
}

// splitErrors returns the errors in a *multierror.Error. Any other error is returned as the only
// element, and nil gives an empty list.
func splitErrors(err error) []error {
	if multi, ok := errors.AsType[*multierror.Error](err); ok {
		return multi.Errors
	} else if err != nil {
		return []error{err}
	}
	return nil
}

// loadSoleCapture loads the capture of a command whose positional arguments name one capture.
func (c *invocation) loadSoleCapture() (*evidence.Capture, error) {
	arguments, err := c.captureArguments(math.MaxInt)
	if err != nil {
		return nil, err
	}
	return c.loadCapture("one capture", arguments...)
}

// loadCapture finds and reads the capture that arguments name, which must be exactly one.
// expectedCount, such as "two captures", is how many the command takes, for the usage error.
func (c *invocation) loadCapture(expectedCount string, arguments ...string) (*evidence.Capture, error) {
	before := len(c.inputs)
	if failures, err := c.findCaptures(arguments...); err != nil {
		return nil, err
	} else if len(failures) > 0 {
		return nil, &exitError{code: exitUnreadable}
	}
	if found := len(c.inputs) - before; found != 1 && len(arguments) > 1 {
		return nil, usageErrorf("%s takes %s, but the arguments name %d. Only metadata documents and SQL tables are combined into one",
			c.Command.Name, expectedCount, found)
	} else if found != 1 {
		return nil, usageErrorf("%s takes %s, but %q contains %d", c.Command.Name, expectedCount, arguments[0], found)
	}
	s, err := gather.Read(c.inputs[before])
	if err != nil {
		return nil, errors.New(formatMessage("%s: %v", displayName(c.inputs[before].Name), err))
	}
	return s, nil
}

// analysisError converts an error from analyzing s into the command's result: an input error if the
// capture lacks the required data, and a usage error otherwise. flag names the flag whose value may
// have caused the error; it may be empty.
func analysisError(s *evidence.Capture, flag string, err error) error {
	text := formatMessage("%s: %v", s.Name, err)
	switch {
	case errors.Is(err, diagnosis.ErrNoNodes), errors.Is(err, upgrade.ErrUnknownRelease):
		return errors.New(text)
	case flag != "":
		return usageErrorf("%s: %s", flag, text)
	}
	return usageErrorf("%s", text)
}

// A captureOutcome is the result of processing one capture. failure is set if the capture was
// unreadable or processing panicked; otherwise value and err are the callback's results.
type captureOutcome[T any] struct {
	value   T
	err     error
	failure *analyze.CaptureFailure
}

// processCapture reads a capture and calls process on it. It recovers from a panic and returns it
// as a failure of this capture.
func processCapture[T any](capture load.Capture, process func(load.Capture, *evidence.Capture) (T, error)) (o captureOutcome[T]) {
	defer func() {
		if problem := recover(); problem != nil {
			o.failure = &analyze.CaptureFailure{
				Capture: text.Untrusted(capture.Name),
				Reason:  cmp.Or(fmt.Sprint(problem), "panic"),
				Crashed: true,
			}
		}
	}()
	s, err := gather.Read(capture)
	if err != nil {
		err = s.NoDocumentsError(len(capture.Files) == 1, health.SummarizeNodeTable(s.Observations))
		return captureOutcome[T]{failure: &analyze.CaptureFailure{Capture: text.Untrusted(capture.Name), Reason: err.Error()}}
	}
	o.value, o.err = process(capture, s)
	return o
}

// processCaptures runs processCapture on c.inputs concurrently, on GOMAXPROCS workers. It yields
// the outcomes, and prints failures, in input order.
func processCaptures[T any](
	c *invocation, do func(load.Capture, *evidence.Capture) (T, error),
) iter.Seq2[load.Capture, captureOutcome[T]] {
	return func(yield func(load.Capture, captureOutcome[T]) bool) {
		// The garbage collector runs whenever the heap has doubled, and one capture retains little
		// memory, so checking a fleet would spend a third of its time in garbage collection. The
		// ballast counts toward the heap size, but uses no physical memory because it is never
		// touched.
		ballast := make([]byte, min(len(c.inputs)/2, 20)<<20)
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
		var pending []chan captureOutcome[T]
		for i, capture := range c.inputs {
			for len(pending) < min(i+runtime.GOMAXPROCS(0), len(c.inputs)) {
				next, done := c.inputs[len(pending)], make(chan captureOutcome[T], 1)
				pending = append(pending, done)
				work <- func() { done <- processCapture(next, do) }
			}
			o := <-pending[i]
			pending[i] = nil
			if f := o.failure; f != nil && f.Crashed {
				c.raiseExitCode(exitCrashed)
				c.printError("%s: internal error, please report it: %s", f.Capture, escape.Sanitize(f.Reason))
			} else if f != nil {
				c.reportIOError(fmt.Errorf("%s: %s", f.Capture, f.Reason))
			}
			if !yield(capture, o) {
				return
			}
		}
	}
}
