// Package analyze runs rules over captures and gathers what they find into a report.
package analyze

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/timeline"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// SchemaVersion is the version of the JSON report. Additions keep it; anything else raises it.
const SchemaVersion = 1

// A Report is every outcome and finding of one run. The only time in its JSON form is when a capture was taken, and it holds
// no absolute paths: the same captures give the same bytes.
type Report = ReportOf[*Result]

// A ReportOf has its results in some form. Those of a fleet take less memory as text.
type ReportOf[R any] struct {
	SchemaVersion int  `json:"schema_version"`
	Tool          Tool `json:"tool"`
	Captures      []R  `json:"snapshots"`
	// Failures are the captures that could not be checked.
	Failures []Failure `json:"failures,omitempty"`
	// Remarks are about entries of configurations that do nothing, or not any more.
	Remarks []Remark `json:"remarks,omitempty"`
	Summary Summary  `json:"summary"`
}

// A Failure is a capture that could not be checked: nothing of it could be read, or the program stopped on it.
type Failure struct {
	Capture text.Untrusted `json:"snapshot"`
	// Path is as that of a Result.
	Path   string `json:"path,omitempty"`
	Reason string `json:"reason"`
	// Crashed is true when it is a mistake of this program.
	Crashed bool `json:"crashed"`
}

// SortFailures sorts failures by capture, and returns them.
func SortFailures(failures []Failure) []Failure {
	slices.SortStableFunc(failures, func(a, b Failure) int {
		return cmp.Or(cmp.Compare(a.Capture, b.Capture), cmp.Compare(a.Reason, b.Reason))
	})
	return failures
}

// A Tool says what made a report.
type Tool struct {
	Name    string `json:"name"`
	Version string `json:"version"`
}

// A Summary counts findings by severity, and the rules that could not speak.
type Summary struct {
	// Error, Warning and Note count the findings that nothing suppresses.
	Error      int `json:"error"`
	Warning    int `json:"warning"`
	Note       int `json:"note"`
	Suppressed int `json:"suppressed"`
	Undecided  int `json:"undecided"`
	Crashed    int `json:"crashed"`
}

// A Result is the report on one capture.
type Result struct {
	Name text.Untrusted `json:"name"`
	// Path is where the capture lies below the root of its repository, with forward slashes; empty if that is not known.
	Path string `json:"path,omitempty"`
	// Archive is the file that holds the whole capture, below that root if it is known; empty where the documents are files of their own.
	Archive     string         `json:"archive,omitempty"`
	ClusterName text.Untrusted `json:"cluster_name"`
	// CapturedAt is when the capture began, in UTC and in whole seconds. It is zero when nothing says it.
	CapturedAt time.Time              `json:"captured_at,omitzero"`
	Condition  *remediation.Diagnosis `json:"condition"`
	// Layout says where everything runs. Only Arrange fills it in.
	Layout *Layout `json:"layout,omitempty"`
	// Timeline says what happened. Only Arrange fills it in, if there are server logs.
	Timeline  *timeline.Timeline `json:"timeline,omitempty"`
	Documents []Document         `json:"documents"`
	Gaps      []Gap              `json:"gaps"`
	// Outcomes has every rule that was asked for, sorted by id.
	Outcomes []Outcome `json:"outcomes"`
	// Findings are sorted by severity (worst first), rule and entity.
	Findings []lint.Finding `json:"findings"`

	// Only a golden has Facts: it is compared without its capture.
	Facts map[Entity]Facts `json:"facts,omitempty"`

	// Inventory is what the capture holds, for people.
	Inventory Inventory           `json:"inventory"`
	Snapshot  *snapshots.Snapshot `json:"-"`
}

// A Document is one document of a capture.
type Document struct {
	Kind   string         `json:"kind"` // the metadata key, such as "pp_epoch_0"
	Source text.Untrusted `json:"source"`
	// SHA256 is that of the source, in hexadecimal. It is empty until somebody called Hash.
	SHA256  string `json:"sha256"`
	Bytes   int64  `json:"bytes"`
	Version uint32 `json:"version"`
}

// A Gap is something that was not captured, or could not be read.
type Gap struct {
	Kind   string         `json:"kind"`
	Source text.Untrusted `json:"source"`
	Reason string         `json:"reason"`
	// Null is true if the metadata store was asked for the document and has none.
	Null bool `json:"null,omitempty"`
	// Damaged is true for what was captured and cannot be read, or not as a whole.
	Damaged bool               `json:"damaged,omitempty"`
	Cause   documents.GapCause `json:"cause,omitempty"`
}

// A State is what became of a rule on a capture.
type State string

// The states of an outcome.
const (
	Passed        State = "passed"
	Found         State = "found"
	Undecided     State = "undecided"
	NotApplicable State = "not applicable"
	Suppressed    State = "suppressed"
	Crashed       State = "crashed"
)

// States are all states, in the order in which they are listed.
var States = []State{Passed, Found, Undecided, NotApplicable, Suppressed, Crashed}

// An Outcome is what became of one rule on a capture.
type Outcome struct {
	Rule     string        `json:"rule"`
	Severity lint.Severity `json:"severity"`
	State    State         `json:"state"`
	// Findings is how many there were. Of each log the report has the first rules.FindingsOfLog of a rule.
	Findings   int `json:"findings"`
	Suppressed int `json:"suppressed,omitempty"`
	// Missing are the documents that an undecided rule would have needed.
	Missing []documents.Kind `json:"missing"`
	// Crash is what a crashed rule panicked with.
	Crash string `json:"crash,omitempty"`
}

// An Inventory counts what a capture holds. A count of something that was not captured is -1.
type Inventory struct {
	Nodes           int               `json:"nodes"` // with the removed ones
	Removed         int               `json:"removed"`
	Logs            int               `json:"logs"`
	Partitions      int               `json:"partitions"`
	Releases        []cluster.Release `json:"releases,omitempty"`         // distinct, ascending
	ReleasesUnknown bool              `json:"releases_unknown,omitempty"` // some registered node does not say its release
}

// Unsuppressed yields the findings that count, in their order: those that nothing suppresses.
func (r *Result) Unsuppressed(yield func(*lint.Finding) bool) {
	for i := range r.Findings {
		if r.Findings[i].Suppressed == nil && !yield(&r.Findings[i]) {
			return
		}
	}
}

// Locate fills in the line and column of every position, and reads each source once.
func (r *Result) Locate() error {
	var all []*text.Position
	for i := range r.Findings {
		all = append(all, Places(&r.Findings[i])...)
	}
	_, err := Locate(all)
	return err
}

// Places are all positions that some findings name.
func Places(findings ...*lint.Finding) (all []*text.Position) {
	for _, f := range findings {
		all = append(all, &f.At)
		for i := range f.Related {
			all = append(all, &f.Related[i].At)
		}
	}
	return all
}

// Locate fills in the line and column of positions, and returns the lines that it could read. It reads each source once.
func Locate(all []*text.Position) (map[text.Position]text.Line, error) {
	bySource, found := make(map[*text.Source][]*text.Position), make(map[text.Position]text.Line)
	for _, at := range all {
		if at.Source != nil {
			bySource[at.Source] = append(bySource[at.Source], at)
		}
	}
	var problems error
	for source, positions := range bySource {
		wanted := make([]text.Position, len(positions))
		for i, at := range positions {
			wanted[i] = *at
		}
		lines, err := source.Lines(wanted)
		problems = errors.Join(problems, err)
		for i, at := range positions {
			if lines[i].At.Line > 0 {
				*at = lines[i].At
				found[*at] = lines[i]
			}
		}
	}
	return found, problems
}

// Hash fills in the hash of every document's source.
func (r *Result) Hash() error {
	var problems error
	hashes := make(map[text.Untrusted]string)
	for i, d := range r.Snapshot.Documents {
		hash, known := hashes[d.Source.Name]
		if !known {
			var err error
			hash, err = d.Source.SHA256()
			problems, hashes[d.Source.Name] = errors.Join(problems, err), hash
		}
		r.Documents[i].SHA256 = hash
	}
	return problems
}
