package serverlog

import (
	"cmp"
	"slices"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// A Join records that a server process became a member of a cluster. Callers use the joins to sort
// logs by cluster before they call [Merge], which must not be given several clusters.
type Join struct {
	// Time is when the process started or, if the log lacks its start, when it joined.
	Time Time
	// Fingerprint and Cluster identify the cluster. Fingerprint is never 0.
	Fingerprint cluster.Fingerprint
	Cluster     string
	// Name is the node name, and Address the advertised host and port. Either may be empty.
	Name, Address string
	// IsFounding is true if this was the first start of any node in a newly created cluster.
	IsFounding bool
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
		joins = append(joins,
			Join{m.Time, cluster.Fingerprint(m.Number), m.Process.Cluster, m.Process.Name, m.Subject, m.IsFounding})
	}
	return joins
}

// fingerprintAt returns the last cluster fingerprint that the server had logged by the given time,
// or 0. The time matters for comparing two copies of one log: they can end in different clusters,
// but agree where they overlap.
func (l *Log) fingerprintAt(at Time) (fingerprint cluster.Fingerprint) {
	for i := range l.Messages {
		if m := &l.Messages[i]; m.Kind == JoinedCluster && m.Time <= at {
			fingerprint = cluster.Fingerprint(m.Number)
		}
	}
	return fingerprint
}

// maxClusterChanges limits how many changes of a server's cluster SplitByCluster considers. If
// there are more, it uses the latest ones.
const maxClusterChanges = 64

// maxClusters is the number of clusters beyond which SplitByCluster cuts no log, because callers
// compare each cluster with all others.
const maxClusters = 1 << 10

// SplitByCluster splits each log wherever its server starts as a member of a different cluster, as
// happens on an empty volume, and sets the Fingerprint of each part. It searches all files of a
// server for these starts, so a rotated file or a file with standard error also gets the
// fingerprint that the server had at the time.
//
// A server logs its fingerprint only when it starts, which may be weeks before the first line of
// the log, so the fingerprint of its first cluster may be unknown. Such a log is still split if it
// shows that the server was working before its next cluster was created. In the earlier part,
// Fingerprint is 0 and Precedes identifies that next cluster.
//
// Call SplitByCluster before [Merge].
func SplitByCluster(logs []*Log) (parts []*Log) {
	changesIn := make(map[*Log][]Join)
	foundedAt := make(map[cluster.Fingerprint]Time) // creation times; 0 if the logs do not show one
	for _, log := range logs {
		changesIn[log] = clusterChanges(log.Joins())
		for _, join := range changesIn[log] {
			at := foundedAt[join.Fingerprint]
			if join.IsFounding {
				at = min(cmp.Or(at, forever), join.Time)
			}
			foundedAt[join.Fingerprint] = at
		}
	}
	if len(foundedAt) > maxClusters {
		return logs
	}
	for _, files := range lists.GroupBy(logs, (*Log).serverKey) {
		if len(files) > maxComparedLogs {
			parts = append(parts, files...)
			continue
		}
		firstWork := lists.Map(files, (*Log).firstWork)
		for _, log := range files {
			var changes []Join
			memberSince := forever
			for i, other := range files {
				if other == log || !other.overlaps(log) { // a server writes one file at a time
					changes, memberSince = append(changes, changesIn[other]...), min(memberSince, firstWork[i])
				}
			}
			changes = clusterChanges(changes)
			switch {
			case len(changes) == 0:
				part := *log
				part.Precedes = nextFounding(foundedAt, memberSince)
				parts = append(parts, &part)
			case memberSince < min(changes[0].Time, foundedAt[changes[0].Fingerprint]):
				parts = append(parts, log.splitAt(slices.Insert(changes, 0, Join{}))...)
			default:
				parts = append(parts, log.splitAt(changes)...)
			}
		}
	}
	return parts
}

// firstWork returns the time of the first message that only a member of a cluster can write, because
// it is about a partition or a peer. The result is forever if l contains no such message.
func (l *Log) firstWork() Time {
	first := forever
	for i := range l.Messages {
		if m := &l.Messages[i]; m.Kind.IsPartitionWork() || m.Kind == ProcessorStopped || m.Peer.Generation != 0 {
			first = min(first, m.Time)
		}
	}
	return first
}

// nextFounding returns a Join that contains only the creation time and the fingerprint of the first
// cluster that was created after the given time, or nil if there is none. foundedAt maps each
// cluster to its creation time.
func nextFounding(foundedAt map[cluster.Fingerprint]Time, after Time) (next *Join) {
	for fingerprint, at := range foundedAt {
		if at > after && (next == nil || cmp.Or(cmp.Compare(at, next.Time), cmp.Compare(fingerprint, next.Fingerprint)) < 0) {
			next = &Join{Time: at, Fingerprint: fingerprint}
		}
	}
	return next
}

// clusterChanges returns the joins at which a server changed its cluster, in the order of time: the
// first join, and each later one whose cluster differs from that of the join before it. It returns
// at most the latest maxClusterChanges of them. It reorders and overwrites the given slice.
func clusterChanges(joins []Join) []Join {
	slices.SortStableFunc(joins, func(a, b Join) int { return cmp.Compare(a.Time, b.Time) })
	joins = slices.CompactFunc(joins, func(a, b Join) bool { return a.Fingerprint == b.Fingerprint })
	return joins[max(0, len(joins)-maxClusterChanges):]
}

// splitAt splits l at the times of the given cluster changes. It returns one part for each period
// in which l has lines, with the fingerprint of that period's cluster. Lines that precede all
// changes belong to the first period.
//
// The first change is the zero value if the cluster of the first period is unknown. That part gets
// the Fingerprint 0, and its Precedes points to the second change.
func (l *Log) splitAt(changes []Join) (parts []*Log) {
	if len(changes) == 1 {
		whole := *l
		whole.Fingerprint = changes[0].Fingerprint
		return []*Log{&whole}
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
			if change.Fingerprint == 0 {
				part.Precedes, part.ownNodeID = &changes[i+1], 0 // its id in the next cluster may differ
			}
			part.FirstTime, part.LastTime = lines[0], lines[len(lines)-1]
			part.Messages = lists.Filter(l.Messages, func(m Message) bool { return from <= m.Time && m.Time < until })
			part.ownNodeID = part.nodeIDAt(until)
			// The levels of individual lines are no longer known, so the counts of a part are estimates.
			// They preserve whether the file has warnings, and whether it has other lines.
			part.Warnings = min(l.Warnings, len(lines))
			part.Lines = part.Warnings + min(l.Lines-l.Warnings, len(lines))
			parts = append(parts, &part)
		}
		from = until
	}
	return parts
}
