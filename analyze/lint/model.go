package lint

import (
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// A Model is what is known about a cluster beyond its documents. Package diagnosis infers one from
// the live state.
type Model interface {
	// Members returns the distinct members of the nodeset of a replicated segment, with what is
	// known about their copies.
	Members(*snapshots.Segment) []cluster.Member
	// CountLost returns how many of the Members have lost their copies. It is called for every
	// segment of a finding.
	CountLost(*snapshots.Segment) int
	// UntrimmableLogs returns the logs that are known to lack the quorum for a trim.
	UntrimmableLogs() []cluster.LogID
}

// ModelChecks are the checks of a rule that needs a particular model, such as diagnosis.Checks.
type ModelChecks interface {
	// Bind returns the functions that check the cluster of model.
	Bind(model Model) Checks
	// IsEmpty reports whether nothing would run on a complete capture, whatever the model.
	IsEmpty() bool
}

// Checks are the functions that run a rule on one capture. Each may be nil.
type Checks struct {
	// ReportFaults reports the faults that the model has already found, and is nil if there are
	// none. It runs first, even if a required document is missing.
	ReportFaults func(*Pass)
	// Run has the meaning of Rule.Run.
	Run func(*Pass)
	// RunPartial has the meaning of Rule.RunPartial.
	RunPartial func(*Pass)
}

// ChecksFor returns the functions that run the rule with model.
func (r *Rule) ChecksFor(model Model) Checks {
	if r.WithModel != nil {
		return r.WithModel.Bind(model)
	}
	return Checks{Run: r.Run, RunPartial: r.RunPartial}
}

// A Fault identifies a fault that a model has found. The zero value means none.
type Fault struct {
	// Kind is the model's name for faults of this kind, such as "nodes-down".
	Kind string
	// Index is the position of the fault in the model's list of conditions.
	Index int
	// IsSuspected is true if ordinary operation leaves the same evidence. The finding is then a note.
	IsSuspected bool
}
