package removable

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/invariant"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

func TestRemoveNodes_AsksNodeThatStays(t *testing.T) {
	nodes := given.Cluster(t).Nodes
	leadsElsewhere := given.Capture(func(c *evidence.Capture) {
		c.Record = &evidence.CaptureRecord{OtherClusters: []text.Untrusted{nodes.Get(1).Address}}
	})
	for name, test := range map[string]struct {
		fact given.Fact
		want cluster.NodeID
	}{
		"all are well":                {nil, 1},
		"N1 is no admin node":         {given.LacksRole("admin", 1), 2},
		"N1 is being drained":         {given.Storage("read-only", 1), 2},
		"N1 leads to another cluster": {leadsElsewhere, 2},
	} {
		t.Run(name, func(t *testing.T) {
			steps := reportOnRemoving(t, test.fact, "N5").Nodes[0].Steps
			got, want := steps[len(steps)-1].LabelledLines(), string(nodes.Get(test.want).Address)
			if !strings.Contains(strings.Join(got, " "), want) {
				t.Errorf("the last step is %q, want the address %s in it", got, want)
			}
		})
	}
}

func TestRemoveNodes_SetsOtherClusterAside(t *testing.T) {
	runsOwnCluster := given.Capture(func(c *evidence.Capture) {
		c.Record = cmp.Or(c.Record, &evidence.CaptureRecord{})
		c.Record.OtherClusters = []text.Untrusted{c.Nodes.Get(5).Address}
	})
	steps := reportOnRemoving(t, given.All(given.Down(5), runsOwnCluster), "N5").Nodes[0].Steps
	if got := steps[0].Action; got != actions.SetAsideOtherCluster {
		t.Errorf("the first step is %s, want %s", got, actions.SetAsideOtherCluster)
	}
}

func TestEvaluateRoleLosses_ConsidersOtherNodes(t *testing.T) {
	for role, row := range map[cluster.Role]struct {
		fact given.Fact
		want BlockerKind
	}{
		cluster.RoleMetadataServer: {given.All(clientN3, listsAddresses(t, 5)), BlockedByMetadataAddress},
		cluster.RoleAdmin:          {given.All(given.LacksRole("admin", 1, 2, 3), given.Down(4)), BlockedByLastOfRole},
	} {
		t.Run(string(role), func(t *testing.T) {
			losses := []RoleLoss{{Node: 5, Roles: []cluster.Role{role}}}
			capture := given.Cluster(t, drained(5), row.fact)
			evaluateChange("", capture, invariant.IdleRules(), nil, losses)
			if got := kindsOf(losses[0].Blockers); !slices.Equal(got, blockerKinds{row.want}) {
				t.Errorf("the blockers are %v, want %s", got, row.want)
			}
		})
	}
}
