package commands

import (
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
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
		name: "whatif", statesRelease: true,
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
	input := analyze.WhyClusterUnchecked(s.Snapshot).Outcome()
	requireComplete := c.Bool("require-complete")
	switch {
	case c.IsSet("replication"):
		a, err := whatif.NewReplicationReport(Version, s, replication, selectors)
		if err != nil {
			return analysisError(s, "--without", err)
		}
		return c.writeDecision(whatif.PrintableReplication(a), input,
			failIf(!a.IsPossible(), "the cluster cannot provide that replication"),
			inconclusiveIf(requireComplete && len(a.Undecided) > 0))
	case c.Bool("survey") || len(selectors) == 0:
		a, err := whatif.NewFailureSurvey(Version, s, rules.All(), selectors)
		if err != nil {
			return analysisError(s, "--without", err)
		}
		lacksEvidence := a.Before.Inconclusive || a.Before.LacksEvidence(health.ClaimFaultTolerant)
		return c.writeDecision(whatif.PrintableSurvey(a), input,
			failIf(a.Before.Service == health.Outage, "the cluster has an outage"),
			inconclusiveIf(lacksEvidence || s.MetadataStore.IsAssumed),
			inconclusiveIf(requireComplete && whatif.HasUndecidedParts(a.Before)))
	}
	a, err := whatif.NewWhatIf(Version, s, rules.All(), selectors)
	if err != nil {
		return analysisError(s, "--without", err)
	}
	return c.writeDecision(whatif.Printable(a), input,
		failIf(a.Answer == health.No || a.Answer == health.Wait, "the nodes may not stop now"),
		inconclusiveIf(a.Answer == health.Undecided),
		inconclusiveIf(requireComplete && whatif.HasUndecidedParts(a.After)))
}
