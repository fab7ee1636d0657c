package commands

import (
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/page"
	"restate-lint/analyze/whatif"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
)

func whatIfCommand() commandSpec {
	var replication cluster.Replication
	flags := answerFlags(
		newListFlag("without", "simulate the failure of the nodes `NODE,...`"),
		boolFlag("survey", "simulate the failure of every node, zone and region, and of every set of two or three nodes"),
		parsedFlag("replication", "simulate `PROPERTY` as the default replication: 3 or '{node: 3, zone: 2}'", &replication,
			cluster.ParseReplication),
		boolFlag("require-complete", "exit with 3 if any part of the result is unknown"),
		allFlag(),
	)
	return commandSpec{
		name:      "whatif",
		argsUsage: "CAPTURE",
		flags:     flags,
		run:       func(c *invocation) error { return runWhatIf(c, replication) },
	}
}

func runWhatIf(c *invocation, replication cluster.Replication) error {
	selectors, err := parseNodeSelectors("--without", c.StringSlice("without"))
	switch {
	case err != nil:
		return err
	case c.Bool("survey") && c.IsSet("replication"):
		return usageErrorf("--survey and --replication cannot be combined")
	case c.NArg() >= 2 && !isPathArgument(c.Args().First()) && !strings.ContainsAny(c.Args().First(), `/\`):
		return usageErrorf("whatif takes 1 capture; did you mean --without %s?", displayName(c.Args().First()))
	}
	s, err := c.loadSoleCapture()
	if err != nil {
		return err
	}
	answer := func(a page.Answer, stops, undecided bool) error {
		c.raiseExitCodeIf(stops, exitFindings)
		c.raiseExitCode(uncheckedExitCode(analyze.WhyUnchecked(s.Snapshot)))
		c.raiseExitCodeIf(undecided && c.Bool("require-complete"), exitUnknown)
		return c.writeAnswer(a)
	}
	switch {
	case c.IsSet("replication"):
		a, err := whatif.NewReplicationReport(Version, s, replication, selectors)
		if err != nil {
			return analysisError(s, "--without", err)
		}
		return answer(whatif.PrintableReplication(a), !a.IsPossible(), len(a.Undecided) > 0)
	case c.Bool("survey") || len(selectors) == 0:
		a, err := whatif.NewFailureSurvey(Version, s, rules.All(), selectors)
		if err != nil {
			return analysisError(s, "--without", err)
		}
		c.raiseExitCodeIf(a.Before.Inconclusive || a.Before.LacksEvidence(health.ClaimFaultTolerant) || s.MetadataStore.IsAssumed, exitUnknown)
		return answer(whatif.PrintableSurvey(a), a.Before.Service == health.Outage, whatif.HasUndecidedParts(a.Before))
	}
	a, err := whatif.NewWhatIf(Version, s, rules.All(), selectors)
	if err != nil {
		return analysisError(s, "--without", err)
	}
	c.raiseExitCodeIf(a.Answer == health.Undecided, exitUnknown)
	return answer(whatif.Printable(a), a.Answer == health.No || a.Answer == health.Wait, whatif.HasUndecidedParts(a.After))
}
