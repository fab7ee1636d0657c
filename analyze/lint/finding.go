package lint

import (
	"restate-lint/analyze/actions"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// A Finding is one diagnostic about one cause. It is a plain value: a rule fills in the first group
// of fields, and the engine the second.
type Finding struct {
	// Severity defaults to the rule's severity. With Affected, it is that of the most severe range.
	Severity Severity
	Subject  Subject
	// Title names the subject and its problem in one line. See also Pass.ReportAs.
	Title string
	// Affected is the exact set of the segments, logs or partitions that the cause affects. It is empty
	// for a finding that concerns only its subject.
	Affected Set
	// Observed is the value found at Pos, and Expected is what a healthy cluster would have.
	Observed string
	Expected string
	// ShowObserved is true if the reader needs Observed to act, as when the title says only that
	// values differ. Otherwise only the full report prints Observed.
	ShowObserved bool
	Pos          text.Position
	// Why explains the consequences for the cluster and its data.
	Why string
	// Evidence lists other values that support the finding, and examples of Affected.
	Evidence []Evidence
	// MissingNodes are the nodes without which the finding arises, for a finding that is about neither
	// a node nor segments. See SameNode.
	MissingNodes []cluster.NodeID
	// Actions are the actions that resolve the finding. They never have the operator edit metadata by
	// hand. A rule need not repeat what the finding's Fault or its causes need.
	Actions actions.List
	// IsRestartSafe marks a weakness to which a rolling restart adds no more than downtime. It
	// blocks an upgrade only if the target release makes it an error.
	IsRestartSafe bool
	// Unstartable are the nodes that would not come back from a stop, unless Actions are done first.
	// That is no prohibition, because a restart is part of the repair. The gate for restarts refuses
	// these nodes, and an upgrade puts Actions before its restarts.
	Unstartable []cluster.NodeID
	// IsTransient marks a finding that comes and goes with the restarts, writes and trims of a
	// healthy cluster. Unless it is an error, comparisons ignore it, and golden files do not store
	// it.
	IsTransient bool
	// IsSymptom marks an outage whose title does not give its cause. Unless another finding
	// explains it, reports say that the cause is unknown.
	IsSymptom bool
	// DefectOf is the kind of document if the finding is about a value in it that is unreadable,
	// unknown or given twice, and otherwise "". A report that lists that value among the mistakes of
	// an export need not list the finding.
	DefectOf documents.Kind

	// Rule is the id of the reporting rule.
	Rule string
	// Fingerprint is "rule@entity", which identifies the finding across captures of the same
	// cluster. It ends in "#2", "#3" and so on where findings share an entity.
	Fingerprint string
	// Fault is the fault of the model that the finding reports, or zero.
	Fault Fault
	// CausedBy lists the fingerprints of the findings that explain this one. See Rule.Explains.
	CausedBy []string
	// Steps are the finding's part of the remediation plan, in order.
	Steps []actions.Step
	// Suppressed is nil unless the finding, and thus every range of Affected, is suppressed.
	Suppressed *Suppression
}

// LacksCause reports whether f is an outage that neither its title nor another finding explains.
func (f *Finding) LacksCause() bool { return f.IsSymptom && len(f.CausedBy) == 0 }

// Entity returns the part of the fingerprint after the "@", without any "#2". It is the key of the
// subject or, for a set that has no narrower subject than the cluster, "segments", "logs" or
// "partitions".
func (f *Finding) Entity() string {
	if f.Subject == (Subject{}) && !f.Affected.IsZero() {
		return f.Affected.Unit.plural()
	}
	return f.Subject.Key()
}

// A Suppression records the source of and the reason for suppressing a finding.
type Suppression struct {
	By SuppressionSource
	// Reason is the operator's justification. It is never empty.
	Reason string
	// Owner is the person or team responsible for the suppression, or empty.
	Owner string
	// Expires is the last day on which the suppression applies, in the form 2006-01-02. It is empty
	// if the suppression never expires.
	Expires string
}

// A SuppressionSource is the mechanism that suppressed a finding.
type SuppressionSource string

// ByConfiguration means that an entry in the configuration file suppressed the finding.
const ByConfiguration SuppressionSource = "configuration"
