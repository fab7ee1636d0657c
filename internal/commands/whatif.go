package commands

import (
	"github.com/urfave/cli/v2"

	"restate-lint/analyze/format"
	"restate-lint/analyze/health"
	"restate-lint/analyze/whatif"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
)

func whatIfCommand() command {
	var replication cluster.Replication
	flags := answerFlags(
		&cli.StringSliceFlag{Name: "without", Usage: "these `NODES` fail: N3, a name, zone:eu.a, region:eu, @FILE with one on a line, or a list with commas"},
		toggle("survey", "try every node, zone and region, and every set of two or three nodes"),
		parsed("replication", "try `PROPERTY` as the default replication: 3 or '{node: 3, zone: 2}'", &replication, cluster.ParseReplication),
		toggle("require-complete", "exit with 3 if a part of the answer is undecided"),
		allFlag(),
	)
	return command{name: "whatif", arguments: "CAPTURE", flags: flags, run: func(c *call) error { return whatIf(c, replication) }}
}

func whatIf(c *call, replication cluster.Replication) error {
	words, err := nodeWords("--without", c.StringSlice("without"))
	switch {
	case err != nil:
		return err
	case c.Bool("survey") && c.IsSet("replication"):
		return usagef("--survey and --replication are two questions: ask one at a time")
	case c.NArg() == 2 && !exists(c.Args().First()):
		return usagef("whatif takes 1 capture; did you mean --without %s?", shown(c.Args().First()))
	}
	s, err := c.readOnly()
	if err != nil {
		return err
	}
	answer := func(a format.Answer, stops, undecided bool) error {
		c.noteIf(stops, found)
		c.noteIf(s.Damaged() || undecided && c.Bool("require-complete"), unreadable)
		return c.answer(a)
	}
	switch {
	case c.IsSet("replication"):
		a, err := whatif.NewReplicationAnswer(Version, s, replication, words)
		if err != nil {
			return noAnswer(s, "--without", err)
		}
		return answer(format.Replication(a), !a.Possible(), len(a.Undecided) > 0)
	case c.Bool("survey") || len(words) == 0:
		a, err := whatif.NewSurvey(Version, s, rules.All(), words)
		if err != nil {
			return noAnswer(s, "--without", err)
		}
		return answer(format.Survey(a), a.Before.Service == health.Outage, whatif.LeavesOpen(a.Before))
	}
	a, err := whatif.NewWhatIf(Version, s, rules.All(), words)
	if err != nil {
		return noAnswer(s, "--without", err)
	}
	return answer(format.WhatIf(a), a.Stops(), whatif.LeavesOpen(a.After))
}
