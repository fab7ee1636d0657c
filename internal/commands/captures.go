package commands

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	multierror "github.com/hashicorp/go-multierror"
	"github.com/urfave/cli/v2"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/snapshots"
	"restate-lint/snapshots/reading"
)

// searchCaptures returns the captures that arguments name, and what could not be found. It complains about that, and the code tells.
func (env *Environment) searchCaptures(arguments []string) ([]reading.Capture, []analyze.Failure, exitCode) {
	captures, err := reading.FindWith(env.Stdin, arguments...)
	if err == nil {
		return captures, nil, clean
	}
	problems := []error{err}
	if several := (*multierror.Error)(nil); errors.As(err, &several) {
		problems = several.Errors
	}
	failures := make([]analyze.Failure, len(problems))
	for i, problem := range problems {
		env.complain("%s", format.Clean(problem.Error()))
		failures[i] = notFound(problem)
	}
	return captures, failures, unreadable
}

// notFound is the failure behind a problem of finding. Its path is as it was given: locateFailure makes it fit for a report.
func notFound(problem error) analyze.Failure {
	of := &reading.PathError{}
	if !errors.As(problem, &of) {
		return analyze.Failure{Capture: ".", Reason: problem.Error()}
	}
	return analyze.Failure{Capture: snapshots.Untrusted(of.Name()), Path: of.Path, Reason: of.Err.Error()}
}

// readCapture reads one capture and calls do with it. If the capture cannot be read, it complains, and returns the failure with its code.
// A panic is reported as a mistake of this program, and does not stop other captures.
func (env *Environment) readCapture(capture reading.Capture, do func(*snapshots.Snapshot) error) (failure analyze.Failure, code exitCode, err error) {
	failure.Capture = snapshots.Untrusted(capture.Name)
	defer func() {
		if problem := recover(); problem != nil {
			failure.Reason, failure.Crashed = cmp.Or(fmt.Sprint(problem), "panic"), true
			env.complain("%s: internal error, please report it: %s", shown(capture.Name), format.Clean(failure.Reason))
			code = crashed
		}
	}()
	snapshot, err := capture.Read()
	if err != nil {
		failure.Reason = err.Error()
		env.complain("%s: %s", shown(capture.Name), format.Clean(failure.Reason))
		return failure, unreadable, nil
	}
	return failure, clean, do(snapshot)
}

// withCapture does something with the one capture that an argument names, and exits with the code that it returns.
func (env *Environment) withCapture(c *cli.Context, argument string, do func(reading.Capture, *snapshots.Snapshot) (exitCode, error)) error {
	captures, _, code := env.searchCaptures([]string{argument})
	switch {
	case code != clean:
		return exitWith(code)
	case len(captures) != 1:
		return usagef("%s takes one capture, but %q contains %d", c.Command.Name, argument, len(captures))
	}
	verdict := clean
	_, code, err := env.readCapture(captures[0], func(s *snapshots.Snapshot) (err error) {
		verdict, err = do(captures[0], s)
		return err
	})
	if err != nil {
		return err
	}
	return exitWith(worst(code, verdict))
}

// sure is the exit code of an answer about a capture: none is sure if a part of the capture cannot be read.
func sure(s *snapshots.Snapshot, code exitCode) exitCode {
	if s.Damaged() {
		return worst(code, unreadable)
	}
	return code
}

// missingEvidence ends a command that has no answer. What is the flag that asked for what is not there, if it was one.
func missingEvidence(s *snapshots.Snapshot, what string, err error) error {
	message := s.Name.String() + ": " + format.Clean(err.Error())
	if errors.Is(err, analyze.ErrNoNodes) {
		return &exit{code: unreadable, message: message}
	}
	if what != "" {
		message = what + ": " + message
	}
	return usagef("%s", message)
}

type outcome[T any] struct {
	made    T
	failure analyze.Failure // unless the code is clean
	code    exitCode
	err     error
	said    bytes.Buffer
}

// readCaptures reads captures side by side, one for each core. Results and complaints come in the order of the captures.
func readCaptures[T any](env *Environment, captures []reading.Capture, do func(reading.Capture, *snapshots.Snapshot) (T, error)) iter.Seq2[reading.Capture, *outcome[T]] {
	read := func(capture reading.Capture) *outcome[T] {
		o, own := new(outcome[T]), *env
		own.Stderr = &o.said
		o.failure, o.code, o.err = own.readCapture(capture, func(snapshot *snapshots.Snapshot) (err error) {
			o.made, err = do(capture, snapshot)
			return err
		})
		return o
	}
	return func(yield func(reading.Capture, *outcome[T]) bool) {
		// Go collects garbage each time the heap has doubled, and one capture keeps little: a fleet would spend a third of its time on that.
		// This counts as heap, and takes no memory because nobody touches it.
		ballast := make([]byte, min(len(captures), 16)<<20)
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
		var begun []chan *outcome[T]
		for i, capture := range captures {
			for len(begun) < min(i+runtime.GOMAXPROCS(0), len(captures)) {
				next, done := captures[len(begun)], make(chan *outcome[T], 1)
				begun = append(begun, done)
				work <- func() { done <- read(next) }
			}
			o := <-begun[i]
			begun[i] = nil
			_, _ = env.Stderr.Write(o.said.Bytes()) // as complain does
			if !yield(capture, o) {
				return
			}
		}
	}
}

// apart refuses to write files into captures, whatever links lead there.
func apart(captures []reading.Capture, paths ...string) error {
	type input struct {
		capture string
		info    fs.FileInfo
	}
	var inputs []input
	for _, capture := range captures {
		for _, file := range append([]string{"."}, capture.Files...) { // a file can be a link that leads elsewhere
			if capture.Path == "" { // it came from standard input, where a file may lie behind it
				if info, err := os.Stdin.Stat(); err == nil && info.Mode().IsRegular() {
					inputs = append(inputs, input{capture.Name, info})
				}
				break
			}
			if info, err := os.Stat(filepath.Join(capture.Path, filepath.FromSlash(file))); err == nil {
				inputs = append(inputs, input{capture.Name, info})
			}
		}
	}
	free := make(map[string]bool) // the directories that are in no capture
	for _, path := range paths {
		for _, at := range []string{resolved(path), resolved(filepath.Clean(path))} { // two places if .. follows a link
			for ; !free[at]; at = filepath.Dir(at) {
				free[at] = true
				info, err := os.Stat(at)
				if i := slices.IndexFunc(inputs, func(in input) bool { return err == nil && os.SameFile(in.info, info) }); i >= 0 {
					return usagef("%s is in the capture %s, and nothing is written there; choose another place", shown(path), shown(inputs[i].capture))
				}
			}
		}
	}
	return nil
}

// resolved is the absolute path without links, also if its last steps do not exist yet.
func resolved(path string) string {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	} else if target, _ := os.Readlink(path); target != "" && errors.Is(err, fs.ErrNotExist) { // it leads to what is not there yet
		if !filepath.IsAbs(target) {
			target = filepath.Join(resolved(filepath.Dir(path)), target)
		}
		return resolved(target)
	} else if dir := filepath.Dir(path); dir != path {
		return filepath.Join(resolved(dir), filepath.Base(path))
	}
	absolute, err := filepath.Abs(path)
	if err != nil {
		return path
	}
	return absolute
}

// directoryOf is the directory that the files of a capture are in. It is the capture's path where that leads to an archive.
func directoryOf(capture reading.Capture) string {
	if len(capture.Files) == 1 && filepath.Base(capture.Path) == capture.Files[0] {
		return filepath.Dir(capture.Path)
	}
	return capture.Path
}
