package timeline

import (
	"cmp"
	"slices"
	"strconv"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/text"
)

// rotatedName splits the names that logrotate gives to one log: n1.log, n1.log.1 and n1.log.2.gz.
var rotatedName = text.LazyRegexp(`(?s)^(.*?)(?:\.(\d{1,3}))?(?:\.gz|\.zst)?$`)

// recordLostFiles records in nodeLog.lostFiles the time between two rotated files whose numbers
// show that a file between them is missing. merged is the result of serverlog.Merge for files.
func (ix *logIndex) recordLostFiles(files, merged []*serverlog.Log) {
	parts := func(l *serverlog.Log) []string { return rotatedName().FindStringSubmatch(string(l.Source.Name)) }
	number := func(l *serverlog.Log) int { n, _ := strconv.Atoi(parts(l)[2]); return n }
	series := func(l *serverlog.Log) [3]string { return [3]string{l.Folder, l.Labels, parts(l)[1]} }
	server := func(l *serverlog.Log) string { return l.Folder + l.Labels + serverlog.ServerPath(parts(l)[0]) }
	for _, same := range lists.GroupBy(files, series) {
		slices.SortFunc(same, func(a, b *serverlog.Log) int { return cmp.Compare(a.FirstTime, b.FirstTime) })
		for i, next := range same[1:] {
			// An empty file yields no log. That is normal for standard error, and while a server is down.
			mayFollowEmpty := next.IsStderrOnly() || len(next.Messages) > 0 && next.Messages[0].Kind == serverlog.ServerStarting
			if number(same[i]) <= number(next)+1 || next.FirstTime <= same[i].LastTime || mayFollowEmpty {
				continue
			}
			for _, log := range lists.Filter(merged, func(l *serverlog.Log) bool { return server(l) == server(next) }) {
				n, lead := ix.node(log.NodeID()), log.ClockLead
				n.lostFiles = append(n.lostFiles, Interval{From: same[i].LastTime - lead, To: next.FirstTime - lead})
			}
		}
	}
}
