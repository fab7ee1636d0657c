package commands

import (
	"strconv"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/reading"
)

func describeCommand(env *Environment) *cli.Command {
	return &cli.Command{
		Name:      "describe",
		Usage:     "show the nodes, logs, partitions and services of a capture, or one loglet",
		ArgsUsage: "CAPTURE [LOGLET]",
		Description: `Shows the nodes, logs, partitions and services, or only what the flags name. A LOGLET is shown as by restatectl
replicated-loglet info, but offline, and also if its nodeset names nodes that were removed or never registered.

The exit code is 2 if the capture does not have the log or loglet.`,
		Flags: []cli.Flag{
			choiceFlag("format", "how to print the description", "text", "json"),
			&cli.BoolFlag{Name: "documents", Usage: "show every document and store that was read, with source, version and size"},
			&cli.BoolFlag{Name: "nodes", Usage: "show the nodes"},
			&cli.BoolFlag{Name: "logs", Usage: "show the logs"},
			&cli.BoolFlag{Name: "partitions", Usage: "show the partitions"},
			&cli.BoolFlag{Name: "services", Usage: "show which deployment serves each service"},
			&cli.StringFlag{Name: "log", Usage: "show the chain of log `N`"},
			&cli.StringFlag{Name: "loglet", Usage: "show the loglet `ID`: 0_1 or its raw number"},
			&cli.BoolFlag{Name: "all", Usage: "print long tables as a whole"},
			colourFlag(),
		},
		Action: func(c *cli.Context) error {
			view, arguments, err := describeView(c)
			if err != nil {
				return err
			}
			return env.withCapture(c, arguments[0], func(_ reading.Capture, s *snapshots.Snapshot) (exitCode, error) {
				description, err := analyze.Describe(Version, s, view)
				if err != nil {
					return clean, missingEvidence(s, "", err)
				}
				if c.String("format") == "json" {
					if err := description.Hash(); err != nil {
						return clean, err
					}
				}
				return clean, env.print(c, format.Describe(description))
			})
		},
	}
}

// describeView is what the flags and the second argument ask for, and the capture argument.
func describeView(c *cli.Context) (view analyze.View, arguments []string, err error) {
	if arguments, err = captureArguments(c, 2); err != nil {
		return view, nil, err
	}
	loglet := c.String("loglet")
	if len(arguments) == 2 {
		if c.IsSet("loglet") {
			return view, nil, usagef("describe takes one loglet: --loglet or a second argument")
		}
		loglet = arguments[1]
	}
	if loglet != "" || c.IsSet("loglet") {
		id, err := cluster.ParseLogletID(loglet)
		if node, other := cluster.ParseNodeID(loglet); err != nil && other == nil {
			return view, nil, usagef("%v is a node and no loglet: describe --nodes lists them, and removable %[1]v says what needs one", node)
		}
		if err != nil {
			return view, nil, usagef("%s", format.Clean(err.Error()))
		}
		view.Loglet = &id
	}
	if c.IsSet("log") {
		n, err := strconv.ParseUint(c.String("log"), 10, 32)
		if err != nil {
			return view, nil, usagef("--log: %q is not the number of a log", c.String("log"))
		}
		id := cluster.LogID(n)
		view.Log = &id
	}
	view.Nodes = c.Bool("nodes")
	view.Logs = c.Bool("logs")
	view.Partitions = c.Bool("partitions")
	view.Services = c.Bool("services")
	view.Documents = c.Bool("documents")
	if view == (analyze.View{}) {
		view = analyze.View{Nodes: true, Logs: true, Partitions: true, Services: true}
	}
	return view, arguments[:1], nil
}
