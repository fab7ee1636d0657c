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

func rulesCommand() command {
	return command{name: "rules", run: listRules, flags: []cli.Flag{
		choiceFlag("format", "how to print the list", "text", "json"),
		profileFlag("list only the rules of a profile, with its thresholds: "),
		colourFlag(),
	}}
}

func listRules(c *call) error {
	profile := analyze.FindProfile(c.String("profile"))
	if profile == nil && c.IsSet("profile") {
		configurations, _, err := c.configurations([]load.Capture{{}})
		if err != nil {
			return err
		}
		profile = configurations[0].profile
	}
	return c.answer(format.Rules(profile, new(config.File).Chosen(profile), len(rules.All())))
}

func explainCommand() command {
	return command{name: "explain", arguments: "RULE...", run: explain, flags: []cli.Flag{
		choiceFlag("format", "how to print the documentation", "text", "markdown"),
		toggle("all", "explain every rule"),
		colourFlag(),
	}}
}

func explain(c *call) error {
	all := slices.Concat(rules.All(), upgrade.Gates())
	switch {
	case c.Bool("all") && c.Args().Present():
		return usagef("explain takes a RULE or --all, not both")
	case c.Bool("all") && c.String("format") == "markdown":
		return c.answer(format.Reference(all))
	case c.Bool("all"):
		return c.answer(format.Explain(all...))
	case !c.Args().Present():
		return usagef("explain needs a RULE, or --all; \"%s rules\" lists them", Name)
	}
	meant, err := matching(all, c.Args().Slice())
	if err != nil {
		return usagef("%v", err)
	}
	return c.answer(format.Explain(meant...))
}
