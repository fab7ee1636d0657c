package planner

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testoutput"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// After a change of the catalog, run this test with -update, and check each word that has changed.
// The laws on plans trust isPassive and forbidsRestart, so the table pins those too.
func TestCatalog_Traits(t *testing.T) {
	testoutput.AssertGolden(t, "traits.txt", []byte(tableOfTraits()))
}

func TestCatalog_PreconditionChangesNoTrait(t *testing.T) {
	want := tableOfTraits()
	addIdlePreconditions(t)
	if diff := cmp.Diff(want, tableOfTraits()); diff != "" {
		t.Errorf("a precondition that always holds changes the traits (-without +with):\n%s", diff)
	}
}

func TestCatalog_PreconditionChangesNoPlan(t *testing.T) {
	for _, set := range testcapture.RealSets(t) {
		for _, input := range set.Sample(t) {
			t.Run(input.Name, func(t *testing.T) {
				capture, err := load.Open(input.Path)
				if err != nil {
					t.Skipf("the capture is unreadable: %v", err)
				}
				status := health.Assess(capture)
				want := describePlans(status)
				addIdlePreconditions(t)
				if diff := cmp.Diff(want, describePlans(status)); diff != "" {
					t.Errorf("a precondition that always holds changes the plan (-without +with):\n%s", diff)
				}
			})
		}
	}
}

// addIdlePreconditions gives every entry a precondition that always holds, until t ends.
func addIdlePreconditions(t *testing.T) {
	alwaysHolds := establishedBy("Never printed.", func(*model, message.Args) actions.List { return nil })
	original := slices.Clone(catalog)
	t.Cleanup(func() { copy(catalog, original) })
	for i := range catalog {
		catalog[i].requires = append(slices.Clip(catalog[i].requires), alwaysHolds)
	}
}

// describePlans returns a line for each step of the whole plan for status, and of its part up to the
// next capture. The line includes what upgrade and whatif ask the planner about the step.
func describePlans(status *health.Status) (lines []string) {
	whole := NewPlan(status, Goals(status)...)
	for _, plan := range []*Plan{whole, whole.UpToNextCapture()} {
		steps := slices.Concat(plan.Steps, plan.LaterSteps)
		for i, step := range steps {
			pending, _ := StepsBefore(steps, i)
			lines = append(lines, fmt.Sprintf("%s %q; a NO-GO must print its warning: %t; whatif waits for %d steps",
				step.Action, step.LabelledLines(), step.Warning != nil && !IsMaintenance(step.Action), len(pending)))
		}
	}
	return lines
}

// tableOfTraits returns a line for each entry of the catalog, with the names of its traits.
func tableOfTraits() string {
	var table strings.Builder
	for _, entry := range catalog {
		fmt.Fprintf(&table, "%s:", entry.kind)
		_, forbidsRestart := RestartBanOf(actions.Action{Kind: entry.kind})
		for name, holds := range lists.SortedEntries(map[string]bool{
			"forbidsRestart":         forbidsRestart,
			"isMaintenance":          IsMaintenance(entry.kind),
			"isPassive":              IsPassive(entry.kind),
			"asksForOldDisk":         entry.asksForOldDisk(),
			"beginsSeal":             entry.beginsSeal(),
			"displacesNodes":         entry.displacesNodes(),
			"isLastPartOfRemoval":    entry.isLastPartOfRemoval(),
			"isPartOfStart":          entry.isPartOfStart(),
			"isUrgent":               entry.isUrgent(),
			"leavesNoTrace":          entry.leavesNoTrace(),
			"mayLeadToSeal":          entry.mayLeadToSeal(),
			"mayRestoreService":      entry.mayRestoreService(),
			"needsIntactMetadata":    entry.needsIntactMetadata(),
			"onlyMitigates":          entry.onlyMitigates(),
			"startsRegisteredNodes":  entry.startsRegisteredNodes(),
			"waitsForQuorum":         entry.waitsForQuorum(),
			"mayPutStateIntoService": entry.mayPutStateIntoService(),
		}) {
			if holds {
				fmt.Fprint(&table, " ", name)
			}
		}
		fmt.Fprintln(&table)
	}
	return table.String()
}

// `restatectl config set` replaces the partition replication "everywhere", whatever it is asked to
// change.
func TestEverywhereWarning_Decisions(t *testing.T) {
	limited := given.All()
	everywhere := given.Capture(func(c *evidence.Capture) { c.Partitions.Replication = cluster.Replication{} })
	unknown := given.Capture(func(c *evidence.Capture) { c.Partitions = nil })
	for name, test := range map[string]struct {
		table given.Fact
		kind  actions.Kind
		want  bool
	}{
		"a limited replication":           {limited, actions.LowerLogReplication, false},
		"the table was not captured":      {unknown, actions.LowerLogReplication, true},
		"lowering the log replication":    {everywhere, actions.LowerLogReplication, true},
		"raising the log replication":     {everywhere, actions.RaiseReplication, true},
		"switching to replicated logs":    {everywhere, actions.ReplicateLogs, true},
		"raising the nodeset size":        {everywhere, actions.RaiseNodesetSize, true},
		"setting the partition count":     {everywhere, actions.SetPartitionCount, true},
		"the step is meant to replace it": {everywhere, actions.LowerPartitionReplication, false},
	} {
		t.Run(name, func(t *testing.T) {
			step := FirstStep(health.Assess(given.Cluster(t, test.table)), test.kind.For(message.Args{}))
			if got := strings.Contains(step.Warning.String(), "everywhere"); got != test.want {
				t.Errorf("the step has the warning %q, want one about the replication: %t", step.Warning, test.want)
			}
		})
	}
}
