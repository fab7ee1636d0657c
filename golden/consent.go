package golden

import (
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/internal/lists"
)

// This file decides which changes need the user's consent: --allow-new-errors, their own --key, or
// their own answer in a review.

// NeedsConsent reports whether any change of d needs consent. Without a golden file every error is
// new, even in an empty store, which may be the wrong one.
func (d *Difference) NeedsConsent() bool {
	return d.ClusterNeedsConsent() || slices.ContainsFunc(d.Findings, d.FindingNeedsConsent)
}

// ClusterNeedsConsent reports whether accepting ClusterKey would replace a known health, a newer
// export, another cluster or vanished logs.
func (d *Difference) ClusterNeedsConsent() bool {
	return d.IsDiscontinuous() || d.FellInSeries || d.LosesHealth()
}

// FindingNeedsConsent reports whether c, a change of d, is a new or hidden error, or comes from a
// capture that does not continue the golden file.
func (d *Difference) FindingNeedsConsent(c statediff.FindingChange) bool {
	return d.IsDiscontinuous() || IsNewError(c) || IsHiddenError(c)
}

// IsNewError reports whether c is an unsuppressed error that is new, or was less severe before.
func IsNewError(c statediff.FindingChange) bool { return c.IsRegression() && c.Severity == lint.Error }

// IsHiddenError reports whether c is an unsuppressed error about missing copies that the current
// capture alone does not show: a nodeset was edited, an id reused, or the state data-loss lifted.
func IsHiddenError(c statediff.FindingChange) bool {
	return isHiddenLoss(c) && c.Severity == lint.Error
}

// isHiddenLoss is like IsHiddenError, but includes warnings.
func isHiddenLoss(c statediff.FindingChange) bool {
	return c.IsConcealed() && !c.Affected.IsTrimmed() && !c.Suppressed && c.Severity > lint.Note
}

// MissesHiddenErrorOf reports whether other, a comparison of the same capture with another golden
// file, has a hidden error that d lacks.
func (d *Difference) MissesHiddenErrorOf(other *Difference) bool {
	known := lists.Map(lists.Filter(d.allFindings(), IsHiddenError), statediff.FindingChange.Identity)
	return slices.ContainsFunc(other.allFindings(), func(c statediff.FindingChange) bool {
		return IsHiddenError(c) && !slices.Contains(known, c.Identity())
	})
}

// PendingSeries finds the errors that are hidden between consecutive captures of a dated series which
// are accepted together. No comparison with the store shows them, because the earlier capture has no
// file yet. It has the latest update of each series, from the first one that needs a file.
type PendingSeries map[string]Update

// Add records update, which accepts changes of d. The captures of a series must come in the order of
// time. If the comparison with the previous update has a hidden error that d lacks, Add returns that
// comparison, and otherwise nil.
func (p PendingSeries) Add(d *Difference, update Update) *Difference {
	name, isDated := parseDatedName(update.capture)
	previous, isPending := p[name.series]
	isPending = isPending && previous.baseline == update.baseline // or else a stored file lies between
	if isDated && (isPending || update.isNeeded) {
		p[name.series] = update
	}
	if !isPending || previous.original == update.original {
		return nil
	}
	accepted, err := Decode(previous.file())
	if err != nil {
		return nil // Store.Apply refuses to write such a file
	}
	if between := d.CompareWith(accepted); d.MissesHiddenErrorOf(between) {
		return between
	}
	return nil
}
