package format

import (
	"cmp"
	"strings"

	"restate-lint/analyze"
	"restate-lint/rules"
	"restate-lint/snapshots"
	"restate-lint/snapshots/condition"
)

// A note is what programs hear of a capture besides its findings. Every format for them has the same ones.
type note struct {
	check string // one of noteChecks
	about string // tells the notes of a check apart
	// severity is 0 for what nobody has to look at.
	severity rules.Severity
	file     snapshots.Untrusted // empty for what is about the whole capture
	text     string
}

// noteChecks are what notes are about.
var noteChecks = [][2]string{
	{"condition", "what the cluster can do"},
	{"crashed", "a rule crashed, so more may be wrong than the results say"},
	{"not-checked", "a capture could not be checked at all"},
	{"unreadable", "something was captured and cannot be read, so more may be wrong than the results say"},
	{"gap", "restatectl did not get something"},
	{"undecided", "rules lack evidence that was not captured, which does not mean that they passed"},
}

// title is the check in words.
func (n *note) title() string { return strings.ReplaceAll(n.check, "-", " ") }

// notesOf says how the cluster is, what could not be read, and what was not checked.
func notesOf(r *analyze.Result) []note {
	notes := []note{{
		check: "condition", about: "condition", severity: []rules.Severity{0, rules.Note, rules.Warning, rules.Error}[badness(r.Condition)],
		text: withStep(conditionText(r.Condition), r.Condition.Steps),
	}}
	for _, o := range r.Outcomes {
		if o.State == analyze.Crashed {
			notes = append(notes, note{"crashed", "crashed/" + o.Rule, rules.Error, "", "the rule " + o.Rule + " crashed, so more may be wrong than it says: " + o.Crash})
		}
	}
	for _, gap := range r.Gaps {
		n := note{"gap", "gap/" + gapText(gap), 0, gap.Source, gapText(gap) + ": " + gap.Reason}
		if gap.Damaged {
			n.check = "unreadable"
			n.severity = rules.Error
			n.text = gapText(gap) + " could not be read: " + gap.Reason
		}
		last := &notes[len(notes)-1]
		if last.about == n.about {
			last.text += "; " + gap.Reason
		} else if gap.Source != "" && !isUnused(gap) {
			notes = append(notes, n)
		}
	}
	for _, lacking := range undecided(r) {
		notes = append(notes, note{"undecided", "undecided/" + lacking.document, 0, "",
			"not checked, because " + lacking.document + " is missing: " + strings.Join(lacking.rules, ", ")})
	}
	return notes
}

// failed is the note on a capture of which nothing could be read.
func failed(f analyze.Failure) (*analyze.Result, note) {
	return &analyze.Result{Name: f.Capture, Archive: f.Path}, note{check: "not-checked", about: "not-checked", severity: rules.Error, text: f.Reason}
}

// withStep is a text with what to do first.
func withStep(text string, steps []condition.Step) string {
	step := firstStep(steps)
	if step != "" {
		text = strings.TrimSuffix(text, ".") + ". " + step
	}
	return text
}

// firstStep is what to do first, and what never, in one paragraph.
func firstStep(steps []condition.Step) string {
	if len(steps) == 0 {
		return ""
	}
	first := steps[0]
	for _, step := range steps {
		first.Danger = cmp.Or(first.Danger, step.Danger)
	}
	return strings.Join(condition.Lines([]condition.Step{first}, ""), " ")
}
