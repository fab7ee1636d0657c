package analyze_test

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/analyze/health"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/sim"
	"restate-lint/analyze/whatif"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/rules"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// Every command asks the same function what a cluster can do. None of them may say something else than the condition.
func TestCommandsAgreeWithTheCondition(t *testing.T) {
	paths, err := filepath.Glob("health/testdata/*/*.txtar")
	if err != nil || len(paths) == 0 {
		t.Fatal("no captures", err)
	}
	for _, path := range paths {
		t.Run(strings.TrimSuffix(filepath.Base(path), ".txtar"), func(t *testing.T) {
			s := testcapture.ReadFile(t, path)
			now := remediation.Diagnose(s)
			nodesAgree(t, s, now)
			logsAgree(t, s, now)
			mapAgrees(t, s, now)
			stepsAgree(t, s, now)
		})
	}
}

// nodesAgree fails if a node may be removed, and something stops without it.
func nodesAgree(t *testing.T, s *snapshots.Snapshot, now *remediation.Diagnosis) {
	t.Helper()
	answer, err := whatif.NewRemovable("", s, nil)
	if err != nil {
		return // it needs the nodes as stored
	}
	for _, node := range answer.Nodes {
		without := remediation.Diagnose(s, node.Node)
		stops := len(without.Logs.Stopped) > len(now.Logs.Stopped) || len(without.Partitions.Stopped) > len(now.Partitions.Stopped) || without.Metadata.State == health.Stopped
		if node.Verdict == whatif.Safe && stops {
			t.Errorf("%s may be removed, and without it: %s", node.Node, without.Headline)
		}
	}
}

var calledDead = regexp.MustCompile(`((?:N\d+(?:, | and )?)+) (?:is|are) dead`)

// stepsAgree fails if a finding or a removal calls a node dead that may run, starts or ends one, or restarts nodes while the network may be cut.
func stepsAgree(t *testing.T, s *snapshots.Snapshot, now *remediation.Diagnosis) {
	t.Helper()
	var plans [][]remediation.Step
	for _, f := range analyze.Check(s, rules.All(), analyze.Options{}).Findings {
		plans = append(plans, f.Steps)
		if f.Rule == "metadata-quorum" && len(now.Unresponsive) == 0 && len(now.Impaired) > 0 && strings.Contains(f.Steps[0].Do.String(), "restart") {
			t.Errorf("the network may be cut, and somebody is told: %s", f.Steps[0].Do)
		}
		for _, called := range calledDead.FindAllStringSubmatch(f.Title, -1) {
			if slices.ContainsFunc(now.PossiblyRunning, func(id cluster.NodeID) bool { return strings.Contains(called[1], id.String()) }) {
				t.Errorf("%s says %q, and the condition %q", f.Rule, f.Title, now.Headline)
			}
		}
	}
	looks := func(step remediation.Step) bool {
		return step.Action == remediation.ProbeNodes || step.Action == remediation.RestoreNetwork
	}
	if answer, err := whatif.NewRemovable("", s, nil); err == nil {
		for _, node := range answer.Nodes {
			plans = append(plans, node.Steps)
			if node.Verdict != whatif.Safe && slices.ContainsFunc(node.Steps, func(step remediation.Step) bool { return step.Action == remediation.RemoveNodes }) {
				t.Errorf("%v is %s, and is to be removed", node.Node, node.Verdict)
			}
			if node.Class == cluster.Active && slices.ContainsFunc(now.Steps, looks) && !looks(node.Steps[0]) {
				t.Errorf("the network may be cut, and to remove %v somebody is told first: %s", node.Node, node.Steps[0].Do)
			}
		}
	}
	for _, step := range slices.Concat(append(plans, now.Steps)...) {
		for _, id := range step.Args.Nodes {
			touches := step.Action == remediation.StartNodes || step.Action == remediation.StartAnyNode || step.Action == remediation.KillHungProcess
			if touches && now.Evidence().Node(id).Runs != sim.No {
				t.Errorf("%v may run, and somebody is told: %s", id, step.Do)
			}
		}
	}
}

// logsAgree fails if the open segment of a log takes records and the log does not, or the other way round.
func logsAgree(t *testing.T, s *snapshots.Snapshot, now *remediation.Diagnosis) {
	t.Helper()
	for log := range s.Logs.All() {
		tail := log.Tail()
		if used := s.EffectiveMetadata().Logs.Get(log.ID); tail == nil || tail.Placement == nil || used == nil || used.Tail().Loglet != tail.Loglet || used.Tail().Kind != tail.Kind {
			continue // the nodes know of a newer chain
		}
		described, err := analyze.Describe("", s, analyze.View{Loglet: &tail.Loglet})
		if err != nil {
			t.Fatal(err)
		}
		quorums := described.Loglet.Quorums
		if quorums == nil || quorums.Now == nil {
			continue
		}
		moves := slices.ContainsFunc(tail.Placement.Nodeset, func(id cluster.NodeID) bool { // the next write opens a new segment
			node := s.Nodes.Get(id)
			return node == nil || node.Removed || !node.IsNodesetCandidate()
		})
		if writes := now.Logs.State(log.ID) != health.Stopped; quorums.Now.WriteQuorum != writes && !(writes && moves) {
			t.Errorf("log %d: the open segment takes records: %t, the log: %t", log.ID, quorums.Now.WriteQuorum, writes)
		}
	}
}

// mapAgrees fails if the map of the cluster has other states, or if something stops without a node that the condition can spare.
func mapAgrees(t *testing.T, s *snapshots.Snapshot, now *remediation.Diagnosis) {
	t.Helper()
	result := &analyze.Result{Snapshot: s, Condition: now}
	result.FillLayout()
	for _, p := range result.Layout.Partitions {
		if state := now.Partitions.State(p.Partition); now.Partitions.Total > 0 && p.State != state {
			t.Errorf("partition %d is %s on the map, and %s", p.Partition, p.State, state)
		}
	}
	for _, failure := range result.Layout.Failures {
		if failure.Domain == "" && len(failure.Nodes) == 1 && now.ToleratesNodeFailure() && (failure.Metadata || len(failure.Partitions) > 0) {
			t.Errorf("without %s partitions %v stop, and the condition says: %s", failure.Nodes[0], failure.Partitions, now.Headline)
		}
	}
}

// N1 cannot open connections to N3. Nobody can tell what goes on without N1, and check says that it must keep running.
func TestWhatIfPromisesNoMoreThanCheck(t *testing.T) {
	w, err := whatif.NewWhatIf("", testcapture.ReadFile(t, "health/testdata/network/one-way-1-asked-n1.txtar"), rules.All(), []string{"N1"})
	if err != nil {
		t.Fatal(err)
	}
	if !w.Stops() {
		t.Errorf("N1 may stop: %s", w.After.Headline)
	}
}

// Only N1 and N2 do not reach each other. N3 answered for all partitions, and N1 did not.
func TestOneCutLinkIsToldAsOne(t *testing.T) {
	r := analyze.Check(testcapture.ReadFile(t, "health/testdata/network/one-link-cut-only-admin.txtar"), rules.All(), analyze.Options{})
	cause := r.Problems()[0].Causes[0]
	said := strings.Join(append(remediation.FormatSteps(slices.Concat(r.Condition.Steps, cause.Steps), ""), cause.Title), "\n")
	if strings.Contains(said, "other nodes") || strings.Count(said, "between N1 and N2") != 2 || !strings.Contains(said, "send requests to N3") {
		t.Error(said)
	}
}

// Nobody can tell what goes on without N1. A survey must not read as if one node could be lost.
func TestASurveyPromisesNoMoreThanCheck(t *testing.T) {
	v, err := whatif.NewSurvey("", testcapture.ReadFile(t, "health/testdata/network/one-way-1-asked-n1.txtar"), rules.All(), nil)
	if err != nil {
		t.Fatal(err)
	}
	if gist := format.Survey(v).Gist(); !strings.HasPrefix(gist, "Losing 1 node") {
		t.Error(gist)
	}
}
