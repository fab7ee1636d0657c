package defaults

import (
	_ "embed"
	"slices"
	"strings"
	"sync"
)

// defaultsTSV has the values that servers without any configuration report in the table config. The
// header lists the measured releases. A row has a setting, its default, and the releases with that
// default unless all have it. TestDefaultsOfAllReleases in internal/testing/livecluster writes it.
//
// Golden files omit these values, so the defaults of a listed release must never change.
//
//go:embed defaults.tsv
var defaultsTSV string

// defaultsFromSourceTSV has further rows, for the releases of which no server was available.
//
//go:embed defaults_from_source.tsv
var defaultsFromSourceTSV string

// A releaseDefault is the default of a setting in some releases.
type releaseDefault struct {
	value    string
	releases []string
}

var loadDefaults = sync.OnceValue(func() map[string][]releaseDefault {
	head, rows, _ := strings.Cut(defaultsTSV, "\n")
	measured := strings.Fields(head[strings.LastIndexByte(head, '\t'):])
	defaults := make(map[string][]releaseDefault)
	for row := range strings.Lines(rows + defaultsFromSourceTSV) {
		if row[0] == '#' {
			continue
		}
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

// Lookup returns the value that a server of the given release, such as "1.8.1", reports for a
// setting that is not configured. ok is false if that exact release is in neither table, if it
// does not report the setting, or if the default depends on the machine.
func Lookup(name, release string) (value string, ok bool) {
	if value, ok = findRow(name, release); ok {
		return value, value != ""
	}
	if base, isFromSource := findRow("*", release); isFromSource {
		return Lookup(name, base)
	}
	return "", false
}

func findRow(name, release string) (value string, ok bool) {
	for _, d := range loadDefaults()[name] {
		if slices.Contains(d.releases, release) {
			return d.value, true
		}
	}
	return "", false
}
