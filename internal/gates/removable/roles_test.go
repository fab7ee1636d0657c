package removable

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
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
			report, err := NewRoleReport("1", given.Cluster(t, drained(5), row.fact), invariant.IdleRules(), []cluster.Role{row.role}, row.nodes)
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

func TestNewRoleReport_RefusesAllRolesOfNode(t *testing.T) {
	capture := given.Cluster(t, drained(5))
	capture.Nodes.Get(5).Roles = []cluster.Role{cluster.RoleLogServer}
	for node, roles := range map[string][]cluster.Role{"N5": {cluster.RoleLogServer, cluster.RoleAdmin}, "N4": cluster.Roles} {
		if _, err := NewRoleReport("1", capture, invariant.IdleRules(), roles, []string{node}); err == nil {
			t.Errorf("NewRoleReport() lets %s drop %v, want an error", node, roles)
		}
	}
}

// The node drops the admin role, on which nothing depends. A manifest that also removes the drained N5
// must not get a better answer.
func TestDecideRestarts_Decisions(t *testing.T) {
	singleVoter := given.Metadata("standby", 2, 3, 4)
	unstartable := &lint.Rule{ID: "unstartable", Severity: lint.Warning, Run: func(pass *lint.Pass) {
		pass.Report(lint.Finding{Title: "N1 would not start", Unstartable: []cluster.NodeID{1}})
	}}
	anError := &lint.Rule{ID: "error", Severity: lint.Error, Run: func(pass *lint.Pass) { pass.Report(lint.Finding{Title: "an error"}) }}
	export := given.All(given.OnlyMetadata, given.AssumedHealthy)
	for _, row := range []struct {
		name        string
		fact        given.Fact
		rule        *lint.Rule
		node        cluster.NodeID
		want        health.Answer
		hasDowntime bool
	}{
		{"healthy", nil, nil, 1, health.Yes, false},
		{"the quorum needs the node while a peer is down", given.Down(4), nil, 1, health.No, false},
		{"the node itself is down", given.Down(4), nil, 4, health.Yes, false},
		{"data is at risk", given.SealedOn(1, 2, 6), nil, 1, health.No, false},
		{"the spare replica is behind", followerIsBehind, nil, 1, health.No, false},
		{"the node would not start again", nil, unstartable, 1, health.No, false},
		{"healthy, with one voter", singleVoter, nil, 1, health.Yes, true},
		{"one voter, which would not start again", singleVoter, unstartable, 1, health.No, false},
		{"one voter, and a peer is down", given.All(singleVoter, given.Down(4)), nil, 1, health.No, false},
		{"export, assumed healthy", export, nil, 1, health.Yes, false},
		{"export with an error, assumed healthy", export, anError, 1, health.Undecided, false},
		{"export with an error and one voter, assumed healthy", given.All(export, singleVoter), anError, 1, health.Undecided, false},
		{"export in which data is at risk", given.All(given.OnlyMetadata, given.SealedOn(1, 2, 6)), nil, 1, health.No, false},
	} {
		for name, match := range map[string]*ManifestMatch{"--role": nil, "manifest": {}, "manifest without N5": {Dropped: []cluster.NodeID{5}}} {
			t.Run(row.name+"/"+name, func(t *testing.T) {
				checks := invariant.IdleRules()
				if row.rule != nil {
					checks = append(checks, row.rule)
				}
				losses := []RoleLoss{{Node: row.node, Roles: []cluster.Role{cluster.RoleAdmin}}}
				report := evaluateChange("1", given.Cluster(t, drained(5), row.fact), checks, match, losses)
				answer, reason := report.Decide()
				if answer != row.want {
					t.Errorf("Decide() = %s, %q, want %s", answer, reason, row.want)
				}
				if got := strings.Contains(reason, "downtime"); got != row.hasDowntime {
					t.Errorf("the reason %q states downtime: %t, want %t", reason, got, row.hasDowntime)
				}
				wantsDrop := row.want == health.Yes && len(report.Nodes) == 0
				if got := hasStep(report.RoleChange.Steps, actions.DropRoles); got != wantsDrop {
					t.Errorf("a step drops the role: %t, want %t", got, wantsDrop)
				}
			})
		}
	}
}

func TestNewRoleReport_DropsSeveralRolesInOneRestart(t *testing.T) {
	roles := []cluster.Role{cluster.RoleMetadataServer, cluster.RoleLogServer, cluster.RoleMetadataServer}
	for name, test := range map[string]struct {
		fact given.Fact
		want actions.Kind
	}{"drained": {nil, actions.DropRoles}, "one role is in use": {given.Storage("read-write", 5), actions.RecheckRemovable}} {
		t.Run(name, func(t *testing.T) {
			report, err := NewRoleReport("1", given.Cluster(t, drained(4, 5), test.fact), invariant.IdleRules(), roles, []string{"N4", "N5"})
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, step := range report.RoleChange.Steps {
				if step.Action == test.want {
					got = append(got, fmt.Sprint(step.Args.Nodes, step.Args.Roles))
				}
			}
			if want := []string{"[N4 N5] [log-server metadata-server]"}; !slices.Equal(got, want) {
				t.Errorf("the steps %s are for %q, want %q", test.want, got, want)
			}
		})
	}
}

// After a trim and a restart of the workers, a capture shows no snapshot.
func TestNewRoleReport_OnlyWorkerNeedsSnapshots(t *testing.T) {
	capture := given.Cluster(t, drained(5), given.TrimPoint(100))
	for _, role := range cluster.Roles {
		report, err := NewRoleReport("1", capture, invariant.IdleRules(), []cluster.Role{role}, []string{"N5"})
		if err != nil {
			t.Fatal(err)
		}
		want := health.Yes
		if role == cluster.RoleWorker {
			want = health.Undecided
		}
		if got, reason := report.Decide(); got != want {
			t.Errorf("the answer on %s is %s (%s), want %s", role, got, reason, want)
		}
	}
}

func TestMetadataReplacements_CountsNewServers(t *testing.T) {
	noServers := func(ids ...int) given.Fact {
		return given.All(given.LacksRole(cluster.RoleMetadataServer, ids...), given.Metadata("standby", ids...))
	}
	for name, test := range map[string]struct {
		fact    given.Fact
		leaving []string
		want    int
	}{
		"all five voters":                 {nil, []string{"N1", "N2", "N3", "N4", "N5"}, 3},
		"all three voters":                {noServers(4, 5), []string{"N1", "N2", "N3"}, 3},
		"all three voters, and a standby": {given.All(noServers(5), given.Metadata("standby", 4)), []string{"N1", "N2", "N3"}, 2},
		"the only voter":                  {noServers(2, 3, 4, 5), []string{"N1"}, 1},
		"one of three voters":             {noServers(4, 5), []string{"N1"}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			report, err := NewRoleReport("1", given.Cluster(t, test.fact), invariant.IdleRules(), []cluster.Role{cluster.RoleMetadataServer}, test.leaving)
			if err != nil {
				t.Fatal(err)
			}
			got := 0
			for _, step := range report.RoleChange.Steps {
				if step.Action == actions.AddMetadataServer {
					got += step.Args.Count
				}
			}
			if got != test.want {
				t.Errorf("the plan starts %d new metadata servers, want %d", got, test.want)
			}
		})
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
		report, err := NewRoleReport("1", capture, invariant.IdleRules(), []cluster.Role{role}, []string{"N3", "N4", "N5"})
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
