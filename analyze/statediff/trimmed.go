package statediff

import (
	"maps"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/noderefs"
	"restate-lint/snapshots/base/lists"
)

// A trimmed segment can stay in its chain until the next trim. Only the log servers know that it is
// trimmed, and an export does not query them. So an export can still report an error about a
// segment that an earlier full capture showed to be trimmed.

// TrimmedSegments returns the segments that lie below their log's trim point, but are still listed
// in the log metadata. For a state from a golden file, the result includes only segments with an
// absent member, because the file does not record which other segments are trimmed.
func (state *State) TrimmedSegments() lint.Set {
	switch {
	case !state.HasLiveState():
		return lint.Set{}
	case state.isRebuilt: // the next cluster has other segments under the same ids
		return lint.Set{}
	case state.logs != nil:
		return segmentsWhere(state.logs, noderefs.Trimmed)
	}
	// A golden file without the mark "trimmed segment" stores such a segment as a note.
	return state.AbsentMemberSegments().Filter(func(r lint.Range) bool {
		return r.IsTrimmed || r.Severity == lint.Note
	})
}

// WithTrimmed returns a copy of the state in which the given segments count as trimmed. Use it when
// an earlier capture has shown that they are trimmed. Findings about the data in those segments
// become less severe. Another finding about data is dropped if all its causes are findings that now
// affect only trimmed segments. WithTrimmed does not modify the receiver, and returns the receiver
// itself if nothing would change.
func (state *State) WithTrimmed(trimmed lint.Set) *State {
	trimmed = state.withoutTrimmed(trimmed)
	if trimmed.IsZero() {
		return state
	}
	informed := *state
	informed.Findings = slices.Clone(state.Findings)
	isHarmless := make(map[string]bool) // by fingerprint, for each finding that differs
	for i, f := range state.Findings {
		if f.Affected.Unit != lint.SegmentUnit || !state.IsAboutData(f.Rule) {
			continue
		}
		marked := f.Affected.Intersect(trimmed).Map(func(r *lint.Range) { r.MarkTrimmed(f.Rule) })
		if !marked.IsZero() {
			informed.Findings[i] = f.WithAffected(lint.Union(f.Affected.Without(marked), marked))
			isHarmless[f.Fingerprint] = informed.Findings[i].Affected.IsTrimmed()
		}
	}
	if len(isHarmless) == 0 {
		return state
	}
	informed.Findings = slices.DeleteFunc(informed.Findings, func(f Record) bool {
		isEffect := f.Finding != nil && len(f.Finding.CausedBy) > 0 && f.Affected.Unit != lint.SegmentUnit
		return isEffect && state.IsAboutData(f.Rule) &&
			lists.All(f.Finding.CausedBy, func(cause string) bool { return isHarmless[cause] })
	})
	if state.hasErrorWithRisk() && !informed.hasErrorWithRisk() {
		informed.Facts = maps.Clone(state.Facts)
		informed.Facts[Health] = maps.Clone(state.Facts[Health])
		informed.Facts.Of(Health)[DataFact] = analyze.FactValue{Text: string(DataUnverified)}
	}
	return &informed
}

func (state *State) hasErrorWithRisk() bool {
	return slices.ContainsFunc(state.Findings, func(f Record) bool {
		return f.Severity == lint.Error && f.CanPutDataAtRisk()
	})
}

// withoutTrimmed returns set without the segments that the state shows to be trimmed.
func (state *State) withoutTrimmed(set lint.Set) lint.Set {
	if set.IsZero() || set.Unit != lint.SegmentUnit || state.untrimmed == nil {
		return set
	}
	return set.Intersect(state.untrimmed())
}
