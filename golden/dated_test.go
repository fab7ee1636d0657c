package golden_test

import (
	"slices"
	"testing"

	"restate-lint/golden"
)

func storeWith(t *testing.T, names ...string) golden.Store {
	t.Helper()
	store := golden.Store{Dir: t.TempDir()}
	for _, name := range names {
		if err := store.Write(goldenNamed(name)); err != nil {
			t.Fatal(err)
		}
	}
	return store
}

func TestBaselineName_IsNewestOfSeriesThatIsNotLater(t *testing.T) {
	store := storeWith(t, "prod", "prod-20261101", "prod-2026-12-01", "prod-2026-12-05T12:00:00Z", "staging-2026-12-03",
		"2026/12/01/eu", "2026-12-01-eu.tar", "2026-12-01/dump-20261201T080000Z")
	for capture, want := range map[string]string{
		"prod":                             "prod",
		"prod-2026-10-31":                  "prod-2026-10-31", // none is early enough
		"prod-2026-11-30":                  "prod-20261101",
		"prod-20261201":                    "prod-2026-12-01",
		"prod-2026_12_04":                  "prod-2026-12-01",
		"prod-20261205-1159":               "prod-2026-12-01",
		"prod-20261205120001":              "prod-2026-12-05T12:00:00Z",
		"prod-2026-12-05T12:30:00+01:00":   "prod-2026-12-01",
		"prod-2026-12-05T11:45:00-0030":    "prod-2026-12-05T12:00:00Z",
		"test-2026-12-08":                  "test-2026-12-08",
		"2027/01/01/eu":                    "2026/12/01/eu",
		"2027/01/01/us":                    "2027/01/01/us",
		"2026-12-02-eu.tar":                "2026-12-01-eu.tar",
		"2026-12-02/dump-20261202T070000Z": "2026-12-01/dump-20261201T080000Z",
	} {
		if got := store.BaselineName(capture); got != want {
			t.Errorf("the baseline of %s is %s, want %s", capture, got, want)
		}
	}
}

func TestOrphans_OfDatedCaptures(t *testing.T) {
	store := storeWith(t, "prod-2026-01-01", "prod-2026-01-02", "prod-2026-01-04", "staging-2026-01-01")
	orphans, superseded := store.Orphans([]string{"captures/..."}, []*golden.Comparison{{Capture: "prod-2026-01-03"}})
	if !slices.Equal(orphans, []string{"prod-2026-01-04", "staging-2026-01-01"}) || !slices.Equal(superseded, []string{"prod-2026-01-01"}) {
		t.Errorf("got the orphans %q, and %q as superseded", orphans, superseded)
	}
}
