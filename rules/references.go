package rules

import (
	"cmp"
	"slices"
	"strings"

	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/condition"
	"restate-lint/snapshots/references"
)

// referencesTo finds what names some nodes. What cannot be read of the logs leaves the rule undecided, unless it finds something.
func referencesTo(pass *Pass, nodes []*snapshots.Node) *references.Index {
	if len(nodes) == 0 {
		return new(references.Index)
	}
	index := references.To(pass.Snapshot, idsOf(nodes)...)
	pass.requires(index.Undecodable == 0, snapshots.BifrostConfig)
	return index
}

// ToLeave is what has to be done before nothing needs a node: other nodes lead and run its partitions, and no log has a segment that counts on it.
// The copies of its records may be lost, or out of reach.
func ToLeave(now *condition.Condition, index *references.Index, n *references.Node, lost bool) condition.Needs {
	s, needs := now.Evidence().Snapshot, make(condition.Needs)
	replicas := ascending(n.Current, n.Next)
	held := those(replicas, func(id cluster.PartitionID) bool { return s.Epoch(id).PlacementFreeze != nil })
	needs.Add(condition.Unpin, condition.Partitions(n.Pinned...))
	needs.Add(condition.UnfreezeLeadership, condition.Partitions(n.Frozen...))
	needs.Add(condition.UnfreezePlacement, condition.Partitions(held...))
	needs.Add(condition.WriteElsewhere, condition.Logs(slices.Concat(n.Nodesets, n.Sequences).Only(references.Open).Logs()...))
	if len(replicas) > 0 {
		needs[condition.PartitionsMove] = condition.Nodes(n.ID)
	}
	if named := slices.Concat(n.Nodesets, index.Local).Logs(); len(named) > 0 {
		trim := condition.Trim
		if lost {
			trim = condition.NewCopies
		}
		needs.AddTrim(trim, s, named...)
		if down := trimsWaitFor(s, now, named); len(down) > 0 {
			needs.AddStart(now, down[0].ID)
			needs[condition.ComeBackEmpty] = condition.Nodes(down[0].ID)
		}
	}
	return needs
}

// trimsWaitFor are the nodes that are down, and without which some of the given logs cannot be trimmed. There are none where something else is in the way, or
// during an outage: its steps come first.
func trimsWaitFor(s *snapshots.Snapshot, now *condition.Condition, logs []cluster.LogID) []*snapshots.Node {
	if now.Service == condition.Outage || len(now.Untrimmable()) == 0 {
		return nil
	}
	waits := func(log cluster.LogID) bool {
		return slices.Contains(logs, log) && slices.Contains(now.Untrimmable(), log)
	}
	index := references.To(s, now.Silent...)
	return s.Nodes.Registered(func(n *snapshots.Node) bool {
		return slices.ContainsFunc(index.Of(n.ID).Nodesets.Logs(), waits)
	})
}

// whatNeeds says how much needs a node: "6 log segments still need it". Where not everything could be read, there may be more.
func whatNeeds(pass *Pass, n *references.Node, it string) string {
	count, noun := len(n.Nodesets.Only(references.Untrimmed)), "log segment"
	if count == 0 {
		count, noun = cmp.Or(max(len(n.Current), len(n.Next), len(n.Pinned), len(n.Frozen)), len(n.Sequences.Only(references.Open))), "partition"
	}
	needs := wording.Counted(count, noun, "still needs ", "still need ") + it
	if !pass.Whole(snapshots.BifrostConfig) || !pass.Whole(snapshots.EpochMetadata) {
		return "at least " + needs
	}
	return needs
}

// usesOf says briefly what names a node, and where the first thing of each kind does.
func usesOf(n *references.Node) (text string, places []Related) {
	var uses []string
	if open := n.Nodesets.Only(references.Open); len(open) > 0 {
		uses = append(uses, listed(open, "open segment", ""))
		places = append(places, Related{"an open segment that lists it", open[0].MemberAt(n.ID)})
	}
	if sealed := n.Nodesets.Only(references.Sealed); len(sealed) > 0 {
		uses = append(uses, listed(sealed, "sealed segment", ""))
		places = append(places, Related{"a sealed segment that lists it", sealed[0].MemberAt(n.ID)})
	}
	if open := n.Sequences.Only(references.Open); len(open) > 0 {
		uses = append(uses, listed(open, "open segment", " that it sequences"))
		places = append(places, Related{"an open segment that it sequences", open[0].Log.SequencerAt(open[0].Place)})
	}
	of := func(what string, ids []cluster.PartitionID) string {
		return ifAny(ids, what+" of "+wording.Numbered("partition", ids))
	}
	uses = append(uses, nonEmpty(
		of("the replica set", n.Current), of("the pending replica set", n.Next), of("the leadership pin", n.Pinned), of("the frozen leadership", n.Frozen),
	)...)
	if n.PartitionAt.Source != nil {
		places = append(places, Related{"a partition that names it", n.PartitionAt})
	}
	return wording.And(uses), places
}

// listed is "2 open segments (1_1 and 3_1)"; empty if there are none.
func listed(segments references.Segments, noun, after string) string {
	return ifAny(segments, counted(segments, noun)+after+" ("+wording.And(segments)+")")
}

// tally is "2 open tails (1_1 and 3_1) and 9 sealed segments (0_0, 1_0 and 7 more)".
func tally(segments references.Segments) string {
	open, sealed := segments.Only(references.Open), segments.Only(references.Sealed|references.Trimmed)
	parts := nonEmpty(listed(open, "open tail", ""), listed(sealed, "sealed segment", ""))
	return cmp.Or(strings.Join(parts, " and "), "no segment")
}

// inNodesets says which nodesets a node is in. Where not all logs could be read there may be more.
func inNodesets(pass *Pass, segments references.Segments) string {
	const in = "it is in the nodeset of "
	switch {
	case pass.Whole(snapshots.BifrostConfig):
		return in + tally(segments)
	case pass.Snapshot.Logs == nil:
		return in + "segments that are not known: the log metadata was not captured"
	case len(segments) == 0:
		return in + "segments that are not known: not all of the log metadata could be read"
	}
	return in + "at least " + tally(segments)
}
