package cluster

import (
	"slices"
	"strings"
)

// ParseTypedNode parses a node id as people type it: "N3", "n3", "3" or "N3:2". The generation is 0
// if word has none.
func ParseTypedNode(word string) (id GenerationalNodeID, ok bool) {
	word = strings.ToUpper(word)
	if plain, err := ParseNodeID(word); err == nil {
		return GenerationalNodeID{ID: plain}, true
	}
	id, err := ParseGenerationalNodeID(word)
	return id, err == nil
}

// SelectTypedNode returns the nodes that a word on the command line means, in ascending order.
// names has the names under which each node is known. The word is either one of these names, or an
// id for ParseTypedNode, which need not be in names.
//
// A name wins over an id, unless that has the capital N with which reports print it. Nodes are often
// named n1, n2 and n3, whatever their ids are. In such a cluster, "n3" is only ever a name.
func SelectTypedNode(word string, names map[NodeID][]string) (ids []NodeID) {
	isLowerCaseID := func(name string) bool {
		_, isID := ParseTypedNode(name)
		return isID && name[0] == 'n'
	}
	id, isID := ParseTypedNode(word)
	for node, known := range names {
		if word != "" && slices.Contains(known, word) {
			ids = append(ids, node)
		}
		isID = isID && !(isLowerCaseID(word) && slices.ContainsFunc(known, isLowerCaseID))
	}
	if isID && (len(ids) == 0 || word[0] == 'N') {
		return []NodeID{id.ID}
	}
	slices.Sort(ids)
	return ids
}
