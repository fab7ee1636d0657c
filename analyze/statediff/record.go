package statediff

import (
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
)

// A Record is the part of a finding that is compared, and that a golden file stores. The finding's
// text is not compared.
type Record struct {
	Fingerprint string
	// Rule and Subject are the rule id and the subject that are encoded in Fingerprint. In a record
	// from a golden file, Subject holds only the outermost entity, such as the log of a segment.
	Rule    string
	Subject lint.Subject
	// Severity and Suppressed describe the whole finding. If Affected is not empty, they are taken
	// from its worst range.
	Severity   lint.Severity
	Suppressed bool
	Affected   lint.Set
	// Finding is what the rule reported about Affected. It is nil for a record from a golden file.
	Finding *lint.Finding
}

// RecordOf returns the Record for f. Its field Finding points to f, and not to a copy.
func RecordOf(f *lint.Finding) Record {
	return Record{f.Fingerprint, f.Rule, f.Subject, f.Severity, f.Suppressed != nil, f.Affected, f}
}

// Identity returns the key by which the records of two states are matched. It is the fingerprint,
// except that a record with an affected set loses a suffix such as "#2". That suffix numbers the
// findings of one rule about one subject. Without it, a partition that moves between two such
// findings, because a cause or another detail changed, still counts as having the same problem.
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

// Title returns r.Finding.Title. If r.Finding is nil, it returns the fingerprint and the affected
// set, as in "nodeset-removed-node@node/N4: 6 segments of logs 0-3".
func (r Record) Title() string {
	switch {
	case r.Finding != nil:
		return r.Finding.Title
	case r.Affected.IsZero():
		return r.Fingerprint
	}
	return r.Fingerprint + ": " + r.Affected.String()
}

// elements returns the segments, logs or partitions that r affects. We call these the elements of
// the finding. If r affects none, the result has one placeholder element with the severity of r, so
// that all findings can be compared in the same way.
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

// part returns a copy of r that is limited to the segments, logs or partitions that are also in the
// given set (see elements). Their severities are taken from that set. ok is false if r and the set
// have nothing in common.
func (r Record) part(set lint.Set) (part Record, ok bool) {
	common := set.Intersect(r.elements())
	if common.IsZero() || r.Affected.IsZero() {
		return r, !common.IsZero()
	}
	common.Unit = r.Affected.Unit // set may have no unit
	return r.WithAffected(common), true
}

// entity returns the log, partition, deployment or node that r is about, or else the whole cluster.
// It also returns the whole cluster for a finding with an affected set. Otherwise a finding about
// the segments that reference a node would count as resolved merely because that node is absent.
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

// SplitRecords separates records by their origin. It returns the Finding of each record that has
// one, and in stored, the remaining records, which come from a golden file.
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
