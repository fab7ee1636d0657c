package golden

import (
	"errors"
	"os"
	"slices"
	"testing"

	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// storeOf returns a new store with the reports.
func storeOf(t *testing.T, reports ...*Golden) Store {
	t.Helper()
	store := Store{Dir: t.TempDir()}
	for _, report := range reports {
		if err := store.Write(report); err != nil {
			t.Fatal(err)
		}
	}
	return store
}

// An updateCase has the edits that turn one report into the accepted and the current one.
type updateCase struct {
	accepted, current edits
	wantWrite         bool
}

// run checks whether accepting every difference asks for a write.
func (c updateCase) run(t *testing.T) {
	d := differenceOf(reportWith(c.accepted...), reportWith(c.current...))
	if got := storeOf(t).NewBatch().Add(d); got != c.wantWrite {
		t.Errorf("Add() = %t, want %t", got, c.wantWrite)
	}
}

// Accepting a capture without new findings rewrites its golden file only if the file is outdated.
// What changes in normal operation is not a reason to write.
func TestBatch_RewritesOwnFileOnlyIfOutdated(t *testing.T) {
	otherVersions := versions(2, 2)
	otherTables := captured(documents.LiveNodes)
	otherOpenSegments := openSegments(map[cluster.LogletID]cluster.LSN{1: 1})
	for name, test := range map[string]updateCase{
		"normal operation": {
			current: edits{otherVersions, otherTables, allPartial, otherOpenSegments}, wantWrite: false,
		},
		"the file names a retired rule": {accepted: edits{hadRetiredRule}, wantWrite: true},
	} {
		t.Run(name, test.run)
	}
}

// A capture with a date in its name is compared with the golden file of an earlier day. Accepting it
// writes a file of its own only if it shows something that the earlier file lacks.
func TestBatch_WritesFileOfNextDayOnlyIfItAddsSomething(t *testing.T) {
	monday, tuesday := named("prod-2026-01-05"), named("prod-2026-01-06")
	for name, test := range map[string]updateCase{
		"new finding": {
			accepted: edits{monday}, current: edits{tuesday, warning}, wantWrite: true,
		},
		"the cluster name is now known": {
			accepted: edits{monday}, current: edits{tuesday, clusterFact("name", "prod")}, wantWrite: true,
		},
	} {
		t.Run(name, test.run)
	}
}

// The captures of Monday and Tuesday are both compared with a file without findings, and accepted
// together. Monday differs, so its file is written, and becomes the baseline of Tuesday. Tuesday
// then gets a file only if it differs from Monday or adds a fact.
func TestBatch_ComparesAgainWithNewBaseline(t *testing.T) {
	const sunday, monday, tuesday = "2026-01-04", "2026-01-05", "2026-01-06"
	added, available := clusterFact("name", "c"), serviceHealth(statediff.Available)
	for name, test := range map[string]struct {
		monday, tuesday edits
		writesTuesday   bool
	}{
		"same change":   {monday: edits{warning}, tuesday: edits{warning}, writesTuesday: false},
		"change undone": {monday: edits{warning}, tuesday: nil, writesTuesday: true},
		"added fact": {
			monday: edits{warning}, tuesday: edits{warning, added}, writesTuesday: true,
		},
		"health during a restart is not a difference": {
			monday: edits{serviceHealth(statediff.Degraded)}, tuesday: edits{restarting}, writesTuesday: false,
		},
	} {
		for _, baseline := range []string{sunday, monday} {
			t.Run(name+" with a file of "+baseline, func(t *testing.T) {
				store := storeOf(t, reportWith(named(baseline), available))
				update := func(day string, changes edits) *Difference {
					c := store.Compare(reportWith(append(edits{named(day), available}, changes...)...), nil)
					return c.Difference
				}
				written, err := store.AcceptAll(update(monday, test.monday), update(tuesday, test.tuesday))
				if err != nil {
					t.Fatal(err)
				}
				if !written[monday] {
					t.Errorf("Write() wrote %v, want the file of Monday among them", written)
				}
				if got := written[tuesday]; got != test.writesTuesday {
					t.Errorf("Write() wrote the file of Tuesday: %t, want %t", got, test.writesTuesday)
				}
			})
		}
	}
}

func TestBatch_ReportsFailedWrite(t *testing.T) {
	notADirectory := storeOf(t, reportWith()).Path("prod")
	written, err := Store{Dir: notADirectory}.AcceptAll(differenceOf(nil, reportWith()))
	if err == nil {
		t.Error("Write() succeeded, want an error")
	}
	if len(written) > 0 {
		t.Errorf("Write() reports %v as written, want nothing", written)
	}
}

func TestStoreRemove_MissingFileIsNoError(t *testing.T) {
	if err := storeOf(t).Remove("absent"); err != nil {
		t.Errorf("Remove(absent) = %v, want no error", err)
	}
}

// Remove keeps a file that it cannot read, and returns an error.
func TestStoreRemove_KeepsForeignFiles(t *testing.T) {
	for _, test := range []struct {
		name, content string
		isKept        bool
	}{
		{name: "golden file with a merge conflict", content: "<<<<<<< HEAD\n", isKept: true},
		{name: "golden file", content: string(reportWith().Encode()), isKept: false},
		{name: "foreign file", content: "notes", isKept: true},
	} {
		t.Run(test.name, func(t *testing.T) {
			store := storeOf(t)
			if err := os.WriteFile(store.Path("prod"), []byte(test.content), 0o600); err != nil {
				t.Fatal(err)
			}
			if err := store.Remove("prod"); (err != nil) != test.isKept {
				t.Errorf("Remove() = %v, want an error: %t", err, test.isKept)
			}
			names, err := store.List()
			if err != nil {
				t.Fatal(err)
			}
			if got := slices.Contains(names, "prod"); got != test.isKept {
				t.Errorf("Remove() kept the file: %t, want %t", got, test.isKept)
			}
		})
	}
}

func TestIsCI(t *testing.T) {
	for value, want := range map[string]bool{"": false, "0": false, "false": false, "1": true, "true": true} {
		t.Run("CI="+value, func(t *testing.T) {
			environment := map[string]string{"CI": value}
			if got := IsCI(func(name string) string { return environment[name] }); got != want {
				t.Errorf("IsCI() = %t, want %t", got, want)
			}
		})
	}
}

// Tuesday's capture was taken during a restart, so its file gets the health of Monday's.
func TestBatch_TakesTransientValueFromNewBaseline(t *testing.T) {
	monday, tuesday, degraded := named("2026-01-05"), named("2026-01-06"), serviceHealth(statediff.Degraded)
	reports := []*Golden{reportWith(monday, degraded), reportWith(tuesday, restarting, warning)}
	store := storeOf(t)
	if _, err := store.AcceptAll(differenceOf(nil, reports[0]), differenceOf(nil, reports[1])); err != nil {
		t.Fatal(err)
	}
	got, err := store.Read(reports[1].Capture)
	if err != nil {
		t.Fatal(err)
	}
	if diff := fileDiff(reportWith(tuesday, degraded, warning), got); diff != "" {
		t.Errorf("the file of Tuesday differs (-want +got):\n%s", diff)
	}
}

func TestStoreList_HasOnlyGoldenFilesInNaturalOrder(t *testing.T) {
	store := storeOf(t, reportWith(named("10")), reportWith(named("9")))
	err := errors.Join(os.Mkdir(store.Path("folder"), 0o700), os.WriteFile(store.fullPath(RedactionsFile), nil, 0o600))
	if err != nil {
		t.Fatal(err)
	}
	got, err := store.List()
	if err != nil {
		t.Fatal(err)
	}
	if want := []string{"9", "10"}; !slices.Equal(got, want) {
		t.Errorf("List() = %q, want %q", got, want)
	}
}
