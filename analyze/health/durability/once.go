package durability

import (
	"math"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// This file provides two caches for loops over all replicated segments. The functions that they
// return are not safe for concurrent use. Nothing is cached if a log server is known to lack
// records, because the Members of a segment then depend on its loglet, and not only on its
// placement.

// OncePerPlacement returns a memoized version of compute, which reuses the result for segments that
// share a placement. The result of compute must depend only on the placement and the Members of a
// segment. compute may still be called repeatedly for one placement, so a side effect is allowed
// only if repeating it changes nothing.
func OncePerPlacement[V any](m *Model, compute func(*snapshots.Segment) V) func(*snapshots.Segment) V {
	if !m.LogStores.isEmpty() {
		return compute
	}
	results := make(map[*snapshots.Placement]V)
	return func(segment *snapshots.Segment) V { return getOrCompute(results, segment.Placement, compute, segment) }
}

// A composition is a placement without the ids and the order of its members.
type composition struct {
	replication cluster.Replication
	// counts[k] is the number of members of kind k. Members are of the same kind if they differ only
	// in their ids. The array is large enough for a few zones with a few storage states each, and is
	// cheap to hash.
	counts [24]uint8
}

// OncePerComposition returns a memoized version of compute, as OncePerPlacement does. It also
// reuses a result for other nodesets with the same replication whose Members differ only in their
// ids and their order. The result of compute must not depend on those ids or that order.
func OncePerComposition[V any](m *Model, compute func(*snapshots.Segment) V) func(*snapshots.Segment) V {
	if !m.LogStores.isEmpty() {
		return compute
	}
	kinds := make(map[cluster.Member]int)
	kindOf := cluster.OncePerNode(func(id cluster.NodeID) int {
		member := m.nodes.Member(id)
		member.Node = 0
		if _, isKnown := kinds[member]; !isKnown {
			kinds[member] = len(kinds)
		}
		return kinds[member]
	})
	results := make(map[composition]V)
	return func(segment *snapshots.Segment) V {
		key, ok := compositionOf(segment.Placement, kindOf)
		if !ok {
			return compute(segment)
		}
		return getOrCompute(results, key, compute, segment)
	}
}

// compositionOf returns the composition of placement. kindOf numbers the kinds of members from 0.
// ok is false if the nodeset lists a member twice, or if a kind or a count is too large for a
// composition.
func compositionOf(placement *snapshots.Placement, kindOf func(cluster.NodeID) int) (c composition, ok bool) {
	c.replication = placement.Replication
	for _, id := range placement.Nodeset {
		kind := kindOf(id)
		if kind >= len(c.counts) || c.counts[kind] == math.MaxUint8 {
			return c, false
		}
		c.counts[kind]++
	}
	return c, len(placement.Nodeset) == placement.MemberCounts.Distinct
}

// getOrCompute returns results[key], after setting it to compute(segment) if it is missing. To
// bound the memory, it first empties results if that is full.
func getOrCompute[K comparable, V any](
	results map[K]V, key K, compute func(*snapshots.Segment) V, segment *snapshots.Segment,
) V {
	const maxResults = 1024
	result, isKnown := results[key]
	if !isKnown {
		if len(results) == maxResults {
			clear(results)
		}
		result = compute(segment)
		results[key] = result
	}
	return result
}
