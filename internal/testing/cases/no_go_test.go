package cases_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/gates/upgrade"
	"restate-lint/analyze/page"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
)

// urgentActions are the steps that no prohibition replaces.
var urgentActions = []actions.Kind{
	actions.StopForeignNodes, actions.StopWorkers, actions.PreserveCluster, actions.StopRequests,
	actions.PreservePartitionStores, actions.CreateMissingSnapshots, actions.NoKnownRepair,
}

// warnOnlyOfThemselves are the steps whose warning concerns only an operator who takes the step. The
// list is independent of the catalog, so that a mistake there cannot excuse a missing warning.
var warnOnlyOfThemselves = []actions.Kind{
	actions.AbandonSnapshots, actions.AllowEmptyDisk, actions.CheckSnapshotDestination, actions.ConfigureSnapshots,
	actions.EnableLogServerReads, actions.LowerLogReplication, actions.LowerPartitionReplication,
	actions.MarkDataLoss, actions.RecreateLostNode, actions.RejoinMetadataStore, actions.ReplaceRetainedVolume,
	actions.RestartNodes, actions.RestoreNodeName, actions.RestoreOldDisk, actions.StartEmpty,
	actions.StartRemovedNode, actions.StartStandIn,
}

// A NO-GO prints its plan from step 1 without gaps, and at least through each step that is urgent, or
// whose warning concerns a reader who makes no change.
func checkNoGoPrintsPlanFromItsStart(t *testing.T, r *checkedCapture) bool {
	request := upgrade.Request{To: cluster.NewestKnownRelease()}
	report, err := upgrade.Evaluate("test", r.Capture, rules.All(), request)
	if err != nil || report.Verdict != upgrade.VerdictNoGo {
		return false
	}
	text := unwrap(page.Options{}.Render(upgrade.Printable(report)))
	if strings.HasPrefix(text, "WAIT") { // its steps have no numbers
		return false
	}
	hasGap := false
	for _, step := range report.Steps {
		firstWord, _, _ := strings.Cut(step.Do.String(), " ")
		isPrinted := strings.Contains(text, fmt.Sprintf(" %d. %s ", step.Number, firstWord))
		warnsEveryReader := len(step.KeepRunning) > 0 ||
			step.Warning != nil && !slices.Contains(warnOnlyOfThemselves, step.Action)
		switch {
		case isPrinted && hasGap:
			t.Errorf("step %d (%s) is printed without an earlier step:\n%s", step.Number, step.Action, text)
		case !isPrinted && (warnsEveryReader || slices.Contains(urgentActions, step.Action)):
			t.Errorf("step %d (%s) is not printed:\n%s", step.Number, step.Action, text)
		}
		hasGap = hasGap || !isPrinted
	}
	return len(report.Steps) > 0
}
