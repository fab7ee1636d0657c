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

func renderCommand() command {
	return command{name: "render", arguments: "REPORT", flags: formatFlags(format.Formats(), reportFlags("in junit, fail tests")...), run: render}
}

func render(c *call) error {
	if c.NArg() != 1 {
		return usagef("render needs one REPORT: a file that \"%s check --format json\" wrote, or - for standard input", Name)
	}
	name := c.Args().First()
	saved, err := readReport(name, c.Stdin)
	if err != nil {
		return errors.New(message("%v", fileError(name, err)))
	}
	c.inputs = []load.Capture{{Name: name, Path: name}}
	text, thresholds := c.text(), c.thresholds(nil)
	text.Show, text.Named = thresholds.show, len(saved.Captures) > 1
	report, err := c.openReport(format.Options{Tool: saved.Tool, Rules: rules.All(), Text: text, FailOn: func(*analyze.Result) lint.Severity { return thresholds.failOn }})
	if err != nil {
		return err
	}
	report.Remarks, report.Failures = saved.Remarks, saved.Failures
	for _, remark := range saved.Remarks {
		c.printError("%s", format.Clean(remark.String()))
	}
	for _, result := range saved.Captures {
		report.add(result)
	}
	report.end()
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
	defer func() { _ = file.Close() }() // only read from
	return analyze.ReadReport(file, rules.All())
}
