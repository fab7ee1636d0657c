package given

import (
	"math/rand/v2"
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// RandomLogServers gives the nodes random locations. Some nodes also get a random storage state,
// lose the log-server role, or are removed. Usually, several nodes end up with the same properties.
func RandomLogServers(random *rand.Rand) Fact {
	var facts []Fact
	locations := []string{"eu.a", "eu.b", "us.a", ""}[:1+random.IntN(4)]
	for id := 1; id <= nodeCount; id++ {
		facts = append(facts, Location(pick(random, locations), id))
		state := Storage(pick(random, cluster.StorageStates), id)
		faults := []Fact{state, state, All(state, LacksRole(cluster.RoleLogServer, id)), Removed(id)}
		if random.IntN(5) < 2 {
			facts = append(facts, pick(random, faults))
		}
	}
	return All(facts...)
}

// RandomLogs replaces the log by count logs of one segment each, with random replication properties
// and nodesets. A nodeset may have the unknown nodes N6 and N7, and may list a node twice.
func RandomLogs(random *rand.Rand, count int) Fact {
	replications := []object{{"node": 1}, {"node": 2}, {"node": 3}, {"node": 2, "zone": 2}, {"node": 3, "region": 2}}
	var logs []any
	for log := range count {
		var nodeset []int
		for _, i := range random.Perm(nodeCount + 2)[:1+random.IntN(nodeCount)] {
			nodeset = append(nodeset, i+1)
		}
		if random.IntN(8) == 0 {
			nodeset[0] = pick(random, nodeset)
		}
		params := object{
			"loglet_id": uint64(log) << 32, "sequencer": "N1:1",
			"replication": pick(random, replications), "nodeset": nodeset,
		}
		segment := object{"index": 0, "kind": "replicated", "params": string(encode(params))}
		logs = append(logs, []any{log, object{"chain": []any{[]any{1, segment}}}})
	}
	return func(d *draft) { d.files[LogsFile].(object)["logs"] = logs }
}

// RandomChain describes a cluster whose log alternates between three nodesets. A random part of
// the log is in a snapshot, and a random part is trimmed.
func RandomChain(random *rand.Rand) Fact {
	const segments, lastLSN = 9, 900
	var nodesets [3][]int
	for i := range nodesets {
		for _, index := range random.Perm(nodeCount)[:2+random.IntN(3)] {
			nodesets[i] = append(nodesets[i], index+1)
		}
	}
	var chain [][]int
	for range segments {
		chain = append(chain, nodesets[random.IntN(len(nodesets))])
	}
	sometimes := func(fact Fact) Fact { return []Fact{nil, fact}[random.IntN(2)] }
	return All(
		Nodesets(chain...),
		sometimes(RandomLogServers(random)),
		sometimes(Down(3+random.IntN(3))),
		sometimes(Snapshot(cluster.LSN(random.IntN(lastLSN)))),
		sometimes(TrimPoint(cluster.LSN(random.IntN(lastLSN)))),
	)
}

// SeparatePlacements gives each segment of the only log its own copy of its Placement, so that no
// two segments share a pointer. Tests compare the results with those for SharedPlacements.
var SeparatePlacements = Capture(func(capture *evidence.Capture) {
	segments := capture.Logs.Get(0).Segments
	for i := range segments {
		segments[i].Placement = new(*segments[i].Placement)
	}
})

// SharedPlacements makes the segments of the only log that have equal nodesets point to the same
// Placement. It assumes that all segments have the same replication.
var SharedPlacements = Capture(func(capture *evidence.Capture) {
	segments := capture.Logs.Get(0).Segments
	for i := range segments {
		isEqual := func(other snapshots.Segment) bool { return slices.Equal(other.Nodeset(), segments[i].Nodeset()) }
		segments[i].Placement = segments[slices.IndexFunc(segments, isEqual)].Placement
	}
})

func pick[T any](random *rand.Rand, list []T) T { return list[random.IntN(len(list))] }
