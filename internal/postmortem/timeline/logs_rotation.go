package timeline

import (
	"cmp"
	"slices"
	"strconv"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/text"
)

var rotatedNamePattern = text.LazyRegexp(`(?s)^(.*?)(?:\.(\d{1,3}))?(?:\.gz|\.zst)?$`)

// splitRotatedName returns "n1.log" and 2 for n1.log.2.gz. The number of n1.log itself is 0.
func splitRotatedName(name text.Untrusted) (current string, number int) {
	parts := rotatedNamePattern().FindStringSubmatch(string(name))
	number, _ = strconv.Atoi(parts[2])
	return parts[1], number
}

// A rotation identifies the files into which one log was rotated.
type rotation struct{ folder, labels, current string }

func rotationOf(l *serverlog.Log) rotation {
	current, _ := splitRotatedName(l.Source.Name)
	return rotation{l.Folder, l.Labels, current}
}

// server returns r with its file name reduced to the name of the server. All rotations of one
// server, such as n1.log and n1.err.log, give the same result.
func (r rotation) server() rotation {
	return rotation{r.folder, r.labels, serverlog.ServerPath(r.current)}
}

// recordLostFiles sets nodeLog.lostFiles. merged is the result of serverlog.Merge for files.
func (ix *logIndex) recordLostFiles(files, merged []*serverlog.Log) {
	for _, rotated := range lists.GroupBy(files, rotationOf) {
		gaps, own := findLostFiles(rotated), rotationOf(rotated[0])
		if gaps == nil {
			continue
		}
		writers := lists.Filter(merged, func(l *serverlog.Log) bool { return rotationOf(l) == own })
		if len(writers) == 0 {
			writers = lists.Filter(merged, func(l *serverlog.Log) bool { return rotationOf(l).server() == own.server() })
		}
		for _, log := range writers {
			n := ix.node(log.NodeID())
			for _, gap := range gaps {
				n.lostFiles = append(n.lostFiles, Interval{From: gap.From - log.ClockLead, To: gap.To - log.ClockLead})
			}
		}
	}
}

// findLostFiles returns the intervals for which a rotated file of one log is missing, such as the
// time between n1.log.3 and n1.log.1. It sorts files by time.
func findLostFiles(files []*serverlog.Log) (gaps []Interval) {
	slices.SortFunc(files, func(a, b *serverlog.Log) int { return cmp.Compare(a.FirstTime, b.FirstTime) })
	numbers := lists.Map(files, func(l *serverlog.Log) int { _, n := splitRotatedName(l.Source.Name); return n })
	// Most programs give the oldest file the highest number. If the numbers rise instead, they do not
	// show what precedes the current file.
	countsUp := len(files) > 2 && numbers[0] < numbers[1]
	for i, next := range files[1:] {
		// Standard error is mostly empty, and so is the log of a server that is down. Such files are often deleted.
		mayFollowEmpty := next.IsStderrOnly() || len(next.Messages) > 0 && next.Messages[0].Kind == serverlog.ServerStarting
		if mayFollowEmpty || countsUp && numbers[i+1] == 0 || next.FirstTime <= files[i].LastTime {
			continue
		}
		low, high := min(numbers[i], numbers[i+1]), max(numbers[i], numbers[i+1])
		isBetween := func(name text.Untrusted) bool {
			current, n := splitRotatedName(name)
			return low < n && n < high && current == rotationOf(next).current
		}
		if high-low > 1 && high-low-1 > len(lists.Filter(next.SkippedFiles, isBetween)) {
			gaps = append(gaps, Interval{From: files[i].LastTime, To: next.FirstTime})
		}
	}
	return gaps
}
