package snapshots

import (
	"cmp"
	"fmt"
	"slices"

	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// flawOfValue returns the kind of defect for a value that could not be read: MissingKey if the file
// omits the key (isAbridged is true), and WrongValue otherwise.
func flawOfValue(isAbridged bool) documents.Flaw {
	if isAbridged {
		return documents.MissingKey
	}
	return documents.WrongValue
}

func worstFlaw(defects []documents.Gap) (worst documents.Flaw) {
	for i := range defects {
		worst = max(worst, defects[i].Flaw)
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
		return gap.IsMalformed && (gap.Kind.HasNodesOrNodesets() || mayBeLackingDocument)
	}
	return slices.ContainsFunc(s.Gaps, isDamage) ||
		slices.ContainsFunc(s.UnknownValues, func(value UnknownValue) bool { return value.Kind.HasNodesOrNodesets() })
}

// HasDefect reports whether the document of the given kind contains a wrong or missing value, or a
// chain that violates an invariant. That is possible even if IsFullyCaptured is true. Only
// nodes_config and bifrost_config are checked for defects.
func (s *Snapshot) HasDefect(kind documents.Kind) bool { return slices.Contains(s.defective, kind) }

// IsAbridged reports whether the anomaly is a key that is missing from an exported nodes_config or
// bifrost_config. The file may have been shortened or written by hand, so the document in the
// metadata store may be intact.
func (a Anomaly) IsAbridged() bool {
	return a.MissingKey != "" && a.Document.Kind.HasNodesOrNodesets() && !a.Document.IsStoreValue
}

// MayHaveNewerFormat reports whether the given log could not be fully parsed, and the cluster runs
// a newer Restate release than restate-lint knows. The release may have changed the format, so
// nothing in such a log is reported as a defect.
func (s *Snapshot) MayHaveNewerFormat(log *Log) bool {
	return !s.NewerRelease().IsZero() && !log.IsParsed()
}

// findDefects adds gaps for the defects of nodes_config and bifrost_config. While a capture has
// such a gap, no command reports that it passed.
//
// A defect is a value that is missing, wrongly null, of the wrong type or otherwise impossible, or
// a chain that violates an invariant. It does not stop the decoding of the rest of the document.
func (s *Snapshot) findDefects() {
	s.ambiguous = groupInFileOrder(s.ambiguousValues())
	if s.Nodes != nil {
		s.addDefects(documents.NodesConfig, s.invalidValues(s.Nodes.Document, s.Anomalies))
	}
	if s.Logs == nil {
		return
	}
	defects := s.invalidValues(s.Logs.Document, s.Anomalies)
	var undecodable []documents.Gap
	for log := range s.Logs.All() {
		if !s.MayHaveNewerFormat(log) {
			certain, possible := s.defectsOfLog(log)
			defects, undecodable = addMistakes(defects, certain...), addMistakes(undecodable, possible...)
		}
	}
	s.addDefects(documents.BifrostConfig, defects)
	s.Gaps = append(s.Gaps, groupInFileOrder(undecodable)...)
	s.addUndecodableLogsGap()
}

// invalidValues returns a defect for each of the given anomalies that is an invalid value in d. It
// returns nil unless d is nodes_config or bifrost_config. It also returns nil if the cluster runs a
// newer release than restate-lint knows, for which the values may be valid; findUnparsedValues
// records them instead.
func (s *Snapshot) invalidValues(d *documents.Document, anomalies []Anomaly) (defects []documents.Gap) {
	if len(anomalies) == 0 || !d.Kind.HasNodesOrNodesets() || !s.NewerRelease().IsZero() {
		return nil
	}
	if len(anomalies) >= text.MaxAnomalies { // a defect may be among those that were dropped
		defects = append(defects, newMistake(d, d.Pos(d.Offset, ""), "too many values are unusual to check them all", "", 0))
	}
	for _, a := range anomalies {
		if a.Document == d && a.Kind == text.InvalidValue {
			defects = append(defects, a.asGap())
		}
	}
	return defects
}

// defectsOfLog returns the defects in the entry of the given log. Segments in an unknown format,
// such as those whose parameters are not JSON at all, are returned separately in undecodable,
// because a later release may have written them.
func (s *Snapshot) defectsOfLog(log *Log) (defects, undecodable []documents.Gap) {
	defects = s.invalidValues(log.document, log.Anomalies)
	// An unreadable value is decoded as zero, which may violate an invariant of the chain. Do not
	// report that as a second defect.
	hasPlaceholders := worstFlaw(defects) == documents.WrongValue
	add := func(problem string) {
		reason := fmt.Sprintf("log %d %s", log.ID, problem)
		defects = append(defects, newMistake(log.document, log.Pos(), reason, problem, documents.BrokenChain))
	}
	if log != s.Logs.Get(log.ID) {
		add("is listed twice, expected one entry for each log")
	}
	if len(log.Segments) == 0 {
		add("has no segment, expected at least one")
	}
	for i := range log.Segments {
		var found Violations
		if !hasPlaceholders {
			found.checkPlaceInChain(log, i)
		}
		found.checkParams(log, i)
		for _, v := range found {
			reason := fmt.Sprintf("in a segment of log %d, %s", log.ID, v.Reason)
			gap := newMistake(log.document, v.Pos(i), reason, v.family, v.flaw)
			if v.flaw != 0 {
				defects = append(defects, gap)
			} else if log.Segments[i].Kind != UnknownKind || !hasPlaceholders { // else already an anomaly
				gap.Flaw, gap.Damaged, gap.Cause = documents.WrongValue, false, documents.Undecodable
				undecodable = append(undecodable, gap)
			}
		}
	}
	return defects, undecodable
}

// addDefects adds the given defects to s.Gaps. Repetitions of the same mistake become one entry.
// The defects belong to the document of the given kind, or to the SQL query result that substitutes
// for that document.
func (s *Snapshot) addDefects(kind documents.Kind, defects []documents.Gap) {
	if len(defects) == 0 {
		return
	}
	flaw := worstFlaw(defects)
	for i := range defects {
		defects[i].Kind, defects[i].Flaw = kind, flaw
	}
	s.defective = append(s.defective, kind)
	s.Gaps = append(s.Gaps, groupInFileOrder(defects)...)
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
		return gap.IsMalformed && gap.Kind == d.Kind && gap.Source == d.Source.Name
	}
	if len(ids) == 0 || slices.ContainsFunc(s.Gaps, explains) {
		return
	}
	logs := wording.NounWithIDs("log", slices.Compact(ids))
	s.Gaps = append(s.Gaps, documents.Gap{
		Key: d.Key(), Kind: d.Kind, Source: d.Source.Name, Cause: documents.Undecodable, IsMalformed: true,
		Reason: "segments of " + logs + " are malformed, or come from a later Restate release",
		IsConsequence: slices.ContainsFunc(s.ambiguous, func(gap documents.Gap) bool {
			return explains(gap) && gap.IsUnknownValue()
		}),
	})
}
