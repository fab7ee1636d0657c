package commands

import (
	"errors"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze/format"
	"restate-lint/analyze/upgrade"
	"restate-lint/internal/spelling"
	"restate-lint/rules"
	"restate-lint/snapshots"
	"restate-lint/snapshots/reading"
)

func upgradeCommand(env *Environment) *cli.Command {
	return &cli.Command{
		Name:      "upgrade",
		Usage:     "say whether a cluster may be upgraded, or rolled back, to a release: go or no go",
		ArgsUsage: "--to RELEASE CAPTURE",
		Description: `Answers "go" (exit code 0) or "no go" (1), with all reasons, and all steps in their order. 1.7 means the newest 1.7 release.
There is no answer for a release that is not out.

If an upgrade or a rollback is half done, you get both ways out: finish it, or go back.

The capture shows what the cluster runs, in nodes_config (since Restate 1.6) and in cluster markers. If it does not, use --from.
The oldest release counts. More files make the answer more complete. Put them into the capture, or into config/ there: .cluster-marker and
restate.toml of every node, and a list of the files in every data directory (from ls -a, or find).

What the capture does not show is listed as not checked. With --require-complete, that means "no go", with exit code 3 if there is
no other reason. The exit code is also 3 if nothing shows what the cluster runs and nodes_config is missing.

` + answerHelp + `

Only the options of rules count in a configuration, such as the limit in "explain metadata-oversize". Severities and suppressions
change nothing here.`,
		Flags: slices.Concat(formatFlags(format.AnswerFormats()), []cli.Flag{
			&cli.StringFlag{Name: "to", Usage: "the `RELEASE` to upgrade to"},
			&cli.StringFlag{Name: "from", Usage: "the `RELEASE` that the cluster runs, if the capture does not show it"},
			&cli.StringFlag{Name: "rollback-to", Usage: "check the way back to this `RELEASE`: after the upgrade, or without --to from what runs now"},
			&cli.StringSliceFlag{Name: "uses", Usage: "the cluster uses this `FEATURE`; with \"none\", it uses no others than you name: " + strings.Join(upgrade.Features(), ", ") + "; may be repeated"},
			&cli.BoolFlag{Name: "require-complete", Usage: "answer \"no go\" if something was not checked"},
			colourFlag(),
		}, configFlags()),
		Action: func(c *cli.Context) error {
			outputs, err := outputsOf(c, format.AnswerFormats())
			if err != nil {
				return err
			}
			request, err := upgradeRequest(c)
			if err != nil {
				return err
			}
			arguments, err := captureArguments(c, 1)
			if err != nil {
				return err
			}
			return env.withCapture(c, arguments[0], func(capture reading.Capture, s *snapshots.Snapshot) (exitCode, error) {
				checker, err := env.newChecker(c, []reading.Capture{capture})
				if err != nil {
					return clean, err
				}
				request.Settings = make(map[string]rules.Settings)
				for rule, settings := range checker.plans[string(s.Name)].options.Settings {
					request.Settings[rule] = rules.Settings{Options: settings.Options}
				}
				report, err := upgrade.Judge(Version, s, request)
				code := clean
				switch {
				case errors.Is(err, upgrade.ErrNoAnswer):
					return clean, &exit{code: unreadable, message: s.Name.String() + ": " + err.Error()}
				case err != nil:
					return clean, missingEvidence(s, "", err)
				case len(report.Blockers) > 0:
					code = found
				case report.Verdict == upgrade.NoGo: // for lack of evidence alone
					code = unreadable
				}
				for _, crash := range report.Crashed {
					env.complain("%s: a rule crashed, please report it: %s", s.Name, format.Clean(crash))
					code = crashed
				}
				if err := report.Locate(); err != nil {
					env.complain("%s: %s", s.Name, format.Clean(strings.Join(strings.Fields(err.Error()), " ")))
					code = worst(code, unreadable)
				}
				return sure(s, code), env.answer(c, outputs, format.Upgrade(report), capture)
			})
		},
	}
}

func upgradeRequest(c *cli.Context) (request upgrade.Request, err error) {
	request.Uses = c.StringSlice("uses")
	request.RequireComplete = c.Bool("require-complete")
	known := append(upgrade.Features(), upgrade.NoFeature)
	for _, feature := range request.Uses {
		if !slices.Contains(known, feature) {
			return request, usagef("--uses: %q is not a feature%s", feature, spelling.DidYouMean(feature, known))
		}
	}
	if !c.IsSet("to") && !c.IsSet("rollback-to") {
		return request, usagef("upgrade needs --to RELEASE, or --rollback-to RELEASE")
	}
	if request.To, err = releaseFlag(c, "to"); err != nil {
		return request, err
	}
	if request.RollbackTo, err = releaseFlag(c, "rollback-to"); err != nil {
		return request, err
	}
	request.From, err = releaseFlag(c, "from")
	return request, err
}
