package cases_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/internal/gates/whatif"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// These properties read the printed commands, and count nodes and factors by themselves.

var (
	setsLogReplication       = regexp.MustCompile(`restatectl .*--(?:log-)?replication '?(\d+|\{.*?\})`)
	setsPartitionReplication = regexp.MustCompile(`restatectl .*--partition-replication '?(\d+|\{.*?\})`)
)

// replicationIn returns the value that the command of step gives to option, and whether it has one.
func replicationIn(t *testing.T, step actions.Step, option *regexp.Regexp) (cluster.Replication, bool) {
	match := option.FindStringSubmatch(step.Command.String())
	if match == nil {
		return cluster.Replication{}, false
	}
	replication, err := cluster.ParseReplication(match[1])
	if err != nil {
		t.Fatal(err)
	}
	return replication, true
}

// planAndOtherSteps returns the steps of the plan, and then those that only a finding lists.
func planAndOtherSteps(r *checkedCapture) []actions.Step {
	steps := slices.Concat(r.Steps, r.LaterSteps)
	for _, finding := range r.Findings {
		steps = append(steps, lists.Filter(finding.Steps, func(step actions.Step) bool { return step.Number == 0 })...)
	}
	return steps
}

// Neither the gate nor a plan asks for more copies than there are log servers that respond.
func checkReplicationNeedsNoDeadNode(t *testing.T, r *checkedCapture) bool {
	servers := snapshots.NodeIDs(r.Capture.Nodes.Registered((*snapshots.Node).IsNodesetCandidate))
	down := lists.Filter(servers, r.Health.IsUnresponsive)
	if len(down) == 0 {
		return false
	}
	tooMany := cluster.Replication{Node: uint8(len(servers) - len(down) + 1)}
	if gate, err := whatif.NewReplicationReport("", r.Capture, nil, tooMany, nil); err == nil && gate.Decide() == health.Yes {
		t.Errorf("the gate allows %v while %v of %v are down", tooMany, down, servers)
	}
	for _, step := range planAndOtherSteps(r) {
		if strings.Contains(strings.ToLower(step.Do.String()), "start") {
			down = lists.Without(down, slices.Concat(step.Args.Nodes, step.Args.OtherNodes))
		}
		if set, ok := replicationIn(t, step, setsLogReplication); ok && len(down) > 0 && set.Copies() > len(servers)-len(down) {
			t.Errorf("%s sets %v while %v of %v are down", step.Action, set, down, servers)
		}
	}
	return true
}

// A step that raises or introduces a replication lowers no factor, and sets none without seeing it.
func checkRaiseLowersNothing(t *testing.T, r *checkedCapture) bool {
	lowers := func(from, to cluster.Replication) bool {
		return to.Copies() < from.Copies() || max(to.Zone, to.Region, 1) < from.Zone || max(to.Region, 1) < from.Region
	}
	raises := lists.Filter(planAndOtherSteps(r), func(step actions.Step) bool {
		return strings.HasPrefix(string(step.Action), "raise-") || step.Action == actions.ReplicateLogs
	})
	for _, step := range raises {
		present := r.Capture.Logs.ReplicatedProvider().Replication
		if set, ok := replicationIn(t, step, setsLogReplication); ok && lowers(present, set) {
			t.Errorf("%s changes the logs from %v to %v", step.Action, present, set)
		}
		isLookup := func(check actions.Instruction) bool { return check.Command.String() == "restatectl config get" }
		switch set, ok := replicationIn(t, step, setsPartitionReplication); {
		case !ok, slices.ContainsFunc(step.Preconditions, isLookup):
		case r.Capture.Partitions == nil || r.Capture.Partitions.Replication.Copies() == 0:
			t.Errorf("%s sets the partition replication, of which the input shows no factor", step.Action)
		case lowers(r.Capture.Partitions.Replication, set):
			t.Errorf("%s changes the partitions from %v to %v", step.Action, r.Capture.Partitions.Replication, set)
		}
	}
	return len(raises) > 0
}
