package serverlog

import (
	"cmp"
	"slices"

	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
)

// A Join records that a process became a member of a cluster. The joins of a log identify its
// cluster before [Merge], which must not be given the logs of several clusters.
type Join struct {
	// Time is when the process started or, if the log lacks its start, when it joined.
	Time Time
	// Fingerprint and Cluster identify the cluster. Fingerprint is never 0.
	Fingerprint cluster.Fingerprint
	Cluster     string
	// Name is the node name, and Address the advertised host and port. Either may be empty.
	Name, Address string
}

// Joins returns the joins in a log that has not been merged, in the order of time. It omits those
// for which the server logged no cluster fingerprint.
func (l *Log) Joins() (joins []Join) {
	messages := lists.Filter(l.Messages, func(m Message) bool {
		return m.Kind == ServerStarting || m.Kind == JoinedCluster
	})
	slices.SortStableFunc(messages, func(a, b Message) int { return cmp.Compare(a.Time, b.Time) })
	for i, m := range messages {
		if m.Kind != JoinedCluster || m.Number == 0 {
			continue
		}
		if i > 0 && messages[i-1].Kind == ServerStarting {
			m.Time = messages[i-1].Time
		}
		joins = append(joins, Join{m.Time, cluster.Fingerprint(m.Number), m.Process.Cluster, m.Process.Name, m.Subject})
	}
	return joins
}

// fingerprintAt returns the last fingerprint that the server had logged by the given time, or 0. Two
// copies of one log can end in different clusters, but agree where they overlap.
func (l *Log) fingerprintAt(at Time) (fingerprint cluster.Fingerprint) {
	for i := range l.Messages {
		if m := &l.Messages[i]; m.Kind == JoinedCluster && m.Time <= at {
			fingerprint = cluster.Fingerprint(m.Number)
		}
	}
	return fingerprint
}

// maxClusterChanges limits how often SplitByCluster cuts one log. Only the latest changes count.
const maxClusterChanges = 64

// SplitByCluster cuts logs wherever their server starts as a member of another cluster, as it does
// on an empty volume, and sets the Fingerprint of each part. The other files of a server also count,
// so a rotated file or standard error gets the fingerprint that the server had at that time. The
// logs of a server that was in only one cluster are returned unchanged. Call it before [Merge].
func SplitByCluster(logs []*Log) (parts []*Log) {
	for _, files := range lists.GroupBy(logs, (*Log).serverKey) {
		joins := lists.Map(files, (*Log).Joins)
		if len(files) > maxComparedLogs || len(clusterChanges(slices.Concat(joins...))) < 2 {
			parts = append(parts, files...)
			continue
		}
		for _, log := range files {
			var ofServer []Join
			for i, other := range files {
				if other == log || !other.overlaps(log) { // a server writes one file at a time
					ofServer = append(ofServer, joins[i]...)
				}
			}
			parts = append(parts, log.splitAt(clusterChanges(ofServer))...)
		}
	}
	return parts
}

// clusterChanges returns the first of joins, and each later one whose cluster differs from that of
// the join before it. It reorders and overwrites joins.
func clusterChanges(joins []Join) []Join {
	slices.SortStableFunc(joins, func(a, b Join) int { return cmp.Compare(a.Time, b.Time) })
	joins = slices.CompactFunc(joins, func(a, b Join) bool { return a.Fingerprint == b.Fingerprint })
	return joins[max(0, len(joins)-maxClusterChanges):]
}

// splitAt returns a part of l for each of changes during which l has lines. Lines that precede all
// changes belong to the first part.
func (l *Log) splitAt(changes []Join) (parts []*Log) {
	if len(changes) == 0 {
		return []*Log{l}
	}
	var from Time
	for i, change := range changes {
		until := forever
		if i+1 < len(changes) {
			until = changes[i+1].Time
		}
		if lines := l.linesBetween(from, until-1); len(lines) > 0 {
			part := *l
			part.Fingerprint, part.lineTimes = change.Fingerprint, slices.Clip(lines)
			part.FirstTime, part.LastTime = lines[0], lines[len(lines)-1]
			part.Messages = lists.Filter(l.Messages, func(m Message) bool { return from <= m.Time && m.Time < until })
			part.ownNodeID = part.nodeIDAt(until)
			// The levels of single lines are not known any more. A part keeps what the counts show of
			// the file: whether it has warnings, and whether it has anything else.
			part.Warnings = min(l.Warnings, len(lines))
			part.Lines = part.Warnings + min(l.Lines-l.Warnings, len(lines))
			parts = append(parts, &part)
		}
		from = until
	}
	return parts
}
