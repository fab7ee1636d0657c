package golden_test

import (
	"testing"

	"restate-lint/golden"
)

// storeWith returns a new store with the example golden under each of the names.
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

// A series is the names that are equal apart from their date, however that is spelled. If the
// series has no golden at or before the time of the capture, the result is the capture's own name.
func TestBaselineName_IsNewestOfSeriesThatIsNotLater(t *testing.T) {
	store := storeWith(t, "prod", "prod-20261101", "prod-2026-12-01", "prod-2026-12-05T12:00:00Z", "staging-2026-12-03",
		"2026/12/01/eu", "2026-12-01-eu.tar", "2026-12-01/dump-20261201T080000Z")
	for _, test := range []struct{ name, capture, want string }{
		{"no date", "prod", "prod"},
		{"before the first golden", "prod-2026-10-31", "prod-2026-10-31"},
		{"between two goldens", "prod-2026-11-30", "prod-20261101"},
		{"same day in another spelling", "prod-20261201", "prod-2026-12-01"},
		{"underscores", "prod-2026_12_04", "prod-2026-12-01"},
		{"a minute before a golden", "prod-20261205-1159", "prod-2026-12-01"},
		{"a second after a golden", "prod-20261205120001", "prod-2026-12-05T12:00:00Z"},
		{"earlier in UTC", "prod-2026-12-05T12:30:00+01:00", "prod-2026-12-01"},
		{"later in UTC", "prod-2026-12-05T08:45:00-0330", "prod-2026-12-05T12:00:00Z"},
		{"another series", "test-2026-12-08", "test-2026-12-08"},
		{"date as folders", "2027/01/01/eu", "2026/12/01/eu"},
		{"date as folders of another series", "2027/01/01/us", "2027/01/01/us"},
		{"date first", "2026-12-02-eu.tar", "2026-12-01-eu.tar"},
		{"unpacked", "2026-12-01-eu", "2026-12-01-eu.tar"},
		{"same day in an earlier spelling", "prod-2026-11-01", "prod-2026-11-01"},
		{"two dates", "2026-12-02/dump-20261202T070000Z", "2026-12-01/dump-20261201T080000Z"},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := store.BaselineName(test.capture); got != test.want {
				t.Errorf("BaselineName(%q) = %q, want %q", test.capture, got, test.want)
			}
		})
	}
}
