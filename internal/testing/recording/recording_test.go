package recording

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sebdah/goldie/v2"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/repair/planner"
	_ "restate-lint/internal/testing/lazygc"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
)

var dir = testpath.Captures("recordings")

func read(t *testing.T, name string) Recording {
	t.Helper()
	r, err := Read(filepath.Join(dir, name))
	if err != nil {
		t.Fatal(err)
	}
	if len(r) == 0 {
		t.Fatalf("Read(%s) returns no entries, want at least one", name)
	}
	return r
}

func recordedScenarios(t *testing.T) (names []string) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*.ndjson"))
	if len(files) == 0 {
		t.Fatalf("%s has no recordings: %v", dir, err)
	}
	for _, file := range files {
		names = append(names, strings.TrimSuffix(filepath.Base(file), ".ndjson"))
	}
	return names
}

func TestReplay_AgreesWithLiveRuns(t *testing.T) {
	for _, name := range recordedScenarios(t) {
		t.Run(name, func(t *testing.T) {
			err := read(t, name).Replay()
			if err != nil {
				t.Error(err)
			}
			if errors.Is(err, ErrPlanChanged) {
				t.Logf("If the new plan is intended, prove it:\n"+
					"go test -tags live -v -timeout 0 ./internal/testing/livecluster -run 'TestScenarios/^%s$' -update", name)
			}
		})
	}
}

func TestReplay_FailsOnlyOnChangesThatMatter(t *testing.T) {
	trim := func(e *Entry) int {
		return slices.IndexFunc(e.Taken, func(s Step) bool { return strings.Contains(s.Command, "--trim-log") })
	}
	for name, test := range map[string]struct {
		edit func(first *Entry)
		want error
	}{
		"other command":       {func(e *Entry) { e.Taken[trim(e)].Command += " 1" }, ErrPlanChanged},
		"other order":         {func(e *Entry) { slices.Reverse(e.Taken) }, ErrPlanChanged},
		"other branch":        {func(e *Entry) { e.Situation.IsDiskLost = false }, ErrPlanChanged},
		"added change":        {func(e *Entry) { e.Taken = e.Taken[:trim(e)+1] }, ErrPlanChanged},
		"dropped manual step": {func(e *Entry) { e.Taken = append(e.Taken, Step{Action: actions.StopNodes}) }, ErrPlanChanged},
		"other node": {func(e *Entry) {
			for i := range e.Taken {
				e.Taken[i].Args.Nodes = []cluster.NodeID{1}
			}
		}, ErrPlanChanged},
		"missed outage":  {func(e *Entry) { e.Client = ClientView{Unavailable: []cluster.PartitionID{0, 1, 2, 3}} }, ErrRefuted},
		"missed finding": {func(e *Entry) { e.Expected.Finding = "no-partitions" }, ErrUnexpected},
		"missed step":    {func(e *Entry) { e.Expected.Action = actions.FixClock }, ErrUnexpected},
		"false alarm":    {func(e *Entry) { e.Expected.Verdict = Clear }, ErrUnexpected},
		"false error":    {func(e *Entry) { e.Expected.Verdict = NoError }, ErrUnexpected},
		"other checks":   {func(e *Entry) { e.Taken = slices.DeleteFunc(e.Taken, Step.IsCheck) }, nil},
		"merged repeat":  {func(e *Entry) { e.Taken = slices.Insert(e.Taken, trim(e), e.Taken[trim(e)]) }, nil},
		"renamed action": {func(e *Entry) { e.Taken[trim(e)].Action = "former-name" }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			r := read(t, "wiped-disk")[:1]
			test.edit(r[0])
			if err := r.Replay(); !errors.Is(err, test.want) {
				t.Errorf("Replay() = %v, want %v", err, test.want)
			}
		})
	}
}

// Restate sometimes repairs a state by itself. A recording of such a run must not replace one of these.
func TestRecordings_CompleteFixedProcedures(t *testing.T) {
	for name, last := range map[string]actions.Kind{
		"stale-node-starts-before-removed-disk": actions.ReadGuide,
		"placeholder-beside-restarted-survivor": actions.ReadGuide,
		"returning-id-is-the-sequencer":         actions.ReadGuide,
		"unknown-node-has-the-only-copy":        actions.ReadGuide,
		"removed-from-long-chains":              actions.RemoveStandIn,
	} {
		isLast := func(step Step) bool { return step.Action == last && !step.WasNeedless }
		if !slices.ContainsFunc(read(t, name), func(e *Entry) bool { return slices.ContainsFunc(e.Taken, isLast) }) {
			t.Errorf("in %s, the operator did not carry out %s", name, last)
		}
	}
}

func TestReplay_FailsOnSwappedCaptures(t *testing.T) {
	r := read(t, "two-killed")
	outage, healthy := r[0], r[len(r)-1]
	outage.Capture, healthy.Capture = healthy.Capture, outage.Capture
	for name, entry := range map[string]*Entry{"missed outage": outage, "false alarm": healthy} {
		t.Run(name, func(t *testing.T) {
			err := Recording{entry}.Replay()
			for _, want := range []error{ErrRefuted, ErrUnexpected} {
				if !errors.Is(err, want) {
					t.Errorf("Replay() = %v, want it to include %q", err, want)
				}
			}
		})
	}
}

// The steps of an action say that it is untested, unless proved.txt lists it. With -update, the test
// writes that file. With -v, it lists the untested actions.
func TestActions_AreProvedByRecordings(t *testing.T) {
	isProved := make(map[actions.Kind]bool)
	for _, name := range recordedScenarios(t) {
		for _, entry := range read(t, name) {
			for _, step := range entry.Taken {
				isProved[step.Action] = isProved[step.Action] || !step.WasNeedless
			}
		}
	}
	var proved []byte
	var untested []actions.Kind
	for _, kind := range slices.Sorted(slices.Values(planner.ActionKinds())) {
		switch {
		case planner.IsPassive(kind):
		case isProved[kind]:
			proved = fmt.Appendln(proved, kind)
		default:
			untested = append(untested, kind)
		}
	}
	file := goldie.New(t, goldie.WithFixtureDir("../../../analyze/repair/planner"), goldie.WithNameSuffix(".txt"))
	file.Assert(t, "proved", proved)
	t.Logf("%d actions are untested: %v", len(untested), untested)
}
