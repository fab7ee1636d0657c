package diagnosis

import (
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
)

// StatusVerdict returns a verdict that is based only on the status of a cluster, without any
// findings. Use it for a status on which no rules were run, such as the result of a simulated
// failure.
func StatusVerdict(status *health.Status) Verdict {
	conditions := headlineConditions(status)
	verdict := composeVerdict(status, statusLabel(status), conditionSentences(conditions))
	verdict.IsAvailable = isLabelledAvailable(status)
	verdict.Severity = StatusSeverity(status)
	verdict = verdict.WithProhibitions(status, status.RestartBans())
	isSeenAvailable := status.Service == health.ServiceAvailable && status.Basis == health.Observed
	if !isSeenAvailable || dataLabels[status.Data] != "" {
		return verdict
	}
	// A reservation continues the sentence that the label begins: "AVAILABLE, but ...".
	switch first := conditions[0].Kind; {
	case first == health.FaultTolerant, first == health.AllAvailable, first == health.OnlyDataDirs:
	case first == health.SingleNode && len(conditions) == 1:
		verdict.Punctuation = 0
		verdict.Explanation = "on its only node."
	default:
		verdict.Punctuation = ','
		verdict.Explanation = "but " + wording.Uncapitalize(verdict.Explanation)
	}
	return verdict
}

// headlineConditions returns the conditions of status that have a sentence for the verdict. There
// is always at least one.
func headlineConditions(status *health.Status) []health.Condition {
	return lists.Filter(status.Conditions, func(c health.Condition) bool { return c.IsInHeadline() })
}

// statusLabel returns the label that sums up the availability of a cluster and the safety of its
// data, such as "DEGRADED, DATA AT RISK".
func statusLabel(status *health.Status) string {
	switch data := dataLabels[status.Data]; {
	case data == "":
		return serviceLabel(status)
	case isAssumedAvailable(status):
		return data
	default:
		return serviceLabel(status) + ", " + data
	}
}

// StatusSeverity ranks the status of a cluster: 0 if it is healthy, lint.Note if it is unknown,
// lint.Warning if it is degraded or data is at risk, and lint.Error for an outage or data loss.
func StatusSeverity(status *health.Status) lint.Severity {
	service := map[health.Service]lint.Severity{
		health.ServiceUnknown: lint.Note,
		health.Degraded:       lint.Warning,
		health.Outage:         lint.Error,
	}
	data := map[health.Data]lint.Severity{
		health.DataUnknown: lint.Note,
		health.AtRisk:      lint.Warning,
		health.Lost:        lint.Error,
	}
	switch {
	case status.Basis == health.ConfigFilesOnly:
		return 0 // only configuration files were checked, so there is no cluster to rank
	case status.Has(health.StartUnsafe):
		return max(service[status.Service], data[status.Data], lint.Warning)
	case len(status.LostEvidence) > 0:
		return max(service[status.Service], data[status.Data], lint.Note)
	case status.IsDataIntact():
		return service[status.Service]
	}
	return max(service[status.Service], data[status.Data])
}

var (
	serviceLabels = map[health.Service]string{
		health.ServiceAvailable: "AVAILABLE",
		health.Degraded:         "DEGRADED",
		health.ServiceUnknown:   "UNKNOWN",
		health.Outage:           "OUTAGE",
	}
	dataLabels = map[health.Data]string{health.AtRisk: "DATA AT RISK", health.Lost: "DATA LOST"}
)

// serviceLabel returns the part of a label that describes the availability of the cluster.
func serviceLabel(status *health.Status) string {
	label := serviceLabels[status.Service]
	switch {
	case status.Service == health.ServiceAvailable && status.Has(health.OnlyDataDirs),
		status.Service == health.ServiceUnknown && status.Has(health.DataDirsMissing):
		label = "LIVE STATE UNKNOWN"
	case isAssumedAvailable(status):
		label = "ASSUMED AVAILABLE"
	case status.Service == health.Outage && status.Partitions.Total > 0 &&
		len(status.Logs.Unavailable)+len(status.Partitions.Unavailable)+len(status.Partitions.Unknown) == 0:
		label = "METADATA OUTAGE"
	}
	if status.Observer != 0 {
		label += " as seen by " + status.Observer.String()
	}
	return label
}

// isLabelledAvailable reports whether serviceLabel returns plain "AVAILABLE" for status, and not a
// qualified label such as "ASSUMED AVAILABLE".
func isLabelledAvailable(status *health.Status) bool {
	hasReservation := status.Has(health.OnlyDataDirs) || isAssumedAvailable(status) || status.Observer != 0
	return status.Service == health.ServiceAvailable && !hasReservation
}

// isAssumedAvailable reports whether the cluster counts as available only by assumption. That is
// the case if the capture does not show which nodes are up, and the cluster would be available if
// all of them were. It is also the case for a capture of only configuration files.
//
// It returns false for a capture of data directories, because those usually come from a stopped
// cluster.
func isAssumedAvailable(status *health.Status) bool {
	if status.Basis == health.MetadataOnly {
		return status.Service == health.ServiceAvailable && !status.Has(health.OnlyDataDirs)
	}
	return status.Basis == health.ConfigFilesOnly
}

// showsNoFault reports whether a reader would take the label of status for an all-clear. That is
// the case if the cluster is healthy, and also if it is available and only the safety of its data
// is unknown.
func showsNoFault(status *health.Status) bool {
	isAvailable := status.Service == health.ServiceAvailable && !status.Has(health.OnlyDataDirs)
	onlyDataIsUnknown := isAvailable && StatusSeverity(status) == lint.Note && len(status.LostEvidence) == 0
	return StatusSeverity(status) == 0 || onlyDataIsUnknown
}
