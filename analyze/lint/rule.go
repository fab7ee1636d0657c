// Package lint defines rules, passes and findings.
package lint

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"restate-lint/analyze/remediation"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

// A Category groups rules by what they are about.
type Category string

// The categories.
const (
	Logs       Category = "logs"
	Nodes      Category = "nodes"
	Partitions Category = "partitions"
	Services   Category = "services"
	Metadata   Category = "metadata"
	Capture    Category = "capture"
)

// A Rule is one check. Its ID is its only name.
type Rule struct {
	// ID is in kebab case and never changes.
	ID string
	// Severity is that of a finding that states no other.
	Severity Severity
	Category Category
	// Summary says in one line what is wrong when the rule finds something. It comes from the page of the rule, like Doc.
	Summary string
	Doc     Doc
	// Requires are the documents without which the rule is undecided.
	Requires []documents.Kind
	// Since is the first release of Restate that the rule applies to; the zero value means every one.
	Since cluster.Release
	// Options are what an operator may set.
	Options []Option
	// Urgency orders the rule's problems in a report.
	Urgency Urgency
	// Explains declares the findings of other rules that this rule's findings cause.
	Explains []Explanation
	// SimulateRepair adds to repair the change that resolves the finding f, for explanations with
	// the link FixedByRepair. It may be nil: the engine already restores the node and unfreezes the
	// partition that is the subject of f.
	SimulateRepair func(f *Finding, repair *sim.Repair)
	// Run checks one snapshot. It may panic on data that nobody thought of: the rule is then reported as crashed.
	Run func(*Pass)
}

// A Doc explains a rule to somebody who has its finding in front of them. Every field is required; texts are Markdown.
type Doc struct {
	// Checks says exactly when the rule reports, and with which severity.
	Checks string `json:"checks"`
	// Why says what it means for the data and the operation of the cluster.
	Why string `json:"why"`
	// Legal says when the situation is harmless.
	Legal string `json:"legal"`
	// Fix says what to do.
	Fix string `json:"fix"`
	// Evidence names the source of the facts: issues of restatedev/restate, documentation, Restate versions.
	Evidence []string `json:"evidence"`
}

// An Option is a threshold of a rule that the operator of a cluster may set.
type Option struct {
	// Name is in kebab case, unique within the rule, and says what is counted: "max-segments".
	Name string `json:"name"`
	// Default is the value where nobody sets one. Every value is within Min and Max, inclusive.
	Default int64 `json:"default"`
	Min     int64 `json:"min"`
	Max     int64 `json:"max"`
	// Doc is one sentence that says what the value does.
	Doc string `json:"doc"`
}

// Documented gives a rule the texts of its page in docs. The title is the summary, and each section is one paragraph, or the list of evidence.
func Documented(docs fs.FS, rule Rule) *Rule {
	page, _ := fs.ReadFile(docs, "docs/"+rule.ID+".md") // a test finds rules without one
	title, rest, _ := strings.Cut(string(page), "\n")
	rule.Summary = strings.TrimPrefix(title, "# ")
	doc := &rule.Doc
	paragraphs := map[string]*string{"What it checks": &doc.Checks, "Why it matters": &doc.Why, "When it is harmless": &doc.Legal, "What to do": &doc.Fix}
	for section := range strings.SplitSeq(rest, "\n## ") {
		heading, text, _ := strings.Cut(strings.TrimSpace(section), "\n")
		if paragraph := paragraphs[heading]; paragraph != nil {
			*paragraph = strings.ReplaceAll(strings.TrimSpace(text), "\n", " ")
		} else if heading == "Evidence" {
			doc.Evidence = strings.Split(text, "\n- ")[1:]
		}
	}
	return &rule
}

// Option returns the option of that name, or nil.
func (r *Rule) Option(name string) *Option {
	if i := slices.IndexFunc(r.Options, func(o Option) bool { return o.Name == name }); i >= 0 {
		return &r.Options[i]
	}
	return nil
}

// Settings change a rule for one cluster. The zero value changes nothing.
type Settings struct {
	// Severity replaces the rule's severity, unless it is 0; see Rule.Judge.
	Severity Severity
	// Options are values of the rule's options, by name.
	Options map[string]int64
}

// SeverityFor returns the severity of a finding for which the rule states the given one. A severity that was set replaces the
// rule's usual one. Findings that the rule reports as milder stay milder.
func (r *Rule) SeverityFor(stated Severity, settings Settings) Severity {
	switch {
	case settings.Severity == 0:
		return stated
	case stated < r.Severity:
		return min(stated, settings.Severity)
	}
	return settings.Severity
}

// How many findings of a rule are kept, for each log and in all, and how many other places each has.
const (
	FindingsOfLog  = 100
	FindingsOfRule = 5_000
	mostRelated    = 10
)

// BytesOfFinding is how much a capture must have for each finding of a rule that is kept beyond the first 2 * FindingsOfLog: a small one must not
// make a report of any size.
const BytesOfFinding = 256

// A Pass is one rule at work on one snapshot.
type Pass struct {
	Snapshot *snapshots.Snapshot
	// Condition is what the cluster can do. Rules ask it instead of computing quorums.
	Condition *remediation.Diagnosis
	// Target is the release that an upgrade aims at. The zero value means none: the cluster is then judged by what it runs.
	Target cluster.Release

	rule    *Rule
	options map[string]int64
	most    int // findings
	// Findings are what the rule reported, in its own order. What it found before it crashed counts.
	Findings []Finding
	// Dropped is how many more findings there were than are kept.
	Dropped int
	// Lacking are the kinds of documents that the rule missed while it ran.
	Lacking []documents.Kind
	// Crash says what the rule panicked with; empty when it did not.
	Crash string

	ofLog  map[cluster.LogID]int
	Places map[text.Position]bool // of settings that were reported
}

// Check runs the rule over a snapshot and its condition, for the given target and with the given values of its options. A panic ends
// the rule and keeps what it found before.
func (r *Rule) Check(snapshot *snapshots.Snapshot, now *remediation.Diagnosis, target cluster.Release, options map[string]int64) (pass *Pass) {
	pass = &Pass{Snapshot: snapshot, Condition: now, Target: target, rule: r, options: options}
	pass.ofLog, pass.Places = make(map[cluster.LogID]int), make(map[text.Position]bool)
	pass.most = min(2*FindingsOfLog+int(snapshot.Size/BytesOfFinding), FindingsOfRule)
	defer func() {
		if problem := recover(); problem != nil {
			pass.Crash = fmt.Sprint(problem)
		}
	}()
	r.Run(pass)
	return pass
}

// Report adds a finding. Of each log the first FindingsOfLog are kept, of a rule at most FindingsOfRule, and the others counted: report
// segments in their order.
func (p *Pass) Report(finding Finding) {
	if finding.Title == "" {
		finding.Title = wording.Sentence(finding.Subject.Name()) + " " + finding.Phrase
	}
	log := finding.Subject.Log
	if len(p.Findings) == p.most || log != nil && p.ofLog[*log] == FindingsOfLog {
		p.Dropped++
		return
	}
	if log != nil {
		p.ofLog[*log]++
	}
	finding.Related = finding.Related[:min(len(finding.Related), mostRelated)]
	p.Findings = append(p.Findings, finding)
}

// SkipIfAtLimit reports whether the findings about a log are as many as are kept. If so it counts more of them, so that the rule need
// not write them.
func (p *Pass) SkipIfAtLimit(log *snapshots.Log, more int) bool {
	if p.ofLog[log.ID] < FindingsOfLog && len(p.Findings) < p.most {
		return false
	}
	p.Dropped += more
	return true
}

// MarkMissing says that a part of the check needs a document, or a part of one, that was not captured or cannot be decoded:
// without a finding the rule is undecided.
func (p *Pass) MarkMissing(kind documents.Kind) {
	if !slices.Contains(p.Lacking, kind) {
		p.Lacking = append(p.Lacking, kind)
	}
}

// Requires reports whether a part of the check has what it needs of a document, and notes it if not.
func (p *Pass) Requires(known bool, kind documents.Kind) bool {
	if !known {
		p.MarkMissing(kind)
	}
	return known
}

// Has reports whether a part of the check can run. What it lacks is noted.
func (p *Pass) Has(needs ...documents.Kind) bool {
	missing, possible := Evidence(p.Snapshot, needs...)
	for _, kind := range missing {
		p.MarkMissing(kind)
	}
	return possible
}

// Evidence returns those of some documents that were not captured as a whole, and whether a check that needs them can run at
// all. It runs over the logs, the rows of a query's result and the files of a snapshot repository that could be read; without a
// finding it is then undecided. It does not run over a nodes configuration with holes, which would make registered nodes look
// unknown.
func Evidence(snapshot *snapshots.Snapshot, needs ...documents.Kind) (missing []documents.Kind, possible bool) {
	possible = true
	for _, kind := range needs {
		if snapshot.Captured(kind) {
			continue
		}
		missing = append(missing, kind)
		partly := kind == documents.BifrostConfig && snapshot.Logs != nil || (kind.Live() || kind == documents.SnapshotRepository) && snapshot.Document(kind) != nil
		possible = possible && partly
	}
	return missing, possible
}

// IsComplete reports whether a kind of document was captured as a whole, and the rule missed nothing of it so far. Only then does
// the absence of something mean anything.
func (p *Pass) IsComplete(kind documents.Kind) bool {
	return p.Snapshot.Captured(kind) && !slices.Contains(p.Lacking, kind)
}

// Option is the value of an option that the rule declares.
func (p *Pass) Option(name string) int64 {
	if value, ok := p.options[name]; ok {
		return value
	}
	return p.rule.Option(name).Default
}
