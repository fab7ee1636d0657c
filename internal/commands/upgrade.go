package commands

import (
	"slices"
	"strings"

	"github.com/hashicorp/go-multierror"

	"restate-lint/analyze/format"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/upgrade"
	"restate-lint/rules"
	"restate-lint/rules/spelling"
	"restate-lint/snapshots/cluster"
)

func upgradeCommand() commandSpec {
	var request upgrade.Request
	flags := answerFlags(
		parsedFlag("to", "the target `RELEASE` of the upgrade", &request.To, upgrade.ParseTarget),
		parsedFlag("from", "the `RELEASE` that the cluster runs, if the capture does not show it", &request.From, upgrade.ParseTarget),
		parsedFlag("rollback-to", "check a rollback to `RELEASE`: from the release of --to, or else from the running release",
			&request.RollbackTo, upgrade.ParseTarget),
		newListFlag("uses", "declare that the cluster uses the features `FEATURE,...`: "+strings.Join(upgrade.FeatureNames(), ", ")+
			". Add \"none\" to declare that it uses no others"),
		boolFlag("require-complete", "report no-go if anything could not be checked"),
	)
	return commandSpec{
		name:      "upgrade",
		argsUsage: "--to RELEASE CAPTURE",
		flags:     withConfigFlags(flags...),
		run:       func(c *invocation) error { return runUpgrade(c, request) },
	}
}

func runUpgrade(c *invocation, request upgrade.Request) error {
	request.UsedFeatures, request.RequireComplete = c.StringSlice("uses"), c.Bool("require-complete")
	known := append(upgrade.FeatureNames(), upgrade.NoFeature)
	var errs *multierror.Error
	for _, feature := range request.UsedFeatures {
		if !slices.Contains(known, feature) {
			errs = multierror.Append(errs, usageErrorf("--uses: unknown feature %q%s", feature, spelling.DidYouMean(feature, known)))
		}
	}
	if err := errs.ErrorOrNil(); err != nil {
		return err
	}
	if !c.IsSet("to") && !c.IsSet("rollback-to") {
		return usageErrorf("upgrade needs --to RELEASE, or --rollback-to RELEASE")
	}
	s, err := c.loadSoleCapture()
	if err != nil {
		return err
	}
	checker, err := c.newCaptureChecker(c.inputs, cluster.Release{})
	if err != nil {
		return err
	}
	request.Settings = make(map[string]lint.Settings)
	for rule, settings := range checker.plans[0].file.RuleSettings() {
		request.Settings[rule] = lint.Settings{Options: settings.Options}
	}
	report, err := upgrade.Evaluate(Version, s, rules.All(), request)
	if err != nil {
		return analysisError(s, "", err)
	}
	c.raiseExitCodeIf(len(report.Blockers) > 0, exitFindings)
	// "no-go" only because evidence is missing
	c.raiseExitCodeIf(len(report.Blockers) == 0 && report.Verdict == upgrade.VerdictNoGo, exitUnreadable)
	c.raiseExitCodeIf(s.HasDamagedFiles(), exitUnreadable)
	for _, crash := range report.CrashedRules {
		c.raiseExitCode(exitCrashed)
		c.printError("%s: a rule crashed, please report it: %s", s.Name, format.Sanitize(crash))
	}
	c.reportIOError(fileError(string(s.Name), report.Locate()))
	return c.writeAnswer(format.Upgrade(report))
}
