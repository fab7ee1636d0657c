package statediff

import "restate-lint/analyze/lint"

// CanPutDataAtRisk reports whether the finding is about damage of a kind that makes a report say
// DATA AT RISK or DATA LOST: copies of records are missing, or a partition cannot be rebuilt.
//
// The other findings about data can exist for months before such a risk, and after it. They report
// a weak setting, such as a single copy of each record, or a fault that does no harm on its own. For
// example, an unusable snapshot endangers data only once its log is trimmed, which trim-gap reports.
func (r Record) CanPutDataAtRisk() bool {
	switch r.Rule {
	case lint.RuleNodesetRemovedNode, lint.RuleNodesetUnknownNode, lint.RuleLogServerDataLoss, lint.RuleLogStoreForeign,
		lint.RuleSegmentUnderReplicated, lint.RuleLogRecordsLost, lint.RuleSnapshotAheadOfLog, lint.RuleTrimGap:
		return true
	case lint.RuleRoleStateMismatch: // only a member without the log-server role has segments
		return r.Affected.Unit == lint.SegmentUnit
	}
	return false
}
