package diagnosis

import (
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/cluster"
)

// suppresses reports whether fault, a condition of r.Health, has findings and all are suppressed.
// Nothing is suppressed during an outage, because any fault may be its cause.
func (r *Result) suppresses(fault *health.Condition) bool {
	isAboutMembers := fault.Kind == health.UnderReplicated || fault.Kind == health.LastCopiesMissing || fault.Kind == health.UnknownMembers
	isReported, members := false, make(map[cluster.NodeID]bool)
	for i := range r.Findings {
		switch f := &r.Findings[i]; {
		case r.FaultOf(f) != fault && (!isAboutMembers || !f.IsAboutMember() || !slices.Contains(fault.Nodes, *f.Subject.Node)):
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

// suppressesDataRisk returns the value of Result.IsDataRiskSuppressed.
func (r *Result) suppressesDataRisk() (hasRisk bool) {
	for i := range r.Health.Conditions {
		c := &r.Health.Conditions[i]
		if c.Kind.Topic() == lint.TopicData && c.Kind != health.DisksNeeded && c.Kind != health.UnknownMembers {
			if !r.suppresses(c) {
				return false
			}
			hasRisk = dataLabels[r.Health.Data] != ""
		}
	}
	return hasRisk
}
