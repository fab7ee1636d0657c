package analyze

import (
	"fmt"
	"slices"

	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/wording"
)

// A describer describes what refers to nodes.
type describer struct {
	snapshot *snapshots.Snapshot
	evidence *sim.Evidence
	// nodesets are remembered: segments with the same placement share the answer.
	nodesets map[*snapshots.Placement][]MemberDescription
}

// log describes a log without its chain.
func (w *describer) log(log *snapshots.Log) LogDescription {
	described := LogDescription{Log: log.ID, Segments: len(log.Segments)}
	if head := log.Head(); head != nil {
		described.HeadLSN, described.Tail = new(head.BaseLSN), new(w.segment(log, len(log.Segments)-1))
	}
	return described
}

// chain describes a log with its chain.
func (w *describer) chain(log *snapshots.Log) *LogDescription {
	described := w.log(log)
	described.Chain = make([]SegmentDescription, len(log.Segments))
	for i := range log.Segments {
		described.Chain[i] = w.segment(log, i)
	}
	return &described
}

func (w *describer) segment(log *snapshots.Log, i int) SegmentDescription {
	segment := &log.Segments[i]
	described := SegmentDescription{Segment: segment.Index, FromLSN: segment.BaseLSN, State: SealedSegment, Kind: segment.Kind, Defect: log.Defect(i)}
	if i+1 < len(log.Segments) {
		described.ToLSN = new(max(log.Segments[i+1].BaseLSN, 1) - 1)
	}
	if segment.Kind == snapshots.SealMarker {
		described.State = SealMarker
	} else if log.Open(i) {
		described.State = OpenSegment
	}
	if statesLoglet(log, i) {
		described.Loglet = new(segment.Loglet)
	}
	if segment.Placement != nil {
		described.Replication = replicationOf(segment.Placement)
		described.Sequencer = w.run(segment.Sequencer)
		described.Nodeset = w.nodeset(segment.Placement)
	}
	return described
}

// statesLoglet reports whether a segment has the id of a loglet that can be read.
func statesLoglet(log *snapshots.Log, i int) bool {
	kind := log.Segments[i].Kind
	if kind == snapshots.Replicated {
		return log.Segments[i].Placement != nil
	}
	return (kind == snapshots.Local || kind == snapshots.InMemory) && log.Defect(i) == ""
}

// replicationOf is the replication property as it is printed, or why it cannot be used.
func replicationOf(placement *snapshots.Placement) string {
	if placement.Invalid != nil {
		return "invalid: " + placement.Invalid.Error()
	}
	return placement.Replication.String()
}

// run relates a process run of a node to the nodes configuration.
func (w *describer) run(id cluster.GenerationalNodeID) *SequencerDescription {
	if class := w.member(id.ID).Class; class != cluster.Active {
		return &SequencerDescription{Node: id, Relation: Relation(class.String())}
	}
	switch configured := w.snapshot.Nodes.Get(id.ID).Generation; {
	case id.Generation < configured.Generation:
		return &SequencerDescription{id, OlderGeneration, configured}
	case id.Generation > configured.Generation:
		return &SequencerDescription{id, NewerGeneration, configured}
	}
	return &SequencerDescription{Node: id, Relation: CurrentGeneration}
}

// member says nothing of a node without an entry, where the nodes configuration was not captured as a whole.
func (w *describer) member(id cluster.NodeID) cluster.Member {
	nodes := w.snapshot.Nodes
	if nodes == nil || nodes.Get(id) == nil && !w.snapshot.Captured(documents.NodesConfig) {
		return cluster.Member{Node: id}
	}
	return nodes.Member(id)
}

func (w *describer) nodeset(placement *snapshots.Placement) []MemberDescription {
	if w.nodesets[placement] == nil {
		described := make([]MemberDescription, len(placement.Nodeset))
		for i, id := range placement.Nodeset {
			member := w.member(id)
			described[i] = MemberDescription{Node: id, Class: member.Class, Label: member.Label(), StorageState: member.State}
		}
		w.nodesets[placement] = described
	}
	return w.nodesets[placement]
}

// replicas describes the members of a replica set, for which the state of the worker matters.
func (w *describer) replicas(ids []cluster.NodeID) []MemberDescription {
	described := make([]MemberDescription, len(ids))
	for i, id := range ids {
		class, node := w.member(id).Class, w.snapshot.Nodes.Get(id)
		described[i] = MemberDescription{Node: id, Class: class, Label: class.String()}
		if class == cluster.Active && node.Worker != cluster.WorkerActive {
			described[i].Label = "worker " + string(node.Worker)
		}
	}
	return described
}

// loglet describes a loglet by the segments that state it, or imply it where they cannot be decoded; nil without any.
func (w *describer) loglet(id cluster.LogletID) (described *LogletDescription) {
	for log := range w.snapshot.Logs.All() {
		for i := range log.Segments {
			found := log.Segments[i].Kind == snapshots.Replicated && cluster.NewLogletID(log.ID, log.Segments[i].Index) == id
			if statesLoglet(log, i) {
				found = log.Segments[i].Loglet == id
			}
			if !found {
				continue
			}
			if described == nil {
				described = w.describeLoglet(log, i, id)
			}
			segment := w.segment(log, i)
			described.Uses = append(described.Uses, LogletUse{log.ID, segment.Segment, segment.State, segment.FromLSN, segment.ToLSN})
		}
	}
	return described
}

func (w *describer) describeLoglet(log *snapshots.Log, i int, id cluster.LogletID) *LogletDescription {
	segment := w.segment(log, i)
	described := &LogletDescription{
		Loglet:      id,
		Raw:         uint64(id),
		Kind:        segment.Kind,
		Replication: segment.Replication,
		Sequencer:   segment.Sequencer,
		Nodeset:     slices.Clone(segment.Nodeset),
		Defect:      segment.Defect,
	}
	placement := log.Segments[i].Placement
	if placement == nil || w.snapshot.Nodes == nil {
		return described
	}
	checker := cluster.NewChecker(w.snapshot.Nodes.Members(placement.Nodeset), placement.Replication)
	writes := func(member cluster.Member) bool { return member.AcceptsWrites(w.snapshot.Release()) }
	effective, known := cluster.IDs(checker.Effective()), true
	for k, id := range placement.Nodeset {
		member, m := w.member(id), &described.Nodeset[k]
		if member.Class == cluster.Undetermined {
			known = false
			continue
		}
		m.Effective = new(slices.Contains(effective, m.Node))
		m.AcceptsWrites, m.MayAnswer = new(writes(member)), new(member.MayAnswer())
		if member.Class == cluster.Active {
			m.Name, m.Location = w.snapshot.Nodes.Get(id).Name, member.Location
		}
	}
	if known && placement.Invalid == nil {
		described.Quorums = &QuorumDescription{
			Effective: effective, Missing: ShortfallWords(checker.Missing()), WriteQuorum: checker.WriteQuorum(writes), FMajority: checker.FMajority(cluster.Member.MayAnswer),
		}
		described.Quorums.Now = w.quorumsNow(log, i)
	}
	return described
}

// quorumsNow says which members of a nodeset store records now; nil where the capture does not show it. A log that waits, or that
// nobody can finish to seal, takes no records.
func (w *describer) quorumsNow(log *snapshots.Log, i int) *QuorumsNow {
	now, placement := w.evidence.Scenarios(), log.Segments[i].Placement
	stopped := log.Open(i) && now.Unanimous(func(w *sim.Scenario) sim.Tristate { return w.LogWritable(log.ID) }) == sim.No
	writes := now.Unanimous(func(w *sim.Scenario) sim.Tristate { return w.HasWriteQuorum(placement) })
	seals := now.Unanimous(func(w *sim.Scenario) sim.Tristate { return w.CanSeal(placement) })
	if !w.evidence.Observed || w.snapshot.ClusterMismatch() != nil || writes == sim.Unknown || seals == sim.Unknown {
		return nil
	}
	return &QuorumsNow{OrEmpty(now[0].Storing(placement)), writes == sim.Yes && !stopped, seals == sim.Yes}
}

// ShortfallWords are "1 of 2 zones" for each shortfall.
func ShortfallWords(shortfalls []cluster.Shortfall) []string {
	words := make([]string, len(shortfalls))
	for i, shortfall := range shortfalls {
		words[i] = fmt.Sprintf("%d of %s", shortfall.Have, wording.Count(shortfall.Want, shortfall.Scope.String()))
	}
	return words
}
