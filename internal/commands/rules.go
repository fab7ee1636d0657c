package commands

import (
	"slices"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/analyze/upgrade"
	"restate-lint/golden/config"
	"restate-lint/rules"
	"restate-lint/snapshots/load"
)

func rulesCommand() commandSpec {
	return commandSpec{name: "rules", run: runRules, flags: []cli.Flag{
		newEnumFlag("format", "how to print the list", "text", "json"),
		profileFlag("list only the rules of a profile, with its thresholds: "),
		colorFlag(),
	}}
}

func runRules(c *invocation) error {
	profile := analyze.FindProfile(c.String("profile"))
	if profile == nil && c.IsSet("profile") {
		configurations, _, err := c.resolveConfigs([]load.Capture{{}})
		if err != nil {
			return err
		}
		profile = configurations[0].profile
	}
	return c.writeAnswer(format.Rules(profile, new(config.File).EnabledRules(profile), len(rules.All())))
}

func explainCommand() commandSpec {
	return commandSpec{name: "explain", argsUsage: "RULE...", run: runExplain, flags: []cli.Flag{
		newEnumFlag("format", "how to print the documentation", "text", "markdown"),
		boolFlag("all", "explain every rule"),
		colorFlag(),
	}}
}

func runExplain(c *invocation) error {
	all := slices.Concat(rules.All(), upgrade.GateRules())
	switch {
	case c.Bool("all") && c.Args().Present():
		return usageErrorf("explain takes a RULE or --all, not both")
	case c.Bool("all") && c.String("format") == "markdown":
		return c.writeAnswer(format.RuleReference(all))
	case c.Bool("all"):
		return c.writeAnswer(format.Explain(all...))
	case !c.Args().Present():
		return usageErrorf("explain needs a RULE, or --all; \"%s rules\" lists them", Name)
	}
	matched, err := matchRules(all, c.Args().Slice())
	if err != nil {
		return usageErrors("", err)
	}
	return c.writeAnswer(format.Explain(matched...))
}
