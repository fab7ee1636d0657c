package compat

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/snapshots/cluster"
)

// A Minor holds the constraints that the release notes state for one minor release of Restate.
type Minor struct {
	// LatestPatch is the newest known patch release. MinUpgradeFrom is the oldest release that can
	// be upgraded to it directly, and MinRollbackTo the oldest that it can be rolled back to.
	LatestPatch, MinUpgradeFrom, MinRollbackTo cluster.Release
}

// knownReleases lists the known minor releases in ascending order.
var knownReleases = []Minor{
	{Release(5, 3), Release(4, 0), Release(4, 0)},
	{Release(6, 2), Release(5, 0), Release(5, 0)},
	{Release(7, 14), Release(6, 0), Release(6, 0)},
	{cluster.NewestKnownRelease(), Release(7, 3), Release(7, 3)},
}

// KnownReleases returns the known minor releases in ascending order.
func KnownReleases() []Minor { return slices.Clone(knownReleases) }

// Release returns the release 1.minor.patch.
func Release(minor, patch int) cluster.Release {
	return cluster.Release{Major: 1, Minor: minor, Patch: patch}
}

// IsSameMinor reports whether a and b are patches of one minor release.
func IsSameMinor(a, b cluster.Release) bool { return a.Major == b.Major && a.Minor == b.Minor }

// Lookup returns the minor release of r, or the zero value if it is unknown.
func Lookup(r cluster.Release) Minor {
	for _, known := range knownReleases {
		if IsSameMinor(known.LatestPatch, r) {
			return known
		}
	}
	return Minor{}
}

// IsKnown reports whether the minor release of r is known.
func IsKnown(r cluster.Release) bool { return Lookup(r) != Minor{} }

// JudgedAs returns the release whose facts apply to r: the newest known patch if r is a newer patch
// of a known minor release, the base of a hotfix, and otherwise r itself.
func JudgedAs(r cluster.Release) cluster.Release {
	if latest := Lookup(r).LatestPatch; !latest.IsZero() && r.Compare(latest) > 0 {
		return latest
	}
	return r.Base()
}

// IsUnknownPatch reports whether r, or the release that the hotfix r was built on, is newer than all
// known patches of a known minor release.
func IsUnknownPatch(r cluster.Release) bool { return JudgedAs(r) != r.Base() }

// NextRelease returns the release that a node on from must run next on its way to the newer release
// to. That is to itself if the upgrade is direct. An intermediate release is the newest known patch
// of its minor release, or else patch 0.
func NextRelease(from, to cluster.Release) cluster.Release {
	if from.Major != to.Major || from.Minor >= to.Minor {
		return to
	}
	next := cluster.Release{Major: from.Major, Minor: from.Minor + 1}
	switch {
	case from.Compare(Lookup(next).MinUpgradeFrom) < 0:
		return Lookup(from).LatestPatch
	case IsSameMinor(next, to):
		return to
	case IsKnown(next):
		return Lookup(next).LatestPatch
	}
	return next
}

// ParseTarget parses a release such as "1.7.12" or "v1.7.12", which need not be known. "1.7" means
// its newest known patch, or patch 0 if none is known. "latest" means the newest known release.
func ParseTarget(text string) (cluster.Release, error) {
	if text == "latest" {
		return cluster.NewestKnownRelease(), nil
	}
	digits := strings.TrimPrefix(text, "v")
	short := strings.Count(digits, ".") == 1
	if short {
		digits += ".0"
	}
	target, err := cluster.ParseRelease(digits)
	switch {
	case err != nil || target.IsZero():
		return target, fmt.Errorf("%q is not a release such as 1.7 or 1.7.12", text)
	case short && IsKnown(target):
		return Lookup(target).LatestPatch, nil
	}
	return target, nil
}

// ParseKnownTarget is like ParseTarget, but an unknown minor release is an error.
func ParseKnownTarget(text string) (cluster.Release, error) {
	target, err := ParseTarget(text)
	if err == nil && !IsKnown(target) {
		oldest := knownReleases[0].LatestPatch
		err = fmt.Errorf("this version of restate-lint does not know Restate %s. It knows %d.%d to %v",
			strings.TrimPrefix(text, "v"), oldest.Major, oldest.Minor, cluster.NewestKnownRelease())
	}
	return target, err
}
