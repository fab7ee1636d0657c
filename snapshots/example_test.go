package snapshots_test

import (
	"fmt"

	"restate-lint/snapshots"
	"restate-lint/snapshots/text"
)

func ExampleBuilder() {
	const nodesConfig = `{"version": 3, "cluster_name": "prod", "nodes": [
		[1, {"Node": {"name": "restate-0", "current_generation": [1, 4], "roles": ["worker"]}}],
		[2, "Tombstone"]
	]}`
	builder := snapshots.NewBuilder("example")
	builder.ReadFile(text.FromBytes("nodes_config.json", []byte(nodesConfig)), true)
	snapshot := builder.Finish(snapshots.Supplement{})

	fmt.Println("cluster", snapshot.ClusterName())
	for node := range snapshot.Nodes.All() {
		fmt.Println(node, "is", snapshot.Nodes.Class(node.ID))
	}
	fmt.Println(snapshot.Gaps[0])
	// Output:
	// cluster prod
	// N1 is registered
	// N2 is removed
	// bifrost_config: not captured
}
