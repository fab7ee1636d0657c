package timeline

import (
	"cmp"
	"fmt"
	"slices"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// This file detects restores in the server logs. Package statediff does so for captures.

// A restore is a point at which the server logs show that the cluster went back to an earlier
// state.
type restore struct {
	at Time // the start of the first process that got an earlier number
	// evidence is a clause such as "generation 3 of N1 occurs twice".
	evidence string
	// undoneAt is the time of the earliest logged event that the restore erased. The backup was made
	// before that time.
	undoneAt Time
	// earlier is the process that had logged the same number, or a higher one.
	earlier *serverlog.Process
	// isOfMetadata is true if the metadata store went back, and false if only a log is known to have.
	isOfMetadata bool
}

func (r restore) startTime() Time { return r.at }

// A counter is a logged value that only grows in a healthy cluster. After a restore from a backup,
// a new process gets an earlier value again.
type counter struct {
	name string
	// read returns the value in a message and the series to which it belongs, or the value 0.
	read func(m message) (counterSeries, uint64)
	// proves reports whether m proves a restore, given that a later process logged m with a value no
	// higher than that of earlier. If proves is nil, every such message does.
	proves func(ix *logIndex, m, earlier message) bool
	// mayRepeat is true if an equal value is normal, so that only a lower value proves a restore.
	mayRepeat bool
	// isOfLog is true if the value comes from a log, and not from the metadata store.
	isOfLog bool
}

// A counterSeries identifies the messages whose values may be compared. A lower value than that of
// another node proves nothing, because the clock of that node may be behind.
type counterSeries struct {
	node      cluster.NodeID
	partition uint32
	epoch     uint64
	kind      serverlog.Kind
}

// counters lists all values by which the server logs prove a restore, each with its condition.
var counters = []counter{
	// A node wins an epoch that is no higher than one that it had won before.
	{name: "leader epoch", read: func(m message) (counterSeries, uint64) {
		return counterSeries{node: m.Process.Node.ID, partition: m.ID}, m.numberIf(m.isVictory() && m.Process.Node.ID != 0)
	}},
	// Two processes win the same epoch. A leader logs both the beginning and the end of its
	// takeover.
	{name: "leader epoch", read: func(m message) (counterSeries, uint64) {
		return counterSeries{partition: m.ID, epoch: m.Number, kind: m.Kind}, m.numberIf(m.isVictory())
	}},
	// A node starts with a generation that it had before. This detects restores even on releases
	// that do not log their leaders. A process that shuts down names itself as a peer, which shows
	// its generation if the log lacks its start.
	//
	// The generation also falls if a new server takes the id of a removed node. It then begins with
	// generation 1, but the log of that first start may be missing, so all nodes must have been
	// down.
	{name: "generation", read: func(m message) (counterSeries, uint64) {
		node := m.Process.Node
		if m.Kind == serverlog.PeerStopping && m.Peer.ID == node.ID && node.Generation == 0 {
			node = m.Peer
		} else if m.Kind != serverlog.JoinedCluster {
			return counterSeries{}, 0
		}
		return counterSeries{node: node.ID}, uint64(node.Generation)
	}, proves: func(ix *logIndex, m, earlier message) bool {
		return m.Process.Node.Generation > 1 && ix.followsFullStop(m, earlier)
	}},
	// A replica starts, and its log ends before a snapshot that its node had logged, or before the
	// end of an earlier replay. A replica that rebuilds its store begins earlier, but has the same
	// end. Lost disks also shorten a log, so this counts only if all nodes were down. Clocks may
	// differ, so it also counts if no peer has logged this node as down.
	{name: "LSN", mayRepeat: true, isOfLog: true, read: func(m message) (counterSeries, uint64) {
		showsLSN := m.Kind == serverlog.SnapshotAvailable || m.Kind == serverlog.ProcessorStarted
		return counterSeries{node: m.Process.Node.ID, partition: m.ID}, m.numberIf(showsLSN && m.Process.Node.ID != 0)
	}, proves: func(ix *logIndex, m, earlier message) bool {
		byPeers := ix.node(m.Process.Node.ID).peerMessages
		wasMissed := len(byPeers[serverlog.PeerDead])+len(byPeers[serverlog.PeerLeft]) > 0
		return m.Kind == serverlog.ProcessorStarted && (!wasMissed || ix.followsFullStop(m, earlier))
	}},
}

// numberIf returns m.Number if the condition holds, and otherwise 0.
func (m message) numberIf(condition bool) uint64 {
	if !condition {
		return 0
	}
	return m.Number
}

// A snapshotHistory holds the LSNs of the logged snapshots of each partition.
type snapshotHistory map[uint32]map[uint64]bool

// add records the snapshot that m logs, and reports whether it is known to be a new one. While its
// repository has a snapshot of an abandoned history, Restate logs that one instead of each new one.
func (h snapshotHistory) add(m message) (isNew bool) {
	isNew = h[m.ID] != nil && !h[m.ID][m.Number]
	if h[m.ID] == nil {
		h[m.ID] = make(map[uint64]bool)
	}
	h[m.ID][m.Number] = true
	return isNew
}

// appendSigns appends to signs a restore for each message in which the counter c has gone back.
// Many messages can show the same restore, so findRestores merges the results.
func (ix *logIndex) appendSigns(signs []restore, c counter) []restore {
	firstRestore := endOfTime
	for _, sign := range signs {
		firstRestore = min(firstRestore, sign.at)
	}
	snapshots := make(snapshotHistory)
	valueOf := func(m message) uint64 { _, value := c.read(m); return value }
	history := make(map[counterSeries][]message) // the messages since the last sign
	for _, m := range ix.messages {
		series, is := c.read(m)
		if is == 0 || m.Kind == serverlog.SnapshotAvailable && !snapshots.add(m) && m.Time > firstRestore {
			continue
		}
		isUndone := func(earlier message) bool { return valueOf(earlier) > is || valueOf(earlier) == is && !c.mayRepeat }
		if past := history[series]; len(past) > 0 {
			earlier := past[len(past)-1]
			if m.Kind == serverlog.SnapshotAvailable && is <= valueOf(earlier) {
				continue // an older snapshot says nothing about the end of the log
			}
			if isUndone(earlier) && ix.isOfLaterProcess(m, earlier) && (c.proves == nil || c.proves(ix, m, earlier)) {
				owner := wording.If(m.Kind == serverlog.JoinedCluster, series.node.String())
				evidence := fmt.Sprintf("%s %d of %s ", c.name, is, cmp.Or(owner, fmt.Sprint("partition ", m.ID))) +
					cmp.Or(wording.If(valueOf(earlier) == is, "occurs twice"), fmt.Sprint("follows ", c.name, " ", valueOf(earlier)))
				first := past[slices.IndexFunc(past, isUndone)]
				sign := restore{m.Process.FirstTime, evidence, first.Time, earlier.Process, !c.isOfLog}
				if first.Kind == serverlog.PeerStopping { // the process had this generation all along
					sign.undoneAt = first.Process.FirstTime
				}
				signs, firstRestore = append(signs, sign), min(firstRestore, sign.at)
				delete(history, series)
			}
		}
		history[series] = append(history[series], m)
	}
	return signs
}

// findRestores returns the restores in the order of time. Many nodes and partitions show the same
// restore, so it keeps only the first sign of each, with the earliest undoneAt of all, and with
// evidence about the metadata if there is any.
func (ix *logIndex) findRestores() (restores []restore) {
	var signs []restore
	for _, c := range counters {
		signs = ix.appendSigns(signs, c)
	}
	slices.SortStableFunc(signs, compareStartTimes)
	for _, sign := range signs {
		if last := len(restores) - 1; last < 0 || sign.earlier.FirstTime >= restores[last].at {
			restores = append(restores, sign)
		} else {
			r := &restores[last]
			r.undoneAt = min(r.undoneAt, sign.undoneAt)
			if sign.isOfMetadata && !r.isOfMetadata {
				r.evidence, r.isOfMetadata = sign.evidence, true
			}
		}
	}
	return restores
}

// earlierKnown returns the earlier of two times. It ignores a time that is 0, which means unknown.
func earlierKnown(a, b Time) Time { return min(cmp.Or(a, b), cmp.Or(b, a)) }

// isOfLaterProcess reports whether m comes from a process that started after the last line of the
// process that wrote the earlier message. That is false for two copies of one log, and for a copy
// of a cluster that runs beside the original.
//
// Logs without fingerprints may come from unrelated clusters. So the result is false for processes
// with different cluster names, and for two servers with the same node id but different names.
//
// Two processes of one node are compared by their timestamps as written, because clock skew may
// have been corrected in only some files of that node. If the log of m mixes the lines of several
// servers, m must merely come from another process, and more than a second later.
func (ix *logIndex) isOfLaterProcess(m, earlier message) bool {
	p, q := m.Process, earlier.Process
	differ := func(a, b string) bool { return a != "" && b != "" && a != b }
	if differ(p.Cluster, q.Cluster) || p.Node.ID == q.Node.ID && differ(p.Name, q.Name) {
		return false
	}
	if ix.logOf[p].Interleaved { // the log mixes servers, so its processes are not real ones
		return p != q && m.Time > earlier.Time+second
	}
	pause := p.FirstTime - q.LastTime
	if p.Node.ID == q.Node.ID {
		pause += ix.logOf[p].ClockLead - ix.logOf[q].ClockLead
	}
	return p.HasStart && pause > 0
}

// isVictory reports whether the writer of m won the election for the leader epoch m.Number.
func (m message) isVictory() bool {
	return m.Number != 0 && (m.Kind == serverlog.BecomingLeader || m.Kind == serverlog.BecameLeader)
}

// followsFullStop reports whether no process kept running from the end of the process that wrote
// the earlier message until the start of the process that wrote m.
func (ix *logIndex) followsFullStop(m, earlier message) bool {
	for _, node := range ix.byNode {
		if p := node.processAt(m.Process.FirstTime); p != nil && p.FirstTime < earlier.Process.LastTime {
			return false
		}
	}
	return true
}

// nextRestore returns the time of the first restore after the given time, or endOfTime. The epochs,
// generations and versions in two messages can be compared only if no restore lies between them,
// that is, if nextRestore returns the same for both.
func (ix *logIndex) nextRestore(after Time) Time {
	if i := countBefore(ix.restores, after+1); i < len(ix.restores) {
		return ix.restores[i].at
	}
	return endOfTime
}

// splitAtRestores splits messages, which must be sorted by time, at each restore.
func (ix *logIndex) splitAtRestores(messages []message) [][]message {
	if len(ix.restores) == 0 {
		return [][]message{messages}
	}
	return lists.Runs(messages, func(a, b message) bool { return b.Time < ix.nextRestore(a.Time) })
}
