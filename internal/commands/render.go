package commands

import (
	"errors"
	"io"
	"os"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/analyze/lint"
	"restate-lint/rules"
	"restate-lint/snapshots/load"
)

func renderCommand() commandSpec {
	return commandSpec{
		name:      "render",
		argsUsage: "REPORT",
		flags:     formatFlags(format.Formats(), reportFlags("in junit output, fail a test")...),
		run:       runRender,
	}
}

func runRender(c *invocation) error {
	if c.NArg() != 1 {
		return usageErrorf("render needs one REPORT: a file that \"%s check --format json\" wrote, or - for standard input", Name)
	}
	name := c.Args().First()
	saved, err := readReport(name, c.Stdin)
	if err != nil {
		return errors.New(formatMessage("%v", fileError(name, err)))
	}
	c.inputs = []load.Capture{{Name: name, Path: name}}
	text, thresholds := c.textStyle(), c.effectiveThresholds(nil)
	text.MinSeverity, text.MultipleCaptures = thresholds.show, len(saved.Captures) > 1
	report, err := c.openReport(format.Options{
		Tool:   saved.Tool,
		Rules:  rules.All(),
		Text:   text,
		FailOn: func(*analyze.Result) lint.Severity { return thresholds.failOn },
	})
	if err != nil {
		return err
	}
	report.Remarks, report.Failures = saved.ConfigNotices, saved.Failures
	for _, remark := range saved.ConfigNotices {
		c.printError("%s", format.Sanitize(remark.String()))
	}
	for _, result := range saved.Captures {
		report.writeResult(result)
	}
	report.finish()
	return nil
}

func readReport(name string, stdin io.Reader) (*analyze.Report, error) {
	if name == "-" {
		return analyze.ReadReport(stdin, rules.All())
	}
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // opened read-only
	return analyze.ReadReport(file, rules.All())
}
