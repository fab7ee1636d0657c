// Package settings knows the settings of Restate's servers, as the servers themselves answered. TestSettingsOfAllReleases in internal/testing/livecluster
// adds a release to table.tsv.
package serverconfig

import (
	_ "embed"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/xrash/smetrics"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// A Setting is one that some release reads.
type Setting struct {
	// Name is its whole name, such as "worker.storage.rocksdb-disable-wal". Names in a list of tables stand after "[]".
	Name string
	// Type is what it takes: see Refuses.
	Type string
	// Since and Until are the first and the last release that read it, of those that were asked. The zero Until is none.
	Since, Until cluster.Release
	// Now is its new name, if servers tell one.
	Now string
	// Flag is "flag" if the command line has the setting as well, and "flag and variable" if its variable is read like the flag.
	Flag string
	// Needs are the settings that a table must have, under the name "table", and those that must stand beside a choice.
	Needs map[string][]string

	letters string // of its name, without the signs between the words
}

//go:embed table.tsv
var written string

// A table has the settings by their names, and the releases that were asked, the oldest first.
type table struct {
	settings map[string]*Setting
	asked    []cluster.Release
}

var known = sync.OnceValue(func() table {
	t := table{settings: make(map[string]*Setting)}
	head, rows, _ := strings.Cut(written, "\n")
	for name := range strings.FieldsSeq(head[strings.LastIndexByte(head, '\t'):]) {
		t.asked = append(t.asked, release(name))
	}
	for row := range strings.Lines(rows) {
		fields := append(strings.Split(strings.TrimSuffix(row, "\n"), "\t"), "", "", "")
		s := &Setting{Name: fields[0], Since: release(fields[2]), Until: release(fields[3]), Now: fields[4], Flag: fields[5], Needs: make(map[string][]string)}
		for _, match := range needs().FindAllStringSubmatch(fields[1], -1) {
			s.Needs[match[1]] = strings.Fields(match[2])
		}
		s.letters = plain.Replace(s.Name)
		s.Type = needs().ReplaceAllString(fields[1], "$1")
		t.settings[s.Name] = s
	}
	return t
})

var needs = text.LazyRegexp(`([\w-]+)\(([^)]*)\)`)

func release(name string) cluster.Release {
	release, _ := cluster.ParseRelease(name)
	return release
}

func (s *Setting) isTable() bool { return s.Type == "table" }

// Find returns the setting of this name; nil if no release reads it.
func Find(name string) *Setting { return known().settings[name] }

// parts are what dots divide in the names of all settings, without the signs between their words.
var parts = sync.OnceValue(func() map[string]bool {
	parts := make(map[string]bool)
	for name := range known().settings {
		for part := range strings.SplitSeq(name, ".") {
			parts[plain.Replace(part)] = true
		}
	}
	return parts
})

// Names returns the whole names of all settings, sorted.
func Names() []string { return slices.Sorted(maps.Keys(known().settings)) }

// Known reports whether some setting, or the table of one, is called so.
func Known(name string) bool { return parts()[plain.Replace(name)] }

// Asked returns the releases that were asked for their settings, the oldest first.
func Asked() []cluster.Release { return slices.Clone(known().asked) }

// Releases returns the oldest and the newest release that was asked for its settings.
func Releases() (oldest, newest cluster.Release) {
	asked := known().asked
	return asked[0], asked[len(asked)-1]
}

// ReadBy reports whether a release reads the setting. One that was not asked may do so if one of its neighbours does.
func (s *Setting) ReadBy(release cluster.Release) bool {
	asked := known().asked
	i, found := slices.BinarySearchFunc(asked, release, cluster.Release.Compare)
	before, after := asked[max(i-1, 0)], asked[min(i, len(asked)-1)]
	if found {
		before = after
	}
	return s.Since.Compare(after) <= 0 && (s.Until.IsZero() || s.Until.Compare(before) >= 0)
}

// Unused reports whether a release knows the setting, and does nothing with it. Only release notes tell that.
func (s *Setting) Unused(release cluster.Release) bool {
	return s.Name == "networking.http2-adaptive-window" && release.AtLeast(1, 8, 0)
}

// Ignored returns the part of a setting's name that a release does not read: the setting itself, or a table that it is in. It is empty if the
// release reads it.
func Ignored(name string, release cluster.Release) string {
	for end := range len(name) + 1 {
		if end < len(name) && name[end] != '.' {
			continue
		}
		part := name[:end]
		known := Find(part)
		switch {
		case known == nil || !known.ReadBy(release) || known.Unused(release):
			return part
		case !known.isTable() || Find(part+".*") != nil:
			return "" // what stands in it is free
		}
	}
	return ""
}

// Renamed returns what a release calls the setting that has another name here: its new name, the same letters with other signs between them or one
// slip, or the same name in a table of this one. It is empty if nothing is sure to mean the same.
func Renamed(name string, release cluster.Release) string {
	if s := Find(name); s != nil {
		if now := Find(s.Now); now != nil && now.ReadBy(release) {
			return s.Now
		}
		return ""
	}
	parent, own := split(name)
	letters := plain.Replace(name)
	var same, near, inside []string
	for other, s := range known().settings {
		table, last := split(other)
		switch {
		case last == own:
			inside = append(inside, other)
		case !s.ReadBy(release):
		case s.letters == letters:
			same = append(same, other)
		case table == parent && misspelt(own, last):
			near = append(near, other)
		}
	}
	if len(inside) == 1 && !(strings.HasPrefix(inside[0], parent) && Find(inside[0]).ReadBy(release) && Find(inside[0]).namesItself()) {
		inside = nil
	}
	for _, found := range [][]string{same, near, inside} {
		if len(found) == 1 {
			return found[0]
		}
	}
	return ""
}

// namesItself reports whether the last part of the name says what the setting is for. Names such as in-memory, path or mode could be for anything.
func (s *Setting) namesItself() bool {
	table, own := split(s.Name)
	words := strings.Split(own, "-")
	return s.isTable() || len(words) > 2 || strings.Contains(table, words[0])
}

var noDigits = text.LazyRegexp(`\D+`)

// misspelt reports whether a name is another one with one slip, or with two letters in the wrong order. Two slips can turn min into max, and
// another digit is another version.
func misspelt(written, name string) bool {
	if len(written) < max(6, len(name)-1) || len(written) > len(name)+1 {
		return false
	}
	slips := smetrics.WagnerFischer(written, name, 1, 1, 1)
	swapped := slips == 2 && slices.Equal(slices.Sorted(slices.Values([]byte(written))), slices.Sorted(slices.Values([]byte(name))))
	return (slips == 1 || swapped) && noDigits().ReplaceAllString(written, "") == noDigits().ReplaceAllString(name, "")
}

var plain = strings.NewReplacer("_", "", "-", "", ".", "")

// split separates a name from that of its table, which ends in a dot.
func split(name string) (table, own string) {
	dot := strings.LastIndexByte(name, '.')
	return name[:dot+1], name[dot+1:]
}
