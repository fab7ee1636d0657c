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

// A defect is a value in nodes_config or bifrost_config that is missing, null where Restate writes
// no null, of the wrong type, or otherwise impossible, or a chain that violates an invariant. The
// readers keep everything around it.
type defect struct {
	pos text.Position
	// place is a prefix for reason, such as "in a segment of log 1, ". It may be empty.
	place string
	// reason names the value and its expected form.
	reason string
	flaw   documents.Flaw
}

// flawOfValue classifies an unreadable value. isAbridged is set for a key that a file lacks.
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

// HasDamagedTopology answers whether the steps that change the cluster must be withheld:
// nodes_config or bifrost_config has a defect, is cut off, or has a value that is not understood.
// It is false for a document that was not captured, or that the metadata store did not deliver.
func (s *Snapshot) HasDamagedTopology() bool {
	lacksDocument := s.Nodes == nil || s.Logs == nil
	isDamage := func(gap documents.Gap) bool {
		mayBeLackingDocument := gap.Kind == "" && lacksDocument
		return gap.IsMalformed && (gap.Kind.HasNodesOrNodesets() || mayBeLackingDocument)
	}
	return slices.ContainsFunc(s.Gaps, isDamage) ||
		slices.ContainsFunc(s.UnknownValues, func(value UnknownValue) bool { return value.Kind.HasNodesOrNodesets() })
}

// HasDefect answers whether a value in the document of the given kind may be wrong or missing, even
// if IsFullyCaptured finds all its entries. Only nodes_config and bifrost_config can have a defect.
func (s *Snapshot) HasDefect(kind documents.Kind) bool { return slices.Contains(s.defective, kind) }

// IsAbridged reports whether the anomaly is a key that is missing from a file with nodes_config or
// bifrost_config. That says nothing about the stored document, because a file may have been
// shortened or written by hand.
func (a Anomaly) IsAbridged() bool {
	return a.MissingKey != "" && a.Document.Kind.HasNodesOrNodesets() && !a.Document.IsStoreValue
}

// MayHaveNewerFormat reports whether log does not parse, and comes from a release that is newer
// than all known ones. Nothing in such a log is a defect.
func (s *Snapshot) MayHaveNewerFormat(log *Log) bool {
	return !s.NewerRelease().IsZero() && !log.IsParsed()
}

// maxDefectGaps is the number of distinct defects of one document that get a gap of their own.
const maxDefectGaps = 20

// findDefects adds gaps for the defects of nodes_config and bifrost_config, so that no command
// passes the capture.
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

// invalidValues returns the defects of d among anomalies. A newer release may write what looks like
// one: see findUnparsedValues.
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

// defectsOfLog returns the defects in the entry of log. Parameters that are not JSON at all do not
// count, because they may have the format of a later release. They are returned in undecodable.
func (s *Snapshot) defectsOfLog(log *Log) (defects, undecodable []defect) {
	defects = s.invalidValues(log.document, log.Anomalies)
	// The zero that stands for a wrong value violates invariants too, but is no second defect.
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
			} else if log.Segments[i].Kind != UnknownKind || !hasPlaceholders { // or else an anomaly states it
				undecodable = append(undecodable, mistake)
			}
		}
	}
	return defects, undecodable
}

// describe returns a clause that names an invalid value and its expected form.
func (a Anomaly) describe() string {
	if a.MissingKey != "" {
		return fmt.Sprintf("%q is missing: the %s must be %s", a.MissingKey, a.Subject, a.Expected)
	}
	return "the " + a.Subject + " is " + a.Value + ", expected " + a.Expected
}

// addDefectGaps adds located gaps for the first of defects, which may be empty. Defects with the
// same reason share a gap. d is the document of the given kind, or the table that stands in for it.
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

// addUndecodableLogsGap adds a gap if some logs have segments that cannot be decoded, unless
// another gap of the log metadata explains that. malformed lists those of the segments that do not
// come from a newer release, as far as the capture shows.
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
