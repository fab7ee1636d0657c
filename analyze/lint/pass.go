package lint

import (
	"cmp"
	"fmt"
	"slices"

	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// A Pass is one run of a rule on one capture. It provides the input and collects the findings.
type Pass struct {
	Snapshot *snapshots.Snapshot
	// Model is what is known about the cluster beyond its documents.
	Model Model

	rule              *Rule
	request           Request
	output            Output
	fault             Fault                 // set during ForFault
	reportedPositions map[text.Position]int // the index of each finding of ReportOnce
}

// RuleID returns the id of the rule that runs, or "" for a Pass that Rule.Check did not create.
func (p *Pass) RuleID() string {
	if p.rule == nil {
		return ""
	}
	return p.rule.ID
}

// Output is what a finished Pass hands to the engine.
type Output struct {
	// Findings are in the order of reporting, and include those reported before a panic.
	Findings []Reported
	// MissingDocuments lists the documents that the rule needed and found absent or incomplete.
	MissingDocuments []documents.Kind
	// UndecidedReason is the first reason passed to Pass.MarkUndecided, or "".
	UndecidedReason string
	// Crash is the panic message of the rule, or empty if the rule did not panic.
	Crash string
	// DependsOnTarget is true if the rule called Pass.Target. Otherwise its findings are the same
	// for every target.
	DependsOnTarget bool
}

// Reported is a finding as its rule reported it.
type Reported struct {
	Finding
	// Plural is Predicate.Many, or "".
	Plural string
}

// A Request holds the parameters of a Pass. The zero value selects the defaults.
type Request struct {
	// Target is the Restate release of a planned upgrade, or zero.
	Target cluster.Release
	// Options holds the configured values of the rule's options, by name.
	Options map[string]int64
}

// Check runs the rule on a capture. If the rule panics, the output has the panic message and the
// earlier findings.
func (r *Rule) Check(snapshot *snapshots.Snapshot, model Model, request Request) *Output {
	pass := &Pass{Snapshot: snapshot, Model: model, rule: r, request: request}
	pass.callChecks(r.ChecksFor(model))
	return &pass.output
}

func (p *Pass) callChecks(checks Checks) {
	defer func() {
		if panicValue := recover(); panicValue != nil {
			p.output.Crash = fmt.Sprint(panicValue)
		}
	}()
	if checks.ReportFaults != nil {
		checks.ReportFaults(p)
	}
	run := checks.RunPartial
	if _, canRun := p.rule.CheckRequirements(p.Snapshot, p.rule.Requires...); canRun {
		run = checks.Run
	}
	if run != nil {
		run(p)
	}
}

// Target returns the Restate release of a planned upgrade. If it is zero, rules check against the
// running release.
func (p *Pass) Target() cluster.Release {
	p.output.DependsOnTarget = true
	return p.request.Target
}

// Report adds a finding, which must have a title. A rule about segments reports each cause once, with
// all its segments in Affected. The engine adds their nodesets and positions as examples.
func (p *Pass) Report(finding Finding) { p.ReportAs(Predicate{}, finding) }

// ReportOnce is like Report, but drops the finding if an earlier call had the same Finding.Pos.
// The earlier finding then gains its Unstartable nodes.
func (p *Pass) ReportOnce(finding Finding) {
	if i, isReported := p.reportedPositions[finding.Pos]; isReported {
		first := &p.output.Findings[i]
		first.Unstartable = lists.SortedUnion(first.Unstartable, finding.Unstartable)
		return
	}
	if p.reportedPositions == nil {
		p.reportedPositions = make(map[text.Position]int)
	}
	p.reportedPositions[finding.Pos] = len(p.output.Findings)
	p.Report(finding)
}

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

// ReportAs adds a finding. Unless the finding has a title, it gets its subject followed by says.One.
//
// The engine states findings with the same says.Many in one sentence. If they are about single logs
// or partitions, and have the same causes, it merges them into one finding.
func (p *Pass) ReportAs(says Predicate, finding Finding) {
	if finding.Title == "" {
		finding.Title = wording.Capitalize(finding.Subject.DisplayName()) + " " + says.One
	}
	if !finding.Affected.IsZero() {
		finding.SetAffected(finding.Affected.Map(func(r *Range) {
			r.Severity = cmp.Or(r.Severity, finding.Severity, p.rule.Severity)
		}))
	}
	finding.Fault = p.fault
	if p.fault.IsSuspected {
		finding.Severity = Note
	}
	finding.Evidence = slices.Clone(finding.Evidence[:min(len(finding.Evidence), MaxExamples)])
	p.output.Findings = append(p.output.Findings, Reported{Finding: finding, Plural: says.Many})
}

// maxDetailedFindings is the number of a rule's findings for which WantsDetails is true.
const maxDetailedFindings = 256

// WantsDetails reports whether the next finding should have actions and explanations. Rules
// whose findings are not bounded by the size of a real cluster ask it, because hostile input can
// name thousands of unknown nodes. No limit applies to the findings, or to the sets they affect.
func (p *Pass) WantsDetails() bool { return len(p.output.Findings) < maxDetailedFindings }

// MarkMissing records that the rule needs a document that is absent, incomplete or undecodable.
// Unless the rule reports a finding, its outcome is then undecided.
func (p *Pass) MarkMissing(kind documents.Kind) {
	if !slices.Contains(p.output.MissingDocuments, kind) {
		p.output.MissingDocuments = append(p.output.MissingDocuments, kind)
	}
}

// MarkUndecided records that the rule cannot tell, for another reason than a missing document.
// reason is a clause, such as "the address of N3 is not understood". Unless the rule reports a
// finding, its outcome is then undecided. A rule that does not apply just returns, and has passed.
func (p *Pass) MarkUndecided(reason string) {
	p.output.UndecidedReason = cmp.Or(p.output.UndecidedReason, reason)
}

// RequireKnown returns known. If known is false, it also calls MarkUndecided with reason.
func (p *Pass) RequireKnown(known bool, reason string) bool {
	if !known {
		p.MarkUndecided(reason)
	}
	return known
}

// RequireUnderstood marks the rule as undecided if a document in Rule.Requires or in others has a
// value whose meaning is unknown. It returns false if a value did not even parse, so that a
// finding might rest on the zero value in its place.
func (p *Pass) RequireUnderstood(others ...documents.Kind) (isParsed bool) {
	isParsed = true
	for _, value := range p.Snapshot.UnknownValues {
		if slices.Contains(p.rule.Requires, value.Kind) || slices.Contains(others, value.Kind) {
			p.MarkUndecided(value.Reason)
			isParsed = isParsed && !value.IsUnparsed
		}
	}
	return isParsed
}

// Require returns known. If known is false, it also marks the document kind as missing.
func (p *Pass) Require(known bool, kind documents.Kind) bool {
	if !known {
		p.MarkMissing(kind)
	}
	return known
}

// RequireDocuments marks as missing each of the documents that is absent or incomplete, and reports
// whether a check that needs them can run. See Rule.CheckRequirements.
func (p *Pass) RequireDocuments(kinds ...documents.Kind) bool {
	missing, canRun := p.rule.CheckRequirements(p.Snapshot, kinds...)
	for _, kind := range missing {
		p.MarkMissing(kind)
	}
	return canRun
}

// CheckRequirements returns the required documents that are absent, incomplete or defective, and
// whether a check of the rule that needs them can still run. A check can run on a document with a
// defect, on partial logs, partial query results and a partial snapshot repository, and is then
// undecided unless it reports a finding. For a partial nodes configuration, see
// AcceptsPartialNodes.
func (r *Rule) CheckRequirements(
	s *snapshots.Snapshot, required ...documents.Kind,
) (missing []documents.Kind, canRun bool) {
	canRun = true
	for _, kind := range required {
		if !s.IsFullyCaptured(kind) {
			missing = append(missing, kind)
			canRun = canRun && r.hasUsablePart(s, kind)
		} else if s.HasDefect(kind) {
			missing = append(missing, kind)
		}
	}
	return missing, canRun
}

// hasUsablePart reports whether s has a part of an incomplete document that the rule can check.
func (r *Rule) hasUsablePart(s *snapshots.Snapshot, kind documents.Kind) bool {
	switch {
	case kind == documents.NodesConfig:
		return s.Nodes != nil && r.AcceptsPartialNodes
	case kind == documents.BifrostConfig:
		return s.Logs != nil
	case kind.IsLive(), kind == documents.SnapshotRepository:
		return s.Document(kind) != nil
	}
	return false
}

// IsComplete reports whether the document was captured completely and has not been marked as
// missing. Only then can a rule conclude anything from the absence of an entry.
func (p *Pass) IsComplete(kind documents.Kind) bool {
	return p.Snapshot.IsFullyCaptured(kind) && !slices.Contains(p.output.MissingDocuments, kind)
}

// Option returns the configured value of the named option, or its default. It panics if the option
// is neither configured nor declared by the rule.
func (p *Pass) Option(name string) int64 {
	if value, ok := p.request.Options[name]; ok {
		return value
	}
	return p.rule.Option(name).Default
}
