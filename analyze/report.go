// Package analyze is the engine of restate-lint. Check runs lint rules on a capture, and groups their
// findings into problems. The engine contains no checks: the caller passes them in.
//
// Package diagnosis builds on it, and adds the health of the cluster, a plan and a verdict.
package analyze

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// SchemaVersion is the version of the JSON report format. Adding a field keeps the version; any
// other change increments it.
const SchemaVersion = 4

// A CaptureFailure records a capture that could not be checked, because it was unreadable or
// restate-lint crashed on it.
type CaptureFailure struct {
	Capture text.Untrusted
	// Path has the same meaning as Result.Path.
	Path   string
	Reason string
	// Crashed is true if the failure is a bug in restate-lint.
	Crashed bool
}

// SortFailures sorts failures in place by capture name and reason, and returns them.
func SortFailures(failures []CaptureFailure) []CaptureFailure {
	slices.SortStableFunc(failures, func(a, b CaptureFailure) int {
		return cmp.Or(cmp.Compare(a.Capture, b.Capture), cmp.Compare(a.Reason, b.Reason))
	})
	return failures
}

// A Tool identifies the program that produced a report.
type Tool struct {
	Name    string `json:"name"`
	Version string `json:"version"`
}

// A Summary counts findings by severity, and the rules that were undecided or crashed.
type Summary struct {
	// Error, Warning and Note count the unsuppressed findings of each severity.
	Error      int
	Warning    int
	Note       int
	Suppressed int
	Undecided  int
	Crashed    int
}

// A Result holds the health status, rule outcomes and findings of one capture.
type Result struct {
	Name text.Untrusted
	// Path is the capture's path relative to the root of its repository, with forward slashes. It
	// is empty if unknown.
	Path string
	// Archive is the path of the file that contains the whole capture, relative to the repository
	// root if that is known. It is empty if the documents are separate files.
	Archive string
	// LocalPath is the capture's directory or archive relative to the working directory, with
	// forward slashes, for output that an editor reads. It is empty if unknown.
	LocalPath   string
	ClusterName text.Untrusted
	// CapturedAt is the start time of the capture in UTC, truncated to seconds. It is zero if
	// unknown.
	CapturedAt time.Time
	Documents  []Document
	Gaps       []Gap
	// Coverage says what was read from loose files, and what the nodeset check lacks.
	Coverage Coverage
	// Outcomes has one entry for every selected rule, sorted by rule id.
	Outcomes []Outcome
	// Findings is sorted by descending severity, then by rule and subject.
	Findings []lint.Finding
	// Problems groups the unsuppressed findings by root cause. Outages come first, then problems by
	// descending severity and rule priority.
	Problems []*Problem

	// Inventory counts the nodes, logs and partitions of the capture.
	Inventory Inventory
	// NodeNames lists the nodes whose names differ from their ids. Messages use only the ids.
	NodeNames []NodeName
	Snapshot  *snapshots.Snapshot
	// Model is what the rules knew about the cluster.
	Model Model

	grouper grouper
}

// A Document identifies one document of a capture and its source file.
type Document struct {
	Kind   string         `json:"kind"` // the metadata key, such as "pp_epoch_0"
	Source text.Untrusted `json:"source"`
	// SHA256 is the hash of the source in hexadecimal. It is empty until HashSources is called.
	SHA256  string `json:"sha256,omitempty"`
	Bytes   int64  `json:"bytes"`
	Version uint32 `json:"version"`
}

// A Gap is a document, or a part of one, that was not captured or could not be read.
type Gap struct {
	Kind   string         `json:"kind,omitempty"`
	Source text.Untrusted `json:"source,omitempty"`
	Reason string         `json:"reason"`
	// Null is true if the metadata store was queried and has no such document.
	Null bool `json:"null,omitempty"`
	// Damaged is true if the document was captured but is partly or wholly corrupt.
	Damaged bool               `json:"damaged,omitempty"`
	Cause   documents.GapCause `json:"cause,omitempty"`
}

// IsUnreadable reports whether input was supplied but could not be read, for damage or otherwise.
func (g Gap) IsUnreadable() bool { return g.Damaged || g.Cause.PreventsReading() }

// An OutcomeState classifies the result of running one rule on one capture.
type OutcomeState string

// The possible states of an Outcome.
const (
	Passed        OutcomeState = "passed"
	Found         OutcomeState = "found"
	Undecided     OutcomeState = "undecided"
	NotApplicable OutcomeState = "not applicable"
	Suppressed    OutcomeState = "suppressed"
	Crashed       OutcomeState = "crashed"
)

// OutcomeStates lists all states in display order.
var OutcomeStates = []OutcomeState{Passed, Found, Undecided, NotApplicable, Suppressed, Crashed}

// An Outcome is the result of running one rule on one capture.
type Outcome struct {
	Rule     string
	Severity lint.Severity
	State    OutcomeState
	// Findings counts the rule's findings, including the suppressed ones.
	Findings   int
	Suppressed int
	// Incomplete is true if the rule crashed or lacked a part of its input, so that the absence of a
	// finding proves nothing. That is possible in every state.
	Incomplete bool
	// Missing lists the documents that an undecided or crashed rule lacked.
	Missing []documents.Kind
	// Crash is the panic message of a crashed rule.
	Crash string
}

// An Inventory counts the nodes, logs and partitions of a capture. A count is -1 if its document
// was not captured.
type Inventory struct {
	Nodes      int // including removed nodes
	Removed    int
	Logs       int
	Partitions int
	// distinct, in ascending order
	Releases []cluster.Release
	// a registered node does not report its release
	ReleasesUnknown bool
}

// A NodeName is the node-name of a node.
type NodeName struct {
	Node cluster.NodeID `json:"node"`
	Name text.Untrusted `json:"name"`
}

// Unsuppressed yields the findings that are not suppressed, in report order.
func (r *Result) Unsuppressed(yield func(*lint.Finding) bool) {
	for i := range r.Findings {
		if r.Findings[i].Suppressed == nil && !yield(&r.Findings[i]) {
			return
		}
	}
}

// ResolvePositions fills in the line and column of every position in the findings. It reads each
// source once, and returns the joined read errors.
func (r *Result) ResolvePositions() error {
	var all []*text.Position
	for i := range r.Findings {
		all = append(all, FindingPositions(&r.Findings[i])...)
	}
	_, err := ResolvePositions(all)
	return err
}

// FindingPositions returns pointers to the positions of the findings and of their evidence.
func FindingPositions(findings ...*lint.Finding) (all []*text.Position) {
	for _, f := range findings {
		all = append(all, &f.Pos)
		for i := range f.Evidence {
			all = append(all, &f.Evidence[i].Pos)
		}
	}
	return all
}

// ResolvePositions fills in the line and column of the given positions, and returns their source
// lines, keyed by the resolved position. It reads each source once. If a source is unreadable, the
// other positions are still resolved, and the errors are joined.
func ResolvePositions(all []*text.Position) (map[text.Position]text.Line, error) {
	bySource, found := make(map[*text.Source][]*text.Position), make(map[text.Position]text.Line)
	for _, at := range all {
		if at.Source != nil {
			bySource[at.Source] = append(bySource[at.Source], at)
		}
	}
	var errs error
	for source, positions := range bySource {
		wanted := make([]text.Position, len(positions))
		for i, at := range positions {
			wanted[i] = *at
		}
		lines, err := source.Lines(wanted)
		errs = errors.Join(errs, err)
		for i, at := range positions {
			if lines[i].Pos.Line > 0 {
				*at = lines[i].Pos
				found[*at] = lines[i]
			}
		}
	}
	return found, errs
}

// HashSources fills in the SHA-256 hash of every document's source file, and returns the joined
// errors of the sources that could not be read.
func (r *Result) HashSources() error {
	var errs error
	hashes := make(map[text.Untrusted]string)
	for i, d := range r.Snapshot.Documents {
		hash, known := hashes[d.Source.Name]
		if !known {
			var err error
			hash, err = d.Source.SHA256()
			errs, hashes[d.Source.Name] = errors.Join(errs, err), hash
		}
		r.Documents[i].SHA256 = hash
	}
	return errs
}
