package commands

import (
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/ruledocs"
	"restate-lint/analyze/upgrade"
	"restate-lint/rules"
	"restate-lint/rules/config"
	"restate-lint/snapshots/load"
)

func rulesCommand() commandSpec {
	flags := append(ruleFlags("list"), profileFlag("list only the rules of a profile, with its thresholds: "))
	return commandSpec{name: "rules", run: runRules, flags: formatFlags(textAnd("json"), flags...)}
}

func runRules(c *invocation) error {
	profile := analyze.FindProfile(c.String("profile"))
	if profile == nil && c.IsSet("profile") {
		configurations, err := c.resolveConfigs([]load.Capture{{}})
		if err != nil {
			return err
		}
		profile = configurations[0].profile
	}
	selected, err := c.selectedRules(profile, new(config.File))
	if err != nil {
		return err
	}
	return c.writeAnswer(ruledocs.PrintableList(profile, selected, len(rules.All())))
}

func explainCommand() commandSpec {
	flags := formatFlags(textAnd("markdown"), boolFlag("all", "explain every rule"))
	return commandSpec{name: "explain", argsUsage: "RULE...", run: runExplain, flags: flags}
}

func runExplain(c *invocation) error {
	all := slices.Concat(rules.All(), upgrade.GateRules())
	switch {
	case c.Bool("all") && c.Args().Present():
		return usageErrorf("explain takes a RULE or --all, not both")
	case c.Bool("all") && c.hasOutputFormat("markdown"):
		return c.writeAnswer(ruledocs.PrintableReference(all))
	case c.Bool("all"):
		return c.writeAnswer(ruledocs.Printable(all...))
	case !c.Args().Present():
		return usageErrorf("explain needs a RULE, or --all; \"%s rules\" lists the rules", Name)
	}
	matched, err := matchRules(all, strings.Split(strings.Join(c.Args().Slice(), ","), ","))
	if err != nil {
		return usageErrors("", err)
	}
	return c.writeAnswer(ruledocs.Printable(matched...))
}
