package format

import (
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots/text"
)

// A check is what a note is about.
type check string

const (
	conditionCheck  check = "condition"
	crashedCheck    check = "crashed"
	failedCheck     check = "not-checked"
	unreadableCheck check = "unreadable"
	gapCheck        check = "gap"
	undecidedCheck  check = "undecided"
)

// title is the check in words.
func (c check) title() string { return strings.ReplaceAll(string(c), "-", " ") }

// A note is what programs hear of a capture besides its findings. Every format for them has the same ones.
type note struct {
	check check
	// fingerprint tells all notes on a capture apart, and name those of a check.
	fingerprint, name string
	// severity is 0 for what nobody has to look at.
	severity lint.Severity
	file     text.Untrusted // empty for what is about the whole capture
	text     string
}

// notesOf says how the cluster is, what could not be read, and what was not checked.
func notesOf(r *analyze.Result) []note {
	severity := []lint.Severity{0, lint.Note, lint.Warning, lint.Error}[badness(r.Condition)]
	notes := []note{{conditionCheck, "condition", "condition", severity, "", withStep(conditionText(r.Condition), firstStep(r.Condition.Steps))}}
	for _, o := range r.Outcomes {
		if o.State == analyze.Crashed {
			notes = append(notes, note{crashedCheck, "crashed/" + o.Rule, o.Rule, lint.Error, "", "the rule " + o.Rule + " crashed, so more may be wrong than it says: " + o.Crash})
		}
	}
	for _, gap := range r.Gaps {
		name := gapText(gap)
		switch last := &notes[len(notes)-1]; {
		case last.fingerprint == "gap/"+name:
			last.text += "; " + gap.Reason
		case gap.Source == "" || isUnused(gap):
		case gap.Damaged:
			notes = append(notes, note{unreadableCheck, "gap/" + name, "gap/" + name, lint.Error, gap.Source, name + " could not be read: " + gap.Reason})
		default:
			notes = append(notes, note{gapCheck, "gap/" + name, name, 0, gap.Source, name + ": " + gap.Reason})
		}
	}
	for _, lacking := range undecided(r) {
		notes = append(notes, note{undecidedCheck, "undecided/" + lacking.document, lacking.document, 0, "",
			"not checked, because " + lacking.document + " is missing: " + strings.Join(lacking.rules, ", ")})
	}
	return notes
}

// withStep is a text with what to do first, which may be nothing.
func withStep(text, step string) string {
	if step == "" {
		return text
	}
	return strings.TrimSuffix(text, ".") + ". " + step
}

// firstStep is what to do first, and what never, in one paragraph.
func firstStep(steps []remediation.Step) string {
	if len(steps) == 0 {
		return ""
	}
	first := steps[0]
	for _, step := range steps {
		if first.Warning == nil {
			first.Warning = step.Warning
		}
	}
	return strings.Join(remediation.FormatSteps([]remediation.Step{first}, ""), " ")
}
