package evidence

import (
	"cmp"
	"maps"
	"slices"
	"time"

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
	// PaceStale means that the status of the replica has stood still, while its leader went on to
	// apply further records.
	PaceStale
	// PaceLeaderless means that the leader has stepped down, and the last sample has no new one.
	PaceLeaderless
	// PaceBehind means that the replica lacks a record that its leader had applied earlier.
	PaceBehind
)

// maxStatusAgeDifference is how much older than its leader's the status of a working follower can be
// in one sample. Both are renewed about once a second. The status of a follower that was migrating
// to vqueues was 13 s older (Restate 1.7.12).
const maxStatusAgeDifference = 5 * time.Second

// A replicaSample is the status of a replica in a progressSample.
type replicaSample struct {
	node     cluster.GenerationalNodeID
	mode     cluster.ProcessorMode
	applied  cluster.LSN
	reported time.Time // by the clock of node; zero if unknown
}

// isStaleBeside reports whether the status is much older than that of leader, and lacks records.
func (r replicaSample) isStaleBeside(leader leaderSample) bool {
	isOld := !r.reported.IsZero() && leader.reported.Sub(r.reported) > maxStatusAgeDifference
	return isOld && r.applied < leader.applied
}

// addReplica records the status of a replica of partition id, whatever its mode.
func (s *progressSample) addReplica(id cluster.PartitionID, replica replicaSample) {
	if s.replicas == nil {
		s.replicas = make(map[replicaID]replicaSample)
		s.reporters = make(map[cluster.NodeID]bool)
	}
	s.reporters[replica.node.ID] = true
	s.replicas[replicaID{id, replica.node.ID}] = replica
}

// showsVacancy reports whether partition id has no leader in the sample, although the sample has
// rows of the node leader, which led it at another time.
func (s *progressSample) showsVacancy(id cluster.PartitionID, leader cluster.NodeID) bool {
	_, hasLeader := s.leaders[id]
	return !hasLeader && s.reporters[leader]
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
	before, after := earlier.leaders[replica.partition], last.leaders[replica.partition]
	switch status, isListed := last.replicas[replica]; {
	case !isListed:
		return PaceUnreported, 0
	case status.applied < before.applied:
		return PaceBehind, max(before.applied, after.applied) - status.applied
	case status.isStaleBeside(after):
		return PaceStale, 0
	case last.showsVacancy(replica.partition, before.node.ID):
		return PaceLeaderless, 0
	case before.applied == cluster.InvalidLSN:
		return PaceSampleLost, 0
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

// HasAdvanced reports whether the progress samples of any observer show that the replica of
// partition id on node has applied a record, or has started, between two samples.
func (c *Capture) HasAdvanced(id cluster.PartitionID, node cluster.NodeID) bool {
	if c.Progress == nil {
		return false
	}
	replica := replicaID{id, node}
	for _, samples := range c.Progress.series {
		earlier, last := lastPair(samples)
		if earlier != nil && earlier.replicas != nil &&
			last.replicas[replica].applied > earlier.replicas[replica].applied {
			return true
		}
	}
	return false
}
