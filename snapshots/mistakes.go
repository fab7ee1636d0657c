package snapshots

import (
	"cmp"
	"slices"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// Mistakes lists the errors in the input files, for output in the style of a compiler. It returns
// one gap for each mistake, sorted by file and position. It reads the files again to find the line
// and column of each mistake.
//
// The result resembles the entries of s.Gaps for unreadable input, with three differences. A
// mistake that occurs in several places gets one gap for each place. The unknown values and
// duplicate keys of nodes_config and bifrost_config are included, with Gap.Flaw set to
// documents.Ambiguous. Errors that probably follow from an earlier error are left out.
func (s *Snapshot) Mistakes() []documents.Gap {
	mistakes := append(s.ambiguousValues(), s.defectGaps...)
	documents.LocateGaps(mistakes)
	listsSegments := slices.ContainsFunc(mistakes, func(gap documents.Gap) bool {
		return gap.Kind == documents.BifrostConfig && gap.Cause == documents.Undecodable
	})
	lastLine := make(map[text.Untrusted]int64) // of the latest syntax error in each file
	for _, gap := range s.Gaps {
		isListed := gap.Flaw.IsDefect() || gap.Cause == documents.Undecodable && listsSegments
		if !gap.IsUnreadable() || isListed {
			continue
		}
		// One mistake, such as a comment, often causes several errors on its line. An error without a
		// line, such as a missing list, usually follows from any earlier error.
		if line, hasError := lastLine[gap.Source]; !hasError || gap.Located.Line > line {
			lastLine[gap.Source] = gap.Located.Line
			mistakes = append(mistakes, gap)
		}
	}
	slices.SortStableFunc(mistakes, func(a, b documents.Gap) int {
		return cmp.Or(cmp.Compare(a.Source, b.Source), cmp.Compare(a.Located.Offset, b.Located.Offset))
	})
	return mistakes
}

// MaxMistakes limits each of the four lists from which Mistakes is built: the defects of
// nodes_config, those of bifrost_config, the undecodable segments and the ambiguous values.
// Together they stay within the number of gaps that documents.LocateGaps processes.
const MaxMistakes = documents.MaxGaps / 4

// addMistakes saves the first MaxMistakes of the given defects, so that Snapshot.Mistakes can list
// them. It saves each defect as a copy of the template gap, with the position and the reason of
// that defect.
func (s *Snapshot) addMistakes(template documents.Gap, defects []defect) {
	for _, found := range defects[:min(len(defects), MaxMistakes)] {
		template.Pos, template.Reason, template.Family = new(found.pos), found.place+found.reason, found.reason
		s.defectGaps = append(s.defectGaps, template)
	}
}

// ambiguousValues returns a gap for each duplicate key and each unknown value in nodes_config and
// bifrost_config, up to MaxMistakes. It omits the unknown values if the cluster runs a newer
// Restate release than restate-lint knows.
func (s *Snapshot) ambiguousValues() (gaps []documents.Gap) {
	anomalies := slices.Clone(s.Anomalies)
	for log := range s.Logs.All() {
		anomalies = append(anomalies, log.Anomalies...)
	}
	for _, a := range anomalies {
		gap := documents.Gap{
			Key: a.Document.Key(), Kind: a.Document.Kind, Source: a.Document.Source.Name, Pos: new(a.Pos),
			Flaw: documents.Ambiguous, IsMalformed: true, Family: a.Value + a.Expected,
		}
		switch {
		case !gap.Kind.HasNodesOrNodesets() || len(gaps) == MaxMistakes:
		case a.Kind == text.DuplicateKey:
			gap.Damaged, gap.Reason = true, "duplicate key "+a.Value+", expected each key once"
			gaps = append(gaps, gap)
		case a.Kind == text.UnknownValue && s.NewerRelease().IsZero():
			gap.Cause, gap.Reason = documents.Undecodable, a.describe()
			gaps = append(gaps, gap)
		}
	}
	return gaps
}
