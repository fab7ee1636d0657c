package commands

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	multierror "github.com/hashicorp/go-multierror"
	"github.com/urfave/cli/v2"

	"restate-lint/analyze/format"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/reading"
	"restate-lint/snapshots/timeline"
)

func timelineCommand(env *Environment) *cli.Command {
	return &cli.Command{
		Name:      "timeline",
		Usage:     "say what happened, and when partitions did not answer, from server logs",
		ArgsUsage: "PATH...",
		Description: `A PATH is a log, a directory, an archive, or - for standard input. Directories and archives are read with all that is in them.
Give the logs of all nodes: only the log of its leader says who led a partition. Servers up to 1.7.2 do not say it: their logs should
begin with the start of the server, or outages may be missing. Rotated and compressed logs are fine, in any order, and so is
what tools put before or around the lines. Clocks that differ are corrected. Captures and metadata stores add what was changed.
Each cluster has its own timeline. All times are UTC.

  kubectl logs --prefix -l app=restate --tail=-1 | restate-lint timeline -

A TIME is 07:22, 2026-12-22T07:22:21Z, or 2h for two hours before the end of the logs.

` + answerHelp + `

exit codes: 0 the logs were read, 2 wrong usage, 3 an input could not be read`,
		Flags: append(formatFlags(format.AnswerFormats()),
			&cli.StringFlag{Name: "since", Usage: "leave out what ended before `TIME`"},
			&cli.StringFlag{Name: "until", Usage: "leave out what began after `TIME`"},
			&cli.StringSliceFlag{Name: "partition", Usage: "show only partition `N`; may be repeated"},
			&cli.StringSliceFlag{Name: "node", Usage: "show only the events of `NODE`: N3 or a name; may be repeated"},
			&cli.BoolFlag{Name: "all", Usage: "print every event"},
			colourFlag(),
		),
		Action: func(c *cli.Context) error {
			outputs, err := outputsOf(c, format.AnswerFormats())
			if err != nil {
				return err
			}
			if !c.Args().Present() {
				return usagef("timeline needs a PATH: logs, or directories and archives with logs")
			}
			if timesStdin(c.Args().Slice()) > 1 {
				return usagef("standard input (-) can be read only once")
			}
			logs, captures, err := reading.Gather(env.Stdin, c.Args().Slice()...)
			code := clean
			if several := (*multierror.Error)(nil); errors.As(err, &several) {
				for _, problem := range several.Errors {
					env.complain("%s", problem)
					if !errors.Is(problem, reading.ErrSkipped) {
						code = unreadable
					}
				}
			}
			timelines := timeline.Each(logs, captures...)
			if len(timelines) == 0 {
				if code == clean {
					env.complain("found no log of a Restate server, and no metadata that shows changes")
				}
				return exitWith(unreadable)
			}
			selection, err := selectionOf(c, timelines)
			if err != nil {
				return err
			}
			for _, t := range timelines {
				t.Select(selection)
			}
			if err := env.answer(c, outputs, format.Timelines(Version, timelines), inputsAt(c.Args().Slice())...); err != nil {
				return err
			}
			return exitWith(code)
		},
	}
}

// inputsAt are the files and directories that paths name or lead into. Nothing is written there.
func inputsAt(paths []string) (inputs []reading.Capture) {
	for _, path := range paths {
		at := path
		for !exists(at) && at != filepath.Dir(at) {
			at = filepath.Dir(at)
		}
		if info, err := os.Stat(at); at != path && (err != nil || info.IsDir()) { // no archive: it is standard input, or nothing
			at = ""
		}
		inputs = append(inputs, reading.Capture{Name: path, Path: at})
	}
	return inputs
}

// selectionOf is what the flags leave of timelines.
func selectionOf(c *cli.Context, timelines []*timeline.Timeline) (s timeline.Selection, err error) {
	end := timeline.Time(0)
	for _, t := range timelines {
		end = max(end, t.To)
	}
	for name, at := range map[string]*timeline.Time{"since": &s.Since, "until": &s.Until} {
		if c.IsSet(name) {
			*at = timeIn(c.String(name), end)
			if *at == 0 {
				return s, usagef("--%s: %q is not a time: use 07:22, 2026-12-22T07:22:21Z or 2h", name, c.String(name))
			}
		}
	}
	for _, given := range c.StringSlice("partition") {
		id, err := strconv.ParseUint(given, 10, 32)
		if err != nil {
			return s, usagef("--partition: %q is not the number of a partition", given)
		}
		s.Partitions = append(s.Partitions, cluster.PartitionID(id))
	}
	s.Nodes = c.StringSlice("node")
	for _, given := range s.Nodes {
		if !slices.ContainsFunc(timelines, func(t *timeline.Timeline) bool { return len(t.Called(given)) > 0 }) {
			return s, usagef("--node: the logs do not mention %q", given)
		}
	}
	return s, nil
}

// timeIn reads a time: of the day, with a date, or as a duration before the end. It is 0 if the text is none of them.
func timeIn(text string, end timeline.Time) timeline.Time {
	if before, err := time.ParseDuration(text); err == nil {
		return end - timeline.Time(before.Abs())
	}
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04Z07:00", "2006-01-02T15:04:05", "2006-01-02T15:04", time.DateTime, "2006-01-02 15:04", time.DateOnly} {
		if at, err := time.Parse(layout, text); err == nil {
			return timeline.Time(at.UnixNano())
		}
	}
	for _, layout := range []string{time.TimeOnly, "15:04"} {
		if at, err := time.Parse(layout, text); err == nil {
			day := end.UTC().Truncate(24 * time.Hour)
			at := timeline.Time(day.Add(time.Duration(at.Hour())*time.Hour + time.Duration(at.Minute())*time.Minute + time.Duration(at.Second())*time.Second).UnixNano())
			if at > end { // the day before
				at -= timeline.Time(24 * time.Hour)
			}
			return at
		}
	}
	return 0
}
