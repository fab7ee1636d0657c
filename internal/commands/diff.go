package commands

import (
	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/cluster"
)

func diffCommand() command {
	return command{name: "diff", arguments: "BEFORE AFTER", flags: withConfig(answerFlags(allFlag())...), run: diff}
}

func diff(c *call) error {
	arguments, err := c.captureArguments(2)
	if err != nil {
		return err
	} else if len(arguments) != 2 {
		return usagef("diff takes two captures: BEFORE AFTER")
	}
	var results [2]*analyze.Result
	for i, argument := range arguments {
		s, err := c.read(argument, "two captures")
		if err != nil {
			return err
		}
		checker, err := c.newChecker(c.inputs[i:], cluster.Release{}) // both may have the same name
		if err != nil {
			return err
		}
		results[i] = checker.check(s)
		c.fail(results[i].Locate())
	}
	d := statediff.NewDiff(Version, results[0], results[1])
	c.noteIf(d.Any(), found)
	return c.answer(format.Diff(d))
}
