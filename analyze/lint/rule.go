// Package lint is the framework that checks are written against. A Rule declares a check, a Pass
// gives the rule access to a capture and collects its findings, and a Finding is one diagnostic.
// Package rules contains the checks, and package analyze runs them.
package lint

import (
	"cmp"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// A Category groups rules by topic.
type Category string

// The rule categories.
const (
	Logs       Category = "logs"
	Nodes      Category = "nodes"
	Partitions Category = "partitions"
	Services   Category = "services"
	Metadata   Category = "metadata"
	Capture    Category = "capture"
)

// A Rule is a single check with its documentation.
type Rule struct {
	// ID is the rule's only name. It is in kebab case and never changes.
	ID string
	// Severity is the default severity of the rule's findings.
	Severity Severity
	Category Category
	// Summary describes in one line the problem that the rule detects. Like Doc, it is loaded from
	// the rule's page by WithDocs.
	Summary string
	Doc     Doc
	// Requires lists the documents that the rule needs. If one is missing, the rule is undecided.
	Requires []documents.Kind
	// Since is the first Restate release that the rule applies to. The zero value means all
	// releases.
	Since cluster.Release
	// Options are the thresholds that the user can configure.
	Options []Option
	// Urgency orders the rule's problems in a report.
	Urgency Urgency
	// Explains declares the findings of other rules that this rule's findings cause.
	Explains []Explanation
	// SimulateRepair adds to repair the change that resolves the finding f, for explanations with
	// the link FixedByRepair. It may be nil: the engine already restores the node that is the
	// subject of f.
	SimulateRepair func(f *Finding, repair *Repair)
	// Run checks one capture. If it panics, the engine reports the rule as crashed and continues.
	Run func(*Pass)
	// RunPartial, if not nil, runs in place of Run when a required document is missing or unusable.
	// It reports what the remaining evidence proves. Without a finding, the rule stays undecided.
	RunPartial func(*Pass)
	// WithModel replaces Run and RunPartial in a rule that needs more than the documents, such as
	// the health of the cluster. Such a rule is undecided if the engine runs without that model.
	WithModel ModelChecks
}

// A Doc is the user documentation of a rule, in Markdown. Every field is required.
type Doc struct {
	// Checks states exactly when the rule reports a finding, and with which severity.
	Checks string `json:"checks"`
	// Why explains the consequences for the cluster's data and availability.
	Why string `json:"why"`
	// WhenHarmless describes the situations in which a finding can be ignored.
	WhenHarmless string `json:"when_harmless"`
	// Fix describes the remediation.
	Fix string `json:"fix"`
	// Evidence lists the sources of the facts: issues of restatedev/restate, documentation and
	// Restate releases.
	Evidence []string `json:"evidence"`
}

// An Option is an integer threshold of a rule that the user can configure.
type Option struct {
	// Name is in kebab case, is unique within the rule, and includes the unit, as in
	// "max-segments".
	Name string `json:"name"`
	// Default is the value if the option is not configured. Min and Max are inclusive bounds.
	Default int64 `json:"default"`
	Min     int64 `json:"min"`
	Max     int64 `json:"max"`
	// Doc describes the option in one sentence.
	Doc string `json:"doc"`
}

// WithDocs returns a copy of rule with Summary and Doc loaded from the file docs/<rule id>.md in
// docs. The page's title becomes the summary, and each section fills one field of Doc. If the file
// is missing, the fields stay empty.
func WithDocs(docs fs.FS, rule Rule) *Rule {
	page, _ := fs.ReadFile(docs, "docs/"+rule.ID+".md") // a test ensures that every rule has a page
	title, rest, _ := strings.Cut(string(page), "\n")
	rule.Summary = strings.TrimPrefix(title, "# ")
	doc := &rule.Doc
	paragraphs := map[string]*string{
		"What it checks":      &doc.Checks,
		"Why it matters":      &doc.Why,
		"When it is harmless": &doc.WhenHarmless,
		"What to do":          &doc.Fix,
	}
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

// Option returns the rule's option with the given name, or nil.
func (r *Rule) Option(name string) *Option {
	if i := slices.IndexFunc(r.Options, func(o Option) bool { return o.Name == name }); i >= 0 {
		return &r.Options[i]
	}
	return nil
}

// Settings are the user's overrides for one rule. The zero value overrides nothing.
type Settings struct {
	// Severity overrides the rule's severity unless it is 0. See Rule.SeverityFor.
	Severity Severity
	// Options overrides the defaults of the rule's options, by name.
	Options map[string]int64
}

// SeverityFor returns the effective severity of a finding that the rule reported with the given
// severity. An override in settings replaces that severity, except that it never raises a finding
// reported below the rule's default severity.
func (r *Rule) SeverityFor(reported Severity, settings Settings) Severity {
	switch {
	case settings.Severity == 0:
		return reported
	case reported < r.Severity:
		return min(reported, settings.Severity)
	}
	return settings.Severity
}

// A Pass is one run of a rule on one capture. It provides the input and collects the findings.
type Pass struct {
	Snapshot *snapshots.Snapshot
	// Model is what is known about the cluster. Rules query it instead of computing quorums
	// themselves.
	Model Model

	rule       *Rule
	request    Request
	usedTarget bool
	fault      Fault // set during ForFault
	// Findings holds the reported findings in order, including those reported before a panic.
	Findings []Finding
	// Plurals has Predicate.Many, or "", for each of Findings.
	Plurals []string
	// MissingDocuments lists the documents that the rule needed and found absent or incomplete.
	MissingDocuments []documents.Kind
	// Crash is the panic message of the rule, or empty if the rule did not panic.
	Crash string

	ReportedPositions map[text.Position]bool // lets a rule report each setting's position only once
}

// A Request holds the parameters of a Pass. The zero value selects the defaults.
type Request struct {
	// Target is the Restate release of a planned upgrade, or zero.
	Target cluster.Release
	// Options holds the configured values of the rule's options, by name.
	Options map[string]int64
}

// Check runs the rule on a capture and returns the finished pass.
// If the rule panics, the pass records the panic and keeps the earlier findings.
func (r *Rule) Check(snapshot *snapshots.Snapshot, model Model, request Request) (pass *Pass) {
	pass = &Pass{Snapshot: snapshot, Model: model, rule: r, request: request}
	pass.ReportedPositions = make(map[text.Position]bool)
	defer func() {
		if panicValue := recover(); panicValue != nil {
			pass.Crash = fmt.Sprint(panicValue)
		}
	}()
	checks, _ := r.ChecksFor(model) // with the wrong model, all functions are nil
	if checks.ReportFaults != nil {
		checks.ReportFaults(pass)
	}
	run := checks.RunPartial
	if _, canRun := CheckRequirements(snapshot, r.Requires...); canRun {
		run = checks.Run
	}
	if run != nil {
		run(pass)
	}
	return pass
}

// Target returns the Restate release of a planned upgrade. If it is zero, rules check against the
// running release.
func (p *Pass) Target() cluster.Release {
	p.usedTarget = true
	return p.request.Target
}

// DependsOnTarget reports whether the rule has called Target. If it has not, its findings are the
// same for every target.
func (p *Pass) DependsOnTarget() bool { return p.usedTarget }

// Report adds a finding, which must have a title. A rule about segments reports each cause once, with
// all its segments in Affected. The engine adds their nodesets and positions as examples.
func (p *Pass) Report(finding Finding) { p.ReportAs(Predicate{}, finding) }

// ForFault calls report, and sets Finding.Fault in the findings that it adds.
func (p *Pass) ForFault(fault Fault, report func()) {
	p.fault = fault
	report()
	p.fault = Fault{}
}

// A Predicate is what a title says about its subject.
type Predicate struct {
	// One follows one subject, as in "is down", and Many several, as in "are down". Many may be empty.
	One, Many string
}

// maxEvidence limits the evidence that a rule can give for one finding.
const maxEvidence = MaxExamples

// ReportAs adds a finding. Unless the finding has a title, it gets its subject followed by says.One.
//
// The engine states findings with the same says.Many in one sentence. If they are about single logs
// or partitions, and have the same causes, it merges them into one finding.
func (p *Pass) ReportAs(says Predicate, finding Finding) {
	if finding.Title == "" {
		finding.Title = wording.Capitalize(finding.Subject.DisplayName()) + " " + says.One
	}
	if !finding.Affected.IsZero() {
		finding.SetAffected(finding.Affected.Map(func(r *Range) { r.Severity = cmp.Or(r.Severity, finding.Severity, p.rule.Severity) }))
	}
	finding.Fault = p.fault
	finding.Evidence = slices.Clone(finding.Evidence[:min(len(finding.Evidence), maxEvidence)])
	p.Findings, p.Plurals = append(p.Findings, finding), append(p.Plurals, says.Many)
}

// maxDetailedFindings is the number of a rule's findings for which WantsDetails is true.
const maxDetailedFindings = 256

// WantsDetails reports whether the next finding should have actions. Rules
// whose findings are not bounded by the size of a real cluster ask it, because hostile input can
// name thousands of unknown nodes. No limit applies to the findings, or to the sets they affect.
func (p *Pass) WantsDetails() bool { return len(p.Findings) < maxDetailedFindings }

// MarkMissing records that the rule needs a document that is absent, incomplete or undecodable.
// Unless the rule reports a finding, its outcome is then undecided.
func (p *Pass) MarkMissing(kind documents.Kind) {
	if !slices.Contains(p.MissingDocuments, kind) {
		p.MissingDocuments = append(p.MissingDocuments, kind)
	}
}

// Require returns known. If known is false, it also marks the document kind as missing.
func (p *Pass) Require(known bool, kind documents.Kind) bool {
	if !known {
		p.MarkMissing(kind)
	}
	return known
}

// RequireDocuments marks as missing each of the documents that is absent or incomplete, and reports
// whether a check that needs them can run. See CheckRequirements.
func (p *Pass) RequireDocuments(kinds ...documents.Kind) bool {
	missing, canRun := CheckRequirements(p.Snapshot, kinds...)
	for _, kind := range missing {
		p.MarkMissing(kind)
	}
	return canRun
}

// CheckRequirements returns the required documents that are absent or incomplete, and whether a
// check that needs them can still run. A check can run on partial logs, partial query results and a
// partial snapshot repository, and is then undecided unless it reports a finding. It cannot run on
// a partial nodes configuration, in which registered nodes would appear unknown.
func CheckRequirements(snapshot *snapshots.Snapshot, required ...documents.Kind) (missing []documents.Kind, canRun bool) {
	canRun = true
	for _, kind := range required {
		if snapshot.IsFullyCaptured(kind) {
			continue
		}
		missing = append(missing, kind)
		usableIfPartial := kind == documents.BifrostConfig && snapshot.Logs != nil ||
			(kind.IsLive() || kind == documents.SnapshotRepository) && snapshot.Document(kind) != nil
		canRun = canRun && usableIfPartial
	}
	return missing, canRun
}

// IsComplete reports whether the document was captured completely and has not been marked as
// missing. Only then can a rule conclude anything from the absence of an entry.
func (p *Pass) IsComplete(kind documents.Kind) bool {
	return p.Snapshot.IsFullyCaptured(kind) && !slices.Contains(p.MissingDocuments, kind)
}

// Option returns the configured value of the named option, or its default. It panics if the option
// is neither configured nor declared by the rule.
func (p *Pass) Option(name string) int64 {
	if value, ok := p.request.Options[name]; ok {
		return value
	}
	return p.rule.Option(name).Default
}

// CustomRulePrefix begins the id of each rule that is not part of restate-lint.
const CustomRulePrefix = "custom-"
