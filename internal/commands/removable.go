package commands

import (
	"math"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/condition"
	"restate-lint/snapshots/reading"
)

func removableCommand(env *Environment) *cli.Command {
	return &cli.Command{
		Name:      "removable",
		Usage:     "say whether a node may be removed now, and what to do first",
		ArgsUsage: "[NODE...] CAPTURE",
		Description: `Says for each NODE what still needs it, and which commands take it out safely. Also says what restatectl nodes remove would do,
which checks less, and which other nodes must not fail afterwards.

A NODE is N4, the name of a node, zone:eu.a, region:eu, @FILE with one on a line, or a list with commas. Several nodes are
judged one by one, and then together. Without a NODE, every node gets one line.

` + answerHelp + `

exit codes: 0 every NODE may be removed (without a NODE: none was removed too early), 1 a NODE must stay, or the cluster has an
outage, 2 wrong usage, 3 evidence is missing, or an input could not be read`,
		Flags: append(formatFlags(format.AnswerFormats()),
			&cli.BoolFlag{Name: "all", Usage: "print long tables as a whole"},
			colourFlag(),
		),
		Action: func(c *cli.Context) error {
			outputs, err := outputsOf(c, format.AnswerFormats())
			if err != nil {
				return err
			}
			arguments, err := captureArguments(c, math.MaxInt)
			if err != nil {
				return err
			}
			last := len(arguments) - 1
			_, err = cluster.ParseNodeID(arguments[last])
			onlyNodes := err == nil || last == 0 && !strings.ContainsAny(arguments[0], `-/\.`)
			if onlyNodes && !slices.ContainsFunc(arguments, exists) {
				return usagef("the capture is missing. To make one now: %s capture | sh | %[1]s removable %s -", Name, strings.Join(arguments, " "))
			}
			if last > 0 && exists(arguments[0]) && !exists(arguments[last]) {
				arguments = append(arguments[1:], arguments[0]) // people name the capture first, too
			}
			words, err := nodeWords("NODE", arguments[:last])
			if err != nil {
				return err
			}
			return env.withCapture(c, arguments[last], func(capture reading.Capture, s *snapshots.Snapshot) (exitCode, error) {
				answer, err := analyze.NewRemovable(Version, s, words)
				if err != nil {
					return clean, missingEvidence(s, "", err)
				}
				err = env.answer(c, outputs, format.Removable(answer, len(words) == 0), capture)
				return sure(s, removableCode(answer, len(words) == 0)), err
			})
		},
	}
}

// removableCode is the exit code for some nodes, or for a list of all: most of those are needed, which is no fault.
func removableCode(answer *analyze.Removable, all bool) exitCode {
	code := clean
	if answer.Condition.Service == condition.Outage {
		code = found
	}
	for i := range answer.Nodes {
		switch verdict := answer.Nodes[i].Verdict; {
		case verdict == analyze.RemovedTooEarly, verdict == analyze.Blocked && !all:
			code = worst(code, found)
		case verdict == analyze.NotKnown && !all:
			code = worst(code, unreadable)
		}
	}
	if answer.Together != nil && len(answer.Together.Blockers) > 0 {
		code = worst(code, found)
	}
	return code
}
