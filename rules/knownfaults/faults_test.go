package knownfaults_test

import (
	"strings"
	"testing"

	"restate-lint/rules/knownfaults"
	"restate-lint/snapshots/cluster"
)

func TestAffects_HotfixHasTheFaultsOfItsRelease(t *testing.T) {
	for _, fault := range append(knownfaults.OfReleases(), knownfaults.OfMixedReleases()...) {
		t.Run(fault.ID(), func(t *testing.T) {
			first := fault.Since
			fixed := fault.Fixed
			for _, suffix := range []string{"", "hotfix.1"} {
				first.Pre = suffix
				fixed.Pre = suffix
				if !fault.Affects(first) {
					t.Errorf("Affects(%v) = false, want true", first)
				}
				if !fixed.IsZero() && fault.Affects(fixed) {
					t.Errorf("Affects(%v) = true, want false", fixed)
				}
			}
		})
	}
}

func TestTitle_IsCertainOnlyForKnownReleases(t *testing.T) {
	for _, fault := range knownfaults.OfReleases() {
		for release, want := range map[cluster.Release]bool{cluster.NewestKnownRelease(): false, {Major: 9}: true} {
			if title := fault.Title(release); strings.Contains(title, "may apply") != want {
				t.Errorf("Title(%v) = %q, want \"may apply\" in it: %t", release, title, want)
			}
		}
	}
}
