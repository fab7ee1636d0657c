package checkreport

import (
	"cmp"
	"maps"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/outcome"
	"restate-lint/golden"
	"restate-lint/rules/config"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// vanished is the state of an entry in Report.Vanished.
const vanished golden.ComparisonState = "vanished"

// An Entry is the part of a Report about one capture, or about one golden file whose capture has
// vanished. Create it with NewEntry or UncheckedEntry.
type Entry struct {
	*golden.Comparison
	// StatedHarm is the damage that the verdict on the capture states. See also the method Harm.
	StatedHarm Harm
	// RulesOff lists the rules that the configuration turns off, if there is damage that no error reports.
	RulesOff []string
	// NewerRelease is the Restate release of the capture, if restate-lint does not know it yet.
	NewerRelease cluster.Release
	// UncomparedErrors lists the errors of a capture that could not be compared, except for accepted
	// ones and those that repeat a mistake.
	UncomparedErrors []*analyze.Problem
	// repeatsMistake is true for the fingerprint of a finding that only repeats one of the Mistakes.
	repeatsMistake map[string]bool

	// MayHaveMoved is true if Report.Remedy is about this capture or golden file.
	MayHaveMoved bool
	// Location has the paths of the capture. The caller sets it if the entry has positions.
	Location analyze.Location
	// Further is set by the caller if the previous capture of a dated series differs from the same
	// golden file. It has only the changes since that capture, so that each change is shown once.
	Further *golden.Difference

	isSuperseded bool // the capture is in a dated series, and a later capture of its cluster was compared
}

// NewEntry returns the entry for c, the comparison of the given result with its golden file. It keeps
// what a report needs to know about result, so that the caller can drop that. file is the
// configuration of the capture, and redactions are those of the comparison.
func NewEntry(c *golden.Comparison, result *diagnosis.Result, file *config.File, redactions golden.Redactions) *Entry {
	e := &Entry{Comparison: c, StatedHarm: harmOf(result)}
	isError := func(f lint.Finding) bool { return f.Severity == lint.Error }
	if !e.StatedHarm.IsZero() && !slices.ContainsFunc(result.Findings, isError) {
		e.RulesOff = lists.Filter(slices.Sorted(maps.Keys(file.Rules)), file.IsRuleDisabled)
	}
	if release := result.Capture.NewerRelease(); release.IsNewerThanKnown() {
		e.NewerRelease = release
	}
	if c.Unchecked != nil {
		e.repeatsMistake = make(map[string]bool)
		for f := range result.Unsuppressed {
			e.repeatsMistake[f.Fingerprint] = result.RepeatsMistake(f)
		}
	}
	if c.Difference == nil {
		e.UncomparedErrors = uncomparedErrors(result, c.ToleratedErrors, redactions)
	}
	return e
}

// uncomparedErrors returns Entry.UncomparedErrors for the given result, with the redactions applied.
func uncomparedErrors(
	result *diagnosis.Result, tolerated []golden.ToleratedError, redactions golden.Redactions,
) (errors []*analyze.Problem) {
	for _, p := range result.Problems {
		if p.Severity != lint.Error || lists.All(p.Causes, result.RepeatsMistake) {
			continue
		}
		p = redactions.InProblem(p)
		isAccepted := func(t golden.ToleratedError) bool { return t.Fingerprint == p.Causes[0].Fingerprint && !t.IsPartial }
		if !slices.ContainsFunc(tolerated, isAccepted) {
			errors = append(errors, p)
		}
	}
	// The capture fails already, and an annotation can do without the line.
	_, _ = analyze.ResolvePositions(lists.Map(errors, func(p *analyze.Problem) *text.Position { return &p.Causes[0].Pos }))
	return errors
}

// UncheckedEntry returns the entry for a capture whose report could not be produced, for the given
// reason.
func UncheckedEntry(name string, why *analyze.Unchecked) *Entry {
	return &Entry{Comparison: golden.UncheckedComparison(name, why)}
}

// Comparisons returns the Comparison of each entry.
func Comparisons(entries []*Entry) []*golden.Comparison {
	return lists.Map(entries, func(e *Entry) *golden.Comparison { return e.Comparison })
}

// Clone returns a shallow copy of e and of its Comparison.
func (e *Entry) Clone() *Entry {
	clone := *e
	clone.Comparison = new(*e.Comparison)
	return &clone
}

// Name returns the name of the capture in a form that is safe to print.
func (e *Entry) Name() string { return text.Untrusted(e.Capture).String() }

// Outcome returns whether the entry passes, fails or could not be checked.
func (e *Entry) Outcome() outcome.Outcome {
	if e.State == vanished {
		return outcome.Fail(e.Problem)
	}
	return e.Comparison.Outcome()
}

// Mistakes returns the mistakes in the files of the capture that kept it from being checked.
func (e *Entry) Mistakes() documents.Mistakes {
	return cmp.Or(e.Unchecked, new(analyze.Unchecked)).Mistakes
}

// Changes returns the difference that a report shows for the entry, or nil if there is none.
func (e *Entry) Changes() *golden.Difference {
	if d := cmp.Or(e.Further, e.Difference); d != nil && d.HasChanges() {
		return d
	}
	return nil
}

// IsRepeat reports whether the capture differs from its golden file only in what an earlier entry
// of its dated series shows.
func (e *Entry) IsRepeat() bool { return e.Further != nil && e.Changes() == nil && e.Unchecked == nil }
