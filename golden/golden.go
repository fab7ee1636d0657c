// Package golden stores accepted reports of clusters (golden files) and compares later reports with
// them. It backs the golden commands and package goldentest.
//
// A golden is the report of one capture, reduced to its stable parts: one line of facts per entity,
// such as a node or a log, and one line per finding. It omits values that change during normal
// operation, and rules without findings. Therefore neither capturing the same cluster again nor
// adding a rule that finds nothing changes a golden.
package golden

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/golden/safefile"
	"restate-lint/rules"
)

// A Golden is the stable part of one capture's report: either an accepted golden file, or a current
// report in the same form.
type Golden struct {
	Capture string
	// Source is the base name of the directory in which the capture was found (see SourceOf), or
	// empty if that is unknown. Only Store.Orphans uses it: a different source is not a change.
	Source string
	*statediff.State
}

// FromResult reduces a check result to a Golden. Suppressed findings are kept, marked as
// suppressed.
func FromResult(result *analyze.Result) *Golden {
	g := &Golden{Capture: toValidUTF8(string(result.Name)), State: statediff.StateOf(result).DurableState()}
	g.Findings = slices.Clone(g.Findings)
	for i := range g.Findings {
		f := &g.Findings[i]
		f.Fingerprint, f.Title = toValidUTF8(f.Fingerprint), toValidUTF8(f.Title)
	}
	return g
}

// toValidUTF8 replaces invalid UTF-8, which a JSON file cannot represent, with U+FFFD.
func toValidUTF8(text string) string { return strings.ToValidUTF8(text, "\uFFFD") }

// ErrConflict is wrapped by the error for a golden that contains git merge conflict markers.
var ErrConflict = safefile.ErrConflict

// Encode returns the golden as a JSON report with one entity or finding per line. The encoding is
// deterministic, and escapes terminal control characters.
func (g *Golden) Encode() []byte {
	var entities, findings []string
	for _, name := range slices.SortedFunc(maps.Keys(g.Facts), func(a, b analyze.Entity) int {
		return compareNatural(a.String(), b.String())
	}) {
		var facts []string
		for _, fact := range slices.Sorted(maps.Keys(g.Facts[name])) {
			if value := g.Facts[name][fact].Text; value != "" {
				facts = append(facts, quoteJSON(fact)+": "+quoteJSON(value))
			}
		}
		entities = append(entities, quoteJSON(name.String())+": {"+strings.Join(facts, ", ")+"}")
	}
	for _, f := range slices.SortedFunc(slices.Values(g.Findings), func(a, b lint.Finding) int {
		return compareNatural(a.Fingerprint, b.Fingerprint)
	}) {
		suppressed := ""
		if f.Suppressed != nil {
			suppressed = `"suppressed": {"by": ` + quoteJSON(string(f.Suppressed.By)) + "}, "
		}
		findings = append(findings, fmt.Sprintf(`{"severity": "%v", %s"fingerprint": %s, "title": %s}`, f.Severity,
			suppressed, quoteJSON(f.Fingerprint), quoteJSON(f.Title)))
	}
	source := ""
	if g.Source != "" {
		source = ` "source": ` + quoteJSON(g.Source) + ","
	}
	return fmt.Appendf(nil, goldenFileTemplate, analyze.SchemaVersion, quoteJSON(g.Capture), source,
		joinJSONLines(entities), joinJSONLines(findings))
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

// Decode parses a JSON report of exactly one capture as a golden, regardless of whitespace and
// order. The error wraps ErrConflict if text contains merge conflict markers.
func Decode(text []byte) (*Golden, error) {
	text = safefile.TrimBOM(text)
	if line := safefile.FindConflictMarker(text); line > 0 {
		return nil, fmt.Errorf("line %d: %w", line, ErrConflict)
	}
	report, err := analyze.DecodeReport(text, rules.All())
	if err != nil {
		return nil, err
	}
	if len(report.Captures) != 1 {
		return nil, fmt.Errorf("the report covers %d captures, but a golden file must cover exactly one", len(report.Captures))
	}
	saved := report.Captures[0]
	for _, f := range saved.Findings {
		if f.Suppressed != nil {
			f.Suppressed.Reason = cmp.Or(f.Suppressed.Reason, "see the configuration file for the reason")
		}
	}
	state := &statediff.State{Facts: saved.Facts, Findings: saved.Findings}
	return &Golden{Capture: string(saved.Name), Source: gjson.GetBytes(text, "captures.0.source").Str, State: state}, nil
}
