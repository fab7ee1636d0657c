package given

import (
	"math/rand/v2"

	"restate-lint/snapshots/cluster"
)

// RandomLogServers gives the nodes random locations, and some of them another storage state, no
// log-server role, or a tombstone. Several nodes are usually alike.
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

func pick[T any](random *rand.Rand, list []T) T { return list[random.IntN(len(list))] }
