package planner

import (
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots/evidence"
)

func TestVaryDrainWorker_Decisions(t *testing.T) {
	type advice struct{ namesPause, advisesSnapshots, asksForRestarts bool }
	inUse := given.All(withDestination, given.TrimPoint(100))
	for _, row := range []struct {
		name string
		fact given.Fact
		want advice
	}{
		{"all workers use one repository", inUse, advice{true, true, false}},
		{"the repository has no snapshot yet", withDestination, advice{true, true, true}},
		{"one worker lacks it", given.OtherDestination(3, "null"), advice{namesPause: true}},
		{"the settings are unknown", nil, advice{namesPause: true}},
		{"the worker is down", given.Down(2), advice{}},
	} {
		t.Run(row.name, func(t *testing.T) {
			drain := actions.DrainWorker.For(message.Nodes(2))
			warning := definitionOf(drain.Kind).instantiate(modelOf(t, row.fact, nil), &drain).Warning.String()
			says := func(words string) bool { return strings.Contains(warning, words) }
			if got := (advice{says("can pause"), says(snapshotAllCommand), says("was started with")}); got != row.want {
				t.Errorf("the warning %q has %+v, want %+v", warning, got, row.want)
			}
		})
	}
}

func TestVaryDrainWorker_AdvisesNoSnapshotsAfterAnUnverifiedRound(t *testing.T) {
	drain := actions.DrainWorker.For(message.Nodes(2))
	m := modelOf(t, given.NoRepository, afterStep(actions.ConfigureSnapshots))
	if got := definitionOf(drain.Kind).instantiate(m, &drain).Warning.String(); strings.Contains(got, snapshotAllCommand) {
		t.Errorf("the warning is %q, want no snapshots in it", got)
	}
}

// N5 is down, and its drain has begun. The step offers a start only where a plan could have one.
func TestOfferStart_Decisions(t *testing.T) {
	drained := given.All(given.Storage("read-only", 5), given.Metadata("standby", 5), given.Down(5))
	type offer struct{ start, otherAddress bool }
	for name, row := range map[string]struct {
		fact   given.Fact
		change change
		want   offer
	}{
		"nothing else is wrong":        {want: offer{start: true}},
		"another node has its address": {fact: given.SameAddress(4, 5), want: offer{true, true}},
		"a start can spread a fault":   {change: withCondition(health.SequencerDisputed, 2)},
	} {
		t.Run(name, func(t *testing.T) {
			action := actions.ContinueRemoval.For(message.Nodes(5))
			do := definitionOf(action.Kind).instantiate(modelOf(t, given.All(drained, row.fact), row.change), &action).Do.String()
			if got := (offer{strings.Contains(do, "start it"), strings.Contains(do, "at an address")}); got != row.want {
				t.Errorf("the step %q has %+v, want %+v", do, got, row.want)
			}
		})
	}
}

// stepOn returns the step for action on the captured cluster, without any preceding steps.
func stepOn(capture *evidence.Capture, action actions.Action) actions.Step {
	m := capturedModel(health.Assess(capture))
	return definitionOf(action.Kind).instantiate(&m, &action)
}

func TestUrgentSnapshot_OffersFlushIfReleaseHasIt(t *testing.T) {
	for release, want := range map[string]bool{"1.6.2": false, "1.7.12": true} {
		t.Run(release, func(t *testing.T) {
			action := actions.SnapshotReplicas.For(message.Partitions(0))
			then := stepOn(given.Cluster(t, given.Release(release)), action).Then.String()
			if got := strings.Contains(then, flushCommand); got != want {
				t.Errorf("the step ends with %q, want the flush in it: %t", then, want)
			}
		})
	}
}

func TestRestoreOldDisk_UsesMigrationModeOnlyIfNoNodeCanRun(t *testing.T) {
	for name, row := range map[string]struct {
		marked []int
		want   bool
	}{
		"all nodes are marked":   {[]int{1, 2, 3, 4, 5}, true},
		"one node is not marked": {[]int{1, 2, 3, 4}, false},
	} {
		t.Run(name, func(t *testing.T) {
			capture := given.Cluster(t, given.OnlyMetadata, given.Storage("data-loss", row.marked...))
			do := stepOn(capture, actions.RestoreOldDisk.For(message.Nodes(1))).Do.String()
			if got := strings.Contains(do, "--metadata-migration-mode"); got != row.want {
				t.Errorf("the instruction is %q, want migration mode in it: %t", do, row.want)
			}
		})
	}
}

func TestDiagnoseStoreAccess_StatesWhatTheCaptureShows(t *testing.T) {
	for name, want := range map[string]string{
		"capture":     "If the metadata is in a bucket",
		"with-config": "its metadata store (an object store)",
		"with-error":  "403 Forbidden",
	} {
		t.Run(name, func(t *testing.T) {
			capture := testcapture.Open(t, "external-stores/bucket-refuses-after-restart/"+name+".tar.gz")
			do := stepOn(capture, actions.Action{Kind: actions.DiagnoseStoreAccess}).Do.String()
			if !strings.Contains(do, want) {
				t.Errorf("the instruction is %q, want %q in it", do, want)
			}
		})
	}
}
