package documents_test

import (
	"fmt"

	"restate-lint/snapshots/documents"
)

func ExampleKindOf() {
	for _, key := range []string{"nodes_config", "pp_epoch_3", "unrelated"} {
		fmt.Printf("%s: %q\n", key, documents.KindOf(key))
	}
	// Output:
	// nodes_config: "nodes_config"
	// pp_epoch_3: "pp_epoch_N"
	// unrelated: ""
}
