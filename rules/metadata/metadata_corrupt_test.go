package metadata

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/internal/testing/ruletest"
	"restate-lint/snapshots/cluster"
)

// A thoroughly corrupt chain repeats one segment index. Its finding has the first position in each
// log.
func TestMetadataCorrupt_CountsRepeatedSegmentOnce(t *testing.T) {
	const segments = 300
	chain := strings.Repeat(`,[]`, segments)[1:]
	logs := fmt.Sprintf(`{"version":1,"logs":[[1,{"chain":[%s]}],[0,{"chain":[%[1]s]}],
		[2,{"chain":[[1,{"kind":"local","params":"0"}]]}]]}`, chain)
	result, _ := ruletest.Check(t, MetadataCorrupt, fstest.MapFS{"logs.json": {Data: []byte(logs)}}, cluster.Release{}, nil)
	if len(result.Findings) != 1 {
		t.Fatalf("the rule reports %d findings, want 1: %+v", len(result.Findings), result.Findings)
	}
	examples := result.Findings[0].Examples()
	if len(examples) != 2 {
		t.Fatalf("the finding has %d examples, want one for each of the 2 corrupt logs", len(examples))
	}
	for i, o := range examples {
		if want := fmt.Sprintf("/logs/%d/1/chain/0", 1-i); !strings.HasPrefix(o.Pos.Pointer, want) {
			t.Errorf("example %d is at %s, want it within %s", i, o.Pos.Pointer, want)
		}
	}
}
