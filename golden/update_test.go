package golden

import (
	"errors"
	"os"
	"slices"
	"testing"

	"restate-lint/analyze/statediff"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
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

func TestUpdate_WritesOnlyForLastingReasons(t *testing.T) {
	oldLayout := func(g *Golden) { g.hasOldLayout = true }
	open := openSegments(map[cluster.LogletID]cluster.LSN{1: 1})
	monday, tuesday := named("prod-2026-01-05"), named("prod-2026-01-06")
	for name, test := range map[string]struct {
		accepted, current edits
		isNeeded          bool // whether accepting everything writes a file
	}{
		"only the header":       {nil, edits{versions(2, 2), captured("a"), allPartial, open}, false},
		"source":                {nil, edits{foundIn("a")}, true},
		"old layout":            {edits{oldLayout}, nil, true},
		"retired rule":          {edits{hadRetiredRule}, nil, true},
		"next day":              {edits{monday, oldLayout}, edits{tuesday}, false},
		"next day, new finding": {edits{monday}, edits{tuesday, warning}, true},
		"next day, added fact":  {edits{monday}, edits{tuesday, clusterFact("name", "c")}, true},
	} {
		t.Run(name, func(t *testing.T) {
			d := compare(reportWith(test.accepted...), reportWith(test.current...))
			if got := d.Update(d.Accept(everyKey)).isNeeded; got != test.isNeeded {
				t.Errorf("Update().isNeeded = %t, want %t", got, test.isNeeded)
			}
			if d.Keep().isNeeded {
				t.Error("Keep().isNeeded = true, want false")
			}
		})
	}
}

// A capture of Monday is accepted together with one of Tuesday, and becomes its baseline.
func TestApply_ComparesAgainWithNewBaseline(t *testing.T) {
	const sunday, monday, tuesday = "2026-01-04", "2026-01-05", "2026-01-06"
	added, available := clusterFact("name", "c"), serviceHealth(statediff.Available)
	for name, test := range map[string]struct {
		monday, tuesday edits
		writesTuesday   bool
	}{
		"same change":   {edits{warning}, edits{warning}, false},
		"change undone": {edits{warning}, nil, true},
		"added fact":    {edits{warning}, edits{warning, added}, true},
		"restart":       {edits{serviceHealth(statediff.Degraded)}, edits{restarting}, false},
	} {
		for _, baseline := range []string{sunday, monday} {
			t.Run(name+" with a file of "+baseline, func(t *testing.T) {
				store := storeOf(t, reportWith(named(baseline), available))
				update := func(day string, changes edits) Update {
					c := store.Compare(reportWith(append(edits{named(day), available}, changes...)...), nil)
					return c.Update(c.Accept(everyKey))
				}
				written, err := store.Apply([]Update{update(tuesday, test.tuesday), update(monday, test.monday)})
				if err != nil {
					t.Fatal(err)
				}
				if !written[monday] {
					t.Errorf("Apply() wrote %v, want the file of Monday among them", written)
				}
				if got := written[tuesday]; got != test.writesTuesday {
					t.Errorf("Apply() wrote the file of Tuesday: %t, want %t", got, test.writesTuesday)
				}
			})
		}
	}
}

func TestApply_ReportsFailedWrite(t *testing.T) {
	notADirectory := storeOf(t, reportWith()).Path("prod")
	written, err := Store{Dir: notADirectory}.Apply([]Update{compare(nil, reportWith()).Update(reportWith())})
	if err == nil {
		t.Error("Apply() succeeded, want an error")
	}
	if len(written) > 0 {
		t.Errorf("Apply() reports %v as written, want nothing", written)
	}
}

func TestStoreRemove_MissingFileIsNoError(t *testing.T) {
	if err := storeOf(t).Remove("absent"); err != nil {
		t.Errorf("Remove(absent) = %v, want no error", err)
	}
}

func TestStoreRemove_KeepsForeignFiles(t *testing.T) {
	for _, test := range []struct {
		name, content string
		isKept        bool
	}{
		{"golden file with a merge conflict", "<<<<<<< HEAD\n", false},
		{"foreign file", "notes", true},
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
func TestApply_TakesTransientValueFromNewBaseline(t *testing.T) {
	monday, tuesday, degraded := named("2026-01-05"), named("2026-01-06"), serviceHealth(statediff.Degraded)
	reports := []*Golden{reportWith(monday, degraded), reportWith(tuesday, restarting, warning)}
	updates := lists.Map(reports, func(g *Golden) Update { return compare(nil, g).Update(g) })
	store := storeOf(t)
	for _, update := range updates {
		if _, err := store.Apply([]Update{update}); err != nil {
			t.Fatal(err)
		}
	}
	got, err := store.Read(reports[1].Capture)
	if err != nil {
		t.Fatal(err)
	}
	if diff := fileDiff(reportWith(tuesday, degraded, warning), got); diff != "" {
		t.Errorf("the file of Tuesday differs (-want +got):\n%s", diff)
	}
}

func TestApply_BypassesOnlyConflictedBaseline(t *testing.T) {
	for _, test := range []struct {
		name        string
		baseline    string // the content of the previous day's file
		wantErr     error
		wantWritten bool
	}{
		{name: "merge conflict", baseline: "<<<<<<< HEAD\n", wantWritten: true},
		{name: "foreign file", baseline: "notes", wantErr: ErrMalformed},
	} {
		t.Run(test.name, func(t *testing.T) {
			store, report := storeOf(t), reportWith(named("2026-01-06"))
			if err := os.WriteFile(store.Path("2026-01-05"), []byte(test.baseline), 0o600); err != nil {
				t.Fatal(err)
			}
			written, err := store.Apply([]Update{compare(nil, report).Update(report)})
			if !errors.Is(err, test.wantErr) {
				t.Fatalf("Apply() = %v, want %v", err, test.wantErr)
			}
			if got := written[report.Capture]; got != test.wantWritten {
				t.Errorf("Apply() wrote the file: %t, want %t", got, test.wantWritten)
			}
		})
	}
}

func TestStoreList_HasOnlyGoldenFilesInNaturalOrder(t *testing.T) {
	store := storeOf(t, reportWith(named("10")), reportWith(named("9")))
	err := errors.Join(os.Mkdir(store.Path("folder"), 0o700), os.WriteFile(store.fullPath(redactionsFile), nil, 0o600))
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
