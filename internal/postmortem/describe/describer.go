package describe

import (
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health/integrity"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/noderefs"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// A describer builds the descriptions of logs, partitions and nodes, and resolves their node ids
// against the nodes configuration.
type describer struct {
	snapshot *evidence.Capture
	evidence *sim.ClusterEvidence
	// nodesetCache holds the described nodeset of each placement, since many segments share one.
	nodesetCache map[*snapshots.Placement][]Member
}

// describeLog describes a log and its tail segment, without the rest of the chain.
func (d *describer) describeLog(log *snapshots.Log) Log {
	described := Log{Log: log.ID, Segments: len(log.Segments)}
	if head := log.Head(); head != nil {
		described.HeadLSN = new(head.BaseLSN)
		described.Tail = new(d.describeSegment(log, len(log.Segments)-1))
	}
	return described
}

// describeChain describes a log with all its segments.
func (d *describer) describeChain(log *snapshots.Log) *Log {
	described := d.describeLog(log)
	described.Chain = make([]Segment, len(log.Segments))
	for i := range log.Segments {
		described.Chain[i] = d.describeSegment(log, i)
	}
	return &described
}

func (d *describer) describeSegment(log *snapshots.Log, i int) Segment {
	segment := &log.Segments[i]
	described := Segment{
		Segment:      segment.Index,
		FromLSN:      segment.BaseLSN,
		State:        SealedSegment,
		Trimmed:      noderefs.NewSegment(log, i, log.TrimPoint).State == noderefs.Trimmed,
		Kind:         segment.Kind,
		WhyUndecoded: log.WhyUndecoded(i),
	}
	if i+1 < len(log.Segments) && log.Segments[i+1].BaseLSN > 0 {
		described.ToLSN = new(log.Segments[i+1].BaseLSN - 1)
	}
	if segment.Kind == snapshots.SealMarker {
		described.State = SealMarker
	} else if log.IsOpen(i) {
		described.State = OpenSegment
	}
	if hasLogletID(log, i) {
		described.Loglet = new(segment.Loglet)
	}
	if segment.Placement != nil {
		described.Replication = segment.Placement.FormatReplication()
		described.Sequencer = d.describeGeneration(segment.Sequencer)
		described.Nodeset = d.describeNodeset(segment.Placement)
	} else if nodeset := segment.Nodeset(); nodeset != nil {
		described.Nodeset = lists.Map(nodeset, d.describeMember)
	}
	return described
}

// hasLogletID reports whether segment i of the log has a loglet id that could be decoded.
func hasLogletID(log *snapshots.Log, i int) bool {
	kind := log.Segments[i].Kind
	if kind == snapshots.Replicated {
		return log.Segments[i].Placement != nil
	}
	isSingleNode := kind == snapshots.Local || kind == snapshots.InMemory
	return isSingleNode && log.WhyUndecoded(i) == ""
}

// describeGeneration compares a node generation, as named by a segment or an epoch, with the
// generation in the nodes configuration.
func (d *describer) describeGeneration(id cluster.GenerationalNodeID) *Generation {
	if class := d.describeMember(id.ID).Class; class != cluster.Registered {
		return &Generation{Node: id, Relation: GenerationRelation(class.String())}
	}
	if d.snapshot.Nodes.Class(id.ID) != cluster.Registered { // only pasted output lists the node
		return &Generation{Node: id, Relation: undeterminedGeneration}
	}
	switch configured := d.snapshot.Nodes.Get(id.ID).Generation; {
	case id.Generation < configured.Generation:
		return &Generation{id, OlderGeneration, configured}
	case id.Generation > configured.Generation:
		return &Generation{id, NewerGeneration, configured}
	}
	return &Generation{Node: id, Relation: CurrentGeneration}
}

func (d *describer) describeNodeset(placement *snapshots.Placement) []Member {
	if d.nodesetCache[placement] == nil {
		d.nodesetCache[placement] = lists.Map(placement.Nodeset, d.describeMember)
	}
	return d.nodesetCache[placement]
}

// describeReplicas describes the members of a replica set. Their labels show the worker state
// instead of the storage state.
func (d *describer) describeReplicas(ids []cluster.NodeID) []Member {
	described := make([]Member, len(ids))
	for i, id := range ids {
		class := diagnosis.LookupMember(d.snapshot, id).Class
		node := d.snapshot.Nodes.Get(id)
		described[i] = Member{Node: id, Class: class, Label: class.String()}
		described[i].IsOrdinary = class == cluster.Registered && node.WorkerState.IsActive()
		if class == cluster.Registered && !described[i].IsOrdinary {
			described[i].Label = "worker " + string(node.WorkerState)
		}
	}
	return described
}

// findLoglet describes the loglet id and the segments that use it, or returns nil if no segment
// does. An undecodable replicated segment matches if its log id and index imply the loglet id.
func (d *describer) findLoglet(id cluster.LogletID) (described *Loglet) {
	for log := range d.snapshot.Logs.All() {
		for i := range log.Segments {
			if !usesLoglet(log, i, id) {
				continue
			}
			if described == nil {
				described = d.describeLoglet(log, i, id)
			}
			segment := d.describeSegment(log, i)
			use := LogletUse{log.ID, segment.Segment, segment.State, segment.Trimmed, segment.FromLSN, segment.ToLSN}
			described.Uses = append(described.Uses, use)
		}
	}
	return described
}

func usesLoglet(log *snapshots.Log, i int, id cluster.LogletID) bool {
	segment := &log.Segments[i]
	if hasLogletID(log, i) {
		return segment.Loglet == id
	}
	mayBeReplicated := segment.Kind == snapshots.Replicated || segment.Nodeset() != nil
	return mayBeReplicated && cluster.NewLogletID(log.ID, segment.Index) == id
}

func (d *describer) describeLoglet(log *snapshots.Log, i int, id cluster.LogletID) *Loglet {
	segment := d.describeSegment(log, i)
	described := &Loglet{
		Loglet:       id,
		RawID:        uint64(id),
		Kind:         segment.Kind,
		Replication:  segment.Replication,
		Sequencer:    segment.Sequencer,
		Nodeset:      slices.Clone(segment.Nodeset),
		WhyUndecoded: segment.WhyUndecoded,
	}
	if log.Segments[i].Placement != nil && d.snapshot.Nodes != nil {
		d.evaluateNodeset(described, log, i)
	}
	return described
}

// evaluateNodeset completes the description of the loglet in segment i of the log. For each member
// whose state is known, it records whether the member counts in quorums, accepts writes and may
// respond. If all states are known and the replication is valid, it also sets described.Quorums.
func (d *describer) evaluateNodeset(described *Loglet, log *snapshots.Log, i int) {
	placement := log.Segments[i].Placement
	checker := cluster.NewChecker(d.snapshot.Nodes.Members(placement.Nodeset), placement.Replication)
	acceptsWrites := func(member cluster.Member) bool { return member.AcceptsWrites(d.snapshot.Release()) }
	effective := cluster.IDs(checker.Effective())
	areAllKnown := true
	for k, id := range placement.Nodeset {
		member := diagnosis.LookupMember(d.snapshot, id)
		entry := &described.Nodeset[k]
		if member.Class == cluster.Undetermined || member.Class == cluster.Unlisted || member.HasUnknownState() {
			areAllKnown = false
			continue
		}
		entry.Effective = new(slices.Contains(effective, entry.Node))
		entry.AcceptsWrites = new(acceptsWrites(member))
		entry.MayRespond = new(member.CanRespond())
	}
	if areAllKnown && placement.ReplicationErr == nil {
		described.Quorums = &Quorum{
			Effective:   effective,
			Shortfalls:  cluster.FormatShortfalls(checker.Shortfalls()),
			WriteQuorum: checker.WriteQuorum(acceptsWrites),
			FMajority:   checker.FMajority(cluster.Member.CanRespond),
		}
		described.Quorums.Observed = d.observedQuorums(log, i)
		described.Quorums.findWriters(checker, placement, acceptsWrites)
		unreadable := lists.Filter(d.evidence.Durability.Members(&log.Segments[i]), func(member cluster.Member) bool {
			return !member.MayHaveCopies() || member.AwaitsRole()
		})
		described.Quorums.Unreadable = lists.SortedUnion(cluster.IDs(unreadable))
		described.Quorums.MayLackRecords = cluster.MayBeWriteQuorum(unreadable, placement.Replication)
		if log.IsOpen(i) && integrity.ClusterMismatch(d.snapshot) == nil {
			described.Quorums.FindTail = d.tailOutlook(log.ID)
		}
	}
}

// findWriters determines which members of the nodeset a write needs. It sets q.writers to the
// members that accept writes, q.indispensable to the writers without which there is no write
// quorum, and q.copies to the number of copies of a record. The writers come from q.Observed if
// that is set. Otherwise the function accepts selects them.
func (q *Quorum) findWriters(
	checker *cluster.Checker, placement *snapshots.Placement, accepts func(cluster.Member) bool,
) {
	q.copies = placement.Replication.Copies()
	q.writers = lists.SortedUnion(cluster.IDs(lists.Filter(checker.Effective(), accepts)))
	if q.Observed != nil {
		q.writers = lists.SortedUnion(q.Observed.WritableMembers)
	}
	q.indispensable = lists.Filter(q.writers, func(id cluster.NodeID) bool {
		return !checker.WriteQuorum(func(m cluster.Member) bool {
			return m.Node != id && lists.HasSorted(q.writers, m.Node)
		})
	})
}

// tailOutlook returns whether Restate can find the end of the records in the open segment of a log,
// according to a simulation of the captured cluster.
func (d *describer) tailOutlook(id cluster.LogID) TailOutlook {
	scenarios := d.evidence.Scenarios()
	byMembers := scenarios.Unanimous(func(s *sim.Scenario) sim.Tristate { return s.LogOutlook(id).FindTail })
	bySequencer := scenarios.Unanimous(func(s *sim.Scenario) sim.Tristate { return s.LogOutlook(id).Reconfigure })
	switch {
	case byMembers == sim.Yes:
		return TailFound
	case bySequencer == sim.Yes:
		return TailNeedsSequencer
	case bySequencer == sim.No:
		return TailNotFound
	}
	return TailUnknown
}

// observedQuorums evaluates the quorums of segment i of the log with the observed node liveness. An
// open segment has no write quorum if its log is unwritable for any other reason, such as an
// unfinished seal. The result is nil if the capture does not determine the quorums.
func (d *describer) observedQuorums(log *snapshots.Log, i int) *ObservedQuorums {
	scenarios := d.evidence.Scenarios()
	placement := log.Segments[i].Placement
	writes := scenarios.Unanimous(func(s *sim.Scenario) sim.Tristate { return s.HasWriteQuorum(placement) })
	seals := scenarios.Unanimous(func(s *sim.Scenario) sim.Tristate { return s.HasFMajority(placement) })
	if log.IsOpen(i) {
		logWritable := scenarios.Unanimous(func(s *sim.Scenario) sim.Tristate { return s.LogOutlook(log.ID).Write })
		writes = min(writes, logWritable)
		seals = scenarios.Unanimous(func(s *sim.Scenario) sim.Tristate { return s.LogOutlook(log.ID).Seal })
	}
	isObserved := d.evidence.HasLivenessData && integrity.ClusterMismatch(d.snapshot) == nil
	if !isObserved || writes == sim.Unknown || seals == sim.Unknown {
		return nil
	}
	return &ObservedQuorums{
		WritableMembers: analyze.OrEmpty(scenarios[0].WritableMembers(placement)),
		WriteQuorum:     writes == sim.Yes,
		FMajority:       seals == sim.Yes,
	}
}
