package diagnosis

import (
	"slices"

	"restate-lint/analyze/diagnosis/health"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/cluster"
)

// suppresses reports whether fault, a condition of r.Health, has findings and all are suppressed.
// Nothing is suppressed during an outage, because any fault may be its cause.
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

// reportsMemberOf reports whether fault is about nodeset members that lack their copies, and f says
// that one of them is absent or has lost its data.
func reportsMemberOf(f *lint.Finding, fault *health.Condition) bool {
	isAboutMembers := fault.Kind == health.UnderReplicated || fault.Kind == health.LastCopiesMissing
	lacksCopies := f.IsAboutMember() || f.Rule == lint.RuleLogServerDataLoss
	return isAboutMembers && lacksCopies && f.Subject.Node != nil && slices.Contains(fault.Nodes, *f.Subject.Node)
}

// isSilentAbout reports whether the cluster is healthy, and neither the verdict nor an error or a
// warning states fault, as when its rule is skipped. A step for that fault would have no reason.
// The steps of a suspicion stay with its note.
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
		// The verdict states these two whatever is suppressed.
		return k.Topic() == lint.TopicData && k != health.DisksNeeded && k != health.SequencerNeeded
	}
	return isAtRiskOrLost && r.suppressesAll(isDataRisk)
}
