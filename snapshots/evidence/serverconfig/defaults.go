package serverconfig

import (
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/defaults"
	"restate-lint/snapshots/text"
)

// computedDefaultPattern matches the settings whose defaults a server computes from its number of
// processors, its memory or its limit for messages.
var computedDefaultPattern = text.LazyRegexp(
	`rocksdb-(max-background-\w+|max-sub-compactions|memory-budget|.*-threads)$|` +
		`(request-size|eager-state-size|per-invocation-memory)-limit$`)

// IsCustomized reports whether the value that a node reports for the named setting (in the SQL
// table "config") shows that the operator has configured it. release is the node's release.
// hasValue must report whether the node's value equals its argument.
//
// The value is compared with the default of the nearest tested patch release. The result is false
// if that release's defaults are unknown, or if the server computes the default. It is also false
// if the setting has a default and the capture hides the value.
func IsCustomized(name string, release cluster.Release, hasValue func(string) bool) bool {
	nearest := nearestTestedPatch(release)
	if !nearest.Has(cluster.NodeTables) || hasValue("null") || computedDefaultPattern().MatchString(name) {
		return false
	}
	// the table omits some settings unless they are configured
	value, hasDefault := defaults.Lookup(name, nearest.String())
	if !hasDefault {
		return true
	}
	if hasValue(value) {
		return false
	}
	return value == "null" || !hasValue(Redacted)
}

// nearestTestedPatch returns the newest tested patch of the same minor release that is not newer
// than release, or else the oldest. It returns the zero Release if no patch was tested.
func nearestTestedPatch(release cluster.Release) (nearest cluster.Release) {
	for _, tested := range loadCatalog().releases {
		if tested.Major != release.Major || tested.Minor != release.Minor {
			continue
		}
		if nearest.IsZero() || tested.Compare(release) <= 0 {
			nearest = tested
		}
	}
	return nearest
}
