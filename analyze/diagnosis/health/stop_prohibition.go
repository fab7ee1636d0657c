package health

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
)

// A Prohibition is a reason why nodes must not restart, even if the operator accepts downtime.
// Everything else that a report forbids comes from planner.Safeguards.
type Prohibition struct {
	// Obstacle is UnsafeStart, StoreDefect or RestartForbidden.
	Obstacle Obstacle
	// Condition is the kind of the condition that forbids the restart. It is empty if the warning of
	// the first of Repairs does.
	Condition Kind
	// Nodes must not restart. An empty list means all nodes.
	Nodes []cluster.NodeID
	// SparesUnresponsive is true if the prohibition does not concern the nodes that are already down.
	SparesUnresponsive bool
	// IsUnstated is true if the fault is unconfirmed or transient, or concerns only the node that
	// has it. A gate refuses the restart, but the verdict leaves the warning to the step.
	IsUnstated bool
	// Text is the sentence for the verdict. It is nil if IsUnstated is true.
	Text message.Message
	// Repairs are the actions that end the prohibition, or that state that no repair is known, in
	// the order in which they are done. The list is empty if no action ends the prohibition.
	Repairs actions.List
}

// ConcernsAllNodes reports whether p forbids the restart of every node, running or not.
func (p Prohibition) ConcernsAllNodes() bool { return len(p.Nodes) == 0 && !p.SparesUnresponsive }

// Prohibitions is a list in which the worst prohibition comes first, and unstated ones come last.
// planner.FindProhibitions returns the complete list for a capture.
type Prohibitions []Prohibition

// Prohibitions returns those that the status shows without any rule or remedy. The one for a
// defective store lacks its Repairs, which planner.FindProhibitions adds.
func (st *Status) Prohibitions() (list Prohibitions) {
	add := func(obstacle Obstacle, kind Kind, repairs ...actions.Action) {
		text := st.Find(kind).Text
		list = append(list, Prohibition{Obstacle: obstacle, Condition: kind, Text: text, Repairs: repairs})
	}
	if st.Has(StartUnsafe) {
		add(UnsafeStart, StartUnsafe)
	}
	// Such a log also needs the members whose writes show its sequencer at work, so no node is exempt.
	if logs := st.CoveredLogs(); len(logs) > 0 {
		add(UnsafeStart, SequencerNeeded, actions.MoveLogWrites.For(message.Logs(logs...)))
	}
	if len(st.StoreDefects) > 0 {
		add(StoreDefect, RestartUnsafe)
	}
	return list
}

// Against returns the prohibitions that concern one of the nodes ids. No ids means any node.
func (list Prohibitions) Against(ids ...cluster.NodeID) Prohibitions {
	return lists.Filter(list, func(p Prohibition) bool {
		return len(ids) == 0 || len(p.Nodes) == 0 || lists.Overlap(p.Nodes, ids)
	})
}

// WithExceptionsFor returns a copy of list in which the prohibition for SequencerNeeded names the nodes
// of those steps that are exempt from it. Only its Text changes, so a gate still refuses these nodes.
func (list Prohibitions) WithExceptionsFor(steps []actions.Step) Prohibitions {
	var exempt []cluster.NodeID
	for _, step := range steps {
		if step.IsExemptFromStopBan {
			exempt = lists.SortedUnion(exempt, step.Args.Nodes)
		}
	}
	return lists.Map(list, func(p Prohibition) Prohibition {
		if p.Condition == SequencerNeeded && p.Text != nil && len(exempt) > 0 {
			const exception = "The only exception is a step that stops or restarts {any}."
			p.Text = p.Text.Append(message.Nodes(exempt...).Format(exception))
		}
		return p
	})
}

// Stated returns the prohibitions that the verdict states.
func (list Prohibitions) Stated() Prohibitions {
	return lists.Filter(list, func(p Prohibition) bool { return !p.IsUnstated })
}

// Worst returns the obstacle of the worst prohibition, or "" if the list is empty.
func (list Prohibitions) Worst() Obstacle {
	if len(list) == 0 {
		return ""
	}
	return list[0].Obstacle
}

// Has reports whether a condition of the given kind is one of the prohibitions.
func (list Prohibitions) Has(kind Kind) bool {
	return kind != "" && slices.ContainsFunc(list, func(p Prohibition) bool { return p.Condition == kind })
}

// OutlastMove reports whether a stated prohibition remains after the logs have got new segments.
func (list Prohibitions) OutlastMove() bool {
	return slices.ContainsFunc(list.Stated(), func(p Prohibition) bool { return p.Condition != SequencerNeeded })
}

// Repairs returns the actions that end the prohibitions, as far as they have one.
func (list Prohibitions) Repairs() (repairs actions.List) {
	for i := range list {
		repairs = append(repairs, list[i].Repairs...)
	}
	return repairs
}

// String returns the sentences for a verdict, or "". They end with the first one that makes the
// others needless, because it concerns all nodes and does not end with a new segment.
func (list Prohibitions) String() string {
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
