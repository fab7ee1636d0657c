// Package golden keeps accepted reports of clusters and says what happened to a cluster since.
//
// A golden is a saved report on one capture, cut down to what lasts. It says shortly how the cluster is, an entity on a line,
// and what is wrong with it. It has nothing that changes by itself, and nothing of rules that found nothing. So neither another
// capture of the same cluster nor a new rule that finds nothing changes a golden.
package golden

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/golden/safefile"
	"restate-lint/rules"
)

// A Golden is the accepted report of one capture, or one that could be.
type Golden struct {
	Capture string
	*statediff.State
}

// Of returns what a golden keeps of a result. Suppressed findings are kept too, marked as suppressed.
func Of(result *analyze.Result) *Golden {
	g := &Golden{valid(string(result.Name)), statediff.StateOf(result).Lasting()}
	g.Findings = slices.Clone(g.Findings)
	for i := range g.Findings {
		f := &g.Findings[i]
		f.Fingerprint, f.Title = valid(f.Fingerprint), valid(f.Title)
	}
	return g
}

// valid replaces what is not UTF-8: no file could hold it.
func valid(text string) string { return strings.ToValidUTF8(text, "\uFFFD") }

// ErrConflict says that git could not merge a golden.
var ErrConflict = safefile.ErrConflict

// Encode returns the golden as a saved report, with an entity or a finding on each line. Equal goldens have equal bytes, and no character could harm a terminal.
func (g *Golden) Encode() []byte {
	var entities, findings []string
	for _, name := range slices.SortedFunc(maps.Keys(g.Facts), func(a, b analyze.Entity) int { return natural(a.String(), b.String()) }) {
		var facts []string
		for _, fact := range slices.Sorted(maps.Keys(g.Facts[name])) {
			if value := g.Facts[name][fact].Text; value != "" {
				facts = append(facts, encode(fact)+": "+encode(value))
			}
		}
		entities = append(entities, encode(name.String())+": {"+strings.Join(facts, ", ")+"}")
	}
	for _, f := range slices.SortedFunc(slices.Values(g.Findings), func(a, b lint.Finding) int { return natural(a.Fingerprint, b.Fingerprint) }) {
		suppressed := ""
		if f.Suppressed != nil {
			suppressed = `"suppressed": {"by": ` + encode(string(f.Suppressed.By)) + "}, "
		}
		findings = append(findings, fmt.Sprintf(`{"severity": "%v", %s"fingerprint": %s, "title": %s}`, f.Severity, suppressed, encode(f.Fingerprint), encode(f.Title)))
	}
	return fmt.Appendf(nil, layout, analyze.SchemaVersion, encode(g.Capture), lines(entities), lines(findings))
}

const layout = `{"schema_version": %d, "snapshots": [{
  "name": %s,
  "facts": {%s},
  "findings": [%s]
}]}
`

func lines(list []string) string {
	if len(list) == 0 {
		return ""
	}
	return "\n    " + strings.Join(list, ",\n    ") + "\n  "
}

func encode(text string) string {
	quoted, _ := format.MarshalJSON(text, "", "") // no text is refused
	return string(quoted)
}

// natural orders names as people count: "partition 2" before "partition 10", and "log/2/…" before "log/10/…".
func natural(a, b string) int {
	digits := func(text string) int { return len(text) - len(strings.TrimLeft(text, "0123456789")) }
	for x, y := a, b; x != "" && y != ""; x, y = x[1:], y[1:] {
		if order := cmp.Or(digits(x)-digits(y), cmp.Compare(x[0], y[0])); order != 0 {
			return order
		}
	}
	return cmp.Or(len(a)-len(b), strings.Compare(a, b))
}

// Decode reads any saved report on one capture as a golden, in any layout and order.
func Decode(text []byte) (*Golden, error) {
	text = safefile.Plain(text)
	if line := safefile.ConflictLine(text); line > 0 {
		return nil, fmt.Errorf("line %d: %w", line, ErrConflict)
	}
	report, err := analyze.DecodeReport(text, rules.All())
	if err != nil {
		return nil, err
	}
	if len(report.Captures) != 1 {
		return nil, fmt.Errorf("a report on %d captures, where a golden is about one", len(report.Captures))
	}
	saved := report.Captures[0]
	for _, f := range saved.Findings {
		if f.Suppressed != nil {
			f.Suppressed.Reason = cmp.Or(f.Suppressed.Reason, "which says why")
		}
	}
	return &Golden{string(saved.Name), &statediff.State{Facts: saved.Facts, Findings: saved.Findings}}, nil
}
