package blackbox_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/repair/planner"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots/cluster"
)

// assessMembers assesses a cluster whose only nodeset has a healthy N1, and a further member for
// each of fates. A fate is "removed", or a storage state followed by "up", "down" or "renamed".
func assessMembers(t *testing.T, fates ...string) *health.Status {
	t.Helper()
	var nodes, names, nodeset []string
	var down []cluster.NodeID
	register := func(id, host int, state string) {
		names = append(names, fmt.Sprintf(`"n%d":%[1]d`, id))
		nodes = append(nodes, fmt.Sprintf(`[%d,{"Node":{"name":"n%[1]d","address":"http://host%d:5122/",
			"current_generation":[%[1]d,1],"binary_version":"1.8.1","roles":["log-server"],
			"log_server_config":{"storage_state":%[3]q}}}]`, id, host, state))
	}
	for i, fate := range slices.Concat([]string{"read-write up"}, fates) {
		id := i + 1
		nodeset = append(nodeset, fmt.Sprint(id))
		if fate == "removed" {
			nodes = append(nodes, fmt.Sprintf(`[%d,"Tombstone"]`, id))
			continue
		}
		state, process, _ := strings.Cut(fate, " ")
		register(id, id, state)
		if process != "up" {
			down = append(down, cluster.NodeID(id))
		}
		if process == "renamed" {
			register(id+10, id, "read-write")
		}
	}
	params := `{"loglet_id":0,"sequencer":"N1:1","replication":{"node":2},"nodeset":[` + strings.Join(nodeset, ",") + "]}"
	files := fmt.Appendf(nil, `
-- nodes_config.json --
{"version":9,"cluster_name":"c","name_lookup":{%s},"nodes":[%s]}
-- bifrost_config.json --
{"version":2,"logs":[[0,{"chain":[[1,{"index":0,"kind":"replicated","params":%q}]]}]]}
`, strings.Join(names, ","), strings.Join(nodes, ","), params)
	return health.Assess(testcapture.ReadArchive(t, "members", txtar.Parse(files)), down...)
}

func TestPlan_OffersTheDiskOfEveryNodeAtAddressOf(t *testing.T) {
	steps := planner.Steps(assessMembers(t, "read-write renamed", "read-write renamed"))
	var restored []cluster.NodeID
	for _, step := range steps {
		if step.Action == actions.RestoreNodeName {
			restored = append(restored, step.Args.OtherNodes...)
		}
	}
	if !slices.Equal(restored, []cluster.NodeID{2, 3}) {
		t.Errorf("the plan %v restores the names of %v, want N2 and N3", actionsOf(steps), restored)
	}
}

func TestPlan_TriesEveryDiskForAnyMixOfFaults(t *testing.T) {
	fates := []string{
		"read-write up", "read-write down", "read-write renamed", "read-only down", "read-only renamed",
		"data-loss down", "data-loss renamed", "disabled up", "disabled down", "removed",
	}
	for i, a := range fates {
		for _, b := range fates[i:] {
			for _, c := range fates {
				status := assessMembers(t, a, b, c)
				steps := planner.Steps(status)
				for _, violation := range invariant.CheckSteps(status, steps) {
					t.Errorf("with N2 %s, N3 %s and N4 %s, the plan %v breaks an invariant: %s",
						a, b, c, actionsOf(steps), violation)
				}
			}
		}
	}
}
