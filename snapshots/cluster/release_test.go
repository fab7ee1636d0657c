package cluster_test

import (
	"testing"

	"restate-lint/snapshots/cluster"
)

func TestParseRelease(t *testing.T) {
	testValidInputs(t, cluster.ParseRelease, map[string]cluster.Release{
		"1.7.12":        {Major: 1, Minor: 7, Patch: 12},
		"1.7.0-rc.1":    {Major: 1, Minor: 7, Pre: "rc.1"},
		"1.7.7-dev+abc": {Major: 1, Minor: 7, Patch: 7, Pre: "dev"},
		"1.0.0-a-b":     {Major: 1, Pre: "a-b"},
		"0.0.0-unknown": {Pre: "unknown"},
	})
	testInvalidInputs(t, cluster.ParseRelease,
		"", "1", "1.7", "1.7.12.1", "1..1", // not three numbers
		"v1.7.12", " 1.7.1", "1.7.x", "1.07.1", "1.7.-1", "1.7.2147483648", // an invalid number
		"1.7.1-", "1.7.1-a..b", "1.7.1-é", "1.7.1+", // an invalid suffix
	)
}

// The order is that of semantic versioning, except that a hotfix follows its release.
func TestReleaseCompare(t *testing.T) {
	ascending := []string{
		"0.0.0-unknown", "1.0.0-1", "1.0.0-2", "1.0.0-10",
		"1.0.0-rc", "1.0.0-rc.1", "1.0.0-rc.2", "1.0.0-rc.10", "1.0.0-rc.a", "1.0.0",
		"1.0.0-hotfix.2", "1.0.0-hotfix.10", "1.0.1-dev", "1.2.9", "1.2.10", "1.10.0", "2.0.0",
	}
	for i, left := range ascending {
		for j, right := range ascending {
			if got, want := mustParseRelease(t, left).Compare(mustParseRelease(t, right)), sign(i-j); sign(got) != want {
				t.Errorf("Compare(%s, %s) = %d, want the sign %d", left, right, got, want)
			}
		}
	}
}

func TestReleaseHas_ExcludesPreRelease(t *testing.T) {
	const since143 = cluster.ReadOnlyAcceptsWrites
	for release, want := range map[string]bool{
		"0.0.0-unknown": false, "1.4.2": false, "1.4.3-rc.1": false,
		"1.4.3": true, "1.4.4-rc.1": true, "1.5.0": true, "2.0.0": true,
	} {
		t.Run(release, func(t *testing.T) {
			if got := mustParseRelease(t, release).Has(since143); got != want {
				t.Errorf("Has(a feature of 1.4.3) = %t, want %t", got, want)
			}
		})
	}
}

func TestReleaseIsZero_UnreportedVersion(t *testing.T) {
	for release, want := range map[string]bool{"0.0.0-unknown": true, "0.0.0": true, "0.0.1": false, "1.0.0": false} {
		t.Run(release, func(t *testing.T) {
			if got := mustParseRelease(t, release).IsZero(); got != want {
				t.Errorf("IsZero() = %t, want %t", got, want)
			}
		})
	}
}

func mustParseRelease(t *testing.T, input string) cluster.Release {
	t.Helper()
	release, err := cluster.ParseRelease(input)
	if err != nil {
		t.Fatal(err)
	}
	return release
}

func sign(number int) int { return min(max(number, -1), 1) }

func TestIsNewerThanKnown_BeginsWithTheNextPatch(t *testing.T) {
	known := cluster.NewestKnownRelease()
	hotfix := known
	hotfix.Pre = "hotfix.3"
	next := cluster.Release{Major: known.Major, Minor: known.Minor, Patch: known.Patch + 1, Pre: "dev"}
	for name, test := range map[string]struct {
		release cluster.Release
		want    bool
	}{
		"unknown release":      {cluster.Release{}, false},
		"newest known release": {known, false},
		"its hotfix":           {hotfix, false},
		"next patch":           {next, true},
	} {
		t.Run(name, func(t *testing.T) {
			if got := test.release.IsNewerThanKnown(); got != test.want {
				t.Errorf("IsNewerThanKnown() of %v = %t, want %t", test.release, got, test.want)
			}
		})
	}
}

func TestReleaseBase_StripsOnlyHotfix(t *testing.T) {
	for release, want := range map[string]string{"1.8.1-hotfix.3": "1.8.1", "1.8.1-rc.1": "1.8.1-rc.1"} {
		t.Run(release, func(t *testing.T) {
			if got := mustParseRelease(t, release).Base().String(); got != want {
				t.Errorf("Base() = %s, want %s", got, want)
			}
		})
	}
}

func TestRelease_IsPreRelease(t *testing.T) {
	for release, want := range map[string]bool{
		"1.8.0-rc.1": true, "1.8.0-dev": true, "1.8.0": false, "1.8.1-hotfix.3": false, "0.0.0-unknown": false,
	} {
		t.Run(release, func(t *testing.T) {
			if got := mustParseRelease(t, release).IsPreRelease(); got != want {
				t.Errorf("IsPreRelease() = %t, want %t", got, want)
			}
		})
	}
}
