package health

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// A RestartBan is a reason why nodes must not restart, even if the operator accepts downtime. A
// report's warnings against all other operations come from planner.Safeguards.
type RestartBan struct {
	// Obstacle is UnsafeStart, StoreDefect or RestartForbidden.
	Obstacle Obstacle
	// Condition is the kind of the condition that forbids the restart. It is empty if the ban
	// comes instead from the warning that is attached to the first action in Repairs.
	Condition Kind
	// Nodes are the nodes that must not restart. An empty list means all nodes.
	Nodes []cluster.NodeID
	// SparesUnresponsive is true if the ban does not concern the nodes that are already down.
	SparesUnresponsive bool
	// IsUnstated is true if the verdict does not mention the ban, because the fault is
	// unconfirmed or transient, or concerns only the faulty node. A gate still refuses the restart,
	// but the warning is printed only with the repair step.
	IsUnstated bool
	// Text is the sentence for the verdict. It is nil if IsUnstated is true.
	Text message.Message
	// Repairs are the actions that lift the ban, in the order in which the operator takes
	// them. An action may also just state that no repair is known. The list is empty if no action
	// lifts the ban.
	Repairs actions.List
}

// ConcernsAllNodes reports whether p forbids the restart of every node, running or not.
func (p RestartBan) ConcernsAllNodes() bool { return len(p.Nodes) == 0 && !p.SparesUnresponsive }

// RestartBans is a list of bans, with the most severe first and the unstated ones last
// (see RestartBan.IsUnstated). planner.FindRestartBans returns the complete list for a capture.
type RestartBans []RestartBan

// RestartBans returns the bans that follow from the status alone: an unsafe start, a log
// that depends on its sequencer, and a defective metadata store. planner.FindRestartBans adds
// those that follow from rules and remedies, and the Repairs for a defective store.
func (st *Status) RestartBans() (list RestartBans) {
	add := func(obstacle Obstacle, kind Kind, repairs ...actions.Action) {
		text := st.Find(kind).Text
		list = append(list, RestartBan{Obstacle: obstacle, Condition: kind, Text: text, Repairs: repairs})
	}
	if st.Has(StartUnsafe) {
		add(UnsafeStart, StartUnsafe)
	}
	// The sequencer is known to work only as long as the members accept its writes. So the ban
	// applies to all nodes, and not only to the sequencer's.
	if logs := st.CoveredLogs(); len(logs) > 0 {
		add(UnsafeStart, SequencerNeeded, actions.MoveLogWrites.For(message.Logs(logs...)))
	}
	if len(st.StoreDefects) > 0 {
		add(StoreDefect, RestartUnsafe)
	}
	return list
}

// Against returns the bans that concern at least one of the given nodes, including those
// that list no nodes. Without ids, it returns all bans.
func (list RestartBans) Against(ids ...cluster.NodeID) RestartBans {
	return lists.Filter(list, func(p RestartBan) bool {
		return len(ids) == 0 || len(p.Nodes) == 0 || lists.Overlap(p.Nodes, ids)
	})
}

// WithExceptionsFor returns a copy of list in which the Text of the SequencerNeeded ban
// mentions its exceptions: the nodes of the given steps for which IsExemptFromStopBan is true. Only
// the text changes, so a gate still refuses to stop these nodes.
func (list RestartBans) WithExceptionsFor(steps []actions.Step) RestartBans {
	var exempt []cluster.NodeID
	for _, step := range steps {
		if step.IsExemptFromStopBan {
			exempt = lists.SortedUnion(exempt, step.Args.Nodes)
		}
	}
	return lists.Map(list, func(p RestartBan) RestartBan {
		if p.Condition == SequencerNeeded && p.Text != nil && len(exempt) > 0 {
			const exception = "The only exception is a step that stops or restarts {any}."
			p.Text = p.Text.Append(message.Nodes(exempt...).Format(exception))
		}
		return p
	})
}

// Stated returns the bans that the verdict mentions: those for which IsUnstated is false.
func (list RestartBans) Stated() RestartBans {
	return lists.Filter(list, func(p RestartBan) bool { return !p.IsUnstated })
}

// Worst returns the obstacle of the worst ban, or "" if the list is empty.
func (list RestartBans) Worst() Obstacle {
	if len(list) == 0 {
		return ""
	}
	return list[0].Obstacle
}

// Has reports whether the list contains a ban that is due to a condition of the given kind.
func (list RestartBans) Has(kind Kind) bool {
	return kind != "" && slices.ContainsFunc(list, func(p RestartBan) bool { return p.Condition == kind })
}

// OutlastMove reports whether a stated ban would remain after the logs have been moved to
// new segments. Such a move lifts only the ban for SequencerNeeded.
func (list RestartBans) OutlastMove() bool {
	return slices.ContainsFunc(list.Stated(), func(p RestartBan) bool { return p.Condition != SequencerNeeded })
}

// Repairs returns the Repairs of all bans, concatenated in the order of the list.
func (list RestartBans) Repairs() (repairs actions.List) {
	for i := range list {
		repairs = append(repairs, list[i].Repairs...)
	}
	return repairs
}

// String joins the distinct sentences of the stated bans, for the verdict. It returns "" if
// there are none. It stops after the first ban that concerns all nodes, which makes the
// rest redundant. The one for SequencerNeeded is an exception, because new segments lift it.
func (list RestartBans) String() string {
	var sentences []message.Message
	for _, p := range list.Stated() {
		if p.Text == nil || slices.ContainsFunc(sentences, p.Text.Equal) {
			continue
		}
		sentences = append(sentences, p.Text)
		if p.ConcernsAllNodes() && p.Condition != SequencerNeeded {
			break
		}
	}
	return wording.Join(sentences, " ")
}
