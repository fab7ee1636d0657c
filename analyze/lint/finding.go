package lint

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"restate-lint/analyze/remediation/actions"
	"restate-lint/snapshots"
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
	Pos      text.Position
	// Why explains the consequences for the cluster and its data.
	Why string
	// Evidence lists other values that support the finding, and examples of Affected.
	Evidence []Evidence
	// Actions are the actions that resolve the finding. They never have the operator edit metadata by
	// hand. A rule need not repeat what the finding's Fault or its causes need.
	Actions actions.List
	// IsRestartSafe marks a weakness to which a rolling restart adds no more than downtime. It
	// blocks an upgrade only if the target release makes it an error.
	IsRestartSafe bool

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

// A Subject identifies the part of the cluster that a finding is about. Fields that do not apply
// are nil or empty.
type Subject struct {
	Log     *cluster.LogID
	Segment *cluster.SegmentIndex
	Node    *cluster.NodeID
	// such as "restate-3"; for display only
	NodeName   text.Untrusted
	Partition  *cluster.PartitionID
	Deployment string
	Document   string // such as "nodes_config"
	// Part distinguishes several findings about one entity, for example by the affected field.
	Part string
}

// Element returns the segment, log or partition that the subject is about, as a range of length 1.
// The unit is empty for any other subject.
func (s *Subject) Element() (Unit, Range) {
	switch {
	case s.Log != nil && s.Segment != nil:
		return SegmentUnit, Range{Log: *s.Log, First: uint32(*s.Segment), Last: uint32(*s.Segment)}
	case s.Log != nil:
		return LogUnit, Range{First: uint32(*s.Log), Last: uint32(*s.Log)}
	case s.Partition != nil:
		return PartitionUnit, Range{First: uint32(*s.Partition), Last: uint32(*s.Partition)}
	}
	return "", Range{}
}

// WithElement returns the subject, narrowed to the first element of r, which is a range of the
// given unit.
func (s Subject) WithElement(unit Unit, r Range) Subject {
	switch unit {
	case SegmentUnit:
		s.Log, s.Segment = new(r.Log), new(cluster.SegmentIndex(r.First))
	case LogUnit:
		s.Log = new(cluster.LogID(r.First))
	case PartitionUnit:
		s.Partition = new(cluster.PartitionID(r.First))
	}
	return s
}

// WithoutElement returns the subject without its segment, log and partition.
func (s Subject) WithoutElement() Subject {
	s.Log, s.Segment, s.Partition = nil, nil, nil
	return s
}

// CompareSubjects orders subjects by their ids numerically, so segment 2 precedes segment 10.
func CompareSubjects(a, b *Subject) int {
	return cmp.Or(
		comparePointers(a.Log, b.Log),
		comparePointers(a.Segment, b.Segment),
		comparePointers(a.Partition, b.Partition),
		cmp.Compare(a.Deployment, b.Deployment),
		cmp.Compare(a.Document, b.Document),
		comparePointers(a.Node, b.Node),
		cmp.Compare(a.Part, b.Part),
	)
}

// comparePointers compares the values that a and b point to. A nil pointer sorts first.
func comparePointers[T cmp.Ordered](a, b *T) int {
	switch {
	case a == b:
		return 0
	case a == nil:
		return -1
	case b == nil:
		return 1
	}
	return cmp.Compare(*a, *b)
}

// DisplayName returns the subject as it appears in a sentence: "log 0, segment 2", "partition 3" or
// "N4 (restate-3)".
func (s *Subject) DisplayName() string {
	switch {
	case s.Segment != nil && s.Log != nil:
		return "log " + strconv.FormatUint(uint64(*s.Log), 10) + ", segment " + strconv.FormatUint(uint64(*s.Segment), 10)
	case s.Log != nil:
		return fmt.Sprint("log ", *s.Log)
	case s.Partition != nil:
		return fmt.Sprint("partition ", *s.Partition)
	case s.Node != nil:
		return s.Node.String()
	case s.Document == "restate.toml" && s.Part != "":
		return s.Part // the name of a setting or a server
	}
	return s.Key()
}

// A PathElement is one element of a subject's path, such as a log or a segment within it.
type PathElement struct{ Kind, Name string }

// Path returns the entities of the subject from the outermost to the innermost. It is empty for the
// cluster as a whole.
func (s Subject) Path() []PathElement { return s.appendPath(nil) }

func (s *Subject) appendPath(path []PathElement) []PathElement {
	add := func(kind, name string) {
		if name != "" {
			path = append(path, PathElement{kind, name})
		}
	}
	if s.Log != nil {
		add("log", strconv.FormatUint(uint64(*s.Log), 10))
	}
	if s.Segment != nil {
		add("segment", strconv.FormatUint(uint64(*s.Segment), 10))
	}
	if s.Partition != nil {
		add("partition", strconv.FormatUint(uint64(*s.Partition), 10))
	}
	add("deployment", s.Deployment)
	add("document", s.Document)
	if s.Node != nil {
		add("node", s.Node.String())
	}
	add("part", s.Part)
	return path
}

// Key returns the path as text, such as "log/0/segment/0/node/N4", or "cluster" for an empty path.
// Fingerprints are built from it, so they do not depend on positions in files.
func (s Subject) Key() string {
	words := make([]string, 0, 8)
	for _, entity := range s.appendPath(make([]PathElement, 0, 4)) {
		words = append(words, entity.Kind, entity.Name)
	}
	return cmp.Or(strings.Join(words, "/"), "cluster")
}

// DocumentPos returns the position of the start of d, for a finding that concerns no single value.
func DocumentPos(d *documents.Document) text.Position { return d.Pos(d.Offset, "") }

// DocumentSubject returns the subject for a document. part, which may be empty, names a section or
// an aspect of it.
func DocumentSubject(kind documents.Kind, part string) Subject {
	return Subject{Document: string(kind), Part: part}
}

// SettingSubject returns the subject for a server setting, or for a server that is known only from
// its configuration.
func SettingSubject(name string) Subject { return Subject{Document: "restate.toml", Part: name} }

func NodeSubject(node *snapshots.Node) Subject {
	return Subject{Node: new(node.ID), NodeName: node.Name}
}
