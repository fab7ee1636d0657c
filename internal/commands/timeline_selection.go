package commands

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/go-multierror"
	"github.com/urfave/cli/v2"

	"restate-lint/internal/postmortem/timeline"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/spelling"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// parseTimelineSelection converts --partition and --node to a selection, and validates --since and
// --until. It needs no input.
func parseTimelineSelection(flags *cli.Context) (selection timeline.Selection, err error) {
	var errs *multierror.Error
	for _, name := range []string{"since", "until"} {
		if value := flags.String(name); flags.IsSet(name) && parseTimeFlag(value, math.MaxInt64) == 0 {
			errs = multierror.Append(errs,
				usageErrorf("--%s: %q is not a time: use 07:22, 2026-12-22T07:22:21Z or 2h", name, value))
		}
	}
	for _, given := range flags.StringSlice("partition") {
		id, err := strconv.ParseUint(given, 10, 32)
		if err != nil {
			errs = multierror.Append(errs, usageErrorf("--partition: %q is not a partition id", given))
		}
		selection.Partitions = append(selection.Partitions, cluster.PartitionID(id))
	}
	selection.Nodes, err = parseNodeSelectors("--node", flags.StringSlice("node"))
	return selection, multierror.Append(errs, err).ErrorOrNil()
}

// applyTimelineSelection adds --since and --until to the result of parseTimelineSelection, and applies
// it to the timelines. Relative times count back from the end of the latest timeline.
func applyTimelineSelection(flags *cli.Context, selection timeline.Selection, timelines []*timeline.Timeline) error {
	var errs *multierror.Error
	for _, given := range selection.Nodes {
		if !slices.ContainsFunc(timelines, func(t *timeline.Timeline) bool { return len(t.LookupNodes(given)) > 0 }) {
			hint := spelling.DidYouMeanName(given, slices.Concat(lists.Map(timelines, (*timeline.Timeline).KnownNodeNames)...))
			errs = multierror.Append(errs, usageErrorf("--node: no server log or capture mentions %q%s", given, hint))
		}
	}
	if errs != nil {
		return errs
	}
	end := timeline.Time(0)
	for _, t := range timelines {
		end = max(end, t.Span().Latest)
	}
	selection.Since = parseTimeFlag(flags.String("since"), end)
	selection.Until = parseTimeFlag(flags.String("until"), end)
	if day, err := time.Parse(time.DateOnly, flags.String("until")); err == nil {
		selection.Until = timeline.Time(day.AddDate(0, 0, 1).UnixNano() - 1)
	}
	for _, t := range timelines {
		t.Select(selection)
	}
	return nil
}

// spacedOffsetPattern matches a space and a UTC offset at the end of a time, and any name of the
// zone after them.
var spacedOffsetPattern = text.LazyRegexp(` ([-+][\d:]+)(?: [A-Z]+)?$`)

// parseTimeFlag parses the value of --since or --until. That is a date with an optional time, a
// time of day, or a duration. A time is in UTC unless it has a zone. A time of day means its last
// occurrence at or before end, and a duration counts back from end. It returns 0 if value is none
// of these.
func parseTimeFlag(value string, end timeline.Time) timeline.Time {
	if before, err := time.ParseDuration(value); err == nil {
		return end - timeline.Time(before.Abs())
	}
	value = spacedOffsetPattern().ReplaceAllString(strings.ToUpper(value), "$1")
	value = strings.NewReplacer(" UTC", "Z", "UTC", "Z", " Z", "Z", " ", "T").Replace(value)
	for _, zone := range []string{"", "Z07:00", "Z0700", "Z07"} {
		for _, layout := range []string{"2006-01-02T15:04:05", "2006-01-02T15:04", "20060102T150405"} {
			if at, err := time.Parse(layout+zone, value); err == nil {
				return timeline.Time(at.UnixNano())
			}
		}
		for _, layout := range []string{time.TimeOnly, "15:04"} {
			if at, err := time.Parse(layout+zone, value); err == nil {
				return lastOccurrence(at.UTC(), end)
			}
		}
	}
	if day, err := time.Parse(time.DateOnly, value); err == nil {
		return timeline.Time(day.UnixNano())
	}
	return 0
}

// lastOccurrence returns the latest time up to end that has the time of day of clock, in UTC.
func lastOccurrence(clock time.Time, end timeline.Time) timeline.Time {
	year, month, day := end.UTC().Date()
	at := time.Date(year, month, day, clock.Hour(), clock.Minute(), clock.Second(), 0, time.UTC)
	if at.After(end.UTC()) {
		at = at.AddDate(0, 0, -1)
	}
	return timeline.Time(at.UnixNano())
}
