package snapshots_test

import (
	"fmt"

	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

func ExampleReader() {
	const nodesConfig = `{"version": 3, "cluster_name": "prod", "nodes": [
		[1, {"Node": {"name": "restate-0", "current_generation": [1, 4], "roles": ["worker"]}}],
		[2, "Tombstone"]
	]}`
	reader := evidence.NewReader("example")
	reader.ReadFile(text.FromBytes("nodes_config.json", []byte(nodesConfig)), "", true)
	snapshot := reader.Capture()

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
