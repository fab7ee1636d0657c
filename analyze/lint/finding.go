package lint

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

// A Finding is one diagnostic that a rule reports about one subject.
type Finding struct {
	// Rule is the id of the reporting rule. The engine sets it.
	Rule string `json:"rule"`
	// Severity defaults to the rule's severity if the rule leaves it zero.
	Severity Severity `json:"severity"`
	// Fingerprint is "rule@entity", which identifies the finding across captures of the same
	// cluster. The engine sets it.
	Fingerprint string  `json:"fingerprint"`
	Subject     Subject `json:"subject"`
	// Title names the subject and its problem in one line. If the rule leaves it empty, Pass.Report
	// builds it from the subject and Phrase.
	Title string `json:"title"`
	// Phrase is the predicate of the title, such as "is dead".
	Phrase string `json:"-"`
	// PluralPhrase is Phrase for several subjects, such as "are dead". If it is empty, findings are
	// not merged into one sentence.
	PluralPhrase string `json:"plural_phrase,omitempty"`
	// Clause, if set, stands for the finding in the verdict.
	Clause Clause `json:"verdict_clause,omitzero"`
	// Message repeats the main fields as one paragraph. The engine sets it; see FullMessage.
	Message string `json:"message"`
	// Nodeset lists the members of the affected nodeset with their classes, if the finding is about
	// a nodeset.
	Nodeset string `json:"nodeset,omitempty"`
	// Observed is the value found in the capture, and Expected is what a healthy cluster would
	// have.
	Observed string `json:"observed"`
	Expected string `json:"expected"`
	// Why explains the consequences for the cluster and its data.
	Why string        `json:"why,omitempty"`
	Pos text.Position `json:"location"`
	// SortKey orders findings with equal subjects, which occur when a corrupt chain repeats a
	// segment index.
	SortKey int `json:"-"`
	// Urgency is copied from the rule by the engine, also when a saved report is decoded.
	Urgency Urgency `json:"-"`
	// CausedBy lists the fingerprints of the findings that explain this one. The engine sets it
	// from Rule.Explains.
	CausedBy []string `json:"caused_by,omitempty"`
	// Related lists other positions that support the finding, usually in another document.
	Related []Related `json:"related"`
	// Steps are the remediation steps, in order. They never tell the operator to edit metadata by
	// hand.
	Steps []Step `json:"steps"`
	// Suppressed is nil unless the finding is suppressed.
	Suppressed *Suppression `json:"suppressed,omitempty"`

	// describe and pass are set while a finding from Pass.ReportNodeset is incomplete.
	describe func(*Finding)
	pass     *Pass
}

// Complete fills in the text, the positions and the steps of a finding that a brief check left
// incomplete. It does nothing for any other finding. If the rule's function panics, the title says
// so. See Pass.ReportNodeset.
func (f *Finding) Complete() {
	if f.describe == nil {
		return
	}
	describe, pass := f.describe, f.pass
	f.describe, f.pass = nil, nil
	defer func() {
		if crash := recover(); crash != nil {
			f.Title = fmt.Sprintf("%s cannot be described: internal error, please report it: %v", f.Subject.DisplayName(), crash)
		}
	}()
	describe(f)
	pass.finish(f)
}

// HasNodeset reports whether the finding has a Nodeset, or will have one when it is complete.
func (f *Finding) HasNodeset() bool { return f.Nodeset != "" || f.describe != nil }

// FullMessage joins the title, the nodeset, the observed value and the explanation into one
// paragraph.
func (f *Finding) FullMessage() string {
	parts := append(make([]string, 0, 7), f.Title)
	for _, part := range []struct{ before, text string }{{"; nodeset ", f.Nodeset}, {"; ", f.Observed}, {"; ", f.Why}} {
		if part.text != "" {
			parts = append(parts, part.before, part.text)
		}
	}
	return strings.Join(parts, "")
}

// A Step is one remediation step for the operator.
type Step = remediation.Step

// Related is a secondary position of a finding, with a message that describes it.
type Related struct {
	Message string        `json:"message"`
	Pos     text.Position `json:"location"`
}

// A Suppression records the source of and the reason for suppressing a finding.
type Suppression struct {
	By SuppressionSource `json:"by"`
	// Reason is the operator's justification. It is never empty.
	Reason string `json:"reason"`
	// Owner is the person or team responsible for the suppression, or empty.
	Owner string `json:"owner,omitempty"`
	// Expires is the last day on which the suppression applies, in the form 2006-01-02. It is empty
	// if the suppression never expires.
	Expires string `json:"expires,omitempty"`
}

// A SuppressionSource is the mechanism that suppressed a finding.
type SuppressionSource string

// ByConfiguration means that an entry in the configuration file suppressed the finding.
const ByConfiguration SuppressionSource = "configuration"

// A Subject identifies the part of the cluster that a finding is about. Fields that do not apply
// are nil or empty.
type Subject struct {
	Log     *cluster.LogID        `json:"log,omitempty"`
	Segment *cluster.SegmentIndex `json:"segment,omitempty"`
	Loglet  *cluster.LogletID     `json:"loglet,omitempty"`
	Node    *cluster.NodeID       `json:"node,omitempty"`
	// such as "restate-3"; for display only
	NodeName   text.Untrusted       `json:"node_name,omitempty"`
	Partition  *cluster.PartitionID `json:"partition,omitempty"`
	Deployment string               `json:"deployment,omitempty"`
	Document   string               `json:"document,omitempty"` // such as "nodes_config"
	// Part distinguishes several findings about one entity, for example by the affected field.
	Part string `json:"part,omitempty"`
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
		return wording.NodeLabel(*s.Node, s.NodeName)
	case s.Document == "restate.toml" && s.Part != "":
		return s.Part // the name of a setting or a server
	}
	return s.Key()
}

// An Entity is one element of a subject's path, such as a log or a segment within it.
type Entity struct{ Kind, Name string }

// Path returns the entities of the subject from the outermost to the innermost. It is empty for the
// cluster as a whole.
func (s Subject) Path() []Entity { return s.appendPath(nil) }

func (s *Subject) appendPath(path []Entity) []Entity {
	add := func(kind, name string) {
		if name != "" {
			path = append(path, Entity{kind, name})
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
	for _, entity := range s.appendPath(make([]Entity, 0, 4)) {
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

// RelatedAt returns a list with one related position, whose message is formatted as by fmt.Sprintf.
func RelatedAt(pos text.Position, format string, args ...any) []Related {
	return []Related{{Message: fmt.Sprintf(format, args...), Pos: pos}}
}

// AddRelated appends a related position, whose message is formatted as by fmt.Sprintf.
func (f *Finding) AddRelated(pos text.Position, format string, args ...any) {
	f.Related = append(f.Related, RelatedAt(pos, format, args...)...)
}

// RestartWarning returns the warning of the first step that forbids restarting nodes, or nil if no
// step does.
func (f *Finding) RestartWarning() message.Message {
	for _, step := range f.Steps {
		if step.Risk == remediation.RiskRestart {
			return step.Warning
		}
	}
	return nil
}
