package evidence

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/internal/sorted"
)

// A LogletOffset is the position of a record within its loglet. The first record has offset 1.
type LogletOffset uint32

// LSN converts the offset to an LSN, given the base LSN of the loglet's segment.
func (o LogletOffset) LSN(base cluster.LSN) cluster.LSN { return base + cluster.LSN(o) - 1 }

// Progress holds the evidence of whether partitions are processing requests. It consists of
// progress samples, which are repeated readings of the LSNs that the replicas have applied, and of
// the results of reading from each partition through each ingress. The node that served the queries
// of a sample is called its observer. All methods accept a nil receiver.
type Progress struct {
	// series holds the samples of each observer by their number, which increases with time. The
	// observer is 0 if it is unknown.
	series    map[cluster.NodeID]map[uint8]*progressSample
	observers []cluster.NodeID // the keys of series, in ascending order
	reads     []IngressRead    // sorted by partition, then by node
	rowCount  int
}

// A progressSample holds the state of the replicas and logs, as one observer saw it at one time.
type progressSample struct {
	time    time.Time // by the observer's clock; zero if unknown
	leaders map[cluster.PartitionID]leaderSample
	tails   map[cluster.LogletID]LogletOffset // the highest local tail of any log server
	// backlogs contains an entry for each loglet and log server that has accepted more records than it
	// has stored on disk.
	backlogs map[logletCopy]backlog
	// replicas holds the status of every replica. It is nil if the sample lists only leaders; see
	// allReplicasQueryEnd.
	replicas map[replicaID]replicaSample
	// reporters is the set of the nodes that have an entry in replicas.
	reporters map[cluster.NodeID]bool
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
	durable  cluster.LSN // 0 if the leader has flushed nothing, or the sample lacks the column
}

// maxObservers and maxSamples limit the memory that a malformed capture can make a Progress use. It
// keeps the samples of at most maxObservers nodes, and at most maxSamples for each of them.
//
// Real input stays well below both limits. The capture script takes 2 samples through each of at
// most 3 nodes, and a status dump has 5 samples.
const (
	maxSamples   = 16
	maxObservers = 16
)

// sample returns the sample of observer with the given number, creating it if needed. It returns
// nil if that would exceed maxSamples or maxObservers.
func (p *Progress) sample(observer cluster.NodeID, number uint64) *progressSample {
	exceedsObservers := p.series[observer] == nil && len(p.series) == maxObservers
	if number >= maxSamples || exceedsObservers {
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
			backlogs: make(map[logletCopy]backlog),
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
func (s *progressSample) lastStoredLSN(log *snapshots.Log) cluster.LSN {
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
	byID := func(a, b IngressRead) int {
		return cmp.Or(cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.Node, b.Node))
	}
	preferFirst := func(a, b IngressRead) int { return b.comparePos(&a.rowRef) }
	p.reads = sorted.MergeDuplicates(p.reads, byID, preferFirst, nil)
	return p
}

// CompleteObservers returns, in ascending order, the observers (the nodes that served the queries)
// with at least two samples that show a partition leader. If withTails is true, at least one of the
// observer's samples must also contain the tails of loglets. An observer whose id is unknown is
// returned as 0.
func (p *Progress) CompleteObservers(withTails bool) (observers []cluster.NodeID) {
	if p == nil {
		return nil
	}
	for _, observer := range p.observers {
		withLeaders := 0
		hasTails := false
		for _, sample := range p.series[observer] {
			if len(sample.leaders) > 0 {
				withLeaders++
			}
			hasTails = hasTails || len(sample.tails) > 0
		}
		lacksTails := withTails && !hasTails
		if withLeaders >= 2 && !lacksTails {
			observers = append(observers, observer)
		}
	}
	return observers
}

// Leadership describes who led a partition while a capture sampled and read it.
type Leadership struct {
	// Node is the node whose process leads in all samples, even if it was elected again between
	// them, or 0 if the samples disagree. Without samples, it is the leader in the epoch metadata.
	Node cluster.NodeID
	// IsSampled is true if some sample shows a leader.
	IsSampled bool
	// HasChanged is true if a leader was elected during the capture: one observer saw that, or the
	// epoch metadata names another node than all samples. Observers that merely disagree, as they
	// do across a network partition, show no change.
	HasChanged bool
	// IsChangeSampled is true if the samples of a single observer prove the change of leader: they
	// contain different leaders, or only some of them contain a leader.
	IsChangeSampled bool
}

// Leadership returns who led partition id during the capture.
func (c *Capture) Leadership(id cluster.PartitionID) (result Leadership) {
	var common cluster.GenerationalNodeID
	for _, samples := range cmp.Or(c.Progress, new(Progress)).series {
		terms := splitByLeader(samples, id)
		result.IsChangeSampled = result.IsChangeSampled || len(terms) > 1
		for _, term := range terms {
			process := term[0].leaders[id].node
			for _, sample := range samples {
				result.IsChangeSampled = result.IsChangeSampled || sample.showsVacancy(id, process.ID)
			}
			if !result.IsSampled {
				common = process
				result.IsSampled = true
			} else if process != common {
				common = cluster.GenerationalNodeID{}
			}
		}
	}
	result.Node, result.HasChanged = common.ID, result.IsChangeSampled
	if epoch := c.Epoch(id); epoch != nil && epoch.Leader != nil {
		if !result.IsSampled {
			result.Node = epoch.Leader.Node.ID
		}
		if result.Node != 0 && result.Node != epoch.Leader.Node.ID {
			result.HasChanged = true
		}
	}
	return result
}

// splitByLeader groups the samples of one observer into terms, in order of time. A term is a run of
// samples in which the same process leads the given partition in the same leader epoch. Samples
// that show no leader of the partition are omitted.
func splitByLeader(samples map[uint8]*progressSample, id cluster.PartitionID) (terms [][]*progressSample) {
	var previous leaderSample
	for _, number := range slices.Sorted(maps.Keys(samples)) {
		leader, ok := samples[number].leaders[id]
		if !ok {
			continue
		}
		if terms == nil || leader.node != previous.node || leader.epoch != previous.epoch {
			terms = append(terms, nil)
		}
		terms[len(terms)-1] = append(terms[len(terms)-1], samples[number])
		previous = leader
	}
	return terms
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
	// Rate is the number of records that the leader applied per second. It is 0 unless Trend is
	// Advancing.
	Rate float64
}

// minSampleInterval is the shortest time between two samples that are compared.
const minSampleInterval = 3 * time.Second

// minStallTime is how long a stored record must have waited when the leader reports that it has not
// applied the record. It is shorter than minSampleInterval because statuses are cached: on a
// healthy cluster of Restate 1.8.1, they were up to 1.4 s old.
const minStallTime = time.Second

// OfLeader compares two samples of the given partition's leader, to show whether it applies
// records. log is the partition's log, or nil if unknown. Only observers for which isTrusted is
// true count.
//
// Both samples must come from the same observer, because observers lag by different amounts. Both
// must also belong to the newest leader epoch, because a change of leader appends records even if
// no request succeeds.
func (p *Progress) OfLeader(
	id cluster.PartitionID, log *snapshots.Log, isTrusted func(observer cluster.NodeID) bool,
) (result LeaderProgress) {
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
		for _, term := range splitByLeader(p.series[observer], id) {
			found := progressDuring(term, id, log)
			if term[0].leaders[id].epoch == newest && found.Trend > result.Trend && isTrusted(observer) {
				result = found
			}
		}
	}
	return result
}

// progressDuring returns the progress of a partition's leader during one term (see splitByLeader).
// It compares the last sample with the newest one that is at least minSampleInterval older. Samples
// without a time or an applied LSN are ignored.
func progressDuring(term []*progressSample, id cluster.PartitionID, log *snapshots.Log) LeaderProgress {
	var later *progressSample
	for _, sample := range slices.Backward(term) {
		switch {
		case sample.time.IsZero() || sample.leaders[id].applied == cluster.InvalidLSN:
		case later == nil:
			later = sample
		case later.time.Sub(sample.time) >= minSampleInterval:
			return compareSamples(sample, later, id, log)
		}
	}
	return LeaderProgress{}
}

// compareSamples returns the progress of the leader of partition id between two samples.
func compareSamples(earlier, later *progressSample, id cluster.PartitionID, log *snapshots.Log) LeaderProgress {
	before, after := earlier.leaders[id], later.leaders[id]
	progress := LeaderProgress{rowRef: after.rowRef, Trend: Idle, Leader: after.node.ID, Applied: after.applied}
	// The second condition holds whatever the skew between the clocks of observer and leader.
	hasWaited := after.reported.Sub(earlier.time) >= minStallTime && after.reported.Sub(before.reported) >= minStallTime
	isFresh := after.reported.IsZero() || hasWaited
	switch stored := earlier.lastStoredLSN(log); {
	case after.applied > before.applied:
		progress.Trend = Advancing
		progress.Rate = float64(after.applied-before.applied) / later.time.Sub(earlier.time).Seconds()
	case !isFresh || after.applied < before.applied:
		return LeaderProgress{}
	// A slow query can read the tails long after it began, but not within minSampleInterval of the
	// later sample. An older status may predate the record.
	case stored > after.applied && !after.reported.IsZero() && later.time.Sub(after.reported) >= minSampleInterval:
		return LeaderProgress{}
	case stored > after.applied:
		progress.Trend = Stalled
		progress.Backlog = stored - after.applied
	}
	return progress
}

// A ReadResult is the outcome of an IngressRead.
type ReadResult string

// The values of ReadResult, as the capture script writes them. A read that could not connect to the
// ingress, got an unexpected response or was cut off by the time limit of all reads, shows nothing
// about the partition and is not kept.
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
	return sorted.EqualRange(p.Reads(), func(read *IngressRead) int { return cmp.Compare(read.Partition, id) })
}

// A Pace says whether a replica keeps up with the leader of its partition. It compares the replica
// in the last progress sample with the leader in an earlier sample.
//
// A single sample is not enough, because the statuses in it differ in age. Measured within one
// sample with Restate 1.7.12 and 1.8.1, healthy followers seemed up to 7,100 records behind, while
// a follower that could not take over seemed only 606 behind.
type Pace int8

// The values of Pace. If observers disagree, the value that comes last in this list applies.
const (
	// PaceNotSampled means that the capture did not try to take comparable samples of all replicas.
	PaceNotSampled Pace = iota
	// PaceSampleLost means that the capture tried to take the samples, but one is missing, or the
	// earlier sample lacks the leader.
	PaceSampleLost
	// PaceUnreported means that the last sample lists the running replicas, but not this one.
	PaceUnreported
	// PaceKeepsUp means that the replica has applied every record that its leader had applied
	// earlier.
	PaceKeepsUp
	// PaceStale means that the replica has stopped updating its status, while its leader has applied
	// further records.
	PaceStale
	// PaceLeaderless means that the leader has stepped down, and the last sample has no new one.
	PaceLeaderless
	// PaceBehind means that the replica lacks a record that its leader had applied earlier.
	PaceBehind
)

// maxStatusAgeDifference is the most by which the status of a working follower may be older than
// that of its leader in the same sample. Both are renewed about once a second. In contrast, the
// status of a follower that was migrating to vqueues was 13 s older (Restate 1.7.12).
const maxStatusAgeDifference = 5 * time.Second

// A replicaSample is the status of a replica in a progressSample.
type replicaSample struct {
	node     cluster.GenerationalNodeID
	mode     cluster.ProcessorMode
	applied  cluster.LSN
	reported time.Time // by the clock of node; zero if unknown
}

// isStaleBeside reports whether the replica has applied fewer records than the given leader, and
// its status is more than maxStatusAgeDifference older than the leader's.
func (r replicaSample) isStaleBeside(leader leaderSample) bool {
	isOld := !r.reported.IsZero() && leader.reported.Sub(r.reported) > maxStatusAgeDifference
	return isOld && r.applied < leader.applied
}

// addReplica records the status of a replica of the given partition, whether leader or follower.
func (s *progressSample) addReplica(id cluster.PartitionID, replica replicaSample) {
	if s.replicas == nil {
		s.replicas = make(map[replicaID]replicaSample)
		s.reporters = make(map[cluster.NodeID]bool)
	}
	s.reporters[replica.node.ID] = true
	s.replicas[replicaID{id, replica.node.ID}] = replica
}

// showsVacancy reports whether the sample proves that the given partition has no leader. The
// argument leader is the node that led the partition at another time. The sample proves nothing
// unless it has some row from that node, because the leader's row might otherwise just be missing.
func (s *progressSample) showsVacancy(id cluster.PartitionID, leader cluster.NodeID) bool {
	_, hasLeader := s.leaders[id]
	return !hasLeader && s.reporters[leader]
}

// A replicaID identifies the replica of a partition on one node.
type replicaID struct {
	partition cluster.PartitionID
	node      cluster.NodeID
}

// PaceOf returns whether the given node's replica of the given partition keeps up with its leader.
// It uses only the samples of the observers for which isTrusted returns true. If the result is
// PaceBehind, lag is the number of records that the replica lacked in the last sample. Otherwise
// lag is 0.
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

// paceIn computes the results of Capture.PaceOf from the samples of one observer.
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

// lastPair selects two samples to compare: the last one, and the newest one that is at least
// minSampleInterval older. It ignores samples without a time. Either result is nil if there is no
// such sample.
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

// HasAdvanced reports whether the given node's replica of the given partition applied a record, or
// started, between two progress samples of any observer.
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

// A logletCopy identifies the copy of a loglet on one log server, in one generation of that server.
type logletCopy struct {
	server cluster.GenerationalNodeID
	loglet cluster.LogletID
}

// A backlog holds two positions in a logletCopy. stored is the end of the records that are synced
// to disk (column local_tail), and accepted is the end of the records that the log server has
// accepted (column staging_local_tail).
type backlog struct{ stored, accepted LogletOffset }

// Backlogs returns two sets of log servers, to detect a server that no longer writes to its disk.
// The servers in syncing had accepted records that they had not yet stored, in some sample. The
// servers in stalled had still not stored a record at least 3 s after accepting it.
//
// The size of a backlog proves nothing. Measured with Restate 1.7.12 and 1.8.1: healthy servers were
// up to 1,572 records behind, and had stored them 3 s later in all of 960 readings.
func (p *Progress) Backlogs() (syncing, stalled map[cluster.NodeID]bool) {
	syncing, stalled = make(map[cluster.NodeID]bool), make(map[cluster.NodeID]bool)
	for _, samples := range cmp.Or(p, new(Progress)).series {
		earlier, last := lastPair(samples)
		for _, sample := range samples {
			for key, tails := range sample.backlogs {
				syncing[key.server.ID] = true
				if sample == last && earlier != nil && tails.stored < earlier.backlogs[key].accepted {
					stalled[key.server.ID] = true
				}
			}
		}
	}
	return syncing, stalled
}
