package golden

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/internal/safefile"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/text/escape"
)

// ErrConflict is wrapped by the error for a golden that contains git merge conflict markers.
var ErrConflict = safefile.ErrConflict

// Encode returns the golden as JSON with one entity, finding or log per line. The encoding
// is deterministic, and escapes terminal control characters.
func (g *Golden) Encode() []byte {
	source := ""
	if g.Source != "" {
		source = ` "source": ` + quoteJSON(g.Source) + ","
	}
	return fmt.Appendf(nil, goldenFileTemplate, analyze.SchemaVersion, quoteJSON(g.Capture), source,
		joinJSONLines(encodeFacts(g.Facts)), joinJSONLines(encodeFindings(g.Findings)))
}

// groupedKinds are the kinds of entities that a golden file stores in groups with equal facts. The
// kind of a group is the plural, and its name lists the ids, as in "partitions 0-2 7".
var groupedKinds = []string{"log", "partition"}

// memberKind returns the kind of the members of e if e is a group, and otherwise the kind of e.
func memberKind(e analyze.Entity) string {
	if singular := strings.TrimSuffix(e.Kind, "s"); slices.Contains(groupedKinds, singular) {
		return singular
	}
	return e.Kind
}

// encodeFacts returns one JSON member for each entity or group.
func encodeFacts(all map[analyze.Entity]analyze.Facts) (members []string) {
	type group struct{ kind, value string }
	values, groups := make(map[analyze.Entity]string), make(map[group][]uint32)
	for entity, facts := range all {
		var fields []string
		for _, fact := range slices.Sorted(maps.Keys(facts)) {
			if value := facts[fact].Text; value != "" {
				fields = append(fields, quoteJSON(fact)+": "+quoteJSON(value))
			}
		}
		value := "{" + strings.Join(fields, ", ") + "}"
		if slices.Contains(groupedKinds, entity.Kind) && entity == analyze.NumberedEntity(entity.Kind, entity.ID) && entity.ID < maxGrouped {
			g := group{entity.Kind, value}
			groups[g] = append(groups[g], entity.ID)
		} else {
			values[entity] = value
		}
	}
	for g, ids := range groups {
		slices.Sort(ids)
		kind := wording.Plural(len(ids), g.kind, g.kind+"s")
		values[analyze.NamedEntity(kind, strings.Join(wording.FormatRanges(ids), " "))] = g.value
	}
	sortKey := func(e analyze.Entity) string {
		e.Kind = memberKind(e)
		return e.String()
	}
	for _, entity := range slices.SortedFunc(maps.Keys(values), func(a, b analyze.Entity) int {
		return compareNatural(sortKey(a), sortKey(b))
	}) {
		members = append(members, quoteJSON(entity.String())+": "+values[entity])
	}
	return members
}

// maxGrouped bounds the members of all groups of one kind, and their ids. Restate's partition ids
// have 16 bits, and each partition has one log.
const maxGrouped = 1 << 16

// expandGroups replaces each group in facts with its members.
func expandGroups(facts map[analyze.Entity]analyze.Facts) error {
	counts := make(map[string]uint64)
	for _, group := range slices.Collect(maps.Keys(facts)) {
		kind := memberKind(group)
		if kind == group.Kind {
			continue
		}
		for word := range strings.FieldsSeq(group.Name) {
			from, to, _ := strings.Cut(word, "-")
			first, errFirst := strconv.ParseUint(from, 10, 16)
			last, errLast := strconv.ParseUint(cmp.Or(to, from), 10, 16)
			if counts[kind] += last - first + 1; errFirst != nil || errLast != nil || first > last || counts[kind] > maxGrouped {
				return fmt.Errorf("%q is not a list of distinct %s, such as \"%[2]s 0-2 7\"", group, group.Kind)
			}
			for id := first; id <= last; id++ {
				facts[analyze.NumberedEntity(kind, uint32(id))] = facts[group]
			}
		}
		delete(facts, group)
	}
	return nil
}

// A recordKey is unique among the findings of a golden file.
type recordKey struct {
	identity string
	unit     lint.Unit // empty for a finding without a set
}

// encodeFindings returns one JSON object for each finding. Findings with a set are united if they
// differ only in their causes or their wording, which a golden does not store.
func encodeFindings(records []statediff.Record) (objects []string) {
	groups := make(map[recordKey][]statediff.Record)
	for _, r := range records {
		key := recordKey{r.Identity(), r.Affected.Unit}
		groups[key] = append(groups[key], r)
	}
	for _, key := range slices.SortedFunc(maps.Keys(groups), func(a, b recordKey) int {
		return cmp.Or(compareNatural(a.identity, b.identity), cmp.Compare(a.unit, b.unit))
	}) {
		if r := groups[key][0]; r.Affected.IsZero() {
			suppressed := ""
			if r.Suppressed {
				suppressed = `, "suppressed": true`
			}
			objects = append(objects, fmt.Sprintf(`{"fingerprint": %s, "severity": "%v"%s}`, quoteJSON(key.identity), r.Severity, suppressed))
			continue
		}
		var sets []lint.Set
		for _, r := range groups[key] {
			sets = append(sets, r.Affected)
		}
		lines := strings.Join(lint.Union(sets...).Lines(), "\",\n      \"")
		objects = append(objects, fmt.Sprintf("{\"fingerprint\": %s, \"affected\": [\n      \"%s\"\n    ]}", quoteJSON(key.identity), lines))
	}
	return objects
}

const goldenFileTemplate = `{"schema_version": %d, "captures": [{
  "name": %s,%s
  "facts": {%s},
  "findings": [%s]
}]}
`

func joinJSONLines(list []string) string {
	if len(list) == 0 {
		return ""
	}
	return "\n    " + strings.Join(list, ",\n    ") + "\n  "
}

func quoteJSON(text string) string {
	quoted, _ := escape.MarshalJSON(text, "", "") // marshaling a string cannot fail
	return string(quoted)
}

// compareNatural compares strings with runs of digits in numeric order: "partition 2" sorts before
// "partition 10".
func compareNatural(a, b string) int {
	digits := func(text string) int { return len(text) - len(strings.TrimLeft(text, "0123456789")) }
	for x, y := a, b; x != "" && y != ""; x, y = x[1:], y[1:] {
		if order := cmp.Or(digits(x)-digits(y), cmp.Compare(x[0], y[0])); order != 0 {
			return order
		}
	}
	return cmp.Or(len(a)-len(b), strings.Compare(a, b))
}
