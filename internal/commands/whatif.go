package commands

import (
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/condition"
	"restate-lint/snapshots/reading"
)

func whatIfCommand(env *Environment) *cli.Command {
	return &cli.Command{
		Name:      "whatif",
		Usage:     "say what stops if nodes fail, and whether they may be restarted",
		ArgsUsage: "SNAPSHOT",
		Description: `Answers one of three questions. Nodes that are dead in the capture stay dead.

  --without N3,N4
      What happens if these nodes fail? May they be restarted?
  --survey
      What happens if a node, a zone or a region fails? Which smallest
      sets of nodes stop a part of the cluster?
      This is the question if you ask none.
  --replication '{zone: 2}'
      Can the cluster fulfil this default replication? With which
      nodesets, and which failures would they survive?

Add --without to the second or third question if some nodes have failed already.

The first two questions also show whether every partition could be rebuilt from its snapshot or its log, if only the partition
stores of the workers (the directory db) were lost.

` + answerHelp + `

exit codes: 0 nothing is known to stop (with --survey: now), 1 an outage, a node that must keep running, or an impossible replication,
2 wrong usage, 3 an input could not be read or lacks nodes_config`,
		Flags: append(formatFlags(format.AnswerFormats()),
			&cli.StringSliceFlag{Name: "without", Usage: "these `NODES` fail: N3, a name, zone:eu.a, region:eu, @FILE with one on a line, or a list with commas; may be repeated"},
			&cli.BoolFlag{Name: "survey", Usage: "try every node, zone and region, and every set of two or three nodes"},
			&cli.StringFlag{Name: "replication", Usage: "try `PROPERTY` as the default replication: 3 or '{node: 3, zone: 2}'"},
			&cli.BoolFlag{Name: "all", Usage: "print long tables as a whole"},
			&cli.BoolFlag{Name: "require-complete", Usage: "exit with 3 if a part of the answer is undecided"},
			colourFlag(),
		),
		Action: func(c *cli.Context) error {
			outputs, err := outputsOf(c, format.AnswerFormats())
			if err != nil {
				return err
			}
			words, err := nodeWords("--without", c.StringSlice("without"))
			if err != nil {
				return err
			}
			var replication cluster.Replication
			switch {
			case c.Bool("survey") && c.IsSet("replication"):
				return usagef("--survey and --replication are two questions: ask one at a time")
			case c.IsSet("replication"):
				if replication, err = cluster.ParseReplication(c.String("replication")); err != nil {
					return usagef("--replication: %s", format.Clean(err.Error()))
				}
			}
			survey := c.Bool("survey") || len(words) == 0 && !c.IsSet("replication")
			if given := c.Args().Slice(); len(given) == 2 && !exists(given[0]) {
				return usagef("whatif takes 1 capture; did you mean --without %s?", shown(given[0]))
			}
			arguments, err := captureArguments(c, 1)
			if err != nil {
				return err
			}
			return env.withCapture(c, arguments[0], func(capture reading.Capture, s *snapshots.Snapshot) (exitCode, error) {
				code := func(lost, undecided bool) exitCode {
					switch {
					case undecided && c.Bool("require-complete"):
						return unreadable
					case lost:
						return sure(s, found)
					}
					return sure(s, clean)
				}
				if c.IsSet("replication") {
					a, err := analyze.NewReplicationAnswer(Version, s, replication, words)
					if err != nil {
						return clean, missingEvidence(s, "--without", err)
					}
					return code(!a.Possible(), len(a.Undecided) > 0), env.answer(c, outputs, format.Replication(a), capture)
				}
				if survey {
					a, err := analyze.NewSurvey(Version, s, words)
					if err != nil {
						return clean, missingEvidence(s, "--without", err)
					}
					return code(a.Before.Service == condition.Outage, analyze.LeavesOpen(a.Before)), env.answer(c, outputs, format.Survey(a), capture)
				}
				a, err := analyze.NewWhatIf(Version, s, words)
				if err != nil {
					return clean, missingEvidence(s, "--without", err)
				}
				return code(a.Stops(), analyze.LeavesOpen(a.After)), env.answer(c, outputs, format.WhatIf(a), capture)
			})
		},
	}
}

// nodeWords takes lists of nodes apart and reads the files that they name. What is the flag or argument that has them.
func nodeWords(what string, values []string) (words []string, err error) {
	for _, value := range values {
		for word := range strings.SplitSeq(value, ",") {
			word = strings.TrimSpace(word)
			file, isFile := strings.CutPrefix(word, "@")
			switch {
			case word == "" || file == "":
				return nil, usagef("%s: %q names no node", what, snapshots.Untrusted(value))
			case !isFile:
				words = append(words, word)
				continue
			}
			text, err := readList(file)
			if err != nil {
				return nil, usagef("%s: %s", what, format.Clean(err.Error()))
			}
			before := len(words)
			for line := range strings.Lines(string(text)) {
				line, _, _ = strings.Cut(line, "#") // the rest is a comment
				for word := range strings.SplitSeq(line, ",") {
					word = strings.TrimSpace(word)
					if word != "" {
						words = append(words, word)
					}
				}
			}
			if len(words) == before {
				return nil, usagef("%s: %s names no node", what, shown(file))
			}
		}
	}
	return words, nil
}

// mostListed bounds a file with names of nodes, in bytes.
const mostListed = 1 << 20

// readList reads such a file.
func readList(name string) ([]byte, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // only read from
	text, err := io.ReadAll(io.LimitReader(file, mostListed+1))
	if err == nil && len(text) > mostListed {
		err = fmt.Errorf("%s is larger than %d MiB", name, mostListed>>20)
	}
	return text, err
}
