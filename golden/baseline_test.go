package golden

import "testing"

func TestBaselineName_PrefersOwnSpellingOfTime(t *testing.T) {
	store := storeOf(t, reportWith(named("2026-01-02")), reportWith(named("20260102")))
	for _, name := range []string{"2026-01-02", "20260102"} {
		if got := store.BaselineName(name); got != name {
			t.Errorf("BaselineName(%q) = %q, want the same name", name, got)
		}
	}
}
