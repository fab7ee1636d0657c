package snapshots

import "restate-lint/snapshots/cluster"

// A LogletOffset is the position of a record within its loglet. The first record has offset 1.
type LogletOffset uint32

// LSN converts the offset to an LSN, given the base LSN of the loglet's segment.
func (o LogletOffset) LSN(base cluster.LSN) cluster.LSN { return base + cluster.LSN(o) - 1 }

// A replicaKey identifies the replica of a partition on one node.
type replicaKey struct {
	partition cluster.PartitionID
	node      cluster.NodeID
}

// A progressSample holds the loglet tails and the applied LSNs at one point in time.
type progressSample struct {
	tails   map[cluster.LogletID]LogletOffset // global tail of each loglet
	applied map[replicaKey]cluster.LSN
}

// lastRecordLSN returns the LSN of the last record of log in this sample, or 0 if no log server
// reported one.
func (m *progressSample) lastRecordLSN(log *Log) cluster.LSN {
	if tail := log.Tail(); tail != nil && m.tails[tail.Loglet] > 1 {
		return m.tails[tail.Loglet].LSN(tail.BaseLSN) - 1
	}
	return 0
}

// progressSamples is a chronological series of samples, about one second apart.
type progressSamples []progressSample

// replicaProgress reports whether the replica applied any record during the samples. If it did not
// although its log grew, backlog is the number of unapplied records. A replica that lacks only
// records from the second half of the samples has no backlog, since it may be about to apply them.
func (m progressSamples) replicaProgress(key replicaKey, log *Log) (advanced bool, backlog cluster.LSN) {
	if len(m) < 3 || log == nil {
		return false, 0
	}
	first := &m[0]
	half := &m[len(m)/2]
	last := &m[len(m)-1]
	before, now := first.applied[key], last.applied[key]
	if before == 0 || now != before {
		return before > 0 && now > before, 0
	}
	if end := last.lastRecordLSN(log); half.lastRecordLSN(log) > now && end > first.lastRecordLSN(log) {
		return false, end - now
	}
	return false, 0
}
