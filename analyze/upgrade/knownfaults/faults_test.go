package knownfaults_test

import (
	"strings"
	"testing"

	"restate-lint/analyze/upgrade/knownfaults"
	"restate-lint/snapshots/cluster"
)

func TestAffects_HotfixHasTheFaultsOfItsRelease(t *testing.T) {
	for _, fault := range append(knownfaults.OfReleases(), knownfaults.OfMixedReleases()...) {
		first := fault.Since
		fixed := fault.Fixed
		for _, suffix := range []string{"", "hotfix.1"} {
			first.Pre = suffix
			fixed.Pre = suffix
			if !fault.Affects(first) {
				t.Errorf("%s does not affect %v", fault.ID(), first)
			}
			if !fixed.IsZero() && fault.Affects(fixed) {
				t.Errorf("%s affects %v", fault.ID(), fixed)
			}
		}
	}
}

func TestTitle_IsCertainOnlyForKnownReleases(t *testing.T) {
	for _, fault := range knownfaults.OfReleases() {
		for release, want := range map[cluster.Release]bool{cluster.NewestKnownRelease(): false, {Major: 9}: true} {
			if title := fault.Title(release); strings.Contains(title, "may apply") != want {
				t.Errorf("%v: %s", release, title)
			}
		}
	}
}
