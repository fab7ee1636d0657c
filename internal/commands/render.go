package commands

import (
	"bufio"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/internal/committed"
	"restate-lint/rules"
	"restate-lint/snapshots/reading"
)

func renderCommand(env *Environment) *cli.Command {
	return &cli.Command{
		Name:      "render",
		Usage:     "print a saved report in another format",
		ArgsUsage: "REPORT",
		Description: `A REPORT is a file that "check" wrote with --format json or html, or - for standard input. Nothing is checked again, and the
captures are not needed. Without them, text and html show no excerpts. The exit code says nothing about findings.

` + formatHelp,
		Flags: append(formatFlags(format.Formats()), []cli.Flag{
			choiceFlag("fail-on", "in junit, fail tests on findings of this severity and above", "error", "warning", "note", "never"),
			showFlag(),
			&cli.BoolFlag{Name: "all", Usage: "print every finding in full, including notes"},
			&cli.BoolFlag{Name: "show-suppressed", Usage: "print suppressed findings too"},
			colourFlag(),
		}...),
		Action: func(c *cli.Context) error {
			outputs, err := outputsOf(c, format.Formats())
			if err != nil {
				return err
			}
			if c.NArg() != 1 {
				return usagef("render needs one REPORT: a file that \"%s check --format json\" wrote, or - for standard input", Name)
			}
			name := c.Args().First()
			saved, err := env.readReport(name)
			if err != nil {
				return err
			}
			failOn := severityOf(c.String("fail-on"))
			reports, err := env.openReports(outputs, []reading.Capture{{Name: name, Path: name}}, format.Options{
				Tool:   saved.Tool,
				Rules:  rulesOf(saved),
				FailOn: func(*analyze.Result) rules.Severity { return failOn },
				Text:   env.textOf(c, thresholds(c, nil).show, len(saved.Captures) > 1),
			})
			if err != nil {
				return err
			}
			return reports.write(saved)
		},
	}
}

func (env *Environment) readReport(name string) (saved *analyze.Report, err error) {
	in := env.Stdin
	if name != "-" {
		var f *os.File
		if f, err = os.Open(name); err == nil {
			defer func() { _ = f.Close() }() // only read from
			in = f
		}
	}
	if err == nil {
		saved, err = analyze.ReadReport(bufio.NewReader(in))
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %s", shown(name), format.Clean(strings.ReplaceAll(committed.Reason(err).Error(), "\n", " ")))
	}
	return saved, nil
}

// rulesOf are the rules that a saved report is about, as far as this version has them, sorted by id.
func rulesOf(saved *analyze.Report) []*rules.Rule {
	asked := make(map[string]bool)
	for _, result := range saved.Captures {
		for _, o := range result.Outcomes {
			asked[o.Rule] = true
		}
	}
	return slices.DeleteFunc(rules.All(), func(rule *rules.Rule) bool { return !asked[rule.ID] })
}

func (r *reports) write(saved *analyze.Report) error {
	r.total.Remarks = saved.Remarks
	for _, remark := range saved.Remarks {
		r.env.complain("%s", format.Clean(remark.String()))
	}
	for _, result := range saved.Captures {
		if err := r.result(result); err != nil {
			return err
		}
	}
	r.total.Failures = saved.Failures
	return r.end()
}
