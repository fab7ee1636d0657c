package laws_test

import (
	"cmp"
	"fmt"
	"math"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/internal/postmortem/timeline"
	"restate-lint/internal/testing/sweep"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

const (
	// partialSlack is by how much the times in a part of the logs may differ from those in all
	// logs. A peer notices a failure or a return some seconds after the node itself.
	partialSlack = 12 * serverlog.Second
	// cutDelay is how long after the start of the longest outage a log is cut.
	cutDelay = 10 * time.Second
	// minPrintedOutage is the shortest outage whose bounds a report prints, unless it is the worst.
	minPrintedOutage = 5 * serverlog.Second
	// maxParagraphWords limits the first paragraph, so that it can be pasted into a post-mortem.
	maxParagraphWords = 110
	forever           = timeline.Time(math.MaxInt64)
)

// With fewer server logs, a timeline knows less, but never contradicts the one of all logs. The log
// of each node in turn is left out, or ends during the longest outage.
func TestTimeline_PartialLogsNeverContradictTheWhole(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	t.Parallel()
	tree := archives.NewFS(os.DirFS(testpath.Captures("")))
	isLog := func(name string) bool { return path.Ext(strings.TrimSuffix(name, ".gz")) == ".log" }
	names := lists.Filter(slices.Concat(filesBelow(t, tree, "history"), filesBelow(t, tree, "server-logs")), isLog)
	compared := 0
	for _, set := range sweep.Every(2, lists.GroupBy(names, path.Dir)) {
		logs := lists.Map(set, func(name string) datedLog { return readLog(t, tree, name) })
		t.Run(path.Dir(set[0]), func(t *testing.T) { compared += compareParts(t, logs) })
	}
	t.Logf("compared %d partial inputs", compared)
	if compared < 150 {
		t.Errorf("the law applies to %d partial inputs, want at least 150", compared)
	}
}

// compareParts fails the test if a part of logs contradicts them, and returns the number of parts.
// It returns 0 unless the logs show an outage, and each is the only log of one node of one cluster.
func compareParts(t *testing.T, logs []datedLog) (compared int) {
	t.Helper()
	whole := onlyTimeline(t, logs)
	hasLog := func(n timeline.Node) bool { return n.HasLog }
	if whole == nil || len(logs) < 3 || len(lists.Filter(whole.Nodes, hasLog)) != len(logs) {
		return 0
	}
	var outages []span
	for _, p := range whole.Partitions {
		outages = append(outages, spansOf(whole, p.ID, false)...)
	}
	if len(outages) == 0 {
		return 0
	}
	longest := slices.MaxFunc(outages, func(a, b span) int { return cmp.Compare(a.to-a.from, b.to-b.from) })
	for i, log := range logs {
		others := slices.Delete(slices.Clone(logs), i, i+1)
		parts := map[string][]datedLog{"without": others}
		kept, _ := slices.BinarySearchFunc(log.times, longest.from.UTC().Add(cutDelay), time.Time.Compare)
		if 0 < kept && kept < len(log.offsets) {
			log.Content = log.Content[:log.offsets[kept]]
			parts["with a part of"] = append(slices.Clone(others), log)
		}
		for form, subset := range lists.SortedEntries(parts) {
			if part := onlyTimeline(t, subset); part != nil {
				compared++
				violations := slices.Concat(contradictedOutages(whole, part), exceededBounds(whole, part))
				// A known limit: a leader waited 50 s for a segment, and logged that only after it had
				// been replaced. With the log of its successor, that message is ignored.
				if path.Dir(log.Name) != "server-logs/slow-start" {
					violations = append(violations, contradictedOutages(part, whole)...)
				}
				for _, told := range []*timeline.Timeline{whole, part} {
					if words := len(strings.Fields(told.Headline + " " + told.Summary.Remarks)); words > maxParagraphWords {
						violations = append(violations, fmt.Sprintf("%d words begin with: %s", words, told.Headline))
					}
				}
				for _, found := range violations {
					t.Errorf("%s %s: %s", form, path.Base(log.Name), found)
				}
			}
		}
	}
	return compared
}

// onlyTimeline returns the timeline of logs, or nil unless they are of exactly one cluster.
func onlyTimeline(t *testing.T, logs []datedLog) *timeline.Timeline {
	t.Helper()
	var parsed []*serverlog.Log
	for _, log := range logs {
		parsed = append(parsed, log.Parse(t)...)
	}
	if all := timeline.NewPerCluster(parsed, timeline.Series{}); len(all) == 1 {
		return all[0]
	}
	return nil
}

type span struct{ from, to timeline.Time }

// spansOf returns the outages of a partition in order, with its unknown times if withUnknown is
// set.
func spansOf(told *timeline.Timeline, id cluster.PartitionID, withUnknown bool) (spans []span) {
	for _, p := range lists.Filter(told.Partitions, func(p timeline.Partition) bool { return p.ID == id }) {
		intervals := p.Outages
		if withUnknown {
			intervals = slices.Concat(p.Outages, p.Unknown)
		}
		spans = lists.Map(intervals, func(i timeline.Interval) span { return span{i.From, cmp.Or(i.To, told.To)} })
	}
	slices.SortFunc(spans, func(a, b span) int { return cmp.Compare(a.from, b.from) })
	return spans
}

// availableTime returns for how much of s the partition counts as available in told.
func (s span) availableTime(told *timeline.Timeline, id cluster.PartitionID) (available timeline.Time) {
	from, to := max(s.from, told.From), min(s.to, told.To)
	for _, cover := range spansOf(told, id, true) {
		available += max(0, min(cover.from, to)-from)
		from = max(from, min(cover.to, to))
	}
	return available + max(0, to-from)
}

// contradictedOutages describes each outage of one timeline that counts as available in the other.
func contradictedOutages(one, other *timeline.Timeline) (found []string) {
	for _, p := range one.Partitions {
		for _, outage := range spansOf(one, p.ID, false) {
			if available := outage.availableTime(other, p.ID); available > partialSlack {
				found = append(found, fmt.Sprintf("%v of the outage of partition %d from %s count as available in %q",
					time.Duration(available), p.ID, one.FormatTime(outage.from), other.Headline))
			}
		}
	}
	return found
}

// exceededBounds describes each outage of whole that outlasts the bounds of its incident in part.
func exceededBounds(whole, part *timeline.Timeline) (found []string) {
	for rank, i := range part.Incidents {
		shown := i.Certain()
		if i.Impact != timeline.ImpactOutage || rank > 0 && shown.Latest-shown.Earliest < minPrintedOutage {
			continue
		}
		latest := cmp.Or(i.Ended.Latest, forever)
		for _, p := range whole.Partitions {
			for _, outage := range spansOf(whole, p.ID, false) {
				isSame := outage.from <= max(i.LastSeen, i.Ended.Earliest) && outage.to >= i.Began.Latest &&
					(i.Partitions == nil || slices.Contains(i.Partitions, p.ID))
				excess := max(i.Began.Earliest-max(outage.from, part.From), min(outage.to, part.To)-latest)
				if isSame && (excess > partialSlack || latest != forever && outage.to == whole.To && whole.To <= part.To) {
					found = append(found, fmt.Sprintf(
						"partition %d was unavailable from %s, beyond the bounds of the incident that began %s",
						p.ID, whole.FormatWindow(timeline.Window{Earliest: outage.from, Latest: outage.to}),
						part.FormatWindow(i.Began)))
				}
			}
		}
	}
	return found
}
