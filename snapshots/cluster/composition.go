package cluster

// A Composition is a nodeset with its replication property, but without the ids and the order of
// the members: it records only how many there are of each kind. Restate draws nodesets at random,
// so nearly all of them differ, but even a large cluster has few compositions. An analysis that
// does not depend on ids therefore has to run only once for each.
//
// Compositions can be compared only if they come from the same Classifier.
type Composition struct {
	// Each kind has one byte for its count, and the last three bytes hold the replication property.
	// Unlike an array, the four words fit into registers.
	a, b, c, d uint64
}

// MaxKinds is the number of kinds that a Composition can count. It is enough for several zones, and a
// few nodes in other states.
const MaxKinds = 29

// oneMember returns the composition of a single member of the given kind.
func oneMember(kind int) Composition {
	var words [4]uint64
	if kind < MaxKinds {
		words[kind/8] = 1 << (kind % 8 * 8)
	}
	return Composition{words[0], words[1], words[2], words[3]}
}

// A Classifier derives compositions. It remembers the kind of each node, so create one for each
// analysis, and do not keep it across a change of the nodes. It remembers nothing about a nodeset,
// and is not safe for concurrent use.
type Classifier struct {
	numberOf func(NodeID) int
	nodes    IDMap[NodeID, *classifiedNode]
	nodesets int // the number of calls of Composition
}

type classifiedNode struct {
	kind        int
	alone       Composition // see oneMember
	lastNodeset int         // the value of Classifier.nodesets when the node was last seen as a member
}

// NewClassifier returns a classifier in which two nodes are of the same kind if describe returns
// equal values for them. A description must hold everything that the analysis reads of a node.
func NewClassifier[Description comparable](describe func(NodeID) Description) *Classifier {
	kinds := make(map[Description]int)
	return &Classifier{numberOf: func(id NodeID) int {
		description := describe(id)
		if _, isKnown := kinds[description]; !isKnown {
			kinds[description] = len(kinds)
		}
		return kinds[description]
	}}
}

// Kind returns the kind of a node. Kinds are numbered from 0.
func (c *Classifier) Kind(id NodeID) int {
	node := c.nodes.Get(id)
	if node == nil {
		node = c.add(id)
	}
	return node.kind
}

func (c *Classifier) add(id NodeID) *classifiedNode {
	kind := c.numberOf(id)
	node := &classifiedNode{kind: kind, alone: oneMember(kind)}
	c.nodes.Set(id, node)
	return node
}

// Composition returns the composition of a nodeset. ok is false if it has none, because the nodeset
// is too large, lists a member twice, or has a member of a kind beyond MaxKinds.
func (c *Classifier) Composition(nodeset []NodeID, replication Replication) (_ Composition, ok bool) {
	if len(nodeset) > MaxNodesetSize { // so no count overflows
		return Composition{}, false
	}
	c.nodesets++
	sum := Composition{d: uint64(replication.Node)<<40 | uint64(replication.Zone)<<48 | uint64(replication.Region)<<56}
	for _, id := range nodeset {
		node := c.nodes.Get(id)
		if node == nil {
			node = c.add(id)
		}
		if node.kind >= MaxKinds || node.lastNodeset == c.nodesets {
			return Composition{}, false
		}
		node.lastNodeset = c.nodesets
		sum = Composition{sum.a + node.alone.a, sum.b + node.alone.b, sum.c + node.alone.c, sum.d + node.alone.d}
	}
	return sum, true
}

// A Cache holds the results of an analysis for each composition, or for another key that stands for
// many segments. The zero value is empty. It is not safe for concurrent use.
type Cache[Key comparable, V any] struct {
	results map[Key]V
	// Consecutive segments often have the same key, and a comparison is faster than a lookup.
	lastKey    Key
	lastResult V
}

// maxCachedResults bounds the memory of a Cache, which is emptied when it is full.
const maxCachedResults = 1 << 12

// Get returns the result for key, and calls compute if it has none. If hasKey is false, it just
// calls compute.
func (c *Cache[Key, V]) Get(key Key, hasKey bool, compute func() V) V {
	if !hasKey {
		return compute()
	}
	if c.results != nil && key == c.lastKey {
		return c.lastResult
	}
	result, isKnown := c.results[key]
	if !isKnown {
		result = compute()
		if c.results == nil || len(c.results) == maxCachedResults {
			c.results = make(map[Key]V)
		}
		c.results[key] = result
	}
	c.lastKey, c.lastResult = key, result
	return result
}
