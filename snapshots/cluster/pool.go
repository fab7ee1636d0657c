package cluster

import (
	"math"
	"slices"
)

// A Pool is a set of usable log servers, against which ToleratedFailures measures the redundancy of
// nodesets. For many nodesets, a Pool is much faster than one Checker for each, because it looks up
// the zone and region of each server only once. A Pool is not safe for concurrent use.
type Pool struct {
	servers IDMap[NodeID, *pooledServer]
	queries int             // the number of calls of ToleratedFailures
	members []*pooledServer // reused for the members of the current nodeset
	sizes   []int           // reused for the sizes of its domains
}

type pooledServer struct {
	// domains holds the server's domain at each scope above NodeScope, or nil if it has no label.
	domains   [len(scopes)]*pooledDomain
	lastQuery int // the last query whose nodeset contained the server
}

type pooledDomain struct {
	lastQuery int // the last query whose nodeset had a member in the domain
	index     int // the index of the domain in Pool.sizes during that query
}

// NewPool returns the pool of the given servers. Only their ids and locations matter.
func NewPool(servers []Member) *Pool {
	pool := new(Pool)
	domains := make(map[Location]*pooledDomain)
	pooled := make([]pooledServer, len(servers))
	for i, server := range servers {
		for _, scope := range scopes[1:] {
			if location, labelled := server.Location.Domain(scope); labelled {
				if domains[location] == nil {
					domains[location] = new(pooledDomain)
				}
				pooled[i].domains[scope] = domains[location]
			}
		}
		pool.servers.Set(server.Node, &pooled[i])
	}
	return pool
}

// ToleratedFailures returns how many servers may fail, in the worst case, while the given nodeset
// keeps a write quorum under the given replication property. Only members that are in the pool
// count. It returns -1 if those members are not a write quorum even without a failure.
func (pool *Pool) ToleratedFailures(nodeset []NodeID, replication Replication) int {
	if replication == (Replication{}) {
		return -1
	}
	pool.queries++
	pool.members = pool.members[:0]
	for _, id := range nodeset {
		if server := pool.servers.Get(id); server != nil && server.lastQuery != pool.queries {
			server.lastQuery = pool.queries
			pool.members = append(pool.members, server)
		}
	}
	tolerated := math.MaxInt
	for _, scope := range scopes {
		if factor, constrained := replication.Factor(scope); constrained {
			tolerated = min(tolerated, pool.failuresToBreak(scope, factor)-1)
		}
	}
	return tolerated
}

// failuresToBreak returns the smallest number of servers in pool.members that must fail so that the
// rest no longer meet the given replication factor at the given scope.
func (pool *Pool) failuresToBreak(scope Scope, factor int) (failures int) {
	if scope == NodeScope {
		return max(len(pool.members)-factor+1, 0)
	}
	pool.sizes = pool.sizes[:0]
	for _, member := range pool.members {
		switch domain := member.domains[scope]; {
		case domain == nil: // a server without a label is in no domain
		case domain.lastQuery == pool.queries:
			pool.sizes[domain.index]++
		default:
			domain.lastQuery = pool.queries
			domain.index = len(pool.sizes)
			pool.sizes = append(pool.sizes, 1)
		}
	}
	slices.Sort(pool.sizes) // the smallest domains take the fewest failures
	for _, size := range pool.sizes[:max(len(pool.sizes)-factor+1, 0)] {
		failures += size
	}
	return failures
}
