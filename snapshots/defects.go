package snapshots

import (
	"cmp"
	"fmt"
	"slices"

	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// A defect is a mistake in nodes_config or bifrost_config: a value that is missing, wrongly null,
// of the wrong type or otherwise impossible, or a chain that violates an invariant. A defect does
// not stop the decoding of the rest of the document.
type defect struct {
	pos text.Position
	// place is a prefix for reason, such as "in a segment of log 1, ". It may be empty.
	place string
	// reason describes the wrong value and the form that it should have.
	reason string
	flaw   documents.Flaw
}

// flawOfValue returns the kind of defect for a value that could not be read: MissingKey if the file
// omits the key (isAbridged is true), and WrongValue otherwise.
func flawOfValue(isAbridged bool) documents.Flaw {
	if isAbridged {
		return documents.MissingKey
	}
	return documents.WrongValue
}

func worstFlaw(defects []defect) (worst documents.Flaw) {
	for i := range defects {
		worst = max(worst, defects[i].flaw)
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

// maxDefectGaps limits the number of gaps that report the defects of one document. Any further
// defects are only counted.
const maxDefectGaps = 20

// findDefects adds gaps for the defects of nodes_config and bifrost_config. While a capture has
// such a gap, no command reports that it passed.
func (s *Snapshot) findDefects() {
	if s.Nodes != nil {
		s.addDefectGaps(documents.NodesConfig, s.Nodes.Document, s.invalidValues(s.Nodes.Document, s.Anomalies))
	}
	if s.Logs == nil {
		return
	}
	defects := s.invalidValues(s.Logs.Document, s.Anomalies)
	var undecodable []defect
	for log := range s.Logs.All() {
		if !s.MayHaveNewerFormat(log) {
			certain, possible := s.defectsOfLog(log)
			defects, undecodable = append(defects, certain...), append(undecodable, possible...)
		}
	}
	s.addDefectGaps(documents.BifrostConfig, s.Logs.Document, defects)
	s.addUndecodableLogsGap(undecodable)
}

// invalidValues returns a defect for each of the given anomalies that is an invalid value in d. It
// returns nil unless d is nodes_config or bifrost_config. It also returns nil if the cluster runs a
// newer release than restate-lint knows, for which the values may be valid; findUnparsedValues
// records them instead.
func (s *Snapshot) invalidValues(d *documents.Document, anomalies []Anomaly) (defects []defect) {
	if len(anomalies) == 0 || !d.Kind.HasNodesOrNodesets() || !s.NewerRelease().IsZero() {
		return nil
	}
	if len(anomalies) >= text.MaxAnomalies { // a defect may be among those that were dropped
		const reason = "too many values are unusual to check them all"
		defects = append(defects, defect{pos: d.Pos(d.Offset, ""), reason: reason})
	}
	for _, a := range anomalies {
		if a.Document == d && a.Kind == text.InvalidValue {
			defects = append(defects, defect{pos: a.Pos, reason: a.describe(), flaw: flawOfValue(a.IsAbridged())})
		}
	}
	return defects
}

// defectsOfLog returns the defects in the entry of the given log. Segments in an unknown format,
// such as those whose parameters are not JSON at all, are returned separately in undecodable,
// because a later release may have written them.
func (s *Snapshot) defectsOfLog(log *Log) (defects, undecodable []defect) {
	defects = s.invalidValues(log.document, log.Anomalies)
	// An unreadable value is decoded as zero, which may violate an invariant of the chain. Do not
	// report that as a second defect.
	hasPlaceholders := worstFlaw(defects) == documents.WrongValue
	if log != s.Logs.Get(log.ID) {
		defects = append(defects,
			defect{log.Pos(), fmt.Sprintf("log %d ", log.ID), "is listed twice", documents.BrokenChain})
	}
	if len(log.Segments) == 0 {
		defects = append(defects,
			defect{log.Pos(), fmt.Sprintf("log %d ", log.ID), "has no segment", documents.BrokenChain})
	}
	for i := range log.Segments {
		var found Violations
		if !hasPlaceholders {
			found.checkPlaceInChain(log, i)
		}
		found.checkParams(log, i)
		for _, v := range found.list {
			mistake := defect{v.pos(i), fmt.Sprintf("in a segment of log %d, ", log.ID), v.reason, v.flaw}
			if v.flaw != 0 {
				defects = append(defects, mistake)
			} else if log.Segments[i].Kind != UnknownKind || !hasPlaceholders { // else already an anomaly
				undecodable = append(undecodable, mistake)
			}
		}
	}
	return defects, undecodable
}

// describe returns a clause for messages that states the invalid value and its expected form.
func (a Anomaly) describe() string {
	if a.MissingKey != "" {
		return fmt.Sprintf("%q is missing: the %s must be %s", a.MissingKey, a.Subject, a.Expected)
	}
	return "the " + a.Subject + " is " + a.Value + ", expected " + a.Expected
}

// addDefectGaps reports the given defects of d as gaps in s.Gaps, with line and column. It also
// saves the defects, so that Snapshot.Mistakes can list them. d is the document of the given kind,
// or the SQL query result that substitutes for that document.
//
// Defects with the same reason share a gap. At most maxDefectGaps gaps are added, and the last one
// states how many defects remain.
func (s *Snapshot) addDefectGaps(kind documents.Kind, d *documents.Document, defects []defect) {
	if len(defects) == 0 {
		return
	}
	slices.SortStableFunc(defects, func(a, b defect) int { return cmp.Compare(a.pos.Offset, b.pos.Offset) })
	var gaps []documents.Gap
	groups, more := lists.GroupBy(defects, func(found defect) string { return found.reason }), len(defects)
	template := documents.Gap{
		Key: d.Key(), Kind: kind, Source: d.Source.Name,
		Flaw: worstFlaw(defects), IsMalformed: true, Damaged: true, HasHint: !d.IsStoreValue,
	}
	s.addMistakes(template, defects)
	for _, same := range groups[:min(len(groups), maxDefectGaps)] {
		more -= len(same)
		repeats := wording.If(len(same) > 1, " (and in "+wording.Count(len(same)-1, "more place")+")")
		gap := template
		gap.Pos, gap.Reason = new(same[0].pos), same[0].place+same[0].reason+repeats
		gaps = append(gaps, gap)
	}
	last := &gaps[len(gaps)-1]
	last.Reason += wording.If(more > 0, ". The document has "+wording.Count(more, "more defect"))
	documents.LocateGaps(gaps)
	last.Reason += wording.If(!d.IsStoreValue, ". "+documents.ExampleHint)
	s.defective = append(s.defective, kind)
	s.Gaps = append(s.Gaps, gaps...)
}

// addUndecodableLogsGap adds one gap for all logs with segments that cannot be decoded, unless the
// log metadata already has a gap for malformed content.
//
// malformed lists the undecodable segments that count as mistakes, because nothing in the capture
// suggests that a newer Restate release wrote them. They are saved, so that Snapshot.Mistakes can
// list them.
func (s *Snapshot) addUndecodableLogsGap(malformed []defect) {
	var ids []cluster.LogID
	for log := range s.Logs.All() {
		if !log.isDecoded() {
			ids = append(ids, log.ID)
		}
	}
	if len(ids) == 0 {
		return
	}
	d := s.Logs.Document
	logs := wording.NounWithIDs("log", slices.Compact(ids))
	gap := documents.Gap{
		Key: d.Key(), Kind: d.Kind, Source: d.Source.Name, Cause: documents.Undecodable, IsMalformed: true,
		Reason: "segments of " + logs + " are malformed, or come from a later Restate release",
	}
	if len(malformed) > 0 {
		gap.Flaw = documents.WrongValue
		s.addMistakes(gap, malformed)
	}
	explains := func(gap documents.Gap) bool {
		return gap.IsMalformed && gap.Kind == d.Kind && gap.Source == d.Source.Name
	}
	if !slices.ContainsFunc(s.Gaps, explains) {
		s.Gaps = append(s.Gaps, gap)
	}
}
