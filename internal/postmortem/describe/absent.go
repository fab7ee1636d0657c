package describe

import (
	"fmt"
	"iter"
	"slices"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/noderefs"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// findPastedLoglet describes the loglet id from pasted restatectl output, which shows neither LSNs
// nor storage states. It returns nil if the output does not show the loglet.
func (d *describer) findPastedLoglet(id cluster.LogletID) *Loglet {
	loglet := lists.FindFirst(d.snapshot.PastedLoglets(), func(l *snapshots.Loglet) bool { return l.ID == id })
	if loglet == nil {
		return nil
	}
	described := &Loglet{
		Loglet: id, RawID: uint64(id), Kind: snapshots.Replicated,
		Uses:        []LogletUse{{Log: id.Log(), Segment: id.Index(), State: OpenSegment}},
		Replication: wording.NonZero(loglet.Replication),
		Nodeset:     lists.Map(loglet.Nodeset, d.describeMember),
	}
	if loglet.Sealed {
		described.Uses[0].State = SealedSegment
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

// pastedClasses maps what pasted restatectl output shows about a nodeset member to the member's
// class. It is used if the nodes configuration cannot classify the node.
var pastedClasses = map[snapshots.Presence]cluster.Class{
	snapshots.Registered:       cluster.Registered,
	snapshots.Disabled:         cluster.Registered,
	snapshots.Removed:          cluster.Removed,
	snapshots.RemovedOrUnknown: cluster.Unlisted,
}

// describeMember looks up a nodeset member in the nodes configuration, and returns its description.
// If the nodes configuration cannot classify the node, it uses pasted restatectl output instead.
func (d *describer) describeMember(id cluster.NodeID) Member {
	if member := diagnosis.LookupMember(d.snapshot, id); member.Class != cluster.Undetermined {
		_, mark := member.Holding()
		return Member{
			Node: id, Class: member.Class, Label: member.Label(), StorageState: member.State, IsOrdinary: mark == "",
		}
	}
	presence := d.snapshot.Presence(id)
	return Member{
		Node: id, Class: pastedClasses[presence], Label: string(presence), IsOrdinary: presence == snapshots.Registered,
	}
}

// findAbsentMembers finds the segments whose nodesets list an absent node, or a node without the
// log-server role, in the logs for which isSelected returns true. The result has up to three entries:
// for the open, the sealed and the trimmed segments.
func (d *describer) findAbsentMembers(isSelected func(cluster.LogID) bool) (found []AbsentMembers) {
	isAbsent := cluster.OncePerNode(func(id cluster.NodeID) bool {
		return d.snapshot.Presence(id).IsExcluded() || d.snapshot.Nodes.Member(id).WasNeverLogServer()
	})
	isAbsentOrSilent := cluster.OncePerNode(func(id cluster.NodeID) bool {
		return isAbsent(id) || d.snapshot.Nodes.Member(id).AwaitsRole() && !d.evidence.MigratingMetadata
	})
	for _, stage := range []noderefs.SegmentState{noderefs.Open, noderefs.Sealed, noderefs.Trimmed} {
		var nodes []cluster.NodeID
		group := AbsentMembers{State: SealedSegment, Trimmed: stage == noderefs.Trimmed}
		if stage == noderefs.Open {
			group.State = OpenSegment
		}
		isListed := isAbsentOrSilent
		if group.Trimmed { // a node may drop its role once its segments are trimmed
			isListed = isAbsent
		}
		for id, nodeset := range d.nodesets(stage, isSelected) {
			if absent := lists.Filter(nodeset, isListed); len(absent) > 0 {
				nodes = append(nodes, absent...)
				group.Loglets = append(group.Loglets, id)
			}
		}
		if len(group.Loglets) > 0 {
			group.Members = lists.Map(lists.SortedUnion(nodes), d.describeMember)
			found = append(found, group)
		}
	}
	return found
}

// nodesets yields the loglet id and the nodeset of each segment that is in the given state, in the
// logs for which isSelected returns true. It reads the log metadata or, if that is missing, pasted
// restatectl output.
//
// As elsewhere in a description, the id is the one that is stored in the segment, even if a damaged
// file stores a wrong id.
func (d *describer) nodesets(
	state noderefs.SegmentState, isSelected func(cluster.LogID) bool,
) iter.Seq2[cluster.LogletID, []cluster.NodeID] {
	return func(yield func(cluster.LogletID, []cluster.NodeID) bool) {
		if d.snapshot.Logs == nil && state != noderefs.Trimmed { // pasted output shows no trim points
			for _, loglet := range d.snapshot.PastedLoglets() {
				isInState := loglet.Sealed == (state == noderefs.Sealed)
				if isInState && isSelected(loglet.ID.Log()) && !yield(loglet.ID, loglet.Nodeset) {
					return
				}
			}
		}
		for log := range d.snapshot.Logs.All() {
			for i := range log.Segments {
				segment := noderefs.NewSegment(log, i, log.TrimPoint)
				id := segment.ID()
				if hasLogletID(log, i) {
					id = segment.Metadata().Loglet
				}
				if segment.State == state && isSelected(log.ID) && !yield(id, segment.Metadata().Nodeset()) {
					return
				}
			}
		}
	}
}

// completeMembers fills in the details of each member in described.Nodeset, such as its name,
// address and liveness. It also adds one warning to described.Warnings for each member for which
// memberWarning returns one, and sets described.mayLackCopies.
func (d *describer) completeMembers(described *Loglet, status *health.Status) {
	isTrimmed := lists.All(described.Uses, func(use LogletUse) bool { return use.Trimmed })
	warned := make(map[cluster.NodeID]bool)
	for i := range described.Nodeset {
		member := &described.Nodeset[i]
		if node := d.snapshot.Nodes.Get(member.Node); node != nil && !node.Removed {
			member.Name, member.Address, member.Location = node.Name, node.Address, node.Location
			member.Roles, member.Release = slices.Sorted(slices.Values(node.Roles)), node.Release
			member.Liveness = diagnosis.NodeLiveness(d.snapshot, status, node.ID)
		}
		isUnreadable := described.Quorums != nil && lists.HasSorted(described.Quorums.Unreadable, member.Node)
		if d.snapshot.Presence(member.Node).IsExcluded() || isUnreadable && status.IsDataAtRisk() {
			described.mayLackCopies = !isTrimmed
		}
		warning := d.memberWarning(member.Node)
		if warning == "" || warned[member.Node] || len(warned) == cluster.MaxNodesetSize {
			continue
		}
		if isTrimmed {
			warning = fmt.Sprintf("The nodeset still lists %v, but the segment is trimmed: "+
				"its records are no longer needed.", markMember(*member))
		}
		warned[member.Node] = true
		described.Warnings = append(described.Warnings, warning)
	}
}

// faultsElsewhere returns sentences about problems of the cluster that the description of the given
// loglet would not reveal. The sentences report absent nodes in other nodesets. If the loglet
// itself has no problem (see isSound), they also report the faults and the risks to data that the
// given health status lists.
func (d *describer) faultsElsewhere(loglet *Loglet, status *health.Status) (sentences []string) {
	isElsewhere := func(absent Member) bool {
		return !slices.ContainsFunc(loglet.Nodeset, func(m Member) bool { return m.Node == absent.Node })
	}
	for _, absent := range d.findAbsentMembers(func(cluster.LogID) bool { return true }) {
		if slices.ContainsFunc(absent.Members, isElsewhere) {
			sentences = append(sentences, describeAbsentMembers(absent))
		}
	}
	namesAbsent := len(sentences) > 0
	for _, c := range status.Conditions {
		isWrong := c.Kind.IsFault() && c.IsInHeadline() || c.Kind.Topic() == lint.TopicData
		if isWrong && loglet.isSound() && (c.Kind != health.UnderReplicated || !namesAbsent) {
			sentences = append(sentences, status.Title(c).String())
		}
	}
	return sentences
}

// memberWarning returns a warning about the nodeset member with the given id if that member is
// absent, has lost its copies, lacks the log-server role, or has an unknown storage state. Otherwise
// it returns "".
func (d *describer) memberWarning(id cluster.NodeID) string {
	if presence := d.snapshot.Presence(id); presence.IsExcluded() {
		return fmt.Sprintf(absenceWarnings[presence], id)
	}
	if member := d.snapshot.Nodes.Member(id); member.Class == cluster.Registered && member.IsLost() {
		return fmt.Sprintf("%v (%s) has no copies of the records.", id, member.Label())
	} else if member.AwaitsRole() && !d.evidence.MigratingMetadata {
		return fmt.Sprintf("%v lacks the log-server role, so it answers no reads and no writes.", id)
	} else if member.HasUnknownState() {
		return fmt.Sprintf("The quorums are unknown, because they depend on the storage state of %v.", id)
	}
	return ""
}
