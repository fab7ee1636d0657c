package rules

import (
	"cmp"

	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/condition"
)

var _ = register(Rule{
	ID:       "removed-too-early",
	Severity: Error,
	Category: Nodes,
	Needs:    []snapshots.Kind{snapshots.NodesConfig, snapshots.BifrostConfig},
	Since:    cluster.Release{Major: 1, Minor: 2, Patch: 2},
	Run: func(pass *Pass) {
		var left []cluster.NodeID
		for node := range pass.Snapshot.Nodes.All() {
			if node.Removed || node.Storage == cluster.StorageDisabled {
				left = append(left, node.ID)
			}
		}
		if len(left) == 0 {
			return
		}
		pass.Has(snapshots.EpochMetadata)
		references := NewReferences(pass.Snapshot, left)
		for _, id := range left {
			n := references.Of(id)
			if removed := pass.Snapshot.Nodes.Get(id).Removed; removed && n.Any() || !removed && len(n.Open.IDs)+len(n.Sealed.IDs) > 0 {
				pass.Report(tooEarly(pass, references, n))
			}
		}
	},
})

func tooEarly(pass *Pass, references *References, n *NodeReferences) Finding {
	node := pass.Snapshot.Nodes.Get(n.Node)
	needs, left := references.Needs(n, pass.Condition, true), "removed"
	if !node.Removed {
		left = "disabled"
	}
	finding := Finding{
		Subject:  subjectNode(node),
		Says:     "was " + left + " too early: " + whatNeeds(pass, n, "it"),
		Together: "were " + left + " too early: " + whatNeeds(pass, n, "each of them"),
		Observed: "still listed by " + usesOf(n),
		Expected: "a node that leaves when nothing lists it any more",
		Why:      "The copies on it are gone. Their records have fewer copies than configured.",
		At:       node.At,
		Related:  placesOf(n),
		Steps:    needs.Steps(pass.Snapshot),
	}
	if !node.Removed {
		finding.Why = "Restate does not read the copies on it any more. Their records have fewer copies than configured."
		finding.At = node.StorageAt
		needs[condition.ReadAgain] = condition.Nodes(n.Node)
		finding.Steps = needs.Steps(pass.Snapshot)
	}
	return finding
}

// whatNeeds says how much needs a node: "6 log segments still need it". Where not everything could be read, there may be more.
func whatNeeds(pass *Pass, n *NodeReferences, it string) string {
	count, noun := len(n.Open.IDs)+len(n.Sealed.IDs), "log segment"
	if count == 0 {
		count, noun = cmp.Or(max(len(n.Current), len(n.Next), len(n.Pinned), len(n.Frozen)), len(n.Sequences.IDs)), "partition"
	}
	needs := wording.Counted(count, noun, "still needs ", "still need ") + it
	if !pass.Whole(snapshots.BifrostConfig) || !pass.Whole(snapshots.EpochMetadata) {
		return "at least " + needs
	}
	return needs
}

// placesOf is where the first thing of each kind names a node.
func placesOf(n *NodeReferences) (places []Related) {
	for _, place := range []Related{
		{"an open segment that lists it", n.Open.At},
		{"a sealed segment that lists it", n.Sealed.At},
		{"an open segment that it sequences", n.Sequences.At},
		{"a partition that names it", n.PartitionAt},
	} {
		if place.At.Source != nil {
			places = append(places, place)
		}
	}
	return places
}

// usesOf says briefly what names a node.
func usesOf(n *NodeReferences) string {
	var uses []string
	segments := func(list *Loglets, noun, after string) {
		if len(list.IDs) > 0 {
			uses = append(uses, wording.Count(len(list.IDs), noun)+after+" ("+list.String()+")")
		}
	}
	partitions := func(ids []cluster.PartitionID, before string) {
		if len(ids) > 0 {
			uses = append(uses, before+" of "+wording.Numbered("partition", ids))
		}
	}
	segments(&n.Open, "open segment", "")
	segments(&n.Sealed, "sealed segment", "")
	segments(&n.Sequences, "open segment", " that it sequences")
	partitions(n.Current, "the replica set")
	partitions(n.Next, "the pending replica set")
	partitions(n.Pinned, "the leadership pin")
	partitions(n.Frozen, "the frozen leadership")
	return wording.And(uses)
}
