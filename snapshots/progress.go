package snapshots

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"restate-lint/snapshots/cluster"
)

// A LogletOffset is the position of a record within its loglet. The first record has offset 1.
type LogletOffset uint32

// LSN converts the offset to an LSN, given the base LSN of the loglet's segment.
func (o LogletOffset) LSN(base cluster.LSN) cluster.LSN { return base + cluster.LSN(o) - 1 }

// Progress holds what a capture observed of the partitions at work: samples of the applied LSNs of
// their leaders, and reads through the ingresses. All methods accept a nil receiver.
type Progress struct {
	// series holds the samples of each observer by their number, which increases with time. The
	// observer is 0 if it is unknown.
	series    map[cluster.NodeID]map[uint8]*progressSample
	observers []cluster.NodeID // the keys of series, in ascending order
	reads     []IngressRead    // sorted by partition, then by node
	rowCount  int
}

// A progressSample holds the state of the leaders and logs, as one observer saw it at one time.
type progressSample struct {
	time    time.Time // by the observer's clock; zero if unknown
	leaders map[cluster.PartitionID]leaderSample
	tails   map[cluster.LogletID]LogletOffset // the highest local tail of any log server
}

// A leaderSample is the status of a partition's leader in a progressSample.
type leaderSample struct {
	rowRef
	node    cluster.GenerationalNodeID
	epoch   cluster.LeaderEpoch
	applied cluster.LSN
	// reported is when the leader reported this status, by its own clock, or zero if unknown. The
	// observer caches statuses: with Restate 1.7.12 on a busy machine they were up to 4 s old.
	reported time.Time
	archived cluster.LSN // 0 if the leader knows of no snapshot, or the sample lacks the column
}

// Limits of the samples that are kept. The capture script takes 2 samples through at most 3
// observers, and a status dump has 5 samples.
const (
	maxSamples   = 16
	maxObservers = 16
)

// sample returns the sample of observer with the given number, creating it if needed. It returns
// nil if that would exceed maxSamples or maxObservers.
func (p *Progress) sample(observer cluster.NodeID, number uint64) *progressSample {
	if number >= maxSamples || p.series[observer] == nil && len(p.series) == maxObservers {
		return nil
	}
	if p.series == nil {
		p.series = make(map[cluster.NodeID]map[uint8]*progressSample)
	}
	if p.series[observer] == nil {
		p.series[observer] = make(map[uint8]*progressSample)
	}
	samples := p.series[observer]
	if samples[uint8(number)] == nil {
		samples[uint8(number)] = &progressSample{
			leaders: make(map[cluster.PartitionID]leaderSample), tails: make(map[cluster.LogletID]LogletOffset),
		}
	}
	return samples[uint8(number)]
}

// addLeader records a leader of partition id. Of two leaders, the one with the newer epoch is kept.
func (s *progressSample) addLeader(id cluster.PartitionID, leader leaderSample) {
	known, exists := s.leaders[id]
	if !exists || cmp.Or(cmp.Compare(leader.epoch, known.epoch), cmp.Compare(leader.applied, known.applied)) > 0 {
		s.leaders[id] = leader
	}
}

func (s *progressSample) addTail(id cluster.LogletID, tail LogletOffset) {
	s.tails[id] = max(s.tails[id], tail)
}

// lastStoredLSN returns the LSN of the last record that any log server had stored in the open
// segment of log, or 0 if none had. log may be nil.
func (s *progressSample) lastStoredLSN(log *Log) cluster.LSN {
	if log == nil {
		return 0
	}
	if tail := log.Tail(); tail != nil && tail.Placement != nil && s.tails[tail.Loglet] > 1 {
		return s.tails[tail.Loglet].LSN(tail.BaseLSN) - 1
	}
	return 0
}

// finalize sorts the observers and the reads. It returns p, or nil if p is empty.
func (p *Progress) finalize() *Progress {
	if len(p.series)+len(p.reads) == 0 {
		return nil
	}
	p.observers = slices.Sorted(maps.Keys(p.series))
	p.reads = mergeDuplicates(p.reads, func(a, b IngressRead) int {
		return cmp.Or(cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.Node, b.Node))
	}, func(a, b IngressRead) int { return b.comparePos(&a.rowRef) }, nil)
	return p
}

// CompleteObservers returns the nodes that took at least two samples of leaders, in ascending
// order. With withTails, a sample must also have the tails of loglets. An unknown observer is 0.
func (p *Progress) CompleteObservers(withTails bool) (observers []cluster.NodeID) {
	if p == nil {
		return nil
	}
	for _, observer := range p.observers {
		withLeaders, hasTails := 0, false
		for _, sample := range p.series[observer] {
			withLeaders += min(len(sample.leaders), 1)
			hasTails = hasTails || len(sample.tails) > 0
		}
		if withLeaders >= 2 && (hasTails || !withTails) {
			observers = append(observers, observer)
		}
	}
	return observers
}

// StableLeader returns the node that leads partition id in all samples that show a leader, in the
// same epoch. sampled is false if no sample shows one, and leader is 0 if they disagree.
func (p *Progress) StableLeader(id cluster.PartitionID) (leader cluster.NodeID, sampled bool) {
	return p.commonLeader(id, func(a, b leaderSample) bool { return a.node == b.node && a.epoch == b.epoch })
}

// LastingLeader returns the process that leads partition id in all samples that show a leader, even
// if it was elected again between them. It returns 0 if there is none.
func (p *Progress) LastingLeader(id cluster.PartitionID) cluster.NodeID {
	leader, _ := p.commonLeader(id, func(a, b leaderSample) bool { return a.node == b.node })
	return leader
}

// SawElection reports whether the samples of one observer show partition id in more than one leader
// epoch. Observers that merely disagree, as they do across a network partition, show no election.
func (p *Progress) SawElection(id cluster.PartitionID) bool {
	if p == nil {
		return false
	}
	for _, samples := range p.series {
		epochs := make(map[cluster.LeaderEpoch]bool)
		for _, sample := range samples {
			if leader, ok := sample.leaders[id]; ok {
				epochs[leader.epoch] = true
			}
		}
		if len(epochs) > 1 {
			return true
		}
	}
	return false
}

// commonLeader is StableLeader with same as the comparison of two samples.
func (p *Progress) commonLeader(id cluster.PartitionID, same func(a, b leaderSample) bool) (leader cluster.NodeID, sampled bool) {
	if p == nil {
		return 0, false
	}
	var first leaderSample
	for _, samples := range p.series {
		for _, sample := range samples {
			switch other, ok := sample.leaders[id]; {
			case !ok:
			case !sampled:
				first, sampled = other, true
			case !same(first, other):
				return 0, true
			}
		}
	}
	return first.node.ID, sampled
}

// A Trend is the result of comparing two samples of a partition's leader.
type Trend int8

// The values of Trend. If observers disagree, the last one listed wins.
const (
	// NotCompared means that no observer has two samples of the partition's newest leader.
	NotCompared Trend = iota
	// Idle means that the leader applied no record, and that no record is known to have waited.
	Idle
	// Stalled means that the leader applied no record, although one was stored before the earlier
	// sample.
	Stalled
	// Advancing means that the leader applied records, so its log accepted and delivered them.
	Advancing
)

// LeaderProgress is what the samples show of a partition's leader. Its method Pos locates the later
// sample, unless Trend is NotCompared.
type LeaderProgress struct {
	rowRef
	Trend  Trend
	Leader cluster.NodeID
	// Applied is the last LSN that the leader had applied in the later sample.
	Applied cluster.LSN
	// Backlog is the number of records that waited. It is 0 unless Trend is Stalled.
	Backlog cluster.LSN
}

// minSampleInterval is the shortest time between two samples that are compared.
const minSampleInterval = 3 * time.Second

// minStallTime is how long a stored record must have waited when the leader reports that it has not
// applied the record. It is shorter than minSampleInterval because statuses are cached: on a
// healthy cluster of Restate 1.8.1, they were up to 1.4 s old.
const minStallTime = time.Second

// OfLeader compares the samples of the leader of partition id, whose log is log or nil if unknown.
// It uses the observers for which isTrusted is true. Observers lag by different amounts, so it
// compares only samples of the same observer, and only those of the newest leader epoch: a change
// of leader appends records even if no request succeeds.
func (p *Progress) OfLeader(id cluster.PartitionID, log *Log, isTrusted func(observer cluster.NodeID) bool) (result LeaderProgress) {
	if p == nil {
		return result
	}
	var newest cluster.LeaderEpoch
	for _, samples := range p.series {
		for _, sample := range samples {
			newest = max(newest, sample.leaders[id].epoch)
		}
	}
	for _, observer := range p.observers {
		if earlier, later := comparableSamples(p.series[observer], id); earlier != nil && later.leaders[id].epoch == newest {
			if found := compareSamples(earlier, later, id, log); found.Trend > result.Trend && isTrusted(observer) {
				result = found
			}
		}
	}
	return result
}

// comparableSamples returns the last sample with a leader of partition id, and the last one before
// it that is minSampleInterval older and has the same leader. earlier is nil if there is none.
func comparableSamples(samples map[uint8]*progressSample, id cluster.PartitionID) (earlier, later *progressSample) {
	for number := maxSamples - 1; number >= 0; number-- {
		sample := samples[uint8(number)]
		if sample == nil || sample.time.IsZero() || sample.leaders[id].applied == cluster.InvalidLSN {
			continue
		}
		if later == nil {
			later = sample
			continue
		}
		if before, after := sample.leaders[id], later.leaders[id]; before.node == after.node && before.epoch == after.epoch &&
			later.time.Sub(sample.time) >= minSampleInterval {
			return sample, later
		}
	}
	return nil, later
}

// compareSamples returns the progress of the leader of partition id between two samples.
func compareSamples(earlier, later *progressSample, id cluster.PartitionID, log *Log) LeaderProgress {
	before, after := earlier.leaders[id], later.leaders[id]
	progress := LeaderProgress{rowRef: after.rowRef, Trend: Idle, Leader: after.node.ID, Applied: after.applied}
	// The second condition holds whatever the skew between the clocks of observer and leader.
	isFresh := after.reported.IsZero() ||
		after.reported.Sub(earlier.time) >= minStallTime && after.reported.Sub(before.reported) >= minStallTime
	switch stored := earlier.lastStoredLSN(log); {
	case after.applied > before.applied:
		progress.Trend = Advancing
	case !isFresh || after.applied < before.applied:
		return LeaderProgress{}
	// A slow query can read the tails long after it began, but not within minSampleInterval of the
	// later sample. An older status may predate the record.
	case stored > after.applied && !after.reported.IsZero() && later.time.Sub(after.reported) >= minSampleInterval:
		return LeaderProgress{}
	case stored > after.applied:
		progress.Trend, progress.Backlog = Stalled, stored-after.applied
	}
	return progress
}

// A ReadResult is the outcome of an IngressRead.
type ReadResult string

// The values of ReadResult, as the capture script writes them. A read that could not connect to the
// ingress, got an unexpected response or was cut off by the time limit of all reads, shows nothing about the partition and is not kept.
const (
	// ReadResponded means that a processor responded which considers itself the leader. It does not
	// show that the log is writable, and an isolated leader still responds. Before Restate 1.7 a
	// follower responds too.
	ReadResponded ReadResult = "responded"
	// ReadTimedOut means that the ingress accepted the request, and no response came within 2 s.
	ReadTimedOut ReadResult = "timed-out"
	// ReadSkipped means that the read was not sent, because one through the same ingress to the
	// same leader had timed out.
	ReadSkipped ReadResult = "skipped"
)

// An IngressRead is a request to one partition through the ingress of one node, for the output of
// an invocation that does not exist. It takes the route of a real request, and writes nothing.
type IngressRead struct {
	rowRef
	Partition cluster.PartitionID
	Node      cluster.NodeID
	Result    ReadResult
}

// Reads returns all reads, sorted by partition, then by node. The caller must not modify them.
func (p *Progress) Reads() []IngressRead {
	if p == nil {
		return nil
	}
	return p.reads
}

// ReadsOf returns the reads of partition id, sorted by node. The caller must not modify them.
func (p *Progress) ReadsOf(id cluster.PartitionID) []IngressRead {
	return equalRange(p.Reads(), func(read *IngressRead) int { return cmp.Compare(read.Partition, id) })
}
