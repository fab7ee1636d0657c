package rules

import (
	"cmp"
	"strings"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/noderefs"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/wording"
)

// referencesTo finds what names some nodes. What cannot be read of the logs leaves the rule undecided, unless it finds something.
func referencesTo(pass *lint.Pass, nodes []*snapshots.Node) *noderefs.Index {
	if len(nodes) == 0 {
		return new(noderefs.Index)
	}
	index := noderefs.To(pass.Snapshot, idsOf(nodes)...)
	pass.Requires(index.Undecodable == 0, documents.BifrostConfig)
	return index
}

// whatNeeds says how much needs a node: "6 log segments still need it". Where not everything could be read, there may be more.
func whatNeeds(pass *lint.Pass, n *noderefs.Node, it string) string {
	count, noun := len(n.Nodesets.Only(noderefs.Untrimmed)), "log segment"
	if count == 0 {
		count, noun = cmp.Or(max(len(n.Current), len(n.Next), len(n.Pinned), len(n.Frozen)), len(n.Sequences.Only(noderefs.Open))), "partition"
	}
	needs := wording.Counted(count, noun, "still needs ", "still need ") + it
	if !pass.IsComplete(documents.BifrostConfig) || !pass.IsComplete(documents.EpochMetadata) {
		return "at least " + needs
	}
	return needs
}

// usesOf says briefly what names a node, and where the first thing of each kind does.
func usesOf(n *noderefs.Node) (text string, places []lint.Related) {
	var uses []string
	if open := n.Nodesets.Only(noderefs.Open); len(open) > 0 {
		uses = append(uses, listed(open, "open segment", ""))
		places = append(places, lint.Related{Message: "an open segment that lists it", At: open[0].MemberAt(n.ID)})
	}
	if sealed := n.Nodesets.Only(noderefs.Sealed); len(sealed) > 0 {
		uses = append(uses, listed(sealed, "sealed segment", ""))
		places = append(places, lint.Related{Message: "a sealed segment that lists it", At: sealed[0].MemberAt(n.ID)})
	}
	if open := n.Sequences.Only(noderefs.Open); len(open) > 0 {
		uses = append(uses, listed(open, "open segment", " that it sequences"))
		places = append(places, lint.Related{Message: "an open segment that it sequences", At: open[0].Log.SequencerAt(open[0].Place)})
	}
	of := func(what string, ids []cluster.PartitionID) string {
		return ifAny(ids, what+" of "+wording.Numbered("partition", ids))
	}
	uses = append(uses, nonEmpty(
		of("the replica set", n.Current), of("the pending replica set", n.Next), of("the leadership pin", n.Pinned), of("the frozen leadership", n.Frozen),
	)...)
	if n.PartitionAt.Source != nil {
		places = append(places, lint.Related{Message: "a partition that names it", At: n.PartitionAt})
	}
	return wording.And(uses), places
}

// listed is "2 open segments (1_1 and 3_1)"; empty if there are none.
func listed(segments noderefs.Segments, noun, after string) string {
	return ifAny(segments, counted(segments, noun)+after+" ("+wording.And(segments)+")")
}

// tally is "2 open tails (1_1 and 3_1) and 9 sealed segments (0_0, 1_0 and 7 more)".
func tally(segments noderefs.Segments) string {
	open, sealed := segments.Only(noderefs.Open), segments.Only(noderefs.Sealed|noderefs.Trimmed)
	parts := nonEmpty(listed(open, "open tail", ""), listed(sealed, "sealed segment", ""))
	return cmp.Or(strings.Join(parts, " and "), "no segment")
}

// inNodesets says which nodesets a node is in. Where not all logs could be read there may be more.
func inNodesets(pass *lint.Pass, segments noderefs.Segments) string {
	const in = "it is in the nodeset of "
	switch {
	case pass.IsComplete(documents.BifrostConfig):
		return in + tally(segments)
	case pass.Snapshot.Logs == nil:
		return in + "segments that are not known: the log metadata was not captured"
	case len(segments) == 0:
		return in + "segments that are not known: not all of the log metadata could be read"
	}
	return in + "at least " + tally(segments)
}
