package commands

import (
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze/format"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/upgrade"
	"restate-lint/rules"
	"restate-lint/rules/spelling"
	"restate-lint/snapshots/cluster"
)

func upgradeCommand() command {
	var request upgrade.Request
	flags := answerFlags(
		parsed("to", "the `RELEASE` to upgrade to", &request.To, upgrade.ParseTarget),
		parsed("from", "the `RELEASE` that the cluster runs, if the capture does not show it", &request.From, upgrade.ParseTarget),
		parsed("rollback-to", "check the way back to this `RELEASE`: after the upgrade, or without --to from what runs now", &request.RollbackTo, upgrade.ParseTarget),
		&cli.StringSliceFlag{Name: "uses", Usage: "the cluster uses this `FEATURE`; with \"none\", it uses no others than you name: " + strings.Join(upgrade.Features(), ", ")},
		toggle("require-complete", "answer \"no go\" if something was not checked"),
	)
	return command{name: "upgrade", arguments: "--to RELEASE CAPTURE", flags: withConfig(flags...), run: func(c *call) error { return judgeUpgrade(c, request) }}
}

func judgeUpgrade(c *call, request upgrade.Request) error {
	request.Uses, request.RequireComplete = c.StringSlice("uses"), c.Bool("require-complete")
	known := append(upgrade.Features(), upgrade.NoFeature)
	for _, feature := range request.Uses {
		if !slices.Contains(known, feature) {
			return usagef("--uses: %q is not a feature%s", feature, spelling.DidYouMean(feature, known))
		}
	}
	if !c.IsSet("to") && !c.IsSet("rollback-to") {
		return usagef("upgrade needs --to RELEASE, or --rollback-to RELEASE")
	}
	s, err := c.readOnly()
	if err != nil {
		return err
	}
	checker, err := c.newChecker(c.inputs, cluster.Release{})
	if err != nil {
		return err
	}
	request.Settings = make(map[string]lint.Settings)
	for rule, settings := range checker.all[0].file.Settings() {
		request.Settings[rule] = lint.Settings{Options: settings.Options}
	}
	report, err := upgrade.Evaluate(Version, s, rules.All(), request)
	if err != nil {
		return noAnswer(s, "", err)
	}
	c.noteIf(len(report.Blockers) > 0, found)
	c.noteIf(len(report.Blockers) == 0 && report.Verdict == upgrade.NoGo, unreadable) // for lack of evidence alone
	c.noteIf(s.Damaged(), unreadable)
	for _, crash := range report.Crashed {
		c.note(crashed)
		c.printError("%s: a rule crashed, please report it: %s", s.Name, format.Clean(crash))
	}
	c.fail(fileError(string(s.Name), report.Locate()))
	return c.answer(format.Upgrade(report))
}
