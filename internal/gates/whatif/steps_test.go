package whatif_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/planner"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/internal/gates/whatif"
	"restate-lint/internal/testing/facts"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// realCapturePaths returns the txtar archives of real clusters.
func realCapturePaths(t *testing.T) []string {
	t.Helper()
	all, err := filepath.Glob(testpath.Captures("health/*/*.txtar"))
	if err != nil {
		t.Fatal(err)
	}
	if len(all) == 0 {
		t.Fatal("found no captures below health")
	}
	return all
}

// whatIf returns the prediction of whatif for the failure of the given nodes.
func whatIf(t *testing.T, s *evidence.Capture, down ...cluster.NodeID) *whatif.WhatIf {
	t.Helper()
	w, err := whatif.NewWhatIf("", s, invariant.IdleRules(), nodeSelectors(down))
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// If the plan for the failure of two nodes says that starting one is enough, whatif must predict
// full availability for the failure of only the other.
func TestStartAnyNode_AgreesWithWhatIf(t *testing.T) {
	claims := 0
	for _, path := range realCapturePaths(t) {
		s := testcapture.ReadFile(t, path)
		now := health.Assess(s)
		if !now.IsAssessed() || now.Scenarios.HasNetworkPartition() || now.Partitions.Total > 24 {
			continue // the plan makes no such claim during a network partition
		}
		up := diagnosis.ResponsiveNodes(s, now)
		predictions := make(map[cluster.NodeID]*whatif.WhatIf)
		for i, first := range up {
			for _, second := range up[i+1:] {
				for _, step := range planner.Steps(health.AssessEvidence(now.Evidence(), first, second)) {
					for started, stillDown := range map[cluster.NodeID]cluster.NodeID{first: second, second: first} {
						if step.Action != actions.StartAnyNode || !slices.Contains(step.Args.Nodes, started) {
							continue
						}
						claims++
						if predictions[stillDown] == nil {
							predictions[stillDown] = whatIf(t, s, stillDown)
						}
						after := predictions[stillDown].After
						if after.Service == health.Outage {
							t.Errorf("%s: the plan starts only %v, but whatif predicts an outage without %v: %s",
								path, started, stillDown, facts.ConditionTexts(after))
						}
						if len(after.Partitions.Unknown) > 0 {
							t.Errorf("%s: the plan starts only %v, but partitions %v are unknown without %v",
								path, started, after.Partitions.Unknown, stillDown)
						}
					}
				}
			}
		}
	}
	if claims == 0 {
		t.Error("no plan says that one node is enough")
	}
}

// The warning of a restart names exactly the losses that whatif predicts for the node.
func TestPlan_RestartWarningAgreesWithWhatIf(t *testing.T) {
	for _, path := range realCapturePaths(t) {
		s := testcapture.ReadFile(t, path)
		now := health.Assess(s)
		if !now.IsAssessed() || now.Partitions.Total == 0 ||
			len(now.StoreDefects) > 0 || len(now.Evidence().NodeStates) == 1 {
			continue
		}
		for _, id := range diagnosis.ResponsiveNodes(s, now) {
			after := health.AssessEvidence(now.Evidence(), id)
			restart := remedies.Goal{Actions: actions.RestartWithChange.UnlessEmpty(message.Nodes(id))}
			steps := planner.NewPlan(now, restart).Steps
			if len(steps) > 1 {
				continue // other steps change the cluster before the restart
			}
			warning := steps[0].Warning.String()
			losesQuorum := after.Metadata.State == health.Unavailable && now.Metadata.State != health.Unavailable
			losesPartitions := slices.ContainsFunc(after.Partitions.Unavailable, func(p cluster.PartitionID) bool {
				return !slices.Contains(now.Partitions.Unavailable, p)
			})
			if strings.Contains(warning, "has no quorum") != losesQuorum {
				t.Errorf("%s: the warning for %v is %q, want it to name a lost quorum: %t",
					path, id, warning, losesQuorum)
			}
			if strings.Contains(warning, "restarts, partition") != losesPartitions {
				t.Errorf("%s: the warning for %v is %q, want it to name lost partitions: %t",
					path, id, warning, losesPartitions)
			}
		}
	}
}

// A server runs under a new name, and another node is down. Restarting the server first would cost
// more than starting the other node first.
func TestPlan_PostponesRestartUntilOtherNodesRun(t *testing.T) {
	s := testcapture.ReadFile(t, testpath.Captures("health/network/renamed.txtar"))
	postponed := 0
	for _, id := range diagnosis.ResponsiveNodes(s, health.Assess(s)) {
		var order []string
		for _, step := range planner.Steps(health.Assess(s, id)) {
			if step.Action == actions.StartNodes || step.Action == actions.RestoreNodeName {
				order = append(order, string(step.Action))
			}
		}
		if len(order) == 2 {
			postponed++
			if got := fmt.Sprint(order); got != "[start-nodes restore-node-name]" {
				t.Errorf("without %v, the order is %s, want %q", id, got, "[start-nodes restore-node-name]")
			}
		}
	}
	if postponed == 0 {
		t.Error("no plan has both steps")
	}
}
