package serverconfig

import (
	_ "embed"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/xrash/smetrics"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// A Setting is the catalog entry for a configuration option that at least one Restate release
// reads.
type Setting struct {
	// Name is the full dotted name, such as "worker.storage.rocksdb-disable-wal". In a list of
	// tables, "[]" precedes the names of the fields.
	Name string
	// Type describes the accepted values, such as "duration", an integer range "1..255" or choices
	// "a|b". See Rejects.
	Type string
	// Since and Until are the first and last tested releases that read the setting. Until is zero
	// if the newest release still reads it.
	Since, Until cluster.Release
	// ReplacedBy is the setting's new name if servers report one, and empty otherwise.
	ReplacedBy string
	// Flag is "flag" if the setting is also a command-line flag, "flag and variable" if its
	// environment variable is parsed like that flag, and empty otherwise.
	Flag string
	// Requires maps a choice of this setting to the sibling settings that it requires. The key
	// "table" lists the required settings inside a table.
	Requires map[string][]string

	bareName string // Name without dots, dashes and underscores
}

//go:embed table.tsv
var catalogTSV string

//go:embed table_from_source.tsv
var catalogFromSourceTSV string

// A catalog holds all known settings by full name, and the releases that it covers, oldest first.
// measured leaves out the releases that are known only from their source.
type catalog struct {
	settings           map[string]*Setting
	releases, measured []cluster.Release
}

var loadCatalog = sync.OnceValue(parseCatalog)

func parseCatalog() catalog {
	parsed := catalog{settings: make(map[string]*Setting)}
	parsed.measured = parsed.addRows(catalogTSV)
	parsed.releases = slices.Concat(parsed.measured, parsed.addRows(catalogFromSourceTSV))
	slices.SortFunc(parsed.releases, cluster.Release.Compare)
	return parsed
}

// addRows adds or replaces the settings in a table, and returns the releases in its header.
func (c catalog) addRows(table string) []cluster.Release {
	head, rows, _ := strings.Cut(table, "\n")
	for row := range strings.Lines(rows) {
		if row[0] != '#' {
			setting := parseCatalogRow(row)
			c.settings[setting.Name] = setting
		}
	}
	return lists.Map(strings.Fields(head[strings.LastIndexByte(head, '\t'):]), releaseOrZero)
}

// parseCatalogRow parses a line of table.tsv, whose last three columns are optional.
func parseCatalogRow(row string) *Setting {
	fields := append(strings.Split(strings.TrimSuffix(row, "\n"), "\t"), "", "", "")
	setting := &Setting{
		Name:       fields[0],
		Since:      releaseOrZero(fields[2]),
		Until:      releaseOrZero(fields[3]),
		ReplacedBy: fields[4],
		Flag:       fields[5],
		Requires:   make(map[string][]string),
	}
	for _, match := range requirementPattern().FindAllStringSubmatch(fields[1], -1) {
		setting.Requires[match[1]] = strings.Fields(match[2])
	}
	setting.bareName = separatorRemover.Replace(setting.Name)
	setting.Type = requirementPattern().ReplaceAllString(fields[1], "$1")
	return setting
}

// requirementPattern matches an allowed value in the type column of table.tsv, followed in
// parentheses by the keys that this value requires, as in "fixed-delay(interval)".
var requirementPattern = text.LazyRegexp(`([\w-]+)\(([^)]*)\)`)

func releaseOrZero(name string) cluster.Release {
	release, _ := cluster.ParseRelease(name)
	return release
}

func (s *Setting) isTable() bool { return s.Type == "table" }

// LookupSetting returns the catalog entry with the given full name, or nil if no release reads such
// a setting.
func LookupSetting(name string) *Setting { return loadCatalog().settings[name] }

// knownSegments returns the set of the dot-separated segments of all setting names, without dashes
// and underscores.
var knownSegments = sync.OnceValue(func() map[string]bool {
	parts := make(map[string]bool)
	for name := range loadCatalog().settings {
		for part := range strings.SplitSeq(name, ".") {
			parts[separatorRemover.Replace(part)] = true
		}
	}
	return parts
})

// SettingNames returns the full names of all settings in the catalog, sorted.
func SettingNames() []string { return slices.Sorted(maps.Keys(loadCatalog().settings)) }

// IsKnownKey reports whether name is one dot-separated segment of the name of any setting, ignoring
// dashes and underscores.
func IsKnownKey(name string) bool { return knownSegments()[separatorRemover.Replace(name)] }

// TestedReleases returns the releases whose settings were measured for the catalog, oldest first.
func TestedReleases() []cluster.Release { return slices.Clone(loadCatalog().measured) }

// TestedRange returns the oldest and the newest release that the catalog covers. Unlike
// TestedReleases, it counts the releases that are known only from their source.
func TestedRange() (oldest, newest cluster.Release) {
	tested := loadCatalog().releases
	return tested[0], tested[len(tested)-1]
}

// IsReadBy reports whether the given Restate release reads the setting. For a release that was not
// tested, it returns true if the nearest older or the nearest newer tested release reads it.
func (s *Setting) IsReadBy(release cluster.Release) bool {
	tested := loadCatalog().releases
	i, found := slices.BinarySearchFunc(tested, release.Base(), cluster.Release.Compare)
	before := tested[max(i-1, 0)]
	after := tested[min(i, len(tested)-1)]
	if found {
		before = after
	}
	isRemoved := !s.Until.IsZero() && s.Until.Compare(before) < 0
	return s.Since.Compare(after) <= 0 && !isRemoved
}

// HasNoEffectIn reports whether release accepts the setting but ignores it. This fact comes from
// release notes, since servers do not report it.
func (s *Setting) HasNoEffectIn(release cluster.Release) bool {
	since, ok := ineffectiveSince[s.Name]
	return ok && release.Compare(since) >= 0
}

var ineffectiveSince = map[string]cluster.Release{
	"networking.http2-adaptive-window":    cluster.IgnoresAdaptiveWindow.Since(),
	"worker.cleanup-max-in-flight-purges": {Major: 1, Minor: 8, Patch: 2},
}

// IgnoredPrefix returns the shortest prefix of a setting's name that release does not read: the
// setting itself or an enclosing table. It returns "" if the release reads the setting.
func IgnoredPrefix(name string, release cluster.Release) string {
	for end := range len(name) + 1 {
		if end < len(name) && name[end] != '.' {
			continue
		}
		part := name[:end]
		known := LookupSetting(part)
		switch {
		case known == nil || !known.IsReadBy(release) || known.HasNoEffectIn(release):
			return part
		case !known.isTable() || LookupSetting(part+".*") != nil:
			return "" // the setting accepts arbitrary keys
		}
	}
	return ""
}

// SuggestName returns the setting of release that name most likely means: its new or former name,
// the same name with other separators or with one typo, or the same key in a nested table. It
// returns "" unless the match is unambiguous.
func SuggestName(name string, release cluster.Release) string {
	if setting := LookupSetting(name); setting != nil {
		if now := LookupSetting(setting.ReplacedBy); now != nil && now.IsReadBy(release) {
			return setting.ReplacedBy
		}
		return formerName(name, release)
	}
	return similarName(strings.ToLower(name), release)
}

// similarName is SuggestName for a name that no release knows.
func similarName(name string, release cluster.Release) string {
	parent, key := splitName(name)
	letters := separatorRemover.Replace(name)
	var sameLetters, typos, sameKey []string
	for other, setting := range loadCatalog().settings {
		table, last := splitName(other)
		switch {
		case last == key: // in any release, because a second table with this key makes it ambiguous
			sameKey = append(sameKey, other)
		case !setting.IsReadBy(release):
		case setting.bareName == letters:
			sameLetters = append(sameLetters, other)
		case table == parent && isTypoOf(key, last):
			typos = append(typos, other)
		}
	}
	switch {
	case len(sameLetters) == 1:
		return sameLetters[0]
	case len(typos) == 1:
		return typos[0]
	case len(sameKey) != 1:
		return ""
	}
	nested := LookupSetting(sameKey[0])
	if strings.HasPrefix(nested.Name, parent) && nested.IsReadBy(release) && nested.hasDistinctiveKey() {
		return sameKey[0]
	}
	return ""
}

// maxMisplacedName bounds the length in bytes of the names that MisplacedTable examines, and thus
// the depth of its search.
const maxMisplacedName = 200

// MisplacedTable detects a TOML table that was written under the wrong parent. It returns the name
// of the table as written, and the name under which the given release would read it: for example
// "invocation.default-retry-policy" and "default-retry-policy".
//
// It examines the tables in name, the full name of a setting, and those in value if that is a
// table. The results are empty unless exactly one table of the release has the same last name
// segment, and accepts a setting that the misplaced table contains.
func MisplacedTable(name string, value any, release cluster.Release) (written, right string) {
	if len(name) > maxMisplacedName {
		return "", ""
	}
	inner, _ := value.(map[string]any)
	for key, value := range lists.SortedEntries(inner) {
		if written, right = MisplacedTable(name+"."+key, value, release); written != "" {
			return written, right
		}
	}
	for end, char := range name {
		if char != '.' || LookupSetting(name[:end]) != nil {
			continue
		}
		_, key := splitName(name[:end])
		matches := lists.Filter(tablesByKey()[key], func(table string) bool {
			return IgnoredPrefix(table+name[end:], release) == ""
		})
		if len(matches) == 1 {
			return name[:end], matches[0]
		}
	}
	return "", ""
}

// tablesByKey returns the full names of all tables in the catalog, by their last segment.
var tablesByKey = sync.OnceValue(func() map[string][]string {
	tables := make(map[string][]string)
	for name, setting := range loadCatalog().settings {
		if _, key := splitName(name); setting.isTable() {
			tables[key] = append(tables[key], name)
		}
	}
	return tables
})

// formerName returns the one setting of release that newer releases have renamed to name, or "".
func formerName(name string, release cluster.Release) (former string) {
	for _, s := range loadCatalog().settings {
		if s.ReplacedBy == name && s.IsReadBy(release) {
			if former != "" {
				return ""
			}
			former = s.Name
		}
	}
	return former
}

// hasDistinctiveKey reports whether the last segment of the name identifies the setting on its own.
// Generic keys such as in-memory, path or mode do not.
func (s *Setting) hasDistinctiveKey() bool {
	table, key := splitName(s.Name)
	words := strings.Split(key, "-")
	return s.isTable() || len(words) > 2 || strings.Contains(table, words[0])
}

var nonDigitPattern = text.LazyRegexp(`\D+`)

// isTypoOf reports whether written differs from name by one edit or by two swapped letters. Two
// arbitrary edits could turn min into max, and a different digit means a different version, so
// neither counts.
func isTypoOf(written, name string) bool {
	if len(written) < max(6, len(name)-1) || len(written) > len(name)+1 {
		return false
	}
	edits := smetrics.WagnerFischer(written, name, 1, 1, 1)
	swapped := edits == 2 && slices.Equal(sortedBytes(written), sortedBytes(name))
	if edits != 1 && !swapped {
		return false
	}
	return nonDigitPattern().ReplaceAllString(written, "") == nonDigitPattern().ReplaceAllString(name, "")
}

func sortedBytes(word string) []byte { return slices.Sorted(slices.Values([]byte(word))) }

var separatorRemover = strings.NewReplacer("_", "", "-", "", ".", "")

// splitName splits a full setting name into its table prefix, including the final dot, and its key.
func splitName(name string) (table, key string) {
	dot := strings.LastIndexByte(name, '.')
	return name[:dot+1], name[dot+1:]
}
