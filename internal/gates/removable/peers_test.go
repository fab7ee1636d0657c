package removable

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/invariant"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// listsAddresses makes all nodes report the addresses of the nodes ids as their metadata addresses.
// An id that is not registered stands for a load balancer.
func listsAddresses(t *testing.T, ids ...cluster.NodeID) given.Fact {
	t.Helper()
	nodes := given.Cluster(t).Nodes
	addresses := lists.Map(ids, func(id cluster.NodeID) string {
		if node := nodes.Get(id); node != nil {
			return fmt.Sprintf("%q", node.Address)
		}
		return `"http://balancer.example:5122/"`
	})
	return given.Setting(evidence.SettingMetadataAddresses, "["+strings.Join(addresses, ",")+"]")
}

var clientN3 = given.All(given.LacksRole("metadata-server", 3), given.Metadata("standby", 3))

// N3 is the only node without a metadata server.
func TestAddressBlocker_Decisions(t *testing.T) {
	onlyN5 := listsAddresses(t, 5)
	unreported := given.Capture(func(c *evidence.Capture) {
		c.Live.Settings = slices.DeleteFunc(c.Live.Settings, func(s evidence.Setting) bool { return s.Node == 3 })
	})
	for _, row := range []struct {
		name    string
		fact    given.Fact
		leaving string
		want    bool
	}{
		{"only address", onlyN5, "N5", true},
		{"only address, down", given.All(onlyN5, given.Down(5)), "N5", true},
		{"beside the address of the client", listsAddresses(t, 3, 5), "N5", true},
		{"another server", listsAddresses(t, 1), "N5", false},
		{"one of two servers", listsAddresses(t, 4, 5), "N5", false},
		{"both of two servers", listsAddresses(t, 4, 5), "N4 N5", true},
		{"beside a load balancer", listsAddresses(t, 5, 9), "N5", false},
		{"beside a removed server", given.All(listsAddresses(t, 4, 5), given.Removed(4)), "N5", true},
		{"beside a removed server and a load balancer", given.All(listsAddresses(t, 4, 5, 9), given.Removed(4)), "N5", false},
		{"a load balancer, after a removal", given.All(listsAddresses(t, 9), given.Removed(4)), "N5", false},
		{"no server is left in the list", given.All(listsAddresses(t, 3, 4), given.Removed(4)), "N5", true},
		{"the leaving node is no server", given.All(listsAddresses(t, 3), given.LacksRole("metadata-server", 5)), "N5", false},
		{"the client leaves too", onlyN5, "N3 N5", false},
		{"the client did not report", given.All(onlyN5, unreported), "N5", false},
		{"settings not captured", nil, "N5", false},
		{"external store", given.All(onlyN5, given.ExternalStore), "N5", false},
	} {
		t.Run(row.name, func(t *testing.T) {
			nodes := reportOnRemoving(t, given.All(clientN3, row.fact), strings.Fields(row.leaving)...).Nodes
			blockers := kindsOf(nodes[len(nodes)-1].Blockers)
			if got := slices.Contains(blockers, BlockedByMetadataAddress); got != row.want {
				t.Errorf("N5 has the blockers %v, want %s: %t", blockers, BlockedByMetadataAddress, row.want)
			}
		})
	}
}

// N5 leaves, and N3 is the only node without a metadata server. All nodes list the same addresses.
func TestAddressCheck_Decisions(t *testing.T) {
	for _, row := range []struct {
		name string
		fact given.Fact
		want string // the nodes that the check names
	}{
		{"two servers that stay", listsAddresses(t, 1, 2, 5), ""},
		{"a server lists only itself", listsAddresses(t, 1, 5), "N1"},
		{"a load balancer", listsAddresses(t, 9), "N1, N2, N3 and N4"},
		{"a load balancer and two servers that stay", listsAddresses(t, 1, 2, 9), ""},
		{"settings not captured", nil, "N1, N2, N3 and N4"},
		{"settings not captured, and the server is down", given.Down(5), "N1, N2, N3 and N4"},
		{"settings not captured, and one server stays", given.All(
			given.LacksRole("metadata-server", 2, 4), given.Metadata("standby", 2, 4)), "N2, N3 and N4"},
		{"the leaving node is no server", given.LacksRole("metadata-server", 5), ""},
		{"external store", given.All(given.ExternalStore, listsAddresses(t, 9)), ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			removal := reportOnRemoving(t, given.All(clientN3, row.fact), "N5").Nodes[0]
			if removal.Verdict != RemovalSafe {
				t.Fatalf("the verdict is %s, want %s", removal.Verdict, RemovalSafe)
			}
			var got string
			first := slices.IndexFunc(removal.Steps, func(step actions.Step) bool {
				return step.Action == actions.StopNodes || step.Action == actions.RemoveNodes
			})
			for _, check := range removal.Steps[first].Preconditions {
				if match := addressCheckPattern.FindStringSubmatch(check.Text.String()); match != nil {
					got = match[1]
				}
			}
			if got != row.want {
				t.Errorf("the check names %q, want %q", got, row.want)
			}
		})
	}
}

var addressCheckPattern = regexp.MustCompile(`metadata-client\.addresses of (.*) leads`)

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
			newRemovalChecker(capture, invariant.IdleRules(), []cluster.NodeID{5}).evaluateRoleLosses(losses)
			if got := kindsOf(losses[0].Blockers); !slices.Equal(got, blockerKinds{row.want}) {
				t.Errorf("the blockers are %v, want %s", got, row.want)
			}
		})
	}
}
