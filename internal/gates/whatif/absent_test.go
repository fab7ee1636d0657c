package whatif_test

import (
	"strings"
	"testing"

	"restate-lint/analyze/health"
	"restate-lint/analyze/page"
	"restate-lint/internal/gates/whatif"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/smallcluster"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots/cluster"
)

func TestNewWhatIf_RemovedNodeGetsNoYes(t *testing.T) {
	capture := given.Cluster(t, given.Removed(5))
	for nodes, want := range map[string]health.Obstacle{"N4": "", "N5": health.AbsentNode, "N4 N5": health.AbsentNode} {
		t.Run(nodes, func(t *testing.T) {
			got := must(whatif.NewWhatIf("", capture, invariant.IdleRules(), strings.Fields(nodes)))
			if got.Obstacle != want {
				t.Errorf("NewWhatIf(%s).Obstacle = %q, want %q", nodes, got.Obstacle, want)
			}
		})
	}
}

func TestNewReplicationReport_NamesDangerOfAbsentMember(t *testing.T) {
	for name, test := range map[string]struct {
		nodeset       []uint32
		down          []string
		offers, warns bool
	}{
		"healthy":                  {nodeset: []uint32{1, 2, 3}, offers: true},
		"node down":                {nodeset: []uint32{1, 2, 3}, down: []string{"N2"}},
		"member absent":            {nodeset: []uint32{1, 2, 7}, offers: true, warns: true},
		"member absent, node down": {nodeset: []uint32{1, 2, 7}, down: []string{"N2"}, warns: true},
	} {
		t.Run(name, func(t *testing.T) {
			m := smallcluster.New()
			m.Logs[0][0].Nodeset = test.nodeset
			report := must(whatif.NewReplicationReport("", m.Capture(t), invariant.IdleRules(), cluster.Replication{Node: 1}, test.down))
			text := page.Options{}.Render(whatif.PrintableReplication(report))
			if got := strings.Contains(text, "config set"); got != test.offers {
				t.Errorf("the report offers the command: %t, want %t:\n%s", got, test.offers, text)
			}
			if got := strings.Contains(strings.Join(strings.Fields(text), " "), "can lose acknowledged"); got != test.warns {
				t.Errorf("the report warns of losing acknowledged writes: %t, want %t:\n%s", got, test.warns, text)
			}
		})
	}
}

// N3 came back with an empty disk, which this capture cannot tell from downtime.
func TestNewReplicationReport_GivesNoYesIfRecordsMayBeLost(t *testing.T) {
	capture := testcapture.Open(t, "lost-disks/emptied-server-restarted.tar.gz")
	for _, copies := range []uint8{1, 2, 3} {
		r := must(whatif.NewReplicationReport("", capture, invariant.IdleRules(), cluster.Replication{Node: copies}, nil))
		if r.Decide() != health.Undecided || r.Obstacle != health.PossibleDataLoss {
			t.Errorf("the answer for %d copies is %v with the obstacle %q, want %v with %q",
				copies, r.Decide(), r.Obstacle, health.Undecided, health.PossibleDataLoss)
		}
	}
}
