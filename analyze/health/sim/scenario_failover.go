package sim

import (
	"slices"
	"time"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverlog"
)

// failoverFacts are the facts about one partition in one component that decide how its failover
// ends.
type failoverFacts struct {
	// leaderAlive is whether the captured leader runs in the component.
	leaderAlive Tristate
	// ready, starting, dead and withoutMetadata count the replicas by state. The last are alive,
	// but cannot reach the metadata store.
	ready, starting, dead, withoutMetadata int

	replicasKnown        bool // the capture has the replica set
	canSeal              bool // the open segment has an f-majority
	sequencerUnreachable bool // the leader cannot connect to the sequencer
	hasController        bool // an admin node runs
	canPlaceReplicas     bool // there are enough workers for a new replica set
	placementFrozen      bool
	leadershipFrozen     bool
	failoverRace         bool // see Scenario.failoverRace
	mayKeepLeader        bool // see Scenario.mayKeepLeader; set only if canSeal is false
	snapshotUnusable     bool // the log is trimmed, and a replica is overdue
}

// replicasStay reports whether the failover keeps all replicas where they are. In that case, the
// log is not reconfigured either.
func (f failoverFacts) replicasStay() bool {
	return f.dead == 0 || !f.hasController || f.placementFrozen || !f.canPlaceReplicas
}

// canElect reports whether the cluster controller can elect another leader.
func (f failoverFacts) canElect() bool { return f.hasController && !f.leadershipFrozen }

// canGetNewReplicas reports whether a new replica set is both allowed and possible.
func (f failoverFacts) canGetNewReplicas() bool { return !f.placementFrozen && f.canPlaceReplicas }

// A failoverCase is one way in which a failover ends.
type failoverCase struct {
	rule    *ModelRule
	applies func(failoverFacts) bool
	// limit is the best availability that the case allows. The log must be writable in any case.
	limit Tristate
}

// trialsSource is the ModelRule.Source of the failover cases that were derived from all failover
// trials together.
const trialsSource = "52 trials that killed 1 to 4 nodes of clusters of 3 to 6 nodes, with 428 partition results."

// failoverCases lists the cases in order of precedence: the first one that applies decides. The
// last one always applies.
var failoverCases = []failoverCase{
	{
		// The log can be neither written nor extended with a new segment.
		rule:    &ModelRule{Name: "sequencer-lost", MeasuredOn: on181, Source: trialsSource},
		applies: func(f failoverFacts) bool { return !f.canSeal && f.sequencerUnreachable },
		limit:   No,
	},
	{
		rule: &ModelRule{
			Name: "failover-race", MeasuredOn: on181, MayImprove: true,
			Source: "Two runs of the same simultaneous failure left different partitions unavailable.",
			Doubt:  "The outcome depends on which of the failures the cluster controller detects first.",
		},
		applies: func(f failoverFacts) bool {
			mayReassign := f.failoverRace && !f.canPlaceReplicas && !f.placementFrozen
			return !f.canSeal && f.dead > 0 && f.ready > 0 && mayReassign && f.canElect()
		},
		limit: Unknown,
	},
	{
		rule: &ModelRule{Name: "leader-stays", MeasuredOn: on181, Source: trialsSource},
		applies: func(f failoverFacts) bool {
			needsImpossibleSeal := !f.canSeal && f.dead > 0
			return f.leaderAlive == Yes && !needsImpossibleSeal
		},
		limit: Yes,
	},
	{
		// Replacing the dead replica would seal the log, but the controller cannot replace it.
		rule:    &ModelRule{Name: "dead-replica-stays", MeasuredOn: on181, Source: trialsSource, MayImprove: true},
		applies: func(f failoverFacts) bool { return f.leaderAlive == Yes && f.replicasStay() },
		limit:   Yes,
	},
	{
		// Another replica takes over without reconfiguring the log.
		rule: &ModelRule{Name: "takeover-without-seal", MeasuredOn: on181, Source: trialsSource, MayImprove: true},
		applies: func(f failoverFacts) bool {
			return f.leaderAlive == No && f.ready > 0 && f.canElect() && !f.canPlaceReplicas
		},
		limit: Yes,
	},
	{
		rule: &ModelRule{
			Name: "leader-may-stay", MeasuredOn: on181,
			Source: "A new replica did not take over behind a broken link, " +
				"with one copy of each record, or with replicas placed by zone.",
			Doubt: "The log cannot be sealed, so the partition is available only until a new replica takes over.",
		},
		applies: func(f failoverFacts) bool { return !f.canSeal && f.leaderAlive == Yes && f.mayKeepLeader },
		limit:   Unknown,
	},
	{
		// The new leader has to seal the log, and never finishes.
		rule:    &ModelRule{Name: "seal-blocks-failover", MeasuredOn: on181, Source: trialsSource},
		applies: func(f failoverFacts) bool { return !f.canSeal && f.leaderAlive != Unknown },
		limit:   No,
	},
	{
		rule: &ModelRule{
			Name: "no-election", MeasuredOn: on181,
			Source: "4 partition results of trials that left no admin node.",
		},
		applies: func(f failoverFacts) bool { return !f.canElect() && f.leaderAlive == No },
		limit:   No,
	},
	{
		rule:    ruleLeaderNotCaptured,
		applies: func(f failoverFacts) bool { return !f.canElect() },
		limit:   Unknown,
	},
	{
		rule:    &ModelRule{Name: "ready-replica-leads", MeasuredOn: on181, Source: trialsSource},
		applies: func(f failoverFacts) bool { return f.ready > 0 },
		limit:   Yes,
	},
	{
		rule: &ModelRule{
			Name: "replicas-without-metadata", MeasuredOn: on181, MayImprove: true,
			Source: "Replicas that could not reach etcd did not take over, " +
				"and were not replaced because they were alive.",
		},
		applies: func(f failoverFacts) bool { return f.withoutMetadata > 0 },
		limit:   No,
	},
	{
		rule: &ModelRule{
			Name: "replicas-not-captured", Source: "The epoch metadata is optional in a capture.",
			Doubt: "The capture does not show which nodes run or lead the partition.",
		},
		applies: func(f failoverFacts) bool { return !f.replicasKnown || !f.canSeal },
		limit:   Unknown,
	},
	{
		rule: &ModelRule{
			Name: "snapshot-unusable", MeasuredOn: on181,
			Source: "5 partition results of trials with an unusable snapshot.",
		},
		applies: func(f failoverFacts) bool { return f.snapshotUnusable },
		limit:   No,
	},
	{
		rule:    &ModelRule{Name: "no-replacement", MeasuredOn: on181, Source: trialsSource},
		applies: func(f failoverFacts) bool { return f.starting == 0 && !f.canGetNewReplicas() },
		limit:   No,
	},
	{rule: ruleNewReplica, applies: func(failoverFacts) bool { return true }, limit: Yes},
}

// matchFailoverCase returns the first case that applies to f.
func matchFailoverCase(f failoverFacts) *failoverCase {
	return &failoverCases[slices.IndexFunc(failoverCases, func(c failoverCase) bool { return c.applies(f) })]
}

// The rules by which queries decide, apart from those that only failoverCases uses.
var (
	ruleNewReplica = &ModelRule{
		Name: "new-replica", MeasuredOn: on181, Source: trialsSource,
		Doubt: "The partition needs a new replica, and the capture does not show whether one can start.",
	}
	ruleLeaderNotCaptured = &ModelRule{
		Name: "leader-not-captured", Source: "A replica that did not report its status may be the leader.",
		Doubt: "No new leader can be elected, and the capture does not show which node leads the partition.",
	}
	ruleNoQuorumNoFailover = &ModelRule{
		Name: "no-quorum-no-failover", MeasuredOn: on181, Source: trialsSource, MayImprove: true,
	}
	ruleContestedLeadership = &ModelRule{
		Name: "contested-leadership", MeasuredOn: on181,
		Source: "An admin node with clock skew elected other leaders than its peers, " +
			"so that leaders changed every second.",
		Doubt: "An admin node with clock skew keeps changing the leader of the partition.",
	}
	ruleDualLeaders = &ModelRule{
		Name: "dual-leaders", MeasuredOn: on181,
		Source: "Two leaders, of which one considered the other dead, kept taking the log from each other.",
		Doubt:  "Two nodes claim to lead the partition.",
	}
	ruleAwaitsLeader = &ModelRule{
		Name:   "awaits-leader",
		Source: "A partition whose running replicas all reported, and none as leader, may be between two leaders.",
		Doubt:  "The partition has no leader, and the capture does not show whether a replica is about to take over.",
	}
	ruleLeaderCatchingUp = &ModelRule{
		Name:   "leader-catching-up",
		Source: "A leader responds to a request only after it has applied all earlier records of its log.",
		Doubt:  "The leader of the partition is behind its log, and has not applied a record recently.",
	}
	ruleReportersFailed = &ModelRule{
		Name: "reporters-failed", MayImprove: true,
		Source: "The state that a replica reported ends with its process, and a new replica may not share its fault.",
	}
	ruleLeaderPlacement = &ModelRule{
		Name: "leader-placement", Source: "The model does not predict where leaders and sequencers move.",
		Doubt: "A link is broken, so the outcome depends on which nodes take over.",
	}
	rulePartitionNotCaptured = &ModelRule{
		Name: "partition-not-captured", Source: "The partition table is optional in a capture.",
		Doubt: "The partition is not in the captured partition table.",
	}
	ruleQuorumNotCaptured = &ModelRule{
		Name: "voters-unreadable", Source: "A node whose entry is unreadable may be a metadata server.",
		Doubt: "Unreadable entries of the nodes configuration may be metadata servers.",
	}
	ruleReadInMinority = &ModelRule{
		Name: "read-in-minority", Source: "A node that is cut off from the majority may not reach a working store.",
		Doubt: "Every read of the store failed, but that may be due to a network partition.",
	}
	ruleVotersNotListed = &ModelRule{
		Name: "voters-not-listed", MeasuredOn: []string{"1.3.2", "1.8.1"},
		Source: "Restate 1.3.2 registers every node as a member, and a voter that loses its role keeps that state too.",
		Doubt: "Some nodes have the state member, but not the metadata-server role. " +
			"Only a full capture shows whether they count toward the metadata quorum.",
	}
	ruleNextSegment = &ModelRule{
		Name:   "next-segment",
		Source: "Cached metadata lacks the default provider, and Restate breaks ties between log servers by a hash.",
		Doubt:  "The log needs a new segment, and the capture does not show which log servers it would get.",
	}
	ruleTailRepair = &ModelRule{
		Name: "tail-repair", MeasuredOn: on181,
		Source: "With one member left of an open segment that needs two copies, some logs got a new segment, " +
			`and others failed with "cannot find the tail of the loglet".`,
		Doubt: "The log needs a new segment, " +
			"and too few members of the open segment may be left to complete its last records.",
	}
	ruleLocalLoglet = &ModelRule{
		Name: "local-loglet", Source: "The metadata does not name the node that stores a local or in-memory segment.",
		Doubt: "The log is stored on a single node, which may be one that is down.",
	}
	ruleNodesetNotCaptured = &ModelRule{
		Name: "nodeset-not-captured", Source: "The log metadata may be missing or damaged in a capture.",
		Doubt: "The nodeset of the log is missing from the capture or unreadable.",
	}
	ruleUnreliableBackoff = &ModelRule{
		Name: "unreliable-backoff", Source: "Log servers that respond at different times report different tails.",
		Doubt: "The sequencer seems to be waiting, but a node that responds intermittently can give that impression.",
	}
)

// availableAfterFailover reports whether partition serves requests in component c once the cluster
// controller has finished moving leaders and replicas.
func (s *Scenario) availableAfterFailover(
	c *component, partition *snapshots.Partition, state *PartitionState, writable, leaderAlive Tristate,
) Tristate {
	facts := s.gatherFailoverFacts(c, partition, state)
	facts.leaderAlive = leaderAlive
	matched := matchFailoverCase(facts)
	limit := matched.limit
	if matched.rule == ruleNewReplica {
		limit = min(s.canStartReplicaIn(c, partition), s.replicaBecomesActive(c, state, !facts.replicasStay()))
	}
	return min(writable, s.decide(matched.rule, limit))
}

// gatherFailoverFacts returns the facts about partition in component c, except leaderAlive.
func (s *Scenario) gatherFailoverFacts(
	c *component, partition *snapshots.Partition, state *PartitionState,
) failoverFacts {
	evidence := s.evidence
	log := evidence.logState(partition.Log)
	leader := evidence.nodeIndex(state.Leader)
	_, sequencer := s.sequencerIn(c, log)
	seal, _ := s.closesIn(c, sequencer, log)
	facts := failoverFacts{
		replicasKnown:        state.ReplicasKnown,
		canSeal:              seal != No,
		sequencerUnreachable: c.contains(leader) && c.contains(sequencer) && !s.canConnect(leader, sequencer),
		hasController:        c.hasController,
		canPlaceReplicas:     c.canPlaceReplicas,
		placementFrozen:      state.PlacementFrozen,
		leadershipFrozen:     state.LeadershipFrozen,
		failoverRace:         s.failoverRace,
		snapshotUnusable:     len(state.OverdueReplicas) > 0 && log.trimPoint > 0,
	}
	facts.mayKeepLeader = !facts.canSeal && s.mayKeepLeader(c, log)
	for _, id := range state.Replicas {
		switch {
		case !c.contains(evidence.nodeIndex(id)):
			facts.dead++
		case slices.Contains(state.StartingReplicas, id), evidence.Node(id).Starting:
			facts.starting++
		case evidence.Node(id).MetadataStoreUnreachable:
			facts.withoutMetadata++
		default:
			facts.ready++
		}
	}
	return facts
}

// canStartReplicaIn reports whether a replica of partition can start in component c, on a worker
// without a partition store: the records that it needs exist, and the snapshot repository and the
// log servers can supply them.
func (s *Scenario) canStartReplicaIn(c *component, partition *snapshots.Partition) Tristate {
	start := s.evidence.Durability.Partition(partition.ID).StartOn(NoNode)
	possible := start.Possible
	if start.NeedsSnapshot {
		possible = min(possible, s.decide(ruleReplicaNeedsRepository, s.evidence.snapshotsReadable(partition.ID)))
	}
	// Once a nodeset member has lost its copies, some record may be missing even from an f-majority of
	// the other members.
	for _, placement := range sealedPlacementsAfter(s.evidence.logState(partition.Log), start.ReplayAfter) {
		if placement.MemberCounts.Lost > 0 {
			possible = min(possible, s.decide(ruleReplicaNeedsLastCopy, Unknown))
			break
		}
	}
	return min(possible, s.logReadableIn(c, partition, start.ReplayAfter))
}

// snapshotsReadable reports whether the snapshot repository can supply snapshots of a partition. An
// overdue snapshot counts as evidence that the repository is unresponsive.
func (e *ClusterEvidence) snapshotsReadable(id cluster.PartitionID) Tristate {
	leader := e.LeaderStatus(id)
	if late, _ := e.OverdueSnapshot(id); late != nil {
		return No
	}
	// other nodes may have access
	if e.Capture.LoggedError((*serverlog.Message).IsRepositoryError) != nil {
		return Unknown
	}
	if e.Capture.Repository.Get(id) != nil {
		return Yes
	}
	hasArchived := leader != nil && leader.ArchivedLSN > 0
	if hasArchived && e.snapshotRecordInterval() > 0 {
		return Yes
	}
	return Unknown
}

// snapshotRecordInterval returns the number of records after which the workers create a snapshot, or
// 0 if there is none. From Restate 1.8.2 on, a time interval of zero turns that number off too.
func (e *ClusterEvidence) snapshotRecordInterval() cluster.LSN {
	live := e.Capture.Live
	longest, isRead := live.MaxDurationSetting(evidence.SettingSnapshotIntervalTime)
	isZero := isRead && longest == 0 && len(live.EnabledSettings(evidence.SettingSnapshotIntervalTime)) > 0
	if isZero && e.release.Has(cluster.DefaultSnapshotInterval) {
		return 0
	}
	return cluster.LSN(min(live.MinUintSetting(evidence.SettingSnapshotIntervalRecords), maxRecordInterval))
}

// snapshotGracePeriod is how long a newly started node may take to create the snapshots that became
// due while it was down.
const snapshotGracePeriod = 2 * time.Minute

// maxRecordsPastInterval is how many records a partition may apply before Restate begins a snapshot
// that is due. On healthy clusters of Restate 1.8.1 with an interval of 60 records, snapshots were
// up to 500 records apart.
const maxRecordsPastInterval = 1000

// The snapshot settings are capped at these values, so that their product cannot overflow.
const (
	maxRecordInterval    = 1 << 32
	maxRetainedSnapshots = 1 << 20
)

// OverdueSnapshot returns the status of the partition's leader if Restate should have created a
// newer snapshot by now, with the number of records that no snapshot covers. It returns nil and 0
// if snapshots are up to date or the capture is inconclusive.
func (e *ClusterEvidence) OverdueSnapshot(
	id cluster.PartitionID,
) (leader *evidence.ProcessorStatus, records cluster.LSN) {
	leader = e.LeaderStatus(id)
	live := e.Capture.Live
	recordInterval := e.snapshotRecordInterval()
	timeInterval, readable := live.MaxDurationSetting(evidence.SettingSnapshotIntervalTime)
	isScheduled := recordInterval != 0 || timeInterval != 0
	if leader == nil || !isScheduled || !readable {
		return nil, 0
	}
	if isWithin(e.Capture.Observations.Uptime(leader.Node.ID), snapshotGracePeriod) {
		return nil, 0
	}
	reached := leader.DurableLSN
	if timeInterval > 0 { // both intervals must elapse
		if !e.isSnapshotLongDue(id, timeInterval) {
			return nil, 0
		}
		reached = leader.LastAppliedLSN
	}
	covered, maxLag := e.snapshotCoverage(leader, recordInterval)
	if covered == cluster.InvalidLSN || reached <= covered+maxLag {
		return nil, 0
	}
	return leader, reached - covered
}

// isSnapshotLongDue reports whether the latest snapshot of partition id is known to be several
// times as old as interval. Only the repository has the creation time of a snapshot.
func (e *ClusterEvidence) isSnapshotLongDue(id cluster.PartitionID, interval time.Duration) bool {
	latest := e.Capture.Repository.Get(id)
	isDated := latest != nil && !latest.CreatedAt.IsZero()
	return isDated && e.Capture.Live.Time.Sub(latest.CreatedAt) >= 3*interval+time.Minute
}

// snapshotCoverage returns the highest LSN that a snapshot of the given leader's partition is known
// to cover. maxLag is the number of records by which a healthy partition may be ahead of that LSN.
// interval is the configured number of records between snapshots.
func (e *ClusterEvidence) snapshotCoverage(
	leader *evidence.ProcessorStatus, interval cluster.LSN,
) (covered, maxLag cluster.LSN) {
	if latest := e.Capture.Repository.Get(leader.Partition); latest != nil {
		covered = max(leader.ArchivedLSN, latest.MinAppliedLSN)
		maxLag = 2 * interval
	} else {
		// The archived LSN is that of the oldest retained snapshot, while the leader's durable LSN
		// belongs to a newer one. The allowed lag therefore grows with the number of retained
		// snapshots.
		retained := min(max(e.Capture.Live.MinUintSetting(evidence.SettingSnapshotsRetained), 1), maxRetainedSnapshots)
		covered = leader.ArchivedLSN
		maxLag = interval * cluster.LSN(retained+1)
	}
	if leader.MayBeUploadingSnapshot() {
		maxLag += maxRecordsPastInterval
	}
	const maxIdleRecords = 10 // records that even an idle partition may accumulate
	return covered, max(maxLag, maxIdleRecords)
}

// LeaderStatus returns the processor status that the leader of a partition reported, or nil if no
// leader reported one.
func (e *ClusterEvidence) LeaderStatus(id cluster.PartitionID) *evidence.ProcessorStatus {
	state := e.PartitionState(id)
	processors := e.Capture.Live.ProcessorsOf(id)
	for i := range processors {
		if processors[i].Node.ID == state.Leader {
			return &processors[i]
		}
	}
	return nil
}

// sealedPlacementsAfter returns the placements of the sealed segments of log that hold records
// after the LSN applied.
func sealedPlacementsAfter(log *logState, applied cluster.LSN) (placements []*snapshots.Placement) {
	if len(log.Segments) < 2 {
		return nil
	}
	for i := range log.Segments[:len(log.Segments)-1] {
		segment, end := &log.Segments[i], log.Segments[i+1].BaseLSN
		hasLaterRecords := segment.BaseLSN < end && applied < end-1
		if segment.Placement != nil && hasLaterRecords && !slices.Contains(placements, segment.Placement) {
			placements = append(placements, segment.Placement)
		}
	}
	return placements
}
