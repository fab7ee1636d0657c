// Package report declares the JSON output of the check command, and the health, steps and changed
// findings in that of the other commands. The types have no logic: package format fills them, and
// has their schemas. A program can decode the output into them.
//
// A string that does not apply is omitted. The same input always gives the same report: it has
// neither absolute paths nor the time of the run.
package report

import (
	"time"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// A Report holds the results of one run on any number of captures.
type Report struct {
	SchemaVersion int          `json:"schema_version"`
	Tool          analyze.Tool `json:"tool"`
	// Captures and Failures are sorted by name.
	Captures      []Capture              `json:"captures"`
	Failures      []Failure              `json:"failures,omitempty"`
	ConfigNotices []analyze.ConfigNotice `json:"config_notices,omitempty"`
	Summary       Summary                `json:"summary"`
}

// A Failure is a capture that could not be checked. See analyze.CaptureFailure.
type Failure struct {
	Capture text.Untrusted `json:"capture"`
	Path    string         `json:"path,omitempty"`
	Reason  string         `json:"reason"`
	Crashed bool           `json:"crashed"`
}

// A Summary counts the findings and the rules of all captures. See analyze.Summary.
type Summary struct {
	Error      int `json:"error"`
	Warning    int `json:"warning"`
	Note       int `json:"note"`
	Suppressed int `json:"suppressed"`
	Undecided  int `json:"undecided"`
	Crashed    int `json:"crashed"`
}

// A Capture is the JSON form of a Result.
type Capture struct {
	Identity
	Verdict Verdict `json:"verdict"`
	Health  Health  `json:"health"`
	Content
}

// An Identity names a capture and its cluster. analyze.Result documents the fields.
type Identity struct {
	Name        text.Untrusted     `json:"name"`
	Path        string             `json:"path,omitempty"`
	Archive     string             `json:"archive,omitempty"`
	ClusterName text.Untrusted     `json:"cluster_name,omitempty"`
	CapturedAt  time.Time          `json:"captured_at,omitzero"`
	NodeNames   []analyze.NodeName `json:"node_names,omitempty"`
}

// Content is what the rules found in a capture, and what they could not check.
type Content struct {
	// Plan has every step once, in the order of their ids.
	Plan []Step `json:"plan"`
	// Findings is sorted by descending severity, then by rule and subject.
	Findings  []Finding          `json:"findings"`
	Documents []analyze.Document `json:"documents"`
	Gaps      []analyze.Gap      `json:"gaps"`
	Coverage  Coverage           `json:"coverage,omitzero"`
	// Unchecked is sorted by rule id.
	Unchecked []UncheckedRule `json:"unchecked"`
}

// A Verdict is the conclusion that every format shows. Severity is 0 only for an all-clear.
type Verdict struct {
	Severity lint.Severity `json:"severity,omitzero"`
	Text     string        `json:"text"`
	Caveats  string        `json:"caveats,omitempty"`
}

// A Coverage says what the nodeset check lacks. See analyze.Coverage.
type Coverage struct {
	Nodesets  analyze.NodesetCoverage `json:"nodesets,omitempty"`
	Missing   []documents.Kind        `json:"missing,omitempty"`
	Unchecked *analyze.Unchecked      `json:"unchecked,omitempty"`
}

// An UncheckedRule is a rule that crashed or lacked input, and so may have missed a problem.
type UncheckedRule struct {
	Rule string `json:"rule"`
	// Missing lists the documents that the rule lacked. It is empty if the rule has findings anyway.
	Missing []documents.Kind `json:"missing,omitempty"`
	// Crash is the panic message.
	Crash string `json:"crash,omitempty"`
}
