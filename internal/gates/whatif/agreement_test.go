package whatif_test

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/repair/planner"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/internal/gates/removable"
	"restate-lint/internal/gates/whatif"
	"restate-lint/internal/postmortem/describe"
	"restate-lint/internal/testing/facts"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// All commands derive availability from the same simulation, so none may contradict the health
// status.
func TestCommands_AgreeWithHealthStatus(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	for _, path := range realCapturePaths(t) {
		t.Run(strings.TrimSuffix(filepath.Base(path), ".txtar"), func(t *testing.T) {
			s := testcapture.ReadFile(t, path)
			result := invariant.Check(t, s, rules.All(), analyze.Options{})
			var removals []removable.NodeRemoval // none without the stored nodes configuration
			if answer, err := removable.NewRemovalReport("", s, rules.All(), nil); err == nil {
				removals = answer.Nodes
			}
			checkRemovalsAgree(t, s, result.Health, removals)
			checkLogsAgree(t, s, result.Health)
			checkLayoutAgrees(t, s, result.Health)
			checkStepsAgree(t, result, removals)
		})
	}
}

// checkRemovalsAgree fails if removing a node is reported as safe although its loss causes an
// outage.
func checkRemovalsAgree(t *testing.T, s *evidence.Capture, status *health.Status, removals []removable.NodeRemoval) {
	t.Helper()
	for _, node := range removals {
		if slices.Contains(remedies.UnneededNodes(status), node.Node) && node.Verdict != removable.RemovalSafe {
			t.Errorf("the plan lists %s as unneeded, but its removal is %s, want safe", node.Node, node.Verdict)
		}
		if node.Verdict != removable.RemovalSafe {
			continue
		}
		without := health.Assess(s, node.Node)
		if before, after := status.Logs.Unavailable, without.Logs.Unavailable; len(after) > len(before) {
			t.Errorf("removing %s is safe, but the unavailable logs grow from %v to %v", node.Node, before, after)
		}
		if before, after := status.Partitions.Unavailable, without.Partitions.Unavailable; len(after) > len(before) {
			t.Errorf("removing %s is safe, but the unavailable partitions grow from %v to %v", node.Node, before, after)
		}
		if without.Metadata.State == health.Unavailable {
			t.Errorf("removing %s is safe, but the metadata store is unavailable without it", node.Node)
		}
	}
}

var deadNodesPattern = regexp.MustCompile(`((?:N\d+(?:, | and )?)+) (?:is|are) down`)

// checkStepsAgree fails if a finding or a removal plan calls a possibly running node dead, starts
// or kills such a node, or restarts nodes during a suspected network partition.
func checkStepsAgree(t *testing.T, result *diagnosis.Result, removals []removable.NodeRemoval) {
	t.Helper()
	status := result.Health
	repairs := planner.Steps(status)
	var plans [][]actions.Step
	for _, f := range result.Findings {
		plans = append(plans, f.Steps)
		if f.Rule == "metadata-quorum" && len(status.Unresponsive) == 0 && len(status.Impaired) > 0 &&
			strings.Contains(f.Steps[0].Do.String(), "restart") {
			t.Errorf("a network partition is suspected, and a step is: %s", f.Steps[0].Do)
		}
		for _, called := range deadNodesPattern.FindAllStringSubmatch(f.Title, -1) {
			if slices.ContainsFunc(status.PossiblyRunning, func(id cluster.NodeID) bool {
				return strings.Contains(called[1], id.String())
			}) {
				t.Errorf("%s says %q, but the headline is %q", f.Rule, f.Title, facts.ConditionTexts(status))
			}
		}
	}
	investigatesNetwork := func(step actions.Step) bool {
		return step.Action == actions.ProbeNodes || step.Action == actions.RestoreNetwork
	}
	for _, row := range removals {
		node := removalOf(t, result.Capture, row.Node)
		if !slices.EqualFunc(row.Blockers, node.Blockers, func(a, b removable.Blocker) bool { return a.Message == b.Message }) {
			t.Errorf("%v has the blockers %v in the table, but %v on its own", row.Node, row.Blockers, node.Blockers)
		}
		plans = append(plans, node.Steps)
		if node.Verdict != removable.RemovalSafe &&
			slices.ContainsFunc(node.Steps, func(step actions.Step) bool { return step.Action == actions.RemoveNodes }) {
			t.Errorf("%v is %s, and is to be removed", node.Node, node.Verdict)
		}
		if node.Class == cluster.Registered && slices.ContainsFunc(repairs, investigatesNetwork) &&
			!investigatesNetwork(node.Steps[0]) {
			t.Errorf("a network partition is suspected, and to remove %v the first step is: %s", node.Node, node.Steps[0].Do)
		}
	}
	for _, step := range slices.Concat(append(plans, repairs)...) {
		for _, id := range step.Args.Nodes {
			touches := step.Action == actions.StartNodes || step.Action == actions.StartAnyNode ||
				step.Action == actions.KillHungProcess
			if touches && status.Evidence().Node(id).Running != sim.No {
				t.Errorf("%v may run, and a step is: %s", id, step.Do)
			}
		}
	}
}

// checkLogsAgree fails if the described write quorum of a log's open segment contradicts the log's
// health.
func checkLogsAgree(t *testing.T, s *evidence.Capture, status *health.Status) {
	t.Helper()
	for log := range s.Logs.All() {
		tail, used := log.Tail(), s.EffectiveMetadata().Logs.Get(log.ID)
		if tail == nil || tail.Placement == nil {
			continue // there is no nodeset to describe
		}
		if used == nil || used.Tail().Loglet != tail.Loglet || used.Tail().Kind != tail.Kind {
			continue // the nodes have cached a newer chain
		}
		described, err := describe.Capture("", s, describe.Options{Loglet: &tail.Loglet})
		if err != nil {
			t.Fatal(err)
		}
		quorums := described.Loglet.Quorums
		if quorums == nil || quorums.Observed == nil {
			continue
		}
		if slices.ContainsFunc(status.UnknownReasons, func(r health.UnknownReason) bool {
			return r.Rule == "progress-contradicts-log" && slices.Contains(r.Logs, log.ID)
		}) {
			continue // the status reports the contradiction itself
		}
		// the next write opens a new segment
		moves := slices.ContainsFunc(tail.Placement.Nodeset, func(id cluster.NodeID) bool {
			node := s.Nodes.Get(id)
			return node == nil || node.Removed || !node.IsNodesetCandidate()
		})
		writes := status.Logs.State(log.ID) != health.Unavailable
		if writes && moves {
			continue
		}
		if got := quorums.Observed.WriteQuorum; got != writes {
			t.Errorf("the open segment of log %d has a write quorum: %t, want %t as in the status", log.ID, got, writes)
		}
	}
}

// checkLayoutAgrees fails if the layout's partition states differ from the health status, or if the
// layout forecasts an outage for a node failure that the status tolerates.
func checkLayoutAgrees(t *testing.T, s *evidence.Capture, status *health.Status) {
	t.Helper()
	result := &diagnosis.Result{Result: analyze.Result{Snapshot: s.Snapshot}, Capture: s, Health: status}
	result.FillLayout()
	for _, p := range result.Layout.Partitions {
		if state := status.Partitions.State(p.Partition); status.Partitions.Total > 0 && p.State != state {
			t.Errorf("partition %d is %s in the layout, but %s in the status", p.Partition, p.State, state)
		}
	}
	if status.FaultTolerance != health.ToleratesAnyNode {
		return
	}
	for _, failure := range result.Layout.Failures {
		if failure.Domain != "" || len(failure.Nodes) != 1 {
			continue
		}
		if failure.Metadata {
			t.Errorf("the status tolerates any failure, but the layout loses the metadata store without %s",
				failure.Nodes[0])
		}
		if len(failure.Partitions) > 0 {
			t.Errorf("the status tolerates any failure, but the layout loses partitions %v without %s",
				failure.Partitions, failure.Nodes[0])
		}
	}
}

// N1 cannot open connections to N3. The effect of losing N1 is unknown, and check reports that N1
// must keep running.
func TestWhatIf_ClaimsNoMoreToleranceThanCheck(t *testing.T) {
	w, err := whatif.NewWhatIf("", healthCapture(t, "network/one-way-1-asked-n1"), rules.All(), []string{"N1"})
	if err != nil {
		t.Fatal(err)
	}
	if w.Answer == health.Yes {
		t.Errorf("NewWhatIf(N1).Answer = yes, want any other answer: %s", facts.ConditionTexts(w.After))
	}
}

// Only the link between N1 and N2 is broken. N3 served requests for all partitions, and N1 did not.
func TestCheck_ReportsSingleBrokenLink(t *testing.T) {
	r := invariant.Check(t, healthCapture(t, "network/one-link-cut-only-admin"), rules.All(), analyze.Options{})
	cause := r.Problems[0].Causes[0]
	output := strings.Join(append(actions.FormatSteps(slices.Concat(r.Steps, cause.Steps), ""), cause.Title), "\n")
	if strings.Contains(output, "other nodes") {
		t.Errorf("the report blames other nodes, want only N1 and N2:\n%s", output)
	}
	if got := strings.Count(output, "between N1 and N2"); got != 2 {
		t.Errorf("the report names the broken link %d times, want 2:\n%s", got, output)
	}
	if want := "send client requests only to N3"; !strings.Contains(output, want) {
		t.Errorf("the report lacks %q:\n%s", want, output)
	}
}

// The effect of losing N1 is unknown, so the survey must not claim that any one node can be lost.
func TestSurvey_ClaimsNoMoreToleranceThanCheck(t *testing.T) {
	v, err := whatif.NewFailureSurvey("", healthCapture(t, "network/one-way-1-asked-n1"), rules.All(), nil)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := whatif.PrintableSurvey(v).Summary(), "Losing 1 node"; !strings.HasPrefix(got, want) {
		t.Errorf("Summary() = %q, want it to begin with %q", got, want)
	}
}

// A node is critical for writes after a removal exactly if no nodeset can be selected without both
// nodes.
func TestRemoval_AgreesWithNodesetSelection(t *testing.T) {
	t.Parallel()
	warned, spared := 0, 0
	property.Check(t, func(t *rapid.T) {
		m := drawCluster(t)
		m.LogReplication = rapid.SampledFrom([]string{"{node: 1}", "{node: 2}", "{node: 3}", "{node: 2, zone: 2}",
			"{node: 3, zone: 2, region: 2}"}).Draw(t, "provider")
		for i, node := range m.Nodes {
			if !slices.Contains(node.Roles, "metadata-server") { // the state member would leave the quorum unknown
				m.Nodes[i].Metadata = "standby"
			}
		}
		s := m.Capture(t)
		replication := s.Logs.DefaultProvider.Replication
		removedTogether := make(map[[2]string]bool)
		chosen := func(words ...string) whatif.NodeSelection {
			answer, err := whatif.NewReplicationReport("", s, invariant.IdleRules(), replication, words)
			if err != nil {
				t.Fatal(err)
			}
			return answer.Logs
		}
		for i, leaves := range m.Nodes {
			if leaves.Removed {
				continue
			}
			name := cluster.NodeID(leaves.ID).String()
			answer, err := removable.NewRemovalReport("", s, invariant.IdleRules(), []string{name})
			if err != nil {
				t.Fatal(err)
			}
			got := answer.Nodes[0].RemainingRisk
			if got == nil {
				if leaves.Storage == "read-write" {
					t.Errorf("RemainingRisk of %s = nil, want one for a read-write node", name)
				}
				if len(leaves.Roles) > 1 {
					t.Errorf("RemainingRisk of %s = nil, want one for the roles %v", name, leaves.Roles)
				}
				continue
			}
			left := chosen(name)
			if (got.CriticalForWrites != nil) != left.Possible {
				t.Errorf("without %s, CriticalForWrites = %#v, want non-nil: %t",
					name, got.CriticalForWrites, left.Possible)
			}
			for _, other := range m.Nodes {
				word := cluster.NodeID(other.ID).String()
				if other.Removed || other.ID == leaves.ID {
					continue
				}
				both := chosen(name, word)
				if left.Possible && slices.Contains(got.CriticalForWrites, cluster.NodeID(other.ID)) == both.Possible {
					t.Errorf("without %s, CriticalForWrites = %v, want %s among them: %t",
						name, got.CriticalForWrites, word, !both.Possible)
				}
				pair := [2]string{min(name, word), max(name, word)}
				if removedTogether[pair] {
					continue
				}
				removedTogether[pair] = true
				together, err := removable.NewRemovalReport("", s, invariant.IdleRules(), []string{name, word})
				if err != nil {
					t.Fatal(err)
				}
				holds := leaves.Storage == "read-write" || other.Storage == "read-write" ||
					slices.Contains(leaves.Roles, "log-server") || slices.Contains(other.Roles, "log-server")
				short := slices.ContainsFunc(together.JointRemoval.Blockers, func(b removable.Blocker) bool {
					return b.Kind == removable.BlockedByLogCapacity
				})
				if want := holds && !both.Possible; short != want {
					t.Errorf("log capacity blocks the removal of %s and %s: %t, want %t", name, word, short, want)
				}
			}
			members, votes := 0, 0
			for k, other := range m.Nodes {
				if k == i || other.Removed || other.Metadata != "member" {
					continue
				}
				members++
				if slices.Contains(other.Roles, "metadata-server") && other.Storage != "data-loss" {
					votes++
				}
			}
			if fragile := votes == members/2+1; (len(got.CriticalForMetadata) > 0) != fragile {
				t.Errorf("without %s, %d of %d members vote: CriticalForMetadata = %v, want some nodes: %t",
					name, votes, members, got.CriticalForMetadata, fragile)
			}
			if got.Warning == "" {
				spared++
			} else {
				warned++
			}
		}
	})
	if warned == 0 {
		t.Error("no generated removal has a warning, want some")
	}
	if spared == 0 {
		t.Error("every generated removal has a warning, want some without")
	}
}
