package outcome

import "restate-lint/snapshots/documents"

// An Outcome is the answer of a command for one input.
type Outcome struct {
	State State `json:"state"`
	// Cause says why the input was not checked. A Failed input has a cause too if only a part of it
	// was checked, and that part suffices to fail.
	Cause Cause `json:"cause,omitempty"`
	// Reason is a clause, such as "bifrost_config lists no log". It may quote the input, and is empty
	// if State is Passed.
	Reason string `json:"reason,omitempty"`
	// Mistake is the first mistake in the input if that mistake is the reason, and otherwise nil.
	Mistake *documents.Gap `json:"-"`
	// IsTruncated is set if the reason is a truncated archive, which every report states first.
	IsTruncated bool `json:"-"`
}

// In returns o with a Reason whose position an editor can open, given dir, the directory of the
// capture. Text output uses it. JSON does not, because it must not depend on where a capture lies.
func (o Outcome) In(dir string) Outcome {
	if o.Mistake != nil {
		o.Reason, o.Mistake = o.Mistake.Describe(dir), nil
	}
	return o
}

// A State is one of the three outcomes. The values appear in reports.
type State string

// The values of State.
const (
	Passed     State = "passed"
	Failed     State = "failed"
	NotChecked State = "not-checked"
)

// A Cause classifies why an input was not checked. The values appear in reports.
type Cause string

const (
	// Crashed means that a rule or the program panicked.
	Crashed Cause = "crashed"
	// InvalidRules means that a program that uses the Go API selected no rule, or an invalid one. The
	// commands of restate-lint never do that.
	InvalidRules Cause = "invalid-rules"
	// Unreadable means that input was supplied, but could not be read or understood.
	Unreadable Cause = "unreadable"
	// SecondCapture means that another capture, which may be newer, lies inside the input.
	SecondCapture Cause = "second-capture"
	// FailedExport means that the nodes or the logs were requested, and not all were returned.
	FailedExport Cause = "failed-export"
	// PartialExport means that the nodes or the logs were not requested, as far as the input shows.
	PartialExport Cause = "partial-export"
	// NotUnderstood means that the input was read, but has a value whose meaning is unknown.
	NotUnderstood Cause = "not-understood"
	// NoServer means that the input is a deployment manifest in which no server was recognized.
	NoServer Cause = "no-server"
	// Inconclusive means that the input lacks other evidence that the question needs.
	Inconclusive Cause = "inconclusive"
)

// Pass returns the outcome of an input that passed.
func Pass() Outcome { return Outcome{State: Passed} }

// Fail returns the outcome of an input that failed.
func Fail(reason string) Outcome { return Outcome{State: Failed, Reason: reason} }

// Unchecked returns the outcome of an input that was not checked.
func Unchecked(cause Cause, reason string) Outcome {
	return Outcome{State: NotChecked, Cause: cause, Reason: reason}
}

// IsComplete reports whether the input was checked, so that a finding that is absent from the
// report is absent from the input.
func (o Outcome) IsComplete() bool { return o.Cause == "" }

// String returns the state and the reason: "not checked: bifrost_config lists no log".
func (o Outcome) String() string {
	switch o.State {
	case NotChecked:
		return "not checked: " + o.Reason
	case Failed:
		return "failed: " + o.Reason
	}
	return string(o.State)
}

// A rank orders outcomes by precedence. Missing evidence does not put a failure in doubt, but input
// that was misread does.
type rank int

const (
	rankPassed rank = iota
	rankInconclusive
	rankMissingMetadata
	rankFailed
	rankUnreadable
	rankCrashed
)

func (o Outcome) rank() rank {
	switch {
	case o.Cause == Crashed, o.Cause == InvalidRules:
		return rankCrashed
	case o.Cause == Unreadable:
		return rankUnreadable
	case o.State == Failed:
		return rankFailed
	case o.Cause == Inconclusive:
		return rankInconclusive
	case o.State == NotChecked:
		return rankMissingMetadata
	}
	return rankPassed
}

// Combine returns the outcome of a whole from those of its parts: the first that has the highest
// precedence, or Pass if there are none. A failure keeps the cause for which metadata is missing.
func Combine(parts ...Outcome) Outcome {
	worst := Pass()
	for _, part := range parts {
		if part.rank() > worst.rank() {
			worst = part
		}
	}
	for _, part := range parts {
		if worst.IsComplete() && !part.IsComplete() && part.Cause != Inconclusive {
			worst.Cause = part.Cause
			worst.Reason += "; " + part.String()
		}
	}
	return worst
}
