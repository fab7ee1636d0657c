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

// A Finding is one report of one rule about one entity, from the rule that makes it to the golden that keeps it.
type Finding struct {
	// Rule, Fingerprint and Message are filled in by the engine.
	Rule string `json:"rule"`
	// Severity is the rule's where it is left out.
	Severity Severity `json:"severity"`
	// Fingerprint is "rule@entity". It survives that the cluster is captured again.
	Fingerprint string  `json:"fingerprint"`
	Subject     Subject `json:"subject"`
	// Title is one line: which entity, and what is wrong with it. The engine makes it of the subject and Says, unless a rule has a better one.
	Title string `json:"title"`
	// Phrase is what is wrong with the subject: "is dead".
	Phrase string `json:"-"`
	// PluralPhrase says it of several subjects at once: "are dead". It is empty where each has a sentence of its own.
	PluralPhrase string `json:"together,omitempty"`
	// Message says the whole finding in one paragraph. It repeats what other fields say.
	Message string `json:"message"`
	// Nodeset is the whole nodeset with each member's class, where the finding is about one.
	Nodeset string `json:"nodeset,omitempty"`
	// Observed is what was found and Expected what should be there.
	Observed string `json:"observed"`
	Expected string `json:"expected"`
	// Why says what it means for the data.
	Why string        `json:"why,omitempty"`
	At  text.Position `json:"location"`
	// SortKey orders findings about one subject: a damaged chain may have an index twice.
	SortKey int `json:"-"`
	// Urgency is copied from the rule by the engine, also when a saved report is decoded.
	Urgency Urgency `json:"-"`
	// CausedBy are the fingerprints of the findings that explain this one. The engine fills them in.
	CausedBy []string `json:"caused_by,omitempty"`
	// Related are other places that explain the finding, usually in another document.
	Related []Related `json:"related"`
	// Steps are what to do, in this order. They never write metadata by hand.
	Steps []Step `json:"steps"`
	// Suppressed is nil for a finding that counts.
	Suppressed *Suppression `json:"suppressed,omitempty"`
}

// Paragraph is the message of the finding.
func (f *Finding) Paragraph() string {
	text := f.Title
	for _, part := range []struct{ before, text string }{{"; nodeset ", f.Nodeset}, {"; ", f.Observed}, {"; ", f.Why}} {
		if part.text != "" {
			text += part.before + part.text
		}
	}
	return text
}

// A Step says what to do.
type Step = remediation.Step

// Related is a place that explains a finding.
type Related struct {
	Message string        `json:"message"`
	At      text.Position `json:"location"`
}

// A Suppression says by what, and why, a finding does not count.
type Suppression struct {
	By Suppressor `json:"by"`
	// Reason is never empty: nothing is suppressed without one.
	Reason string `json:"reason"`
	// Owner is who answers for it; empty where nobody is named.
	Owner string `json:"owner,omitempty"`
	// Expires is the last day on which it holds, as 2006-01-02; empty where it has no end.
	Expires string `json:"expires,omitempty"`
}

// A Suppressor is what suppresses findings.
type Suppressor string

// ByConfiguration stands for an entry of the configuration file.
const ByConfiguration Suppressor = "configuration"

// A Subject names the entity that a finding is about. Pointers are nil for what does not apply.
type Subject struct {
	Log        *cluster.LogID        `json:"log,omitempty"`
	Segment    *cluster.SegmentIndex `json:"segment,omitempty"`
	Loglet     *cluster.LogletID     `json:"loglet,omitempty"`
	Node       *cluster.NodeID       `json:"node,omitempty"`
	NodeName   text.Untrusted        `json:"name,omitempty"` // "restate-3"; it tells nothing apart
	Partition  *cluster.PartitionID  `json:"partition,omitempty"`
	Deployment string                `json:"deployment,omitempty"`
	Document   string                `json:"document,omitempty"` // "nodes_config"
	// Part tells several findings about one entity apart, such as the field they are about.
	Part string `json:"part,omitempty"`
}

// Name is how a sentence names the subject: "log 0, segment 2", "partition 3", "N4 (restate-3)".
func (s *Subject) Name() string {
	switch {
	case s.Segment != nil && s.Log != nil:
		return fmt.Sprintf("log %d, segment %d", *s.Log, *s.Segment)
	case s.Log != nil:
		return fmt.Sprint("log ", *s.Log)
	case s.Partition != nil:
		return fmt.Sprint("partition ", *s.Partition)
	case s.Node != nil:
		return wording.Node(*s.Node, s.NodeName)
	case s.Document == "restate.toml" && s.Part != "":
		return s.Part // a setting, or a server
	}
	return s.Entity()
}

// An Entity is a part of the cluster, such as a log, within another one.
type Entity struct{ Kind, Name string }

// Path is the subject from the outermost entity to the innermost; empty for the cluster as a whole.
func (s Subject) Path() (path []Entity) {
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

// Entity is the path as a text, such as "log/0/segment/0/node/N4". It is what makes a fingerprint survive re-capture and
// re-ordering.
func (s Subject) Entity() string {
	var words []string
	for _, entity := range s.Path() {
		words = append(words, entity.Kind+"/"+entity.Name)
	}
	return cmp.Or(strings.Join(words, "/"), "cluster")
}

// WholeDocument is the position of a finding that no single value is to blame for.
func WholeDocument(d *documents.Document) text.Position { return d.At(d.Offset, "") }

// SubjectDocument is a whole document, or a part of it that is no entity.
func SubjectDocument(kind documents.Kind, part string) Subject {
	return Subject{Document: string(kind), Part: part}
}

// SubjectSetting is a setting, or a server that is known by its settings alone.
func SubjectSetting(name string) Subject { return Subject{Document: "restate.toml", Part: name} }

// See is one place that explains a finding.
func See(at text.Position, format string, args ...any) []Related {
	return []Related{{Message: fmt.Sprintf(format, args...), At: at}}
}

// AddRelated adds one more.
func (f *Finding) AddRelated(at text.Position, format string, args ...any) {
	f.Related = append(f.Related, See(at, format, args...)...)
}

// NoRestart is the danger that forbids to restart nodes; empty if none does.
func (f *Finding) NoRestart() message.Message {
	for _, step := range f.Steps {
		if step.Risk == remediation.RiskRestart {
			return step.Warning
		}
	}
	return nil
}
