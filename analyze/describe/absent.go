package describe

import (
	"fmt"
	"slices"

	"restate-lint/analyze/health"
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
		Nodeset: d.describeNodeset(&snapshots.Placement{Nodeset: loglet.Nodeset}),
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

// markAbsentMembers adds a warning to described for each distinct nodeset member whose copies are
// out of reach, and completes the members' classes and labels from pasted restatectl output.
func (d *describer) markAbsentMembers(described *Loglet) {
	warned := make(map[cluster.NodeID]bool)
	for i := range described.Nodeset {
		member := &described.Nodeset[i]
		if member.Class == cluster.Undetermined {
			presence := d.snapshot.Presence(member.Node)
			member.Class = pastedClasses[presence]
			member.Label = string(presence)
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
