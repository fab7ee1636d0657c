package serverconfig

import (
	_ "embed"
	"slices"
	"strings"
	"sync"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// defaultsTSV has the values that servers without any configuration report in the table config. The
// header lists the measured releases. A row has a setting, its default, and the releases with that
// default unless all have it. TestDefaultsOfAllReleases in internal/testing/livecluster writes it.
//
// Golden files omit these values, so the defaults of a listed release must never change.
//
//go:embed defaults.tsv
var defaultsTSV string

// A releaseDefault is the default of a setting in some releases.
type releaseDefault struct {
	value    string
	releases []string
}

var loadDefaults = sync.OnceValue(func() map[string][]releaseDefault {
	head, rows, _ := strings.Cut(defaultsTSV, "\n")
	measured := strings.Fields(head[strings.LastIndexByte(head, '\t'):])
	defaults := make(map[string][]releaseDefault)
	for row := range strings.Lines(rows) {
		name, rest, _ := strings.Cut(strings.TrimSuffix(row, "\n"), "\t")
		value, list, isPartial := strings.Cut(rest, "\t")
		releases := measured
		if isPartial {
			releases = strings.Fields(list)
		}
		defaults[name] = append(defaults[name], releaseDefault{value, releases})
	}
	return defaults
})

// Default returns the value that a server of the given release, such as "1.8.1", reports for a
// setting that is not configured. ok is false if that exact release was not measured, if it does
// not report the setting, or if the default depends on the machine.
func Default(name, release string) (value string, ok bool) {
	for _, d := range loadDefaults()[name] {
		if slices.Contains(d.releases, release) {
			return d.value, true
		}
	}
	return "", false
}

// computedDefaultPattern matches the settings whose defaults a server computes from its number of
// processors, its memory or its limit for messages.
var computedDefaultPattern = text.LazyRegexp(`rocksdb-(max-background-\w+|max-sub-compactions|memory-budget|.*-threads)$|` +
	`(request-size|eager-state-size|per-invocation-memory)-limit$`)

// IsCustomized reports whether a value in the table config shows that the operator has configured
// the setting. release is that of the reporting node, and hasValue compares the reported value. The
// defaults are those of the nearest measured patch. The result is false if they are unknown or
// computed, or if the capture hides a value that has a default.
func IsCustomized(name string, release cluster.Release, hasValue func(string) bool) bool {
	var nearest cluster.Release
	for _, tested := range loadCatalog().releases {
		if tested.Major == release.Major && tested.Minor == release.Minor && (nearest.IsZero() || tested.Compare(release) <= 0) {
			nearest = tested
		}
	}
	if !nearest.Has(cluster.NodeTables) || hasValue("null") || computedDefaultPattern().MatchString(name) {
		return false
	}
	// the table omits some settings unless they are configured
	value, hasDefault := Default(name, nearest.String())
	return !hasDefault || !hasValue(value) && (value == "null" || !hasValue(Redacted))
}
