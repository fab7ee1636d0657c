package evidence

import (
	"cmp"
	"maps"
	"slices"

	"restate-lint/snapshots/cluster"
)

// A Pace is the result of comparing a replica in the last progress sample with its leader in an
// earlier one. The statuses within one sample differ in age, so they cannot be compared: settled
// followers seemed up to 7,100 records behind, and one that could not take over only 606 (Restate
// 1.7.12 and 1.8.1).
type Pace int8

// The values of Pace. If observers disagree, the last one listed wins.
const (
	// PaceNotSampled means that the capture did not try to take comparable samples of all replicas.
	PaceNotSampled Pace = iota
	// PaceSampleLost means that the capture tried, but lacks a sample, or the leader in the earlier
	// one.
	PaceSampleLost
	// PaceUnreported means that the last sample lists the running replicas, but not this one.
	PaceUnreported
	// PaceKeepsUp means that the replica has applied every record that its leader had applied
	// earlier.
	PaceKeepsUp
	// PaceBehind means that the replica lacks such a record.
	PaceBehind
)

// addReplica records the applied LSN of the replica of partition id on node, whatever its mode.
func (s *progressSample) addReplica(id cluster.PartitionID, node cluster.NodeID, applied cluster.LSN) {
	if s.replicas == nil {
		s.replicas = make(map[replicaID]cluster.LSN)
	}
	s.replicas[replicaID{id, node}] = applied
}

// A replicaID identifies the replica of a partition on one node.
type replicaID struct {
	partition cluster.PartitionID
	node      cluster.NodeID
}

// PaceOf returns whether the replica of partition id on node keeps up with its leader, according to
// the observers for which isTrusted is true. For PaceBehind, lag is the number of records that the
// replica lacked in the last sample. It is 0 otherwise.
func (c *Capture) PaceOf(
	id cluster.PartitionID, node cluster.NodeID, isTrusted func(observer cluster.NodeID) bool,
) (pace Pace, lag cluster.LSN) {
	if c.Record != nil && c.Record.hasReplicaSampleRequest {
		pace = PaceSampleLost // unless an observer has the samples
	}
	progress := cmp.Or(c.Progress, new(Progress))
	for _, observer := range progress.observers {
		if isTrusted(observer) {
			observedPace, observedLag := paceIn(progress.series[observer], replicaID{id, node})
			pace, lag = max(pace, observedPace), max(lag, observedLag)
		}
	}
	return pace, lag
}

// paceIn is like Capture.PaceOf for the samples of one observer.
func paceIn(samples map[uint8]*progressSample, replica replicaID) (pace Pace, lag cluster.LSN) {
	earlier, last := lastPair(samples)
	switch {
	case last == nil || last.replicas == nil:
		return PaceNotSampled, 0
	case len(samples) == 1:
		return PaceSampleLost, 0
	case earlier == nil:
		return PaceNotSampled, 0
	}
	leader := earlier.leaders[replica.partition]
	switch applied, isListed := last.replicas[replica]; {
	case !isListed:
		return PaceUnreported, 0
	case leader.applied == cluster.InvalidLSN:
		return PaceSampleLost, 0
	case applied < leader.applied:
		return PaceBehind, max(leader.applied, last.leaders[replica.partition].applied) - applied
	}
	return PaceKeepsUp, 0
}

// lastPair returns the last of samples, and the newest that is minSampleInterval older. Either is
// nil if there is no such sample with a time.
func lastPair(samples map[uint8]*progressSample) (earlier, last *progressSample) {
	for _, number := range slices.Backward(slices.Sorted(maps.Keys(samples))) {
		switch sample := samples[number]; {
		case sample.time.IsZero():
		case last == nil:
			last = sample
		case last.time.Sub(sample.time) >= minSampleInterval:
			return sample, last
		}
	}
	return nil, last
}
