package timeline

import (
	"cmp"
	"fmt"
	"slices"

	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// This file detects restores in the server logs. The metadata store assigns the leader epochs of
// each partition and the generations of each node, and normally only increases them. After a
// restore from a backup, it assigns earlier numbers again.

// A restore is a point at which the server logs show that the metadata went back to an earlier
// state.
type restore struct {
	at Time // the start of the first process that got an earlier number
	// evidence is a clause such as "generation 3 of N1 occurs twice".
	evidence string
	// earlier is the process that had logged the same number, or a higher one.
	earlier *serverlog.Process
}

func (r restore) startTime() Time { return r.at }

// newRestore returns the restore that two messages prove: a counter that normally rises is no
// higher in the later message than in the earlier one. The parameters was and is are the earlier
// and the later value. counter and owner are the words for it in restore.evidence, such as
// "generation" and "N1".
func newRestore(earlier, later message, counter, owner string, was, is uint64) restore {
	evidence := fmt.Sprintf("%s %d of %s follows %s %d", counter, is, owner, counter, was)
	if was == is {
		evidence = fmt.Sprintf("%s %d of %s occurs twice", counter, is, owner)
	}
	return restore{later.Process.FirstTime, evidence, earlier.Process}
}

// findRestores returns the restores in the order of time. Many nodes and partitions show the same
// restore, so it keeps only the first sign of each.
func (ix *logIndex) findRestores() (restores []restore) {
	signs := append(ix.findFallenEpochs(), ix.findFallenGenerations()...)
	slices.SortStableFunc(signs, func(a, b restore) int { return cmp.Compare(a.at, b.at) })
	for _, sign := range signs {
		if len(restores) == 0 || sign.earlier.FirstTime >= restores[len(restores)-1].at {
			restores = append(restores, sign)
		}
	}
	return restores
}

// isOfLaterProcess reports whether m comes from a process that started after the last line of the
// process that wrote the earlier message. That is false for two copies of one log, and for a copy
// of a cluster that runs beside the original. It is also false if the earlier message is the zero
// value.
//
// Logs without fingerprints may come from unrelated clusters. So the result is false for processes
// with different cluster names, and for two servers with the same node id but different names.
//
// Two processes of one node are compared by their timestamps as written, because clock skew may
// have been corrected in only some files of that node. If the log of m mixes the lines of several
// servers, m must merely come from another process, and more than a second later.
func (ix *logIndex) isOfLaterProcess(m, earlier message) bool {
	if earlier.Message == nil {
		return false
	}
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

// findFallenEpochs returns a sign of a restore for each election in which the leader epoch went
// back. That is so if a process wins an epoch that an earlier process had already won, or a lower
// epoch than an earlier process of the same node. A lower epoch than that of another node proves
// nothing, because the clock of that node may be behind.
func (ix *logIndex) findFallenEpochs() (signs []restore) {
	type victory struct {
		epoch uint64
		kind  serverlog.Kind // a leader logs the beginning and the end of its takeover
	}
	for id, messages := range lists.SortedEntries(ix.byPartition) {
		lastOfNode := make(map[cluster.NodeID]message)
		lastOfEpoch := make(map[victory]message)
		for _, m := range lists.Filter(messages, message.isVictory) {
			node := m.Process.Node.ID
			earlier := lastOfEpoch[victory{m.Number, m.Kind}]
			if own := lastOfNode[node]; node != 0 && ix.isOfLaterProcess(m, own) && own.Number >= m.Number {
				earlier = own
			}
			if ix.isOfLaterProcess(m, earlier) {
				signs = append(signs,
					newRestore(earlier, m, "leader epoch", fmt.Sprint("partition ", id), earlier.Number, m.Number))
			}
			lastOfNode[node], lastOfEpoch[victory{m.Number, m.Kind}] = m, m
		}
	}
	return signs
}

// findFallenGenerations returns a restore for each start at which a node's generation is no higher
// than at its previous start. This detects restores even on releases that do not log their leaders.
//
// The generation also falls without a restore: a new server that takes the id of a removed node
// begins with generation 1, and the log of that first start may be missing. A start therefore
// counts only if the node has the same name as before, its generation is above 1, and no other node
// kept running while it was down.
func (ix *logIndex) findFallenGenerations() (signs []restore) {
	previous := make(map[cluster.NodeID]message)
	for _, m := range ix.byKind[serverlog.JoinedCluster] {
		node, earlier := m.Process.Node, previous[m.Process.Node.ID]
		previous[node.ID] = m
		if !ix.isOfLaterProcess(m, earlier) {
			continue
		}
		was, is := uint64(earlier.Process.Node.Generation), uint64(node.Generation)
		if 1 < is && is <= was && !ix.hasProcessThroughout(earlier.Process.LastTime, m.Process.FirstTime) {
			signs = append(signs, newRestore(earlier, m, "generation", node.ID.String(), was, is))
		}
	}
	return signs
}

// hasProcessThroughout reports whether some process ran during the whole given interval, because it
// logged both before its beginning and after its end.
func (ix *logIndex) hasProcessThroughout(from, to Time) bool {
	for _, node := range ix.byNode {
		if p := node.processAt(to); p != nil && p.FirstTime < from {
			return true
		}
	}
	return false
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
