// Package golden stores accepted reports of clusters (golden files) and compares later reports with
// them. It backs the golden commands and package goldentest.
//
// A golden is the report of one capture, reduced to its stable parts: one line of facts per entity,
// such as a node, one line per finding, and the exact ranges of the segments, logs or partitions
// that each finding affects. It omits values that change during normal operation, settings that
// have their default, and rules without findings. Therefore neither capturing the same cluster
// again nor adding a rule that finds nothing changes a golden.
package golden

import (
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/statediff"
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
	for i, r := range g.Findings {
		g.Findings[i].Fingerprint = toValidUTF8(r.Fingerprint)
	}
	return g
}

// toValidUTF8 replaces invalid UTF-8, which a JSON file cannot represent, with U+FFFD.
func toValidUTF8(text string) string { return strings.ToValidUTF8(text, "\uFFFD") }
