package statediff

import (
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
)

// A Record is the part of a finding that is compared, and that a golden file stores. It has no
// wording.
type Record struct {
	Fingerprint string
	// Rule and Subject are those that the fingerprint names. A record from a golden file has only
	// the outermost entity of the subject.
	Rule    string
	Subject lint.Subject
	// Severity and Suppressed are those of the worst range, if Affected is not empty.
	Severity   lint.Severity
	Suppressed bool
	Affected   lint.Set
	// Finding is what the rule reported about Affected. It is nil for a record from a golden file.
	Finding *lint.Finding
}

// RecordOf returns the record of f, which refers to f.
func RecordOf(f *lint.Finding) Record {
	return Record{f.Fingerprint, f.Rule, f.Subject, f.Severity, f.Suppressed != nil, f.Affected, f}
}

// Identity returns the key by which the records of two states are compared. It is the fingerprint,
// except that records with a set lose their "#2": a partition is affected by the same problem even
// if another cause or another detail moves it to another finding.
func (r Record) Identity() string {
	if i := strings.LastIndexByte(r.Fingerprint, '#'); i >= 0 && !r.Affected.IsZero() {
		return r.Fingerprint[:i]
	}
	return r.Fingerprint
}

// WithAffected returns a copy of the record that affects set, which must not be empty. If the record
// has a Finding, set must be a subset of Affected, possibly with other severities.
func (r Record) WithAffected(set lint.Set) Record {
	worst := set.Worst()
	r.Affected = set
	r.Severity = worst.Severity
	r.Suppressed = worst.Suppressed != nil
	if r.Finding != nil {
		r.Finding = r.Finding.Part(set)
	}
	return r
}

// Title returns the title of the Finding. Without one, it returns the fingerprint and the set, as in
// "nodeset-removed-node@node/N4: 6 segments of logs 0-3".
func (r Record) Title() string {
	switch {
	case r.Finding != nil:
		return r.Finding.Title
	case r.Affected.IsZero():
		return r.Fingerprint
	}
	return r.Fingerprint + ": " + r.Affected.String()
}

// elements returns the set that r affects, or else a set of one element that stands for r.
func (r Record) elements() lint.Set {
	if !r.Affected.IsZero() {
		return r.Affected
	}
	element := lint.Range{Severity: r.Severity}
	if r.Suppressed {
		element.Suppressed = &lint.Suppression{}
	}
	return lint.Set{Ranges: []lint.Range{element}}
}

// part returns the record narrowed to those of its elements that are in set, with the severities
// that they have there. ok is false if there are none.
func (r Record) part(set lint.Set) (part Record, ok bool) {
	common := set.Intersect(r.elements())
	if common.IsZero() || r.Affected.IsZero() {
		return r, !common.IsZero()
	}
	common.Unit = r.Affected.Unit // set may have no unit
	return r.WithAffected(common), true
}

// entity returns the log, partition, deployment or node that r is about, or else the whole cluster.
// A finding with a set is about the cluster: the absence of a node does not resolve the references
// to it.
func (r Record) entity() analyze.Entity {
	if !r.Affected.IsZero() {
		return analyze.WholeCluster
	}
	switch s := &r.Subject; {
	case s.Log != nil:
		return analyze.NumberedEntity(analyze.LogEntity, *s.Log)
	case s.Partition != nil:
		return analyze.NumberedEntity(analyze.PartitionEntity, *s.Partition)
	case s.Deployment != "":
		return analyze.NamedEntity(analyze.DeploymentEntity, s.Deployment)
	case s.Node != nil && s.Document == "":
		return analyze.NumberedEntity(analyze.NodeEntity, *s.Node)
	}
	return analyze.WholeCluster
}

// SplitRecords returns the findings of the records that have one, and the other records.
func SplitRecords(records []Record) (findings []lint.Finding, stored []Record) {
	for _, r := range records {
		if r.Finding != nil {
			findings = append(findings, *r.Finding)
		} else {
			stored = append(stored, r)
		}
	}
	return findings, stored
}
