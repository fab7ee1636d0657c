package references

import (
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/cluster"
)

// RelatedNode returns the position of the node's entry in the nodes configuration. For an unknown
// id, it returns the position of the entry with the highest id.
func RelatedNode(pass *lint.Pass, id cluster.NodeID) []lint.Evidence {
	nodes := pass.Snapshot.Nodes
	node := nodes.Get(id)
	switch {
	case nodes == nil || nodes.Len() == 0:
		return nil
	case nodes.Class(id) == cluster.Unlisted:
		return lint.EvidenceAt(nodes.Document.Pos(nodes.Document.Offset, ""), "the table nodes does not list %v", id)
	case node == nil:
		highest := nodes.MaxID()
		return lint.EvidenceAt(nodes.Get(highest).Pos, "the highest id in the nodes configuration is %v", highest)
	case node.Removed:
		return lint.EvidenceAt(node.Pos, "%v was removed (its entry is a tombstone)", id)
	}
	return lint.EvidenceAt(node.StorageStatePos, "%v has storage state %s", id, node.StorageState)
}
