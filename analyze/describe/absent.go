package describe

import (
	"fmt"
	"iter"
	"slices"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// findPastedLoglet describes the loglet id from pasted restatectl output, which shows neither LSNs
// nor storage states. It returns nil if the output does not show the loglet.
func (d *describer) findPastedLoglet(id cluster.LogletID) *Loglet {
	loglets := d.snapshot.PastedLoglets()
	i := slices.IndexFunc(loglets, func(loglet *snapshots.Loglet) bool { return loglet.ID == id })
	if i < 0 {
		return nil
	}
	loglet := loglets[i]
	described := &Loglet{
		Loglet: id, RawID: uint64(id), Kind: snapshots.Replicated,
		Uses:    []LogletUse{{Log: id.Log(), Segment: id.Index(), State: OpenSegment}},
		Nodeset: lists.Map(loglet.Nodeset, d.describeMember),
	}
	if loglet.Sealed {
		described.Uses[0].State = SealedSegment
	}
	if loglet.Replication != (cluster.Replication{}) {
		described.Replication = loglet.Replication.String()
	}
	if loglet.Sequencer.ID != 0 {
		described.Sequencer = d.describeGeneration(loglet.Sequencer)
	}
	return described
}

// absenceWarnings holds the warning for each kind of absent nodeset member. %v is the node.
var absenceWarnings = map[snapshots.Presence]string{
	snapshots.Removed: "%v was removed from the cluster. Restate no longer counts it in quorums, " +
		"and cannot read the copies that it stored.",
	snapshots.Disabled: "%v is disabled. Restate no longer counts it in quorums, and does not read its copies.",
	snapshots.Unknown: "%v is not in the nodes configuration. Restate counts it in quorums, but it never responds. " +
		"`restatectl replicated-loglet info` panics on this loglet.",
	snapshots.RemovedOrUnknown: "%v is not registered: it was removed, or is unknown. " +
		"The output of `restatectl metadata get -k nodes_config` shows which.",
}

// pastedClasses holds the class of a member that only pasted output describes.
var pastedClasses = map[snapshots.Presence]cluster.Class{
	snapshots.Registered:       cluster.Registered,
	snapshots.Disabled:         cluster.Registered,
	snapshots.Removed:          cluster.Removed,
	snapshots.RemovedOrUnknown: cluster.Unlisted,
}

// describeMember describes the nodeset member id by the nodes configuration or, if that does not
// determine its class, by pasted restatectl output.
func (d *describer) describeMember(id cluster.NodeID) Member {
	if member := diagnosis.LookupMember(d.snapshot, id); member.Class != cluster.Undetermined {
		return Member{Node: id, Class: member.Class, Label: member.Label(), StorageState: member.State}
	}
	presence := d.snapshot.Presence(id)
	return Member{Node: id, Class: pastedClasses[presence], Label: string(presence)}
}

// findAbsentMembers returns the value of Description.AbsentMembers for the selected logs.
func (d *describer) findAbsentMembers(isSelected func(cluster.LogID) bool) (found []AbsentMembers) {
	isAbsent := func(id cluster.NodeID) bool {
		return d.snapshot.Presence(id).IsAbsent() || d.snapshot.Nodes.Member(id).WasNeverLogServer()
	}
	for _, state := range []SegmentLabel{OpenSegment, SealedSegment} {
		var nodes []cluster.NodeID
		var loglets []cluster.LogletID
		for id, nodeset := range d.nodesets(state) {
			if absent := lists.Filter(nodeset, isAbsent); len(absent) > 0 && isSelected(id.Log()) {
				nodes = append(nodes, absent...)
				loglets = append(loglets, id)
			}
		}
		if len(loglets) > 0 {
			found = append(found, AbsentMembers{state, lists.Map(lists.SortedUnion(nodes), d.describeMember), loglets})
		}
	}
	return found
}

// nodesets iterates over the nodesets of the open or of the sealed segments, which come from the log
// metadata or else from pasted output.
func (d *describer) nodesets(state SegmentLabel) iter.Seq2[cluster.LogletID, []cluster.NodeID] {
	wantsOpen := state == OpenSegment
	return func(yield func(cluster.LogletID, []cluster.NodeID) bool) {
		if d.snapshot.Logs == nil {
			for _, loglet := range d.snapshot.PastedLoglets() {
				if loglet.Sealed != wantsOpen && !yield(loglet.ID, loglet.Nodeset) {
					return
				}
			}
		}
		for log := range d.snapshot.Logs.All() {
			for i := range log.Segments {
				segment := &log.Segments[i]
				if log.IsOpen(i) == wantsOpen && !yield(cluster.NewLogletID(log.ID, segment.Index), segment.Nodeset()) {
					return
				}
			}
		}
	}
}

// completeMembers adds the names and locations of the nodeset members to described, and a warning
// for each distinct member whose copies are out of reach.
func (d *describer) completeMembers(described *Loglet) {
	warned := make(map[cluster.NodeID]bool)
	for i := range described.Nodeset {
		member := &described.Nodeset[i]
		if node := d.snapshot.Nodes.Get(member.Node); node != nil {
			member.Name, member.Location = node.Name, node.Location
		}
		warning := d.memberWarning(member.Node)
		if warning != "" && !warned[member.Node] && len(warned) < cluster.MaxNodesetSize {
			warned[member.Node] = true
			described.Warnings = append(described.Warnings, warning)
		}
	}
}

// warnOfUnsafeStart adds the prohibition of the verdict to a loglet of a log that it concerns. The
// description may otherwise read as if a seal were harmless.
func (d *describer) warnOfUnsafeStart(described *Loglet, log cluster.LogID) {
	if condition := health.AssessEvidence(d.evidence).Find(health.StartUnsafe); slices.Contains(condition.Logs, log) {
		described.Warnings = append(described.Warnings, condition.Text.String())
	}
}

// memberWarning returns why the nodeset member id does not serve its copies, or "" if it may.
func (d *describer) memberWarning(id cluster.NodeID) string {
	if presence := d.snapshot.Presence(id); presence.IsAbsent() {
		return fmt.Sprintf(absenceWarnings[presence], id)
	}
	if member := d.snapshot.Nodes.Member(id); member.Class == cluster.Registered && member.IsLost() {
		return fmt.Sprintf("%v (%s) has no copies of the records.", id, member.Label())
	}
	return ""
}
