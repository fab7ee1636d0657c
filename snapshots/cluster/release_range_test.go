package cluster_test

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/snapshots/cluster"
)

func TestReleaseRange_Bounds(t *testing.T) {
	const since14, since15, since16 = cluster.ReplicaSets, cluster.CreatesFingerprint, cluster.RecordsRelease
	var all cluster.ReleaseRange
	for name, test := range map[string]struct {
		releases        cluster.ReleaseRange
		inside, outside string
		has, mayHave    bool // the feature of 1.5
	}{
		"unknown":      {cluster.Exactly(cluster.Release{Pre: "unknown"}), "1.0.0 9.0.0", "", false, true},
		"1.5.0":        {cluster.Exactly(since15.Since()), "1.5.0", "1.4.9 1.5.1", true, true},
		"1.5.x":        {all.With(since15).Without(since16), "1.5.0 1.5.99", "1.4.9 1.6.0", true, true},
		"1.4 to 1.5":   {all.With(since14).Without(since16), "1.4.0 1.5.99", "1.3.9 1.6.0", false, true},
		"1.4 or older": {all.Without(since15), "1.0.0 1.4.99", "1.5.0", false, false},
		"1.6 or newer": {all.With(since16), "1.6.0 9.0.0", "1.5.99", true, true},
	} {
		got := test.releases
		if got.String() != name || got.Has(since15) != test.has || got.MayHave(since15) != test.mayHave {
			t.Errorf("%s: got %v, has %t, may have %t", name, got, got.Has(since15), got.MayHave(since15))
		}
		if want, _ := cluster.ParseRelease(name); got.Exact() != want {
			t.Errorf("%s: the exact release is %v, want %v", name, got.Exact(), want)
		}
		for want, releases := range map[bool]string{true: test.inside, false: test.outside} {
			for release := range strings.FieldsSeq(releases) {
				if got.Contains(mustParseRelease(t, release)) != want {
					t.Errorf("%s contains %s: want %t", name, release, want)
				}
			}
		}
	}
}

func TestReleaseMayHave_IncludesUnknownRelease(t *testing.T) {
	for release, want := range map[string]bool{"0.0.0": true, "0.9.0": false, "1.5.9": false, "1.6.0": true} {
		if mustParseRelease(t, release).MayHave(cluster.RecordsRelease) != want {
			t.Errorf("%s: want %t", release, want)
		}
	}
}

func TestFeatures_AreOrderedByRelease(t *testing.T) {
	for feature := cluster.ReplicaSets; feature < cluster.WritesCompactSchema; feature++ {
		if next := (feature + 1).Since(); !next.Has(feature) {
			t.Errorf("feature %d of %v precedes one of %v", feature, feature.Since(), next)
		}
	}
}

func TestNeededRoles(t *testing.T) {
	for _, test := range []struct {
		release           string
		hasReplicatedLogs bool
		want              []cluster.Role
	}{
		{"0.0.0", false, []cluster.Role{"worker", "admin"}},
		{"1.4.9", true, []cluster.Role{"log-server", "worker", "admin"}},
		{"1.5.0", false, []cluster.Role{"worker", "admin", "http-ingress"}},
	} {
		got := cluster.NeededRoles(cluster.Exactly(mustParseRelease(t, test.release)), test.hasReplicatedLogs)
		if !slices.Equal(got, test.want) {
			t.Errorf("%+v: got %v, want %v", test, got, test.want)
		}
	}
}
