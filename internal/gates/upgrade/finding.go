package upgrade

import (
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/rules/knownfaults"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// A Class states what a finding means for the verdict.
type Class int

// The classes, in the order in which a report lists them.
const (
	Blocker   Class = iota // makes the verdict "no-go"
	Unknown                // prevents a "go" without being known to fail
	Warning                // does not affect the verdict
	Undecided              // a check whose evidence was never captured; does not affect the verdict
)

// classes describes each class. Blockers and unknowns are errors, so that only "go" passes in CI.
var classes = [...]struct {
	name     string
	severity lint.Severity
	label    string // precedes the title in formats that have no classes
}{
	Blocker:   {"blocker", lint.Error, "no-go: "},
	Unknown:   {"unknown", lint.Error, "unknown: "},
	Warning:   {"warning", lint.Warning, ""},
	Undecided: {"undecided", lint.Note, "not checked: "},
}

// String returns the name of the class in lower case, such as "blocker".
func (c Class) String() string { return classes[c].name }

// A Finding is one entry of a Report, which comes from a hazard or from a lint rule. It extends
// lint.Finding with a Class, which determines its severity and its effect on the verdict.
type Finding struct {
	lint.Finding
	Class Class
	// Gate is the id of the hazard, known fault or other check of this package that produced the
	// finding. It is empty for the finding of a lint rule. The field is named after its JSON key,
	// "gate".
	Gate string
	// Source names the document or the measurement on which the hazard rests. It may be empty.
	Source string
	// Missing describes the evidence that the capture would need to decide the check. It is set for
	// findings of the class Undecided.
	Missing string

	// missingKind is set only if Gate is undecidedRulesID. It is the kind of document that the listed
	// rules lacked, or "" if they lacked other evidence.
	missingKind documents.Kind
	// fault is the known fault that the finding is about, or nil.
	fault *knownfaults.Fault
	// isPrecaution is true if Report.Precautions already conveys the finding, so that the default text
	// report need not list it as a warning.
	isPrecaution bool
	// downtime is what the change interrupts. It replaces the title in the default text report.
	downtime string
	// caveats is printed below the title of a rule's finding. It explains what the finding means for
	// the data and for the restarts.
	caveats string
	// briefTitle, unless it is empty, replaces the title in the text report. It leaves out what that
	// report prints in other lines, such as prohibitions and instructions.
	briefTitle string
	// isKnownToCheck is set if the check command reports the same fault for the releases that run now,
	// so that the fault does not arise from the change.
	isKnownToCheck bool
	// advisesRestart is set if the title of a wait tells the operator to restart a stuck follower.
	advisesRestart bool
	// problems are the problems that the lint rules found, and that this blocker represents. The text
	// report lists their nodesets below the blocker.
	problems []*analyze.Problem

	goals      []remedies.Goal // the check command's repairs for this fault, planned with Actions
	stage      remedies.Stage
	hazard     hazard // the zero value unless the finding was made from a hazard
	isOptional bool   // its steps are only advice, and do not become numbered steps of the plan
}

// newFinding returns a finding with the given title. id becomes its Gate, and rule is the rule id
// under which it is reported.
func newFinding(rule, id, title string) Finding {
	return Finding{Gate: id, Finding: lint.Finding{Rule: rule, Title: title}}
}

// undecidedRulesID is the Gate of a finding that lists the lint rules which could not decide,
// because the capture lacks evidence. There is one such finding for each missing document, and one
// for each other reason that the rules give.
const undecidedRulesID = "rules"

// repeatsStep reports whether printing f would only repeat the numbered steps of the report.
func (f *Finding) repeatsStep() bool {
	return f.hazard.isInSteps && len(f.Steps) > 0 && f.Steps[0].Number > 0
}

// isWeakness reports whether f comes from a lint rule, and is about a problem despite which a
// rolling restart is safe. Its repair is then not part of the change.
func (f *Finding) isWeakness() bool { return f.Gate == "" && f.isOptional }

// preventsGo reports whether f is a blocker or an unknown.
func (f *Finding) preventsGo() bool { return f.Class == Blocker || f.Class == Unknown }

// ofClass returns copies of the findings that have one of the given classes, in report order.
func (r *Report) ofClass(wanted ...Class) []Finding {
	return lists.Filter(r.Findings, func(f Finding) bool { return slices.Contains(wanted, f.Class) })
}

// hasMigrated reports whether the verdict is "go", no node has to restart, and the partitions have
// finished the migration to vqueues that Restate 1.8 performs. It infers the end of the migration
// from the absence of precautions.
func (r *Report) hasMigrated() bool {
	return r.Verdict == VerdictGo && r.isComplete() && r.From.Has(cluster.VqueuesByDefault) && r.Precautions == nil
}

// mustOnlyWait reports whether the only blocker is that the cluster is still recovering.
func (r *Report) mustOnlyWait() bool {
	blockers := r.ofClass(Blocker)
	return len(blockers) == 1 && blockers[0].Gate == waitID
}

// has reports whether a finding has the given class.
func (r *Report) has(class Class) bool {
	return slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Class == class })
}

// add inserts item as the last finding of class. Its steps stay outside the plan until it is
// scheduled.
func (r *Report) add(class Class, item Finding) {
	item.Class = class
	item.stage = remedies.Unnumbered
	if item.Rule == upgradeBlockedID && !item.preventsGo() {
		item.Rule = upgradeCaveatID
	}
	if item.Gate != "" {
		item.Subject = lint.Subject{Document: string(gateCategory), Part: item.Gate}
	}
	item.SetSeverity(func(lint.Severity) lint.Severity { return classes[class].severity })
	i := len(r.Findings)
	for i > 0 && r.Findings[i-1].Class > class {
		i--
	}
	r.Findings = slices.Insert(r.Findings, i, item)
}

// addUndecided adds f with the class Undecided. missing describes the evidence that the capture
// would need to decide the check.
func (r *Report) addUndecided(f Finding, missing string) {
	f.Missing = missing
	f.Observed = "missing: " + missing
	r.add(Undecided, f)
}

// lintFindings returns a pointer to the lint.Finding in each of r.Findings.
func (r *Report) lintFindings() (all []*lint.Finding) {
	for i := range r.Findings {
		all = append(all, &r.Findings[i].Finding)
	}
	return all
}
