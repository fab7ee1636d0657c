package commands

import (
	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/cluster"
)

func diffCommand() commandSpec {
	return commandSpec{name: "diff", argsUsage: "BEFORE AFTER", flags: withConfigFlags(answerFlags(allFlag())...), run: runDiff}
}

func runDiff(c *invocation) error {
	arguments, err := c.captureArguments(2)
	if err != nil {
		return err
	} else if len(arguments) != 2 {
		return usageErrorf("diff takes two captures: BEFORE AFTER")
	}
	var results [2]*analyze.Result
	for i, argument := range arguments {
		s, err := c.loadCapture(argument, "two captures")
		if err != nil {
			return err
		}
		// one checker each: the captures may have the same name
		checker, err := c.newCaptureChecker(c.inputs[i:], cluster.Release{})
		if err != nil {
			return err
		}
		results[i] = checker.check(s)
		c.reportIOError(results[i].Locate())
	}
	d := statediff.NewDiff(Version, results[0], results[1])
	c.raiseExitCodeIf(d.Any(), exitFindings)
	return c.writeAnswer(format.Diff(d))
}
