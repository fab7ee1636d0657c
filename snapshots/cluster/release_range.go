package cluster

import (
	"fmt"
	"math"
)

// A ReleaseRange is the set of releases that a node or a cluster may run, as far as the input
// shows. The zero value contains every release.
type ReleaseRange struct {
	// Both bounds are inclusive. The zero Release means that there is no such bound.
	oldest, newest Release
}

// Exactly returns the range that contains only the given release. For an unknown release, it
// returns the range that contains every release.
func Exactly(release Release) ReleaseRange {
	if release.IsZero() {
		return ReleaseRange{}
	}
	return ReleaseRange{release, release}
}

// With returns a copy of r whose lower bound is the first release that has the feature.
func (r ReleaseRange) With(feature Feature) ReleaseRange {
	r.oldest = feature.Since()
	return r
}

// Without returns a copy of r whose upper bound is the last release that lacks the feature. The
// feature must have been introduced by a minor release, such as 1.7.0, and not by a patch release.
func (r ReleaseRange) Without(feature Feature) ReleaseRange {
	since := feature.Since()
	r.newest = Release{Major: since.Major, Minor: since.Minor - 1, Patch: math.MaxInt32}
	return r
}

// Oldest returns the oldest release in r, or the zero Release if r has no lower bound.
func (r ReleaseRange) Oldest() Release { return r.oldest }

// Exact returns the only release in r, or the zero Release if r contains several.
func (r ReleaseRange) Exact() Release {
	if r.oldest != r.newest {
		return Release{}
	}
	return r.oldest
}

// IsBefore reports whether every release in r is older than release.
func (r ReleaseRange) IsBefore(release Release) bool {
	return !r.newest.IsZero() && r.newest.Compare(release) < 0
}

// Contains reports whether release lies in r.
func (r ReleaseRange) Contains(release Release) bool {
	return r.oldest.Compare(release) <= 0 && !r.IsBefore(release)
}

// Has reports whether every release in r has the feature.
func (r ReleaseRange) Has(feature Feature) bool { return r.oldest.Has(feature) }

// MayHave reports whether some release in r has the feature.
func (r ReleaseRange) MayHave(feature Feature) bool { return !r.IsBefore(feature.Since()) }

// String returns "1.7.12", "1.5.x", "1.3 or older", "1.4 or newer", "1.4 to 1.5" or "unknown".
func (r ReleaseRange) String() string {
	oldest := fmt.Sprintf("%d.%d", r.oldest.Major, r.oldest.Minor)
	newest := fmt.Sprintf("%d.%d", r.newest.Major, r.newest.Minor)
	switch {
	case r == ReleaseRange{}:
		return "unknown"
	case r.oldest == r.newest:
		return r.oldest.String()
	case r.oldest.IsZero():
		return newest + " or older"
	case r.newest.IsZero():
		return oldest + " or newer"
	case oldest == newest:
		return oldest + ".x"
	}
	return oldest + " to " + newest
}
