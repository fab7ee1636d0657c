package report

import (
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// A Finding is the JSON form of a lint.Finding: one diagnostic about one cause.
type Finding struct {
	Rule        string        `json:"rule"`
	Severity    lint.Severity `json:"severity"`
	Fingerprint string        `json:"fingerprint"`
	Subject     Subject       `json:"subject"`
	Title       string        `json:"title"`
	Why         string        `json:"why,omitempty"`
	// Evidence lists the values in the capture that support the finding. The first is the value that
	// the finding is about.
	Evidence []Evidence `json:"evidence,omitempty"`
	Affected Set        `json:"affected,omitzero"`
	// CausedBy lists the fingerprints of the findings that explain this one. Steps lists the ids of
	// the steps in Content.Plan that resolve it.
	CausedBy   []string     `json:"caused_by,omitempty"`
	Steps      []int        `json:"steps,omitempty"`
	Suppressed *Suppression `json:"suppressed,omitempty"`
}

// An UpgradeFinding is a finding about an upgrade or a rollback. See upgrade.Finding.
type UpgradeFinding struct {
	// Class is "blocker", "unknown", "warning" or "undecided".
	Class string `json:"class"`
	Gate  string `json:"gate,omitempty"`
	Finding
	Source  string `json:"source,omitempty"`
	Missing string `json:"missing,omitempty"`
}

// A Change describes a finding that differs between two states of a cluster, such as a golden file
// and a new capture. See statediff.FindingChange.
type Change struct {
	Kind        string        `json:"kind"`
	Rule        string        `json:"rule"`
	Fingerprint string        `json:"fingerprint"`
	Severity    lint.Severity `json:"severity"`
	// Title is empty for a finding that is known only from a golden file.
	Title string `json:"title,omitempty"`
	// Affected holds only those segments, logs or partitions of the finding to which Kind applies.
	Affected Set `json:"affected,omitzero"`
	// Doubt is the reason why the later capture cannot show whether the finding still exists, or "".
	// See statediff.Doubt for the values.
	Doubt string `json:"doubt,omitempty"`
	// IDRegisteredAgain is true if the finding is undecided because its node's id is in use again.
	IDRegisteredAgain bool `json:"id_registered_again,omitempty"`
	// NodeName is the name that the finding's node had in the earlier state.
	NodeName text.Untrusted `json:"node_name,omitempty"`
}

// A Subject identifies a part of the cluster. See lint.Subject.
type Subject struct {
	Log        *cluster.LogID        `json:"log,omitempty"`
	Segment    *cluster.SegmentIndex `json:"segment,omitempty"`
	Node       *cluster.NodeID       `json:"node,omitempty"`
	NodeName   text.Untrusted        `json:"node_name,omitempty"`
	Partition  *cluster.PartitionID  `json:"partition,omitempty"`
	Deployment string                `json:"deployment,omitempty"`
	Document   string                `json:"document,omitempty"`
	Part       string                `json:"part,omitempty"`
}

// Evidence is a value in the capture that supports a finding.
type Evidence struct {
	// Subject is set if the evidence is about one of the elements that the finding affects.
	Subject  Subject  `json:"subject,omitzero"`
	Message  string   `json:"message,omitempty"`
	Location Location `json:"location,omitzero"`
	Nodeset  []Member `json:"nodeset,omitempty"`
}

// A Member is a node of a nodeset. State, such as "removed", is empty for an ordinary member.
type Member struct {
	Node  cluster.NodeID `json:"node"`
	State string         `json:"state,omitempty"`
}

// A Location is a position in a file of the capture. See text.Position.
type Location struct {
	Source  text.Untrusted `json:"source,omitempty"`
	Line    int64          `json:"line,omitempty"`
	Column  int64          `json:"column,omitempty"`
	Pointer string         `json:"pointer,omitempty"`
}

// A Set lists exactly Count segments, logs or partitions, as sorted and disjoint ranges.
type Set struct {
	Unit   lint.Unit `json:"unit"`
	Count  int       `json:"count"`
	Ranges []Range   `json:"ranges"`
}

// A Range is a run of segments, logs or partitions with the ids from First to Last, inclusive. For
// segments, Log is the log that they belong to. Otherwise it is nil.
type Range struct {
	Log        *cluster.LogID `json:"log,omitempty"`
	First      uint32         `json:"first"`
	Last       uint32         `json:"last"`
	Severity   lint.Severity  `json:"severity"`
	Suppressed *Suppression   `json:"suppressed,omitempty"`
	IsTrimmed  bool           `json:"trimmed,omitempty"`
}

// A Suppression records why a finding or a range is suppressed. See lint.Suppression.
type Suppression struct {
	By      lint.SuppressionSource `json:"by"`
	Reason  string                 `json:"reason"`
	Owner   string                 `json:"owner,omitempty"`
	Expires string                 `json:"expires,omitempty"`
}
