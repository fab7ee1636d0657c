package blackbox_test

import (
	"fmt"
	"strings"
	"testing"

	"restate-lint/snapshots/cluster"
)

// In the nodes configuration, N1 is ordinary, N3 disabled and N4 removed. N2, N5 and N9 have no
// entry, and so are unknown. Disabled, removed and unknown members also count as lost. Without a
// nodes configuration, only the distinct members can be counted.
func TestMemberCounts_CountEachMemberOnce(t *testing.T) {
	const node = `[%d,{"Node":{"name":"n%[1]d","current_generation":[%[1]d,1],"address":"http://n%[1]d/",` +
		`"roles":["log-server"],"log_server_config":{"storage_state":%q}}}]`
	const segment = `[%d,{"index":%[1]d,"kind":"replicated","params":` +
		`"{\"loglet_id\":%[1]d,\"sequencer\":\"N1:1\",\"replication\":{\"node\":1},\"nodeset\":[%s]}"}]`
	tests := []struct {
		name, nodeset string
		want          cluster.MemberCounts
	}{
		{"ordinary node twice", "1,1", cluster.MemberCounts{Distinct: 1}},
		{"unknown node twice", "9,1,5,9", cluster.MemberCounts{Distinct: 3, Unknown: 2, Lost: 2}},
		{"removed node twice", "4,1,4", cluster.MemberCounts{Distinct: 2, Removed: 1, Lost: 1}},
		{"each kind of loss", "2,3,4", cluster.MemberCounts{Distinct: 3, Unknown: 1, Disabled: 1, Removed: 1, Lost: 3}},
	}
	// Each row is a segment of the same log, to show that no count carries over to the next segment.
	var chain []string
	for i, test := range tests {
		chain = append(chain, fmt.Sprintf(segment, i+1, test.nodeset))
	}
	files := map[string]string{"logs.json": `{"version":1,"logs":[[0,{"chain":[` + strings.Join(chain, ",") + `]}]]}`}
	withoutNodes := readFiles(files).Logs.Get(0)
	files["nodes.json"] = `{"version":1,"cluster_name":"c","name_lookup":{},"nodes":[` +
		fmt.Sprintf(node, 1, "read-write") + "," + fmt.Sprintf(node, 3, "disabled") + `,[4,"Tombstone"]]}`
	withNodes := readFiles(files).Logs.Get(0)

	for i, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := *withNodes.Segments[i].Placement.MemberCounts; got != test.want {
				t.Errorf("MemberCounts = %+v, want %+v", got, test.want)
			}
			onlyDistinct := cluster.MemberCounts{Distinct: test.want.Distinct}
			if got := *withoutNodes.Segments[i].Placement.MemberCounts; got != onlyDistinct {
				t.Errorf("MemberCounts without a nodes configuration = %+v, want %+v", got, onlyDistinct)
			}
		})
	}
}
