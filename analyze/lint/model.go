package lint

import (
	"restate-lint/analyze/noderefs"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// A Model provides the knowledge about a cluster that is inferred from a capture, rather than read
// directly from its documents. Package diagnosis implements it, using the live state of the nodes.
type Model interface {
	// Members returns the distinct members of the nodeset of a replicated segment, with what is
	// known about their copies.
	Members(*snapshots.Segment) []cluster.Member
	// CountLost returns how many members of the segment's nodeset have lost their copies. The engine
	// calls it for every segment that a finding affects.
	CountLost(*snapshots.Segment) int
	// UntrimmableLogs returns the logs that are known to lack the quorum for a trim.
	UntrimmableLogs() []cluster.LogID
	// References returns the searcher that all rules share.
	References() *noderefs.Searcher
}

// A RequestLog is a Model that knows which requests of the capture failed.
type RequestLog interface {
	// WhyUnanswered returns a clause that names a failed request for evidence of the given kind, or ""
	// if there is none.
	WhyUnanswered(documents.Kind) string
}

// ModelChecks supplies the functions of a rule that needs a particular implementation of Model. See
// Rule.WithModel. diagnosis.Checks is an implementation of ModelChecks.
type ModelChecks interface {
	// Bind returns the rule's functions, bound to the given model.
	Bind(model Model) Checks
	// IsEmpty reports whether the rule lacks any function that would run on a complete capture, with
	// any model. Validate rejects such a rule.
	IsEmpty() bool
}

// Checks are the functions that run a rule on one capture. Each may be nil.
type Checks struct {
	// ReportFaults adds findings for the faults that the model has already detected. It is nil if the
	// model has detected none that this rule reports. It runs before Run, even if a required document
	// is missing.
	ReportFaults func(*Pass)
	// Run has the meaning of Rule.Run.
	Run func(*Pass)
	// RunPartial has the meaning of Rule.RunPartial.
	RunPartial func(*Pass)
}

// ChecksFor returns the functions that implement the rule. If r.WithModel is set, it supplies the
// functions, which then use the given model. Otherwise they are r.Run and r.RunPartial.
func (r *Rule) ChecksFor(model Model) Checks {
	if r.WithModel != nil {
		return r.WithModel.Bind(model)
	}
	return Checks{Run: r.Run, RunPartial: r.RunPartial}
}

// A Fault identifies something wrong with the cluster that a Model has detected, such as nodes that
// are down. The zero value means no fault.
type Fault struct {
	// Kind is the model's name for faults of this kind, such as "nodes-down".
	Kind string
	// Index is the position of the fault in the model's list of conditions.
	Index int
	// IsSuspected is true if the fault is not proven, because normal operation, such as a restart,
	// would leave the same evidence. The finding then gets the severity Note.
	IsSuspected bool
}
