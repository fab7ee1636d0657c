package analyze

import (
	"slices"
	"strings"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/wording"
)

// A Verdict is the conclusion about one capture, which every output format shows. It combines the
// status of the cluster with the unsuppressed findings, and contradicts neither.
type Verdict struct {
	// Label is a few words in upper case, such as "OUTAGE", "2 ERRORS" or "AVAILABLE, 1 WARNING".
	Label string `json:"label"`
	// Text is the whole verdict. It begins with Label.
	Text string `json:"text"`
	// Severity is that of the worst finding or of the status, whichever is higher. Findings that
	// are notes do not count: lint.Note means that the status is unknown or that the check is
	// incomplete. Severity is 0 only for an all-clear.
	Severity lint.Severity `json:"severity,omitzero"`
}

// Explanation returns the part of Text after Label, beginning with its punctuation.
func (v Verdict) Explanation() string { return strings.TrimPrefix(v.Text, v.Label) }

// StatusVerdict returns the verdict on a status for which no rules were run, such as a simulated
// one.
func StatusVerdict(status *health.Status) Verdict {
	label := serviceLabel(status)
	if data := dataLabels[status.Data]; data != "" && isAssumedAvailable(status) {
		label = data
	} else if data != "" {
		label += ", " + data
	}
	return Verdict{Label: label, Text: label + headlineSuffix(status), Severity: StatusSeverity(status)}
}

// StatusSeverity ranks the status of a cluster: 0 if it is healthy, lint.Note if it is unknown,
// lint.Warning if it is degraded or data is at risk, and lint.Error for an outage or data loss.
func StatusSeverity(status *health.Status) lint.Severity {
	service := map[health.Service]lint.Severity{
		health.ServiceUnknown: lint.Note,
		health.Degraded:       lint.Warning,
		health.Outage:         lint.Error,
	}
	data := map[health.Data]lint.Severity{health.DataUnknown: lint.Note, health.AtRisk: lint.Warning, health.Lost: lint.Error}
	switch {
	case status.Basis == health.ConfigFilesOnly:
		return 0 // only configuration files were checked, so there is no cluster to rank
	case len(status.LostEvidence) > 0:
		return max(service[status.Service], data[status.Data], lint.Note)
	case status.IsDataIntact():
		return service[status.Service]
	}
	return max(service[status.Service], data[status.Data])
}

var (
	serviceLabels = map[health.Service]string{
		health.ServiceAvailable: "AVAILABLE", health.Degraded: "DEGRADED", health.ServiceUnknown: "UNKNOWN", health.Outage: "OUTAGE",
	}
	dataLabels = map[health.Data]string{health.AtRisk: "DATA AT RISK", health.Lost: "DATA LOST"}
)

// serviceLabel returns the part of a label that describes the availability of the cluster.
func serviceLabel(status *health.Status) string {
	label := serviceLabels[status.Service]
	switch {
	case status.Service == health.ServiceAvailable && status.Topic == health.TopicDataDirs,
		status.Service == health.ServiceUnknown && status.Topic == health.TopicMissingDataDirs:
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

// isAssumedAvailable reports whether the capture has no liveness data, and shows nothing that
// reduces the availability of a cluster whose nodes are all up. Data directories do not
// count, because they usually come from a stopped cluster.
func isAssumedAvailable(status *health.Status) bool {
	return status.Basis == health.ConfigFilesOnly ||
		status.Basis == health.MetadataOnly && status.Service == health.ServiceAvailable && status.Topic != health.TopicDataDirs
}

// headlineSuffix returns the headline with the punctuation that joins it to a label: ": No log can
// be written." or ", but N1 is the only metadata server."
func headlineSuffix(status *health.Status) string {
	headline := status.Headline.String()
	switch {
	case status.Service != health.ServiceAvailable || dataLabels[status.Data] != "":
	case status.Topic == health.TopicSingleNode:
		return " on its only node."
	case status.Topic == health.TopicNodes:
		return ", but " + headline
	case status.Topic == health.TopicOther:
		return ", but " + wording.Uncapitalize(headline)
	}
	return ": " + headline
}

// noProblemsLabel is the all-clear on a capture without liveness data.
const noProblemsLabel = "NO PROBLEMS FOUND"

// NotCheckedLabel is the label for exported documents that show no problem, but lack one of the two
// documents that the nodeset check compares.
const NotCheckedLabel = "NOT CHECKED"

// UpdateVerdict recomputes r.Verdict. Only callers that edit r.Findings directly need to call it. A
// result without Health has no verdict.
func (r *Result) UpdateVerdict() {
	if r.Health == nil {
		return
	}
	status := &r.Health.Status
	problems := slices.DeleteFunc(r.Problems(), func(p *Problem) bool { return p.Severity < lint.Warning })
	incomplete := slices.ContainsFunc(r.Outcomes, func(o Outcome) bool { return o.State == Crashed }) ||
		slices.ContainsFunc(r.Gaps, Gap.IsUnreadable)
	v := StatusVerdict(status)
	switch {
	case len(problems) > 0:
		v = r.verdictWithProblems(problems)
	case status.Service == health.ServiceUnknown && r.IsPartialExport() && !incomplete:
		v = r.Coverage.verdict()
	case v.Severity > 0:
	case incomplete:
		v = newVerdict("CHECK INCOMPLETE", "Some input could not be checked.", status.Headline.String())
		v.Severity = lint.Note
	case isAssumedAvailable(status) && status.Basis == health.MetadataOnly && len(r.Health.Steps) == 0:
		v = Verdict{Label: noProblemsLabel, Text: noProblemsLabel + " in the metadata."}
	case isAssumedAvailable(status):
		v = newVerdict(noProblemsLabel, status.Headline.String())
	}
	r.Verdict = v
}

// verdictTitle returns the sentence that stands for a non-empty list of findings of one rule in the
// verdict. If they report the same problem of several partitions, it names all of these partitions.
// Otherwise it is the title of the first finding.
func verdictTitle(findings []*lint.Finding) string {
	first := findings[0]
	var partitions lint.Set
	for _, f := range findings {
		if f.Affected.Unit == lint.PartitionUnit && f.PluralPhrase == first.PluralPhrase {
			partitions = lint.Union(partitions, f.Active())
		}
	}
	if partitions.Len() < 2 {
		return first.Title
	}
	return wording.Capitalize(partitions.String()) + " " + first.PluralPhrase
}

// isInHeadline reports whether the headline of status already states the problem.
func (p *Problem) isInHeadline(status *health.Status) bool {
	cause := p.Causes[0]
	partition := cause.Subject.Partition
	if len(cause.Examples) > 0 {
		partition = cause.Examples[0].Subject.Partition
	}
	switch {
	case partition != nil && cause.Urgency.DataRisk:
		return slices.ContainsFunc(status.DataRisks, func(risk health.DataRisk) bool { return risk.Partition == *partition })
	case partition != nil && p.Outage && slices.Contains(status.Partitions.Unavailable, *partition):
		return true
	case cause.Subject.Node != nil && p.Severity < lint.Error && status.IsImpaired(*cause.Subject.Node):
		return true
	}
	// The headline of an available cluster describes only risks, so it cannot stand for an error.
	return cause.Urgency.InHeadline && (status.Service != health.ServiceAvailable || p.Severity < lint.Error)
}

// verdictWithProblems returns the verdict on a capture with errors or warnings. problems must be in
// the order of Result.Problems, and must not be empty.
func (r *Result) verdictWithProblems(problems []*Problem) (v Verdict) {
	status, worst := &r.Health.Status, problems[0]
	equallySevere := slices.DeleteFunc(slices.Clone(problems), func(p *Problem) bool { return p.Severity != worst.Severity })
	count := strings.ToUpper(wording.Count(len(equallySevere), worst.Severity.String()))
	statusOnly, headline := StatusVerdict(status), status.Headline.String()
	available := status.Service == health.ServiceAvailable
	if isAssumedAvailable(status) || available && (status.Topic == health.TopicFaultTolerant || status.Topic == health.TopicSingleNode) {
		headline = "" // reassurance does not belong next to a problem
	}
	inHeadline := headline != "" && worst.isInHeadline(status)
	var sentences []string
	if i := slices.IndexFunc(worst.Causes, func(f *lint.Finding) bool { return f.Clause.IsZero() }); i >= 0 && !inHeadline {
		sentences = append(sentences, verdictTitle(worst.Causes[i:]))
	}
	sentences = append(sentences, lint.MergeClauses(slices.DeleteFunc(slices.Collect(r.Unsuppressed), func(f *lint.Finding) bool {
		return f.Severity < lint.Warning
	}))...)
	switch {
	// The headline already describes the worst problem: "OUTAGE: … N2 and N3 are down."
	case len(sentences) == 0 && (worst.Severity < lint.Error || statusOnly.Severity == lint.Error):
		v = statusOnly
	// Without liveness data, the verdict is the lint result: "2 ERRORS: nodesets reference …"
	case status.Data == health.Lost && isAssumedAvailable(status):
		v = newVerdict(count+", "+dataLabels[health.Lost], sentences...)
	case status.Data == health.AtRisk && isAssumedAvailable(status):
		v = newVerdict(count, append(sentences, "Data is at risk.")...)
	case isAssumedAvailable(status),
		status.Basis == health.MetadataOnly && status.Service == health.ServiceUnknown && worst.Severity == lint.Error:
		v = newVerdict(count, append(sentences, headline)...)
	// The count covers only the warning, so the headline must not read as a part of it.
	case available && statusOnly.Severity == 0 && worst.Severity == lint.Warning && len(sentences) > 0 && headline != "" &&
		status.Topic == health.TopicOther:
		v = newVerdict(statusOnly.Label+", "+count, append(sentences, "Also, "+wording.Uncapitalize(headline))...)
	// With liveness data, it gives both: "AVAILABLE, 1 ERROR: …"
	case available && status.Topic != health.TopicDataDirs:
		v = newVerdict(statusOnly.Label+", "+count, append(sentences, headline)...)
	// The error of a degraded cluster is usually the cause of its status.
	case status.Service == health.Degraded && worst.Severity == lint.Error && statusOnly.Severity < lint.Error:
		v = newVerdict(statusOnly.Label+", "+count, append(sentences, headline)...)
	// Any other unhealthy status comes first. The count follows only if the findings are more
	// severe.
	case statusOnly.Severity < worst.Severity:
		v = newVerdict(statusOnly.Label+", "+count, append([]string{headline}, sentences...)...)
	default:
		v = newVerdict(statusOnly.Label, append([]string{headline}, sentences...)...)
	}
	v.Severity = max(statusOnly.Severity, worst.Severity)
	return v
}

// newVerdict returns a verdict whose text is the label, a colon and the non-empty sentences. It
// capitalizes all sentences but the first, and adds missing periods.
func newVerdict(label string, sentences ...string) Verdict {
	var texts []string
	for _, sentence := range slices.DeleteFunc(sentences, func(s string) bool { return s == "" }) {
		if len(texts) > 0 {
			sentence = wording.Capitalize(sentence)
		}
		texts = append(texts, strings.TrimSuffix(sentence, ".")+".")
	}
	return Verdict{Label: label, Text: label + ": " + strings.Join(texts, " ")}
}
