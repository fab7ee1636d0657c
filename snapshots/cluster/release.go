package cluster

import (
	"cmp"
	"fmt"
	"math"
	"strings"

	"golang.org/x/mod/semver"
)

// Release is a version of Restate. Use Compare to order releases. The zero value means that the
// release is unknown.
type Release struct {
	Major, Minor, Patch int
	// Pre is the suffix, such as "rc.1", "dev" or "hotfix.3", or "" for a final release.
	Pre string
}

// ParseRelease reads "1.7.12", "1.7.0-rc.1" or "1.7.7-dev+abc"; build metadata after the plus sign
// is dropped.
func ParseRelease(input string) (Release, error) {
	version, _, _ := strings.Cut("v"+input, "+")
	numbers, pre, _ := strings.Cut(version, "-")
	majorDigits, rest, _ := strings.Cut(numbers[1:], ".")
	minorDigits, patchDigits, _ := strings.Cut(rest, ".")
	major, hasMajor := parseDecimal(majorDigits, math.MaxInt32)
	minor, hasMinor := parseDecimal(minorDigits, math.MaxInt32)
	patch, hasPatch := parseDecimal(patchDigits, math.MaxInt32)
	if !semver.IsValid("v"+input) || !hasMajor || !hasMinor || !hasPatch {
		return Release{}, fmt.Errorf("invalid release %q: want a semantic version such as 1.7.12 or 1.7.0-rc.1", input)
	}
	return Release{Major: int(major), Minor: int(minor), Patch: int(patch), Pre: pre}, nil
}

// IsZero reports whether the release is unknown: the zero value, or "0.0.0-unknown", which Restate
// 1.6 and later show for a node that has not reported its version.
func (release Release) IsZero() bool {
	return release.Major == 0 && release.Minor == 0 && release.Patch == 0
}

// Compare returns a negative number if the release is older than the other one, 0 if they are
// equal, and a positive number if it is newer. A pre-release is older than its final release. A
// hotfix is newer than its final release, unlike in semantic versioning. The zero Release is older
// than all others.
func (release Release) Compare(other Release) int {
	numbers := cmp.Or(cmp.Compare(release.Major, other.Major), cmp.Compare(release.Minor, other.Minor),
		cmp.Compare(release.Patch, other.Patch))
	if numbers != 0 || release.Pre == other.Pre {
		return numbers
	}
	switch {
	case release.IsHotfix() && !other.IsHotfix():
		return 1
	case other.IsHotfix() && !release.IsHotfix():
		return -1
	}
	return semver.Compare("v"+release.String(), "v"+other.String())
}

// IsHotfix reports whether the release is a hotfix, such as 1.8.1-hotfix.3: a final release plus
// chosen fixes, which need not include those of earlier hotfixes. Source: docs/dev/hotfix.md in
// Restate's repository.
func (release Release) IsHotfix() bool { return strings.HasPrefix(release.Pre, "hotfix") }

// Base returns the release that a hotfix was built on, such as 1.8.1 for 1.8.1-hotfix.3. It returns
// any other release unchanged.
func (release Release) Base() Release {
	if release.IsHotfix() {
		release.Pre = ""
	}
	return release
}

// IsPreRelease reports whether the release precedes the final release with its numbers, as
// 1.8.0-rc.1 and 1.8.0-dev do. It may have any of the changes of that final release. The result is
// false for a hotfix and for an unknown release.
func (release Release) IsPreRelease() bool { return release.Base().Pre != "" && !release.IsZero() }

// Final returns the release without its suffix, such as 1.8.0 for 1.8.0-rc.1. Use it to decide
// whether a pre-release may have a hazard that came with the final release.
func (release Release) Final() Release {
	release.Pre = ""
	return release
}

// NewestKnownRelease returns the newest release of Restate that the tables of restate-lint cover.
func NewestKnownRelease() Release { return Release{Major: 1, Minor: 8, Patch: 2} }

// IsNewerThanKnown reports whether the release comes after NewestKnownRelease and its hotfixes.
func (release Release) IsNewerThanKnown() bool {
	return release.Base().Compare(NewestKnownRelease()) > 0
}

// String formats the release as ParseRelease accepts it.
func (release Release) String() string {
	printed := fmt.Sprintf("%d.%d.%d", release.Major, release.Minor, release.Patch)
	if release.Pre != "" {
		printed += "-" + release.Pre
	}
	return printed
}

// MarshalText implements encoding.TextMarshaler with the format of String.
func (release Release) MarshalText() ([]byte, error) { return []byte(release.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler with ParseRelease.
func (release *Release) UnmarshalText(text []byte) (err error) {
	*release, err = ParseRelease(string(text))
	return err
}
