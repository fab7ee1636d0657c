package commands

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze/describe"
	"restate-lint/snapshots/cluster"
)

func describeCommand() commandSpec {
	return commandSpec{name: "describe", statesRelease: true, argsUsage: "CAPTURE [LOGLET]", run: runDescribe, flags: formatFlags(textAnd("json"),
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
	paths, err := c.captureArguments(math.MaxInt)
	if err != nil {
		return err
	}
	loglet := ""
	if last := len(paths) - 1; last > 0 && isLogletArgument(paths[last]) {
		paths, loglet = paths[:last], paths[last]
	}
	if slices.ContainsFunc(paths[1:], isLogletArgument) {
		return usageErrorf("describe takes one loglet, as its last argument")
	}
	view, err := parseDescribeView(c, loglet)
	if err != nil {
		return err
	}
	s, err := c.loadCapture("one capture", paths...)
	if err != nil {
		return err
	}
	description, err := describe.Capture(Version, s, view)
	if err != nil {
		// A small number is a loglet of log 0, but was more likely meant as a log.
		if log, parseErr := strconv.ParseUint(loglet, 10, 32); parseErr == nil {
			err = fmt.Errorf("%w. For log %d, use --log %[2]d", err, log)
		}
		return analysisError(s, "", err)
	}
	if c.hasOutputFormat("json") {
		if err := description.HashSources(); err != nil {
			return err
		}
	}
	return c.writeAnswer(describe.Printable(description))
}

// isLogletArgument reports whether an argument of describe is meant as a loglet id, even a
// malformed one, and not as a further file of the capture.
func isLogletArgument(argument string) bool {
	_, err := cluster.ParseLogletID(argument)
	return err == nil || !isPathArgument(argument) && !strings.ContainsAny(argument, `./\`)
}

// parseDescribeView returns the sections that the flags and the LOGLET argument select, which is ""
// if omitted. The default is nodes, logs, partitions and services.
func parseDescribeView(c *invocation, logletArgument string) (describe.Options, error) {
	view := describe.Options{
		Nodes:      c.Bool("nodes"),
		Logs:       c.Bool("logs"),
		Partitions: c.Bool("partitions"),
		Services:   c.Bool("services"),
		Documents:  c.Bool("documents"),
	}
	if logletArgument != "" && c.IsSet("loglet") {
		return view, usageErrorf("describe takes one loglet: --loglet or a second argument")
	}
	if loglet := cmp.Or(c.String("loglet"), logletArgument); loglet != "" || c.IsSet("loglet") {
		id, err := cluster.ParseLogletID(loglet)
		if node, other := cluster.ParseNodeID(loglet); err != nil && other == nil {
			return view, usageErrorf("%v is a node, not a loglet: describe --nodes lists the nodes, and removable %[1]v shows what depends on it", node)
		} else if err != nil {
			return view, usageErrorf("%v", err)
		}
		view.Loglet = &id
	}
	if c.IsSet("log") {
		n, err := strconv.ParseUint(c.String("log"), 10, 32)
		if err != nil {
			return view, usageErrorf("--log: %q is not a log id", c.String("log"))
		}
		view.Log = new(cluster.LogID(n))
	}
	if view == (describe.Options{}) {
		view = describe.Options{Nodes: true, Logs: true, Partitions: true, Services: true}
	}
	return view, nil
}
