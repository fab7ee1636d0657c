package commands

import (
	"cmp"
	"strconv"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/snapshots/cluster"
)

func describeCommand() commandSpec {
	return commandSpec{name: "describe", argsUsage: "CAPTURE [LOGLET]", run: runDescribe, flags: formatFlags(textAnd("json"),
		boolFlag("documents", "show every document and store that was read, with source, version and size"),
		boolFlag("nodes", "show the nodes"),
		boolFlag("logs", "show the logs"),
		boolFlag("partitions", "show the partitions"),
		boolFlag("services", "show which deployment serves each service"),
		&cli.StringFlag{Name: "log", Usage: "show the segment chain of log `ID`"},
		&cli.StringFlag{Name: "loglet", Usage: "show the loglet `ID`: 0_1 or its raw number"},
		allFlag(),
	)}
}

func runDescribe(c *invocation) error {
	view, err := parseDescribeView(c)
	if err != nil {
		return err
	}
	s, err := c.loadCapture(c.Args().First(), "one capture")
	if err != nil {
		return err
	}
	description, err := analyze.Describe(Version, s, view)
	if err != nil {
		return analysisError(s, "", err)
	}
	if c.hasOutputFormat("json") {
		if err := description.HashSources(); err != nil {
			return err
		}
	}
	return c.writeAnswer(format.Describe(description))
}

// parseDescribeView returns the sections that the flags and the optional LOGLET argument select.
// The default is nodes, logs, partitions and services.
func parseDescribeView(c *invocation) (analyze.DescribeOptions, error) {
	view := analyze.DescribeOptions{
		Nodes:      c.Bool("nodes"),
		Logs:       c.Bool("logs"),
		Partitions: c.Bool("partitions"),
		Services:   c.Bool("services"),
		Documents:  c.Bool("documents"),
	}
	if _, err := c.captureArguments(2); err != nil {
		return view, err
	} else if c.NArg() == 2 && c.IsSet("loglet") {
		return view, usageErrorf("describe takes one loglet: --loglet or a second argument")
	}
	if loglet := cmp.Or(c.String("loglet"), c.Args().Get(1)); loglet != "" || c.IsSet("loglet") {
		id, err := cluster.ParseLogletID(loglet)
		if node, other := cluster.ParseNodeID(loglet); err != nil && other == nil {
			return view, usageErrorf("%v is a node and no loglet: describe --nodes lists them, and removable %[1]v says what needs one", node)
		} else if err != nil {
			return view, usageErrorf("%v", err)
		}
		view.Loglet = &id
	}
	if c.IsSet("log") {
		n, err := strconv.ParseUint(c.String("log"), 10, 32)
		if err != nil {
			return view, usageErrorf("--log: %q is not the number of a log", c.String("log"))
		}
		view.Log = new(cluster.LogID(n))
	}
	if view == (analyze.DescribeOptions{}) {
		view = analyze.DescribeOptions{Nodes: true, Logs: true, Partitions: true, Services: true}
	}
	return view, nil
}
