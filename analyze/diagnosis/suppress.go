package diagnosis

import (
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/cluster"
)

// suppresses reports whether at least one finding reports fault, and all such findings are
// suppressed. fault is a condition of r.Health. The result is always false during an outage,
// because any fault may be its cause.
func (r *Result) suppresses(fault *health.Condition) bool {
	isReported := false
	members := make(map[cluster.NodeID]bool)
	for i := range r.Findings {
		f := &r.Findings[i]
		if r.FaultOf(f) != fault && !reportsMemberOf(f, fault) {
			continue
		}
		switch {
		case f.Suppressed == nil:
			return false
		case r.FaultOf(f) == fault:
			isReported = true
		default:
			members[*f.Subject.Node] = true
			isReported = len(members) == len(fault.Nodes)
		}
	}
	return isReported && r.Health.Service != health.Outage
}

// reportsMemberOf reports whether the finding f explains a part of fault. That is the case if fault
// is about nodeset members that do not serve their copies, and f says that one of those members is
// absent, has lost its data, or lacks its role.
func reportsMemberOf(f *lint.Finding, fault *health.Condition) bool {
	isAboutMembers := fault.Kind == health.UnderReplicated || fault.Kind == health.LastCopiesMissing ||
		fault.Kind == health.RecordsUnreadable
	lacksCopies := f.IsAboutMember() || f.Rule == lint.RuleLogServerDataLoss
	return isAboutMembers && lacksCopies && f.Subject.Node != nil && slices.Contains(fault.Nodes, *f.Subject.Node)
}

// isSilentAbout reports whether the report on a healthy cluster does not mention fault, neither in
// the verdict nor in an error or a warning. That happens, for example, if its rule is skipped. The
// plan then omits the steps for the fault, because the user would see no reason for them.
//
// The result is false for a suspected fault, whose steps are printed with its note.
func (r *Result) isSilentAbout(fault *health.Condition) bool {
	if fault.IsInHeadline() || fault.IsSuspected || StatusSeverity(r.Health) > 0 {
		return false
	}
	for f := range r.Unsuppressed {
		isAboutFault := r.FaultOf(f) == fault || reportsMemberOf(f, fault)
		if f.Severity >= lint.Warning && isAboutFault {
			return false
		}
	}
	return true
}

// suppressesDataRisk returns the value of Result.IsDataRiskSuppressed.
func (r *Result) suppressesDataRisk() bool {
	isAtRiskOrLost := dataLabels[r.Health.Data] != ""
	isDataRisk := func(k health.Kind) bool {
		// These two kinds do not count, because the verdict states them regardless of suppressions.
		return k.Topic() == lint.TopicData && k != health.DisksNeeded && k != health.SequencerNeeded
	}
	return isAtRiskOrLost && r.suppressesAll(isDataRisk)
}
