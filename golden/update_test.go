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
		want              bool
	}{
		"header":                {nil, edits{versions(2, 2), captured("a"), allPartial, open}, false},
		"source":                {nil, edits{foundIn("a")}, true},
		"old layout":            {edits{oldLayout}, nil, true},
		"retired rule":          {edits{hadRetiredRule}, nil, true},
		"next day":              {edits{monday, oldLayout}, edits{tuesday}, false},
		"next day, new finding": {edits{monday}, edits{tuesday, warning}, true},
		"next day, added fact":  {edits{monday}, edits{tuesday, clusterFact("name", "c")}, true},
	} {
		d := compare(reportAfter(test.accepted...), reportAfter(test.current...))
		if got := d.Update(d.Accept(everyKey)).isNeeded; got != test.want {
			t.Errorf("%s: the update is needed: %t, want %t", name, got, test.want)
		}
		if d.Keep().isNeeded {
			t.Errorf("%s: Keep needs a file", name)
		}
	}
}

// A capture of Monday is accepted together with one of Tuesday, and becomes its baseline.
func TestApply_ComparesAgainWithNewBaseline(t *testing.T) {
	const sunday, monday, tuesday = "2026-01-04", "2026-01-05", "2026-01-06"
	added, available := clusterFact("name", "c"), service(statediff.Available)
	for name, test := range map[string]struct {
		monday, tuesday edits
		isWritten       bool
	}{
		"same change":   {edits{warning}, edits{warning}, false},
		"change undone": {edits{warning}, nil, true},
		"added fact":    {edits{warning}, edits{warning, added}, true},
		"restart":       {edits{service(statediff.Degraded)}, edits{restarting}, false},
	} {
		for _, baseline := range []string{sunday, monday} {
			store := storeOf(t, reportAfter(named(baseline), available))
			update := func(day string, changes edits) Update {
				c := store.Compare(reportAfter(append(edits{named(day), available}, changes...)...), nil)
				return c.Update(c.Accept(everyKey))
			}
			written, err := store.Apply([]Update{update(tuesday, test.tuesday), update(monday, test.monday)})
			if err != nil || !written[monday] || written[tuesday] != test.isWritten {
				t.Errorf("%s, baseline %s: wrote %v: %v", name, baseline, written, err)
			}
		}
	}
}

func TestApply_ReportsFailedWrite(t *testing.T) {
	notADirectory := storeOf(t, reportAfter()).Path("prod")
	written, err := Store{Dir: notADirectory}.Apply([]Update{compare(nil, reportAfter()).Update(reportAfter())})
	if err == nil || len(written) > 0 {
		t.Errorf("wrote %v: %v", written, err)
	}
}

func TestStoreRemove_KeepsForeignFiles(t *testing.T) {
	for content, isKept := range map[string]bool{"<<<<<<< HEAD\n": false, "notes": true} {
		store := storeOf(t)
		if err := errors.Join(store.Remove("absent"), os.WriteFile(store.Path("prod"), []byte(content), 0o600)); err != nil {
			t.Fatal(err)
		}
		err := store.Remove("prod")
		if names, _ := store.List(); (err != nil) != isKept || slices.Contains(names, "prod") != isKept {
			t.Errorf("%q: %v are left: %v", content, names, err)
		}
	}
}

func TestIsCI(t *testing.T) {
	for value, want := range map[string]bool{"": false, "0": false, "false": false, "1": true, "true": true} {
		environment := map[string]string{"CI": value}
		if got := IsCI(func(name string) string { return environment[name] }); got != want {
			t.Errorf("%q: got %t, want %t", value, got, want)
		}
	}
}

func TestApply_TakesTransientValueFromNewBaseline(t *testing.T) {
	monday, tuesday, degraded := named("2026-01-05"), named("2026-01-06"), service(statediff.Degraded)
	reports := []*Golden{reportAfter(monday, degraded), reportAfter(tuesday, restarting, warning)}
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
	assertReport(t, got, tuesday, degraded, warning)
}

func TestApply_BypassesOnlyConflictedBaseline(t *testing.T) {
	for content, want := range map[string]error{"<<<<<<< HEAD\n": nil, "notes": ErrMalformed} {
		store, report := storeOf(t), reportAfter(named("2026-01-06"))
		if err := os.WriteFile(store.Path("2026-01-05"), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		written, err := store.Apply([]Update{compare(nil, report).Update(report)})
		if !errors.Is(err, want) || written[report.Capture] != (want == nil) {
			t.Errorf("%q: wrote %v: %v", content, written, err)
		}
	}
}

func TestStoreList_HasOnlyGoldenFilesInNaturalOrder(t *testing.T) {
	store := storeOf(t, reportAfter(named("10")), reportAfter(named("9")))
	err := errors.Join(os.Mkdir(store.Path("folder"), 0o700), os.WriteFile(store.fullPath(redactionsFile), nil, 0o600))
	if err != nil {
		t.Fatal(err)
	}
	if got, err := store.List(); err != nil || !slices.Equal(got, []string{"9", "10"}) {
		t.Errorf("got %q: %v", got, err)
	}
}
