package cluster_test

import (
	"slices"
	"testing"

	"restate-lint/snapshots/cluster"
)

// Features stand for the releases that introduced them.
const since14, since15, since16 = cluster.ReplicaSets, cluster.CreatesFingerprint, cluster.RecordsRelease

// rangesByName has one range of each form, by the text that it prints as.
var rangesByName = map[string]cluster.ReleaseRange{
	"unknown":      cluster.Exactly(cluster.Release{Pre: "unknown"}),
	"1.5.0":        cluster.Exactly(since15.Since()),
	"1.5.x":        cluster.ReleaseRange{}.With(since15).Without(since16),
	"1.4 to 1.5":   cluster.ReleaseRange{}.With(since14).Without(since16),
	"1.4 or older": cluster.ReleaseRange{}.Without(since15),
	"1.6 or newer": cluster.ReleaseRange{}.With(since16),
}

// The keys of rangesByName are the wanted texts, such as "1.5.x", "1.4 to 1.5" and "1.6 or newer".
func TestReleaseRange_String(t *testing.T) {
	for want, releases := range rangesByName {
		t.Run(want, func(t *testing.T) {
			if got := releases.String(); got != want {
				t.Errorf("String() = %q, want %q", got, want)
			}
		})
	}
}

func TestReleaseRange_ExactIsZeroForSeveralReleases(t *testing.T) {
	for name, want := range map[string]cluster.Release{
		"1.5.0":   {Major: 1, Minor: 5},
		"unknown": {}, "1.5.x": {}, "1.4 to 1.5": {}, "1.4 or older": {}, "1.6 or newer": {},
	} {
		t.Run(name, func(t *testing.T) {
			if got := rangesByName[name].Exact(); got != want {
				t.Errorf("Exact() = %v, want %v", got, want)
			}
		})
	}
}

// Has requires the feature in every release of the range, and MayHave in some release. Each row is
// a range, and the feature exists since 1.5.0.
func TestReleaseRange_HasFeature(t *testing.T) {
	for name, want := range map[string]struct{ has, mayHave bool }{
		"unknown":      {has: false, mayHave: true},
		"1.5.0":        {has: true, mayHave: true},
		"1.5.x":        {has: true, mayHave: true},
		"1.4 to 1.5":   {has: false, mayHave: true},
		"1.4 or older": {has: false, mayHave: false},
		"1.6 or newer": {has: true, mayHave: true},
	} {
		t.Run(name, func(t *testing.T) {
			if got := rangesByName[name].Has(since15); got != want.has {
				t.Errorf("Has(a feature of 1.5) = %t, want %t", got, want.has)
			}
			if got := rangesByName[name].MayHave(since15); got != want.mayHave {
				t.Errorf("MayHave(a feature of 1.5) = %t, want %t", got, want.mayHave)
			}
		})
	}
}

func TestReleaseRange_Contains(t *testing.T) {
	for name, releases := range map[string]map[string]bool{
		"unknown":      {"1.0.0": true, "9.0.0": true},
		"1.5.0":        {"1.4.9": false, "1.5.0": true, "1.5.1": false},
		"1.5.x":        {"1.4.9": false, "1.5.0": true, "1.5.99": true, "1.6.0": false},
		"1.4 to 1.5":   {"1.3.9": false, "1.4.0": true, "1.5.99": true, "1.6.0": false},
		"1.4 or older": {"1.0.0": true, "1.4.99": true, "1.5.0": false},
		"1.6 or newer": {"1.5.99": false, "1.6.0": true, "9.0.0": true},
	} {
		t.Run(name, func(t *testing.T) {
			for release, want := range releases {
				if got := rangesByName[name].Contains(mustParseRelease(t, release)); got != want {
					t.Errorf("Contains(%s) = %t, want %t", release, got, want)
				}
			}
		})
	}
}

func TestReleaseMayHave_IncludesUnknownRelease(t *testing.T) {
	const unknown = "0.0.0"
	for release, want := range map[string]bool{unknown: true, "0.9.0": false, "1.5.9": false, "1.6.0": true} {
		t.Run(release, func(t *testing.T) {
			if got := mustParseRelease(t, release).MayHave(since16); got != want {
				t.Errorf("MayHave(a feature of 1.6) = %t, want %t", got, want)
			}
		})
	}
}

// The Feature constants are declared in the order of the releases that introduced them.
func TestFeatures_AreOrderedByRelease(t *testing.T) {
	const first, last = cluster.ReplicaSets, cluster.WritesCompactSchema
	for feature := first; feature < last; feature++ {
		if next := (feature + 1).Since(); !next.Has(feature) {
			t.Errorf("feature %d is from %v, want %v or newer like the one before it", feature+1, next, feature.Since())
		}
	}
}

// A cluster always needs a worker and an admin node, and a log server if its logs are replicated.
// The ingress needs a role of its own only if the release is known to be 1.5 or newer.
func TestNeededRoles(t *testing.T) {
	for name, test := range map[string]struct {
		release           string
		hasReplicatedLogs bool
		want              []cluster.Role
	}{
		"unknown release": {release: "0.0.0", hasReplicatedLogs: false, want: []cluster.Role{"worker", "admin"}},
		"1.4 with replicated logs": {
			release: "1.4.9", hasReplicatedLogs: true, want: []cluster.Role{"log-server", "worker", "admin"},
		},
		"1.5": {
			release: "1.5.0", hasReplicatedLogs: false, want: []cluster.Role{"worker", "admin", "http-ingress"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			got := cluster.NeededRoles(cluster.Exactly(mustParseRelease(t, test.release)), test.hasReplicatedLogs)
			if !slices.Equal(got, test.want) {
				t.Errorf("NeededRoles(%s, %t) = %v, want %v", test.release, test.hasReplicatedLogs, got, test.want)
			}
		})
	}
}
