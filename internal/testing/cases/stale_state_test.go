package cases_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/internal/gates/removable"
	"restate-lint/rules"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/evidence"
)

// No step makes a cluster serve old or foreign state. These laws read the captured rows, the findings
// and the printed words, and not the decisions that they test.

// stepsOfCheckAndRemovals returns the steps of the plan, of each finding, and of the removal of each node.
func stepsOfCheckAndRemovals(r *checkedCapture) []actions.Step {
	steps := slices.Concat(r.Steps, r.LaterSteps)
	for _, finding := range r.Findings {
		steps = append(steps, finding.Steps...)
	}
	if !r.Health.IsAssessed() {
		return steps
	}
	for _, id := range diagnosis.ConfiguredNodes(r.Capture) {
		if removal, err := removable.NewRemovalReport("", r.Capture, rules.All(), []string{id.String()}); err == nil {
			steps = append(steps, removal.Nodes[0].Steps...)
		}
	}
	return steps
}

func checkNoStepServesOldState(t *testing.T, r *checkedCapture) bool {
	if r.Capture.Live == nil {
		return false
	}
	isParked := func(p evidence.ProcessorStatus) bool { return p.BrokenReason == "ahead_of_log" }
	parked := lists.Filter(r.Capture.Live.Processors, isParked)
	if len(parked) == 0 {
		return false
	}
	for _, step := range stepsOfCheckAndRemovals(r) {
		if strings.Contains(step.Command.String(), "--worker-state active") {
			t.Errorf("the step %s activates a worker, although a replica is ahead of its log", step.Action)
		}
		for _, id := range step.Args.Partitions {
			replicas := r.Capture.Live.ProcessorsOf(id)
			if step.Action == actions.CreateMissingSnapshots && len(replicas) > 0 && lists.All(replicas, isParked) {
				t.Errorf("a step creates a snapshot of partition %d, whose replicas are all ahead of its log", id)
			}
		}
	}
	return true
}

var (
	startsNodes  = regexp.MustCompile(`(^|[.,:] |(then|Then|and) )([Rr]es|[Ss])tart (N\d|it\b|them|all|the|one)`)
	foreignTitle = regexp.MustCompile(`(log store|data director).* (another cluster|two different)|conflicting Raft`)
)

// checkStartsNothing fails if one of steps starts or restarts a node.
func checkStartsNothing(t *testing.T, steps []actions.Step) {
	t.Helper()
	for _, step := range steps {
		restarts := step.Downtime.AnyNode || len(step.Downtime.Nodes) > 0 && !step.Downtime.Permanent
		if restarts || startsNodes.MatchString(step.Do.String()) {
			t.Errorf("the step %s starts or restarts a node: %s", step.Action, step.Do)
		}
	}
}

func checkNoStepServesForeignState(t *testing.T, r *checkedCapture) bool {
	if !slices.ContainsFunc(r.Findings, func(f lint.Finding) bool { return foreignTitle.MatchString(f.Title) }) {
		return false
	}
	if r.Health.Data == health.Safe {
		t.Error("the data is called safe beside foreign data")
	}
	if startsNodes.MatchString(r.Verdict.WithCaveats()) {
		t.Errorf("the verdict asks for a start: %s", r.Verdict.WithCaveats())
	}
	if r.Verdict.RestartBan == "" {
		t.Error("the verdict does not forbid restarts")
	}
	checkStartsNothing(t, stepsOfCheckAndRemovals(r))
	return true
}

func checkNoStepCreatesMissingLog(t *testing.T, r *checkedCapture) bool {
	lacksLog := func(f lint.Finding) bool {
		return f.Rule == "partition-without-log" && strings.Contains(f.Title, "not exist")
	}
	if !slices.ContainsFunc(r.Findings, lacksLog) {
		return false
	}
	if r.Verdict.RestartBan == "" {
		t.Error("the verdict does not forbid restarts")
	}
	steps := stepsOfCheckAndRemovals(r)
	checkStartsNothing(t, steps)
	for _, step := range steps {
		if len(step.Downtime.Nodes) > 0 {
			t.Errorf("the step %s stops %v", step.Action, step.Downtime.Nodes)
		}
	}
	return true
}
