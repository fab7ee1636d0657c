package remediation_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// stepFor returns the step of the action id for nodes, with sample values for the other arguments.
func stepFor(t *testing.T, id remediation.ActionID, nodes ...cluster.NodeID) remediation.Step {
	t.Helper()
	args := message.Args{
		Nodes: nodes, Groups: [][]cluster.NodeID{{3, 4}, nodes}, Logs: []cluster.LogID{0},
		Partitions: []cluster.PartitionID{0}, Document: documents.NodesConfig, Text: "text",
	}
	if id == remediation.RedirectRequests || id == remediation.AddMetadataAddresses {
		args.OtherNodes = []cluster.NodeID{3, 4}
	}
	steps := remediation.ActionSet{id: args}.Steps(new(snapshots.Snapshot))
	if len(steps) != 1 {
		t.Fatalf("action %s has %d steps, want 1", id, len(steps))
	}
	return steps[0]
}

// Every action has a unique id, and the catalog lists the actions in the order in which they appear
// in a plan. An action without a phase would move to the front.
func TestCatalog_IsOrderedByPhase(t *testing.T) {
	listed := slices.Collect(remediation.Actions())
	if listed[0] != remediation.CaptureSeparately {
		t.Errorf("the catalog begins with %s", listed[0])
	}
	all := make(remediation.ActionSet)
	for _, id := range listed {
		if _, seen := all[id]; seen {
			t.Fatalf("action %s is listed twice", id)
		}
		all[id] = message.Nodes(1)
	}
	steps := all.Steps(new(snapshots.Snapshot))
	if len(steps) != len(listed) {
		t.Fatalf("%d actions have %d steps", len(listed), len(steps))
	}
	for i, step := range steps {
		if step.Action != listed[i] {
			t.Fatalf("step %d is %s, but the catalog lists %s there", i, step.Action, listed[i])
		}
	}
}

// checkSentences checks that every text of step renders as complete sentences, and leaves the
// labels to the printer.
func checkSentences(t *testing.T, step remediation.Step) {
	t.Helper()
	rendered := step.Text()
	for _, text := range []string{rendered.Do, rendered.Warning, rendered.Verification} {
		if text != "" && (!sentencesPattern.MatchString(text) || labelPattern.MatchString(text)) {
			t.Errorf("action %s: %q is not a plain sentence", step.Action, text)
		}
	}
	if rendered.Do == "" || strings.ContainsAny(rendered.Command, "{}") {
		t.Errorf("action %s has the instruction %q and the command %q", step.Action, rendered.Do, rendered.Command)
	}
}

var (
	sentencesPattern = regexp.MustCompile("^[A-Z`][^{}?]*\\.$")
	labelPattern     = regexp.MustCompile(`\b(Warning|Run|Verify):`)
)

func TestCatalog_RendersSentences(t *testing.T) {
	for id := range remediation.Actions() {
		for _, nodes := range [][]cluster.NodeID{{1}, {1, 2}} {
			checkSentences(t, stepFor(t, id, nodes...))
		}
	}
}

// Every fault that package health declares has an action in the catalog. The warning about the
// nodes that must keep running renders as a sentence too.
func TestStepsFor_RepairsEveryFault(t *testing.T) {
	source, err := os.ReadFile("../health/faults.go")
	if err != nil {
		t.Fatal(err)
	}
	faults := regexp.MustCompile(`\bFault += "(.+?)"`).FindAllSubmatch(source, -1)
	d := remediation.Diagnose(findSamples(t, "captures")[0].read(t))
	d.Details().Components = [][]cluster.NodeID{{1}, {2, 3}}
	for _, keepRunning := range [][]cluster.NodeID{{2}, {2, 3}} {
		d.Details().MustKeepRunning = keepRunning
		warned := false
		for _, fault := range faults {
			d.Impaired = []health.Impairment{{Node: 1, Fault: health.Fault(fault[1])}}
			steps := d.StepsFor(&d.Impaired[0])
			if len(steps) != 1 {
				t.Fatalf("fault %s has %d steps, want 1", fault[1], len(steps))
			}
			checkSentences(t, steps[0])
			warned = warned || strings.Contains(steps[0].Text().Warning, "running until the fault is fixed")
		}
		if !warned {
			t.Errorf("none of %d faults has a warning to keep %v running", len(faults), keepRunning)
		}
	}
}

// An action that has the operator stop or restart a node declares that, so that it is simulated.
func TestCatalog_DeclaresDowntime(t *testing.T) {
	// These apply to servers that are not, or not known to be, working members of a cluster.
	exempt := []remediation.ActionID{"join-existing-cluster", "configure-peer-addresses", "join-cluster",
		"keep-one-cluster", "stop-unjoined-server", remediation.AddMetadataAddresses}
	takesDown := regexp.MustCompile(`\b([Rr]estart|Stop) `)
	for id := range remediation.Actions() {
		step := stepFor(t, id, 1)
		if want := takesDown.MatchString(step.Do.String()) && !slices.Contains(exempt, id); want == step.Downtime.IsZero() {
			t.Errorf("action %s has the downtime %+v, but the instruction %q", id, step.Downtime, step.Do)
		}
	}
}
