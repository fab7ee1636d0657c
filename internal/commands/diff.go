package commands

import (
	"errors"

	"github.com/hashicorp/go-multierror"

	"restate-lint/analyze/capturediff"
	"restate-lint/analyze/diagnosis"
	"restate-lint/snapshots/cluster"
)

func diffCommand() commandSpec {
	flags := withConfigFlags(answerFlags(append(ruleFlags("run"), allFlag())...)...)
	return commandSpec{name: "diff", argsUsage: "BEFORE AFTER", flags: flags, run: runDiff}
}

func runDiff(c *invocation) error {
	arguments, err := c.captureArguments(2)
	if err != nil {
		return err
	} else if len(arguments) != 2 {
		return usageErrorf("diff takes two captures: BEFORE AFTER")
	}
	before, errBefore := checkDiffInput(c, arguments[0])
	after, errAfter := checkDiffInput(c, arguments[1])
	if err := multierror.Append(errBefore, errAfter).ErrorOrNil(); err != nil {
		return err
	}
	d := capturediff.NewDiff(Version, before, after)
	d.Dir = localDir(c.inputs[len(c.inputs)-1])
	c.reportIOError(d.Locate(&after.Result))
	return c.writeDecision(capturediff.Printable(d),
		after.InputOutcome(), before.InputOutcome(), failIf(d.HasChanges(), "the captures differ"))
}

// checkDiffInput loads and checks one of the two captures of diff. Each gets its own checker,
// because the captures may have the same name.
func checkDiffInput(c *invocation, argument string) (*diagnosis.Result, error) {
	s, err := c.loadCapture("two captures", argument)
	if err != nil {
		return nil, err
	}
	if s.HasOnlySettings() {
		return nil, newInputError(s,
			errors.New("diff compares captures of a cluster, and cannot judge a change of configuration files"))
	}
	checker, err := c.newCaptureChecker(c.inputs[len(c.inputs)-1:], cluster.Release{})
	if err != nil {
		return nil, err
	}
	result := checker.check(s)
	c.reportUnchecked(string(s.Name), result.Coverage.Unchecked)
	return result, nil
}
