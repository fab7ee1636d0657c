package snapshots

import (
	"cmp"
	"fmt"
	"slices"

	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// mistakeInValue returns the kind of mistake for a value that could not be read: MissingKey if the file
// omits the key (isAbridged is true), and WrongValue otherwise.
func mistakeInValue(isAbridged bool) documents.MistakeKind {
	if isAbridged {
		return documents.MissingKey
	}
	return documents.WrongValue
}

func worstKind(mistakes []documents.Gap) (worst documents.MistakeKind) {
	for i := range mistakes {
		worst = max(worst, mistakes[i].Mistake)
	}
	return worst
}

// HasDamagedTopology reports whether nodes_config or bifrost_config is malformed or truncated, or
// contains a value that restate-lint does not understand. Callers must then not recommend steps
// that change the cluster, because the unreadable part may rule them out.
//
// A document that was not captured, or that the metadata store did not deliver, is not damaged.
// However, if either document is missing, a malformed file of unknown kind counts as damage,
// because it may be that document.
func (s *Snapshot) HasDamagedTopology() bool {
	lacksDocument := s.Nodes == nil || s.Logs == nil
	isDamage := func(gap documents.Gap) bool {
		mayBeLackingDocument := gap.Kind == "" && lacksDocument
		return gap.Mistake != 0 && (gap.Kind.HasNodesOrNodesets() || mayBeLackingDocument)
	}
	return slices.ContainsFunc(s.Gaps, isDamage) ||
		slices.ContainsFunc(s.UnknownValues, func(value UnknownValue) bool { return value.Kind.HasNodesOrNodesets() })
}

// HasInvalidValue reports whether the document of the given kind contains a wrong or missing value, or a
// chain that breaks an invariant. That is possible even if IsFullyCaptured is true. Only
// nodes_config and bifrost_config are checked for these.
func (s *Snapshot) HasInvalidValue(kind documents.Kind) bool { return slices.Contains(s.invalid, kind) }

// IsAbridged reports whether the anomaly is a key that is missing from an exported nodes_config or
// bifrost_config. The file may have been shortened or written by hand, so the document in the
// metadata store may be intact.
func (a Anomaly) IsAbridged() bool {
	return a.MissingKey != "" && a.Document.Kind.HasNodesOrNodesets() && !a.Document.IsStoreValue
}

// MayHaveNewerFormat reports whether the given log could not be fully parsed, and the cluster runs
// a newer Restate release than restate-lint knows. The release may have changed the format, so
// nothing in such a log is reported as a mistake.
func (s *Snapshot) MayHaveNewerFormat(log *Log) bool {
	return !s.NewerRelease().IsZero() && !log.IsParsed()
}

// findMistakes adds gaps for the invalid values of nodes_config and bifrost_config. While a capture has
// such a gap, no command reports that it passed.
//
// A value is invalid if it is missing, wrongly null, of the wrong type or otherwise impossible, or if
// it breaks an invariant of a chain. It does not stop the decoding of the rest of the document.
func (s *Snapshot) findMistakes() {
	s.ambiguous = groupInFileOrder(s.ambiguousValues())
	if s.Nodes != nil {
		s.addInvalid(documents.NodesConfig, s.invalidValues(s.Nodes.Document, s.Anomalies))
	}
	if s.Logs == nil {
		return
	}
	mistakes := s.invalidValues(s.Logs.Document, s.Anomalies)
	var undecodable []documents.Gap
	for log := range s.Logs.All() {
		if !s.MayHaveNewerFormat(log) {
			certain, possible := s.mistakesOfLog(log)
			mistakes, undecodable = addMistakes(mistakes, certain...), addMistakes(undecodable, possible...)
		}
	}
	s.addInvalid(documents.BifrostConfig, mistakes)
	s.Gaps = append(s.Gaps, groupInFileOrder(undecodable)...)
	s.addUndecodableLogsGap()
}

// invalidValues returns a mistake for each of the given anomalies that is an invalid value in d. It
// returns nil unless d is nodes_config or bifrost_config. It also returns nil if the cluster runs a
// newer release than restate-lint knows, for which the values may be valid; findUnparsedValues
// records them instead.
func (s *Snapshot) invalidValues(d *documents.Document, anomalies []Anomaly) (mistakes []documents.Gap) {
	if len(anomalies) == 0 || !d.Kind.HasNodesOrNodesets() || !s.NewerRelease().IsZero() {
		return nil
	}
	if len(anomalies) >= text.MaxAnomalies { // a mistake may be among those that were dropped
		const reason = "too many values are unusual to check them all"
		mistakes = append(mistakes, newMistake(d, d.Pos(d.Offset, ""), reason, "", documents.Malformed))
	}
	for _, a := range anomalies {
		if a.Document == d && a.Kind == text.InvalidValue {
			mistakes = append(mistakes, a.asGap())
		}
	}
	return mistakes
}

// mistakesOfLog returns the mistakes in the entry of the given log. Segments in an unknown format,
// such as those whose parameters are not JSON at all, are returned separately in undecodable,
// because a later release may have written them.
func (s *Snapshot) mistakesOfLog(log *Log) (mistakes, undecodable []documents.Gap) {
	mistakes = s.invalidValues(log.document, log.Anomalies)
	// An unreadable value is decoded as zero, which may break an invariant of the chain. Do not
	// report that as a second mistake.
	hasPlaceholders := worstKind(mistakes) == documents.WrongValue
	add := func(problem string) {
		reason := fmt.Sprintf("log %d %s", log.ID, problem)
		mistakes = append(mistakes, newMistake(log.document, log.Pos(), reason, problem, documents.BrokenChain))
	}
	if log != s.Logs.Get(log.ID) {
		add("is listed twice, expected one entry for each log")
	}
	if len(log.Segments) == 0 {
		add("has no segment, expected at least one")
	}
	for i := range log.Segments {
		c := segmentCheck{log: log, i: i}
		if !hasPlaceholders {
			c.checkPlaceInChain()
		}
		c.checkParams()
		for _, found := range c.found { // the reader made some before it knew the kind of the document
			reason := fmt.Sprintf("in a segment of log %d, %s", log.ID, found.Reason)
			gap := newMistake(log.document, *found.Pos, reason, found.Family, found.Mistake)
			if gap.Mistake != documents.Malformed {
				mistakes = append(mistakes, gap)
			} else if log.Segments[i].Kind != UnknownKind || !hasPlaceholders { // else already an anomaly
				gap.Mistake, gap.Damaged, gap.Cause = documents.WrongValue, false, documents.Undecodable
				undecodable = append(undecodable, gap)
			}
		}
	}
	return mistakes, undecodable
}

// addInvalid adds the given mistakes to s.Gaps. Repetitions of the same mistake become one entry.
// The mistakes belong to the document of the given kind, or to the SQL query result that substitutes
// for that document.
func (s *Snapshot) addInvalid(kind documents.Kind, mistakes []documents.Gap) {
	if len(mistakes) == 0 {
		return
	}
	worst := worstKind(mistakes)
	for i := range mistakes {
		mistakes[i].Kind, mistakes[i].Mistake = kind, worst
	}
	s.invalid = append(s.invalid, kind)
	s.Gaps = append(s.Gaps, groupInFileOrder(mistakes)...)
}

// groupInFileOrder applies documents.LocateAndGroup to gaps that all have a position, so that the
// first place of a mistake in its file stands for the others.
func groupInFileOrder(gaps []documents.Gap) []documents.Gap {
	slices.SortStableFunc(gaps, func(a, b documents.Gap) int { return cmp.Compare(a.Pos.Offset, b.Pos.Offset) })
	return documents.LocateAndGroup(gaps)
}

// addUndecodableLogsGap adds one gap for all logs with segments that cannot be decoded, unless the
// log metadata already has a gap for malformed content.
func (s *Snapshot) addUndecodableLogsGap() {
	var ids []cluster.LogID
	for log := range s.Logs.All() {
		if !log.isDecoded() {
			ids = append(ids, log.ID)
		}
	}
	d := s.Logs.Document
	explains := func(gap documents.Gap) bool {
		return gap.Mistake != 0 && gap.Kind == d.Kind && gap.Source == d.Source.Name
	}
	if len(ids) == 0 || slices.ContainsFunc(s.Gaps, explains) {
		return
	}
	logs := wording.NounWithIDs("log", slices.Compact(ids))
	s.Gaps = append(s.Gaps, documents.Gap{
		Key: d.Key(), Kind: d.Kind, Source: d.Source.Name, Cause: documents.Undecodable, Mistake: documents.Malformed,
		Reason: "segments of " + logs + " are malformed, or come from a later Restate release",
		IsConsequence: slices.ContainsFunc(s.ambiguous, func(gap documents.Gap) bool {
			return explains(gap) && gap.IsUnknownValue()
		}),
	})
}
