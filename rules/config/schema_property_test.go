package config_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
	"pgregory.net/rapid"

	"restate-lint/internal/testing/property"
	"restate-lint/rules/config"
)

// A valuePool holds candidate values for a configuration field.
type valuePool []any

func (p valuePool) draw(t *rapid.T, label string) any { return rapid.SampledFrom(p).Draw(t, label) }

// wrongTypeValues omits numbers: in a string field the schema rejects them, but the YAML decoder
// converts them.
var wrongTypeValues = valuePool{"text", []any{"x"}, map[string]any{"x": 1}}

// drawObject generates a mapping from the field generators. Occasionally it omits a field,
// misspells a key, or uses a value of the wrong type.
func drawObject(t *rapid.T, label string, fields map[string]func() any) any {
	if rapid.IntRange(0, 60).Draw(t, label+" is something else") == 60 {
		return wrongTypeValues.draw(t, label)
	}
	drawn := make(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		switch n := rapid.IntRange(0, 100).Draw(t, label+" "+name); {
		case n == 100:
			drawn[name] = wrongTypeValues.draw(t, label+" "+name)
		case n == 99: // misspelled
			drawn[name+"s"] = fields[name]()
		case n == 98: // omitted
		default:
			drawn[name] = fields[name]()
		}
	}
	return drawn
}

// mostlyValid returns a generator that usually draws from valid, sometimes from invalid, and rarely
// from wrongTypeValues.
func mostlyValid(t *rapid.T, label string, valid, invalid valuePool) func() any {
	return func() any {
		switch n := rapid.IntRange(0, 60).Draw(t, label+" is wrong"); {
		case n == 60:
			return wrongTypeValues.draw(t, label)
		case n > 56:
			return invalid.draw(t, label)
		}
		return valid.draw(t, label)
	}
}

// listOf returns a generator of lists with up to two results of the generator one.
func listOf(t *rapid.T, label string, one func() any) func() any {
	return func() any {
		list := []any{}
		for range rapid.IntRange(0, 2).Draw(t, "how many "+label) {
			list = append(list, one())
		}
		return list
	}
}

// drawConfiguration generates the content of a configuration file, which may have mistakes.
func drawConfiguration(t *rapid.T) any {
	severity := mostlyValid(t, "severity", valuePool{"error", "warning", "note", "off"}, valuePool{"Error", "never"})
	rulePattern := mostlyValid(t, "rule", valuePool{"trim-gap", "nodeset-*"}, valuePool{"trim-gab", "x*", "[", `\`})
	text := mostlyValid(t, "text", valuePool{"text", "two words", "nightly", "weekly"}, valuePool{"post-mortem"})
	day := mostlyValid(t, "day", valuePool{"2027-01-31"}, valuePool{"2027-02-30", "soon", "2027-1-31"})
	entity := mostlyValid(t, "entity", valuePool{"**", "log/*/segment/[0-9]", "log/{1,2}"}, valuePool{"[", `x\`})
	return drawObject(t, "file", map[string]func() any{
		"version": mostlyValid(t, "version", valuePool{1}, valuePool{2}),
		"rules": func() any {
			return drawObject(t, "rules", map[string]func() any{
				"trim-gap": severity,
				"log-not-trimmed": func() any {
					return drawObject(t, "rule", map[string]func() any{
						"severity": severity,
						"options": func() any {
							return drawObject(t, "options",
								map[string]func() any{"max-segments": mostlyValid(t, "option",
									valuePool{1, 100, 1000000}, valuePool{0, -1, 1000001})})
						},
					})
				},
			})
		},
		"rebuilt": listOf(t, "rebuilt", entity),
		"suppressions": listOf(t, "suppressions", func() any {
			return drawObject(t, "suppression", map[string]func() any{
				"rule": rulePattern, "entity": entity, "capture": entity, "reason": text, "owner": text, "expires": day,
			})
		}),
	})
}

// semanticProblemTexts identify the problems that a JSON Schema cannot detect: patterns that are
// malformed or match no rule, and invalid dates.
var semanticProblemTexts = []string{
	"is not a rule", "is not a valid pattern", "is not a date",
}

// The schema must accept every file that Parse accepts, and reject every file that Parse rejects,
// except for semantic problems, such as an invalid date, which a JSON Schema cannot detect.
func TestSchema_AgreesWithParse(t *testing.T) {
	schema := compileSchema(t)
	accepted, rejected := 0, 0
	property.Check(t, func(t *rapid.T) {
		text, err := yaml.Marshal(drawConfiguration(t))
		if err != nil {
			t.Fatal(err)
		}
		schemaErr := validateYAML(schema, text)
		_, parseErr := config.Parse("f", text)
		if parseErr == nil {
			accepted++
			if schemaErr != nil {
				t.Fatalf("the schema rejects a file that Parse accepts: %v\n%s", schemaErr, text)
			}
			return
		}
		rejected++
		if schemaErr == nil && !hasOnlySemanticProblems(parseErr) {
			t.Fatalf("the schema accepts a file that Parse rejects: %v\n%s", parseErr, text)
		}
	})
	if testing.Short() {
		return // there may be too few cases to get both outcomes
	}
	if accepted == 0 {
		t.Errorf("Parse rejected all %d generated files, want some valid ones", rejected)
	}
	if rejected == 0 {
		t.Errorf("Parse accepted all %d generated files, want some invalid ones", accepted)
	}
}

// hasOnlySemanticProblems reports whether every problem in err matches semanticProblemTexts.
func hasOnlySemanticProblems(err error) bool {
	for line := range strings.Lines(err.Error()) {
		if strings.HasPrefix(line, "f:") &&
			!slices.ContainsFunc(semanticProblemTexts, func(text string) bool { return strings.Contains(line, text) }) {
			return false
		}
	}
	return true
}
