package golden

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/analyze/lint"
	"restate-lint/internal/safefile"
	"restate-lint/internal/wording"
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

// encodeFindings returns one JSON object for each finding. A finding with a set has its phrase in
// place of a title, whose counts would change with every trim. Such findings are united if they
// differ only in their causes, which a golden does not store.
func encodeFindings(findings []lint.Finding) (objects []string) {
	type key struct{ identity, phrase string }
	var keys []key
	groups := make(map[key][]*lint.Finding)
	for i := range findings {
		k := key{findings[i].Identity(), findings[i].PluralPhrase}
		if groups[k] = append(groups[k], &findings[i]); len(groups[k]) == 1 {
			keys = append(keys, k)
		}
	}
	slices.SortFunc(keys, func(a, b key) int {
		return cmp.Or(compareNatural(a.identity, b.identity), cmp.Compare(a.phrase, b.phrase))
	})
	counts := make(map[string]int)
	for _, k := range keys {
		f, fingerprint := groups[k][0], k.identity
		if counts[k.identity]++; counts[k.identity] > 1 {
			fingerprint += "#" + strconv.Itoa(counts[k.identity])
		}
		if f.Affected.IsZero() {
			suppressed := ""
			if f.Suppressed != nil {
				suppressed = `"suppressed": {"by": ` + quoteJSON(string(f.Suppressed.By)) + "}, "
			}
			objects = append(objects, fmt.Sprintf(`{"severity": "%v", %s"fingerprint": %s, "title": %s}`, f.Severity,
				suppressed, quoteJSON(fingerprint), quoteJSON(f.Title)))
			continue
		}
		var sets []lint.Set
		for _, part := range groups[k] {
			sets = append(sets, part.Affected)
		}
		lines := strings.Join(lint.Union(sets...).Lines(), "\",\n      \"")
		objects = append(objects, fmt.Sprintf("{\"fingerprint\": %s, \"plural_phrase\": %s, \"affected\": [\n      \"%s\"\n    ]}",
			quoteJSON(fingerprint), quoteJSON(k.phrase), lines))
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
	quoted, _ := format.MarshalJSON(text, "", "") // marshaling a string cannot fail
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
