package sim

import (
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/evidence"
)

// inferredFacts lists what e concludes about nodes and links, such as "N3 Running=no", "N3 Flaky"
// and "N1>N2 connects=unknown".
func inferredFacts(e *ClusterEvidence) (facts []string) {
	for i, node := range e.NodeStates {
		for field, value := range reflect.ValueOf(node).Fields() {
			switch {
			case field.Type == reflect.TypeFor[Tristate]():
				facts = append(facts, fmt.Sprintf("%v %s=%v", node.ID, field.Name, value))
			case field.Type.Kind() == reflect.Bool && value.Bool():
				facts = append(facts, fmt.Sprintf("%v %s", node.ID, field.Name))
			}
		}
		for j := range e.connectivity {
			facts = append(facts, fmt.Sprintf("%v>%v connects=%v", node.ID, e.NodeStates[j].ID, e.connectivity[i][j]))
		}
	}
	return facts
}

// evidenceWithout returns the evidence that all inferences but one derive from s. Without
// ruleDirectObservation, the other inferences run on a capture without observations.
func evidenceWithout(s *evidence.Capture, rule *ModelRule) *ClusterEvidence {
	if rule == ruleDirectObservation {
		unobserved := *s
		unobserved.Observations = nil
		return NewEvidence(&unobserved)
	}
	return inferEvidence(s, slices.DeleteFunc(slices.Clone(inferences), func(step inference) bool { return step.rule == rule }))
}

// Each row names a fact that the model infers from a capture with the rule, and not without it.
func TestInferences(t *testing.T) {
	operations := testcapture.Extract(t, testpath.Captures("maintenance/captures.tar.zst"),
		"new-name", "two-gone-1.7.12", "scaled-down")
	operation := func(name string) *evidence.Capture {
		return testcapture.FindAll(t, filepath.Join(operations, name))[0]
	}
	healthy := func() *evidence.Capture {
		return testcapture.ReadFile(t, captureDir+"network/cut-one-node-1-whole.txtar")
	}

	paused := healthy()
	for i := range paused.Observations {
		if o := &paused.Observations[i]; o.Observer == 3 && o.Target.ID != 3 && !o.Direct {
			o.State = evidence.Dead
		}
	}
	restarted := testcapture.FindAll(t, testpath.Captures("capturing/restart-during-capture.tar.gz"))[0]
	stopped := testcapture.FindAll(t, testpath.Captures("capturing/stopped-during-capture.tar.gz"))[0]
	suspended := healthy()
	suspended.Live.Settings = []evidence.Setting{{Node: 2, Key: evidence.SettingDisableScheduler, Value: "true"}}

	tested := make(map[*ModelRule]bool)
	for _, row := range []struct {
		rule    *ModelRule
		capture *evidence.Capture
		fact    string
	}{
		{ruleUnjoinedServer, operation("new-name/2-step-typed"), "N3 AddressHeldByUnjoinedServer"},
		{ruleReplacedNode, readCapture(t, "network/renamed"), "N3 Running=no"},
		{ruleRestart, restarted, "N1>N3 connects=yes"},
		{ruleDirectObservation, readCapture(t, "network/zone-cut-off"), "N1>N3 connects=no"},
		{ruleJustStarted, operation("two-gone-1.7.12/2-just-started"), "N4 ConsidersItselfDead"},
		{ruleJustStarted, readCapture(t, "network/zones-3-zone-dead-third-just-started"), "N3 Starting"},
		{ruleDeparture, stopped, "N3 Running=no"},
		{ruleReusedGeneration, operation("scaled-down/5-scaled-up-old-disks"), "N4 GenerationReused"},
		{ruleUnresponsiveNode, readCapture(t, "network/one-way-and-dead"), "N5 Running=no"},
		{ruleUnresponsiveNode, readCapture(t, "network/two-against-two-1-asked-n1"), "N3 Running=unknown"},
		{ruleLossyNode, readCapture(t, "network/large-packets-lost"), "N1 Flaky"},
		{ruleUnobservedLink, readCapture(t, "network/two-just-started"), "N1>N2 connects=yes"},
		{ruleUnobservedLink, readCapture(t, "network/one-link-of-three-cut"), "N3>N1 connects=yes"},
		{ruleIngressLink, readCapture(t, "progress/broken-link-1.6.2"), "N3>N2 connects=no"},
		{ruleTransientVerdict, readCapture(t, "progress/reads-time-out"), "N2>N3 connects=yes"},
		{ruleSharedGossip, readCapture(t, "network/cut-with-one-witness"), "N2>N3 connects=no"},
		{ruleClockSkew, readCapture(t, "network/clock-5s-behind"), "N1>N3 connects=yes"},
		{ruleClockSkew, readCapture(t, "network/clock-40s-ahead"), "N3 ClockSkewed"},
		{ruleIsolatedView, paused, "N1>N3 connects=unknown"},
		{ruleSymmetricFault, readCapture(t, "network/one-way-1-asked-n1"), "N1>N3 connects=unknown"},
		{ruleCrashLoop, readCapture(t, "gray/crash-loop-1-up"), "N3 RestartsOften"},
		{ruleRoleState, readCapture(t, "gray/disk-full-1-n3-full"), "N1 AcceptsRecords"},
		{ruleMaintenanceMode, suspended, "N2 SchedulerDisabled"},
	} {
		tested[row.rule] = true
		t.Run(row.rule.Name, func(t *testing.T) {
			if facts := inferredFacts(NewEvidence(row.capture)); !slices.Contains(facts, row.fact) {
				t.Errorf("the inferred facts are %q, want %q among them", facts, row.fact)
			}
			if slices.Contains(inferredFacts(evidenceWithout(row.capture, row.rule)), row.fact) {
				t.Errorf("%q is inferred without the rule too", row.fact)
			}
			release := row.capture.Release().String()
			if row.rule.MeasuredOn != nil && !slices.Contains(row.rule.MeasuredOn, release) {
				t.Errorf("the capture is of Restate %s, but the rule was measured on %v", release, row.rule.MeasuredOn)
			}
		})
	}
	for _, step := range inferences {
		if !tested[step.rule] {
			t.Errorf("%s has no row in this test", step.rule.Name)
		}
		if step.rule.Source == "" {
			t.Errorf("%s has no Source", step.rule.Name)
		}
	}
}
