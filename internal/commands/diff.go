package commands

import (
	"slices"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/snapshots"
	"restate-lint/snapshots/reading"
)

func diffCommand(env *Environment) *cli.Command {
	return &cli.Command{
		Name:      "diff",
		Usage:     "say what happened to a cluster between two captures",
		ArgsUsage: "BEFORE AFTER",
		Description: `Says what changed for the users of the cluster, then what happened to its nodes, logs, partitions and services, then which
problems are new or solved. What only one of the captures shows counts as unchanged.

` + answerHelp + `
Markdown is a comment for a pull request: it is empty if there is no difference.

exit codes: 0 nothing changed, or only what a healthy cluster does by itself (snapshots, trims, new segments), 1 a difference,
2 wrong usage, 3 an input could not be read, 4 a rule crashed`,
		Flags: slices.Concat(formatFlags(format.AnswerFormats()), []cli.Flag{
			&cli.BoolFlag{Name: "all", Usage: "print long lists as a whole"},
			colourFlag(),
		}, configFlags()),
		Action: func(c *cli.Context) error {
			outputs, err := outputsOf(c, format.AnswerFormats())
			if err != nil {
				return err
			}
			arguments, err := captureArguments(c, 2)
			if err != nil {
				return err
			}
			if len(arguments) != 2 {
				return usagef("diff takes two captures: BEFORE AFTER")
			}
			var results []*analyze.Result
			var both []reading.Capture
			for _, argument := range arguments {
				captures, _, code := env.searchCaptures([]string{argument})
				if code != clean {
					return exitWith(code)
				}
				if len(captures) != 1 {
					return usagef("diff takes two captures, but %q contains %d", argument, len(captures))
				}
				both = append(both, captures[0])
				checker, err := env.newChecker(c, captures)
				if err != nil {
					return err
				}
				_, code, err = env.readCapture(captures[0], func(s *snapshots.Snapshot) error {
					result := checker.check(s)
					results = append(results, result)
					return result.Locate()
				})
				if code != clean || err != nil {
					return exitWith(code)
				}
			}
			d := analyze.NewDiff(Version, results[0], results[1])
			if err := env.answer(c, outputs, format.Diff(d), both...); err != nil || !d.Any() {
				return err
			}
			return exitWith(found)
		},
	}
}
