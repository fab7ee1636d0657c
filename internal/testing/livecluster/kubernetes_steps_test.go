//go:build live && unix

package livecluster

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"restate-lint/analyze/actions"
	"restate-lint/internal/testing/recording"
)

// This file has what the operator of a StatefulSet does in every scenario.

// capture takes a capture as the guide does, and renames it to capture.tar for the scenario.
func (s *statefulSet) capture() {
	s.wantExit(0, s.recipes[captureInPod]+` && mv "$CAPTURE" capture.tar`)
}

// ask saves a new capture.tar while the client watches, and judges the answer of check.
func (s *statefulSet) ask(expected recording.Expectation) *recording.Answer {
	return s.askAbout(check, expected)
}

// askAbout is like ask, for any command.
func (s *statefulSet) askAbout(question []string, expected recording.Expectation) *recording.Answer {
	entry, began := &recording.Entry{Question: question, Expected: expected}, time.Now()
	entry.Client, _ = s.op.ledger.watch(func() { s.capture() })
	if s.op.wasSlow(began) && len(entry.Client.Unavailable) > 0 {
		s.t.Fatal("the client timed out, and a control request was slow too")
	}
	var err error
	if entry.Capture, err = os.ReadFile(filepath.Join(s.op.dir, "capture.tar")); err != nil {
		s.t.Fatal(err)
	}
	return s.op.judge(entry)
}

// prepare follows "Before you change anything".
func (s *statefulSet) prepare() {
	s.follow(saveLogs)
	s.wantExit(0, `set -- logs-*/"$PEER.log" && test -s "$1"`)
	s.follow(turnOffRollouts)
	s.follow(addStartScript)
	s.isPrepared, s.hasStartScript = true, true
}

// finish follows "After the repair", if the repair needed the preparations.
func (s *statefulSet) finish() {
	if s.isPrepared {
		s.follow(removeStartScript)
		s.follow(restartOutdated)
		s.follow(turnOnRollouts)
		s.isPrepared = false
	}
}

// take carries out a step that needs no manual work, with the restatectl of the guide.
func (s *statefulSet) take(step recording.Step) {
	s.op.logf("   %s %v %s", step.Action, step.Nodes(), step.Command)
	if step.Action == actions.AllowEmptyDisk {
		s.op.checkNodesets(step.Nodes())
	}
	switch {
	case step.IsManual():
		s.t.Fatalf("the harness cannot carry out the action %s", step.Action)
	case step.Action == actions.TrimLogs:
		s.op.Eventually("trim the logs", func() error {
			s.op.writeRounds(2)
			err := s.runPrinted(step)
			time.Sleep(2 * time.Second) // the chain is shortened in the background
			if !s.op.isTrimmed(step) {
				return errors.Join(errors.New("old segments are left"), err)
			}
			return nil
		})
	case step.HasChangingCommand():
		s.op.within(commandPatience, "change the cluster", func() error { return s.runPrinted(step) })
	}
}

// runPrinted runs the command of a step, after the line of its plan that sets the address. It returns
// errRefused if the command fails or prints an error.
func (s *statefulSet) runPrinted(step recording.Step) error {
	command := step.CommandWithSetup()
	output, err := s.run("exec 2>&1\n" + command)
	if err != nil || strings.Contains(output, "ERROR") {
		return fmt.Errorf("%w: %s: %s", errRefused, command, output)
	}
	return nil
}

// awaitAllClear captures until check gives an all-clear, and takes no step.
func (s *statefulSet) awaitAllClear() { s.askUntilClear(func(recording.Step) {}) }

// repairByCommands follows the reports of check until one gives an all-clear.
func (s *statefulSet) repairByCommands() { s.askUntilClear(s.take) }

// askUntilClear passes the steps of each report to take, until check exits with 0 and gives an
// all-clear that is not provisional: while a follower catches up, the gates still say to wait. Every
// partition must then have all its writes.
func (s *statefulSet) askUntilClear(take func(recording.Step)) {
	s.op.Eventually("get an all-clear", func() error {
		s.op.settle()
		answer := s.ask(recording.Expectation{})
		if answer.IsClear && !answer.MustWait() {
			return nil
		}
		for _, step := range (recording.Situation{}).Plan(answer) {
			take(step)
		}
		return errors.New(answer.String())
	})
	s.op.within(2*clientPatience, "read after the all-clear", s.op.ledger.verify)
}
