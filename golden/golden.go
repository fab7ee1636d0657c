package golden

import (
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
)

// A Golden is the stable part of one capture's report: either an accepted golden file, or a current
// report in the same form.
type Golden struct {
	// Capture is the name of the capture.
	Capture string
	// Source is the base name of the directory in which the capture was found (see SourceOf), or
	// empty if that is unknown. A different source is not a change.
	Source string
	*statediff.State

	// oldVersion is the version of the decoded file if it is below fileVersion, and otherwise 0.
	oldVersion int
	// retired lists the retired rules of which the decoded file has findings.
	retired []lint.RetiredRule
}

// FromResult reduces the result of a check to a Golden. Suppressed findings are kept, and marked.
func FromResult(result *analyze.Result) *Golden {
	g := &Golden{Capture: toValidUTF8(string(result.Name)), State: statediff.StateOf(result).DurableState()}
	for i, f := range g.Findings {
		g.Findings[i].Fingerprint = toValidUTF8(f.Fingerprint)
	}
	return g
}

// clone returns a copy of g whose fields can be replaced. It shares their maps and slices with g.
func (g *Golden) clone() *Golden {
	return &Golden{Capture: g.Capture, Source: g.Source, State: new(*g.State)}
}

// toValidUTF8 replaces invalid UTF-8, which a JSON file cannot represent, with U+FFFD.
func toValidUTF8(text string) string { return strings.ToValidUTF8(text, "\uFFFD") }
