package whatif_test

import (
	"strings"
	"testing"

	"restate-lint/analyze/health"
	"restate-lint/analyze/page"
	"restate-lint/analyze/whatif"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/invariant"
	"restate-lint/snapshots/cluster"
)

func TestNewWhatIf_RemovedNodeGetsNoYes(t *testing.T) {
	capture := given.Cluster(t, given.Removed(5))
	for nodes, want := range map[string]health.Obstacle{"N4": "", "N5": health.AbsentNode, "N4 N5": health.AbsentNode} {
		got := must(whatif.NewWhatIf("", capture, invariant.IdleRules(), strings.Fields(nodes)))
		if got.Obstacle != want {
			t.Errorf("%s: got %+v, want the obstacle %q", nodes, got.Decision, want)
		}
	}
}

func TestNewReplicationReport_NamesDangerOfAbsentMember(t *testing.T) {
	for name, test := range map[string]struct {
		nodeset       []uint32
		down          []string
		offers, warns bool
	}{
		"healthy":                  {[]uint32{1, 2, 3}, nil, true, false},
		"node down":                {[]uint32{1, 2, 3}, []string{"N2"}, true, false},
		"member absent":            {[]uint32{1, 2, 7}, nil, true, true},
		"member absent, node down": {[]uint32{1, 2, 7}, []string{"N2"}, false, true},
	} {
		m := smallCluster()
		m.logs[0][0].nodeset = test.nodeset
		report := must(whatif.NewReplicationReport("", m.snapshot(t), cluster.Replication{Node: 1}, test.down))
		text := page.Options{}.Render(whatif.PrintableReplication(report))
		if strings.Contains(text, "config set") != test.offers || strings.Contains(text, "acknowledged") != test.warns {
			t.Errorf("%s: got\n%s", name, text)
		}
	}
}
