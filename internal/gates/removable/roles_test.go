package removable

import (
	"slices"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/testoutput"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

func TestNewRoleReport_Decisions(t *testing.T) {
	type kinds = []actions.Kind
	const (
		logs, worker, metadata = cluster.RoleLogServer, cluster.RoleWorker, cluster.RoleMetadataServer
		drop, recheck          = actions.DropRoles, actions.RecheckRemovable
	)
	isActive := given.All(given.Storage("read-write", 5), given.Worker("active", 5), given.Metadata("member", 5),
		given.Nodesets([]int{1, 2, 5}))
	inUse := given.All(isActive, given.Epoch(func(e *snapshots.Epoch) { e.Current.ReplicaSet = []cluster.NodeID{1, 2, 5} }))
	n5, all := []string{"N5"}, []string{"N1", "N2", "N3", "N4", "N5"}
	schema := testoutput.LoadSchema(t, "removable.schema.json")
	for _, row := range []struct {
		name     string
		fact     given.Fact
		role     cluster.Role
		nodes    []string
		want     health.Answer
		blockers blockerKinds // of the last node
		steps    kinds        // nil means that they do not matter
	}{
		{"drained log server", nil, logs, n5, health.Yes, nil, kinds{drop}},
		{"drained worker", nil, worker, n5, health.Yes, nil, kinds{drop}},
		{"metadata server on standby", nil, metadata, n5, health.Yes, nil, kinds{drop}},
		{"ingress of an active node", isActive, cluster.RoleHTTPIngress, n5, health.Yes, nil, kinds{drop}},
		{"log server in use", inUse, logs, n5, health.No, blockerKinds{BlockedByStorageState, BlockedByOpenNodeset},
			kinds{actions.DrainLogServer, actions.MoveLogWrites, actions.TrimLogs, recheck}},
		{"worker in use", inUse, worker, n5, health.No, blockerKinds{BlockedByWorkerState, BlockedByReplicaSet},
			kinds{actions.DrainWorker, actions.AwaitPartitionsMoved, recheck}},
		{"metadata member in use", inUse, metadata, n5, health.No, blockerKinds{BlockedByMetadataMembership},
			kinds{actions.RemoveMetadataMember, recheck}},
		{"drained, but not trimmed", given.SealedOn(1, 2, 5), logs, n5, health.No, blockerKinds{BlockedBySealedNodeset},
			kinds{actions.TrimLogs, recheck}},
		{"role already dropped", given.LacksRole(logs, 5), logs, n5, health.Yes, nil, kinds{}},
		{"role dropped before the trim", given.All(given.LacksRole(logs, 5), given.SealedOn(1, 2, 5)), logs, n5, health.No,
			blockerKinds{BlockedBySealedNodeset}, nil},
		{"all admin nodes", nil, cluster.RoleAdmin, all, health.No, blockerKinds{BlockedByLastOfRole}, kinds{actions.AddNode, recheck}},
		{"too few log servers remain only together", nil, logs, all[1:], health.No, blockerKinds{BlockedByLogCapacity}, nil},
		{"too few workers remain only together", nil, worker, all[1:], health.No, blockerKinds{BlockedByPartitionCapacity}, nil},
		{"export", given.OnlyMetadata, logs, n5, health.Undecided, nil, kinds{recheck}},
		{"outage", given.Down(1, 2, 3), cluster.RoleHTTPIngress, n5, health.No, nil, nil},
	} {
		t.Run(row.name, func(t *testing.T) {
			report, err := NewRoleReport("1", given.Cluster(t, drained(5), row.fact), invariant.IdleRules(), row.role, row.nodes)
			if err != nil {
				t.Fatal(err)
			}
			if got, reason := report.Decide(); got != row.want {
				t.Errorf("Decide() = %s, %q, want %s", got, reason, row.want)
			}
			change := report.RoleChange
			if got := kindsOf(change.Nodes[len(change.Nodes)-1].Blockers); !slices.Equal(got, row.blockers) {
				t.Errorf("the blockers are %v, want %v", got, row.blockers)
			}
			steps := lists.Map(change.Steps, func(step actions.Step) actions.Kind { return step.Action })
			if row.steps != nil && !slices.Equal(steps, row.steps) {
				t.Errorf("the steps are %v, want %v", steps, row.steps)
			}
			if row.want != health.Yes && slices.Contains(steps, drop) {
				t.Errorf("the steps are %v, want no %s", steps, drop)
			}
			for _, violation := range invariant.CheckSteps(report.Status, change.Steps) {
				t.Error(violation)
			}
			testoutput.AssertValidAnswer(t, schema, Printable(report, false))
		})
	}
}

func TestNewRoleReport_RefusesOnlyRole(t *testing.T) {
	capture := given.Cluster(t, drained(5))
	capture.Nodes.Get(5).Roles = []cluster.Role{cluster.RoleLogServer}
	if _, err := NewRoleReport("1", capture, invariant.IdleRules(), cluster.RoleLogServer, []string{"N5"}); err == nil {
		t.Error("NewRoleReport() lets a node drop its only role, want an error")
	}
}

// A removal and a change of roles in one manifest get one verdict, and only the plan of the removal.
func TestEvaluateChange_PlansOneChangeAtATime(t *testing.T) {
	var losses []RoleLoss
	for id := range cluster.NodeID(4) {
		losses = append(losses, RoleLoss{Node: id + 1, Roles: []cluster.Role{cluster.RoleAdmin}})
	}
	match := &ManifestMatch{Dropped: []cluster.NodeID{5}, LostRoles: losses}
	report := evaluateChange("1", given.Cluster(t, drained(5)), invariant.IdleRules(), match, losses)
	if answer, _ := report.Decide(); answer != health.No || len(report.RoleChange.Steps) > 0 {
		t.Errorf("the answer is %s, with %d steps for the roles, want no, with none", answer, len(report.RoleChange.Steps))
	}
}

// A role leaves the same single points of failure as a removal, but only in the function that it serves.
func TestNewRoleReport_NamesRemainingRisk(t *testing.T) {
	capture := given.Cluster(t, drained(5))
	for role, want := range map[cluster.Role]string{
		cluster.RoleMetadataServer: "After the removal, losing N1 or N2 would break the metadata quorum.",
		cluster.RoleLogServer:      "After the removal, losing N1 or N2 would prevent new log segments.",
		cluster.RoleWorker:         "",
	} {
		report, err := NewRoleReport("1", capture, invariant.IdleRules(), role, []string{"N3", "N4", "N5"})
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		if risk := report.RoleChange.RemainingRisk; risk != nil {
			got = risk.Warning
		}
		if got != want {
			t.Errorf("the warning for %s is %q, want %q", role, got, want)
		}
	}
}
