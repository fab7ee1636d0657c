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

// A defect is a value in nodes_config or bifrost_config that is missing, null where Restate writes
// no null, of the wrong type, or otherwise impossible. The readers keep everything around it.
type defect struct {
	pos text.Position
	// reason names the value and its expected form.
	reason string
}

// HasDamagedTopology reports whether nodes_config or bifrost_config has a defect, is cut off, or
// has a value that is not understood. No step may change the cluster then. It is false for a
// document that was not captured, or that the metadata store did not deliver.
func (s *Snapshot) HasDamagedTopology() bool {
	lacksDocument := s.Nodes == nil || s.Logs == nil
	isDamage := func(gap documents.Gap) bool {
		mayBeLackingDocument := gap.Kind == "" && lacksDocument
		return gap.IsMalformed && (gap.Kind.HasNodesOrNodesets() || mayBeLackingDocument)
	}
	return slices.ContainsFunc(s.Gaps, isDamage) ||
		slices.ContainsFunc(s.UnknownValues, func(value UnknownValue) bool { return value.Kind.HasNodesOrNodesets() })
}

// HasDefect reports whether the document of the given kind has a defect. Only nodes_config and
// bifrost_config can.
func (s *Snapshot) HasDefect(kind documents.Kind) bool { return slices.Contains(s.defective, kind) }

// IsAbridged reports whether the anomaly is a key that is missing from a file with nodes_config or
// bifrost_config. That says nothing about the stored document, because a file may have been
// shortened or written by hand.
func (a Anomaly) IsAbridged() bool {
	return a.MissingKey != "" && a.Document.Kind.HasNodesOrNodesets() && !a.Document.IsStoreValue
}

// maxDefectGaps is the number of defects of one document that get a gap of their own.
const maxDefectGaps = 3

// addDefectGaps adds gaps for the defects of nodes_config and bifrost_config, so that no command
// passes the capture. A newer release may write what looks like a defect: see findUnparsedValues.
func (s *Snapshot) addDefectGaps() {
	for _, d := range s.Documents {
		if !d.Kind.HasNodesOrNodesets() || !s.NewerRelease().IsZero() {
			continue
		}
		if defects := s.defectsOf(d); len(defects) > 0 {
			s.defective = append(s.defective, d.Kind)
			s.Gaps = append(s.Gaps, defectGaps(d, defects)...)
		}
	}
	s.addUndecodableLogsGap()
}

// defectsOf returns the defects of d, which is nodes_config or bifrost_config. Parameters that are
// not JSON at all do not count, because they may have the format of a later release.
func (s *Snapshot) defectsOf(d *documents.Document) (defects []defect) {
	addInvalid := func(anomalies []Anomaly) {
		if len(anomalies) >= text.MaxAnomalies { // a defect may be among those that were dropped
			defects = append(defects, defect{d.Pos(d.Offset, ""), "too many values are unusual to check them all"})
		}
		for _, a := range anomalies {
			if a.Document == d && a.Kind == text.InvalidValue {
				defects = append(defects, defect{a.Pos, a.describe()})
			}
		}
	}
	addInvalid(s.Anomalies)
	for log := range s.Logs.All() {
		if log.document != d {
			break
		}
		addInvalid(log.Anomalies)
		for i := range log.Segments {
			if reason := log.describeMalformedParam(i); reason != "" {
				reason = fmt.Sprintf("in a segment of log %d, %s", log.ID, reason)
				defects = append(defects, defect{log.ParamsPos(i), reason})
			}
		}
	}
	return defects
}

// describe returns a clause that names an invalid value and its expected form.
func (a Anomaly) describe() string {
	if a.MissingKey != "" {
		return fmt.Sprintf("%q is missing: the %s must be %s", a.MissingKey, a.Subject, a.Expected)
	}
	return "the " + a.Subject + " is " + a.Value + ", expected " + a.Expected
}

// describeMalformedParam returns a clause about the parameter of segment i that is missing or
// malformed, or "" if there is none.
func (l *Log) describeMalformedParam(i int) string {
	if placement := l.Segments[i].Placement; placement != nil && placement.ReplicationErr != nil {
		return `"replication" is invalid: ` + placement.ReplicationErr.Error()
	}
	if len(l.Defects) == 0 || l.defect(i).Param == "" {
		return ""
	}
	return l.DefectReason(i)
}

// defectGaps returns the located gaps for the first of defects, which are those of d. There must be
// at least one.
func defectGaps(d *documents.Document, defects []defect) (gaps []documents.Gap) {
	slices.SortStableFunc(defects, func(a, b defect) int { return cmp.Compare(a.pos.Offset, b.pos.Offset) })
	for _, found := range defects[:min(len(defects), maxDefectGaps)] {
		gaps = append(gaps, documents.Gap{
			Key: d.Key(), Kind: d.Kind, Source: d.Source.Name, Pos: &found.pos, Reason: found.reason,
			IsMalformed: true, Damaged: true, HasHint: !d.IsStoreValue,
		})
	}
	last := &gaps[len(gaps)-1]
	if more := len(defects) - len(gaps); more > 0 {
		last.Reason += ". The document has " + wording.Count(more, "more defect")
	}
	if !d.IsStoreValue {
		last.Reason += ". " + documents.ExampleHint
	}
	documents.LocateGaps(gaps)
	return gaps
}

// addUndecodableLogsGap adds a gap if some logs have segments that cannot be decoded, unless
// another gap of the log metadata explains that.
func (s *Snapshot) addUndecodableLogsGap() {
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
	explains := func(gap documents.Gap) bool {
		return gap.IsMalformed && gap.Kind == d.Kind && gap.Source == d.Source.Name
	}
	if slices.ContainsFunc(s.Gaps, explains) {
		return
	}
	logs := wording.NounWithIDs("log", slices.Compact(ids))
	s.Gaps = append(s.Gaps, documents.Gap{
		Key: d.Key(), Kind: d.Kind, Source: d.Source.Name, Cause: documents.Undecodable, IsMalformed: true,
		Reason: "segments of " + logs + " are malformed, or come from a later Restate release",
	})
}
