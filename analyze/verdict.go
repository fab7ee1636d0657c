package analyze

import (
	"cmp"
	"slices"
	"strings"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/pasted"
)

// A Verdict is the conclusion about one capture, which every output format shows. It combines the
// status of the cluster with the unsuppressed findings, and contradicts neither.
type Verdict struct {
	// Label is a few words in upper case, such as "OUTAGE", "2 ERRORS" or "AVAILABLE, 1 WARNING".
	Label string
	// Punctuation follows Label. It is ':' before whole sentences, and otherwise ',' or 0 for none.
	Punctuation rune
	Explanation string
	// Severity is that of the worst finding or of the status, whichever is higher. Findings that
	// are notes do not count: lint.Note means that the status is unknown or that the check is
	// incomplete. Severity is 0 only for an all-clear.
	Severity lint.Severity
	// Conditions are the kinds of the conditions that Explanation states, in that order.
	Conditions []health.Kind
}

// Text returns the whole verdict.
func (v Verdict) Text() string { return v.Label + v.AfterLabel() }

// AfterLabel returns the part of Text that follows Label.
func (v Verdict) AfterLabel() string {
	if v.Punctuation == 0 {
		return " " + v.Explanation
	}
	return string(v.Punctuation) + " " + v.Explanation
}

// StatusVerdict returns the verdict on a status for which no rules were run, such as a simulated
// one.
func StatusVerdict(status *health.Status) Verdict {
	stated := headlineConditions(status)
	v := Verdict{Label: statusLabel(status), Severity: StatusSeverity(status), Conditions: kindsOf(stated)}
	headline := status.Headline.String()
	switch {
	case status.Service != health.ServiceAvailable || status.Basis != health.Observed || dataLabels[status.Data] != "",
		stated[0].Kind == health.FaultTolerant, stated[0].Kind == health.AllAvailable, stated[0].Kind == health.OnlyDataDirs:
		v.Punctuation, v.Explanation = ':', headline
	case len(stated) == 1 && stated[0].Kind == health.SingleNode:
		v.Explanation = "on its only node."
	default:
		v.Punctuation, v.Explanation = ',', "but "+wording.Uncapitalize(headline)
	}
	return v
}

// headlineConditions returns the conditions that the headline of status states. There is at least
// one.
func headlineConditions(status *health.Status) []health.Condition {
	return slices.DeleteFunc(slices.Clone(status.Conditions), func(c health.Condition) bool { return !c.IsInHeadline() })
}

func kindsOf(conditions []health.Condition) (kinds []health.Kind) {
	for i := range conditions {
		kinds = append(kinds, conditions[i].Kind)
	}
	return slices.Compact(kinds)
}

// statusLabel returns the label for the availability and the data of a cluster.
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

// isAssumedAvailable reports whether the capture has no liveness data, and shows nothing that
// reduces the availability of a cluster whose nodes are all up. Data directories do not
// count, because they usually come from a stopped cluster.
func isAssumedAvailable(status *health.Status) bool {
	return status.Basis == health.ConfigFilesOnly ||
		status.Basis == health.MetadataOnly && status.Service == health.ServiceAvailable && !status.Has(health.OnlyDataDirs)
}

// noProblemsLabel is the all-clear on a capture without liveness data.
const noProblemsLabel = "NO PROBLEMS FOUND"

// NotCheckedLabel is the label for exported documents that show no problem, but lack one of the two
// documents that the nodeset check compares.
const NotCheckedLabel = "NOT CHECKED"

// conclude returns the verdict on the status and the problems of r.
func (r *Result) conclude(g grouper) Verdict {
	status := r.Health
	problems := slices.DeleteFunc(slices.Clone(r.Problems), func(p *Problem) bool { return p.Severity < lint.Warning })
	incomplete := slices.ContainsFunc(r.Outcomes, func(o Outcome) bool { return o.State == Crashed }) ||
		slices.ContainsFunc(r.Gaps, Gap.IsUnreadable)
	v := StatusVerdict(status)
	switch {
	case len(problems) > 0:
		v = r.verdictWithProblems(g, problems)
	case status.Service == health.ServiceUnknown && v.Severity == lint.Note && r.IsPartialExport() && !incomplete,
		v.Severity == 0 && r.Coverage.Unchecked != nil && !incomplete:
		v = r.Coverage.verdict()
	case v.Severity > 0:
	case incomplete:
		v = newVerdict("CHECK INCOMPLETE", "Some input could not be checked.", status.Headline.String())
		v.Severity = lint.Note
	case isAssumedAvailable(status) && status.Basis == health.MetadataOnly && len(r.Steps) == 0:
		v = Verdict{Label: noProblemsLabel, Explanation: "in the metadata."}
		for _, c := range conditionsBesideProblems(status) {
			v.Explanation, v.Conditions = v.Explanation+" "+c.Text.String(), append(v.Conditions, c.Kind)
		}
	case isAssumedAvailable(status):
		v = newVerdict(noProblemsLabel, status.Headline.String())
	}
	r.Inventory.Mentions().NameOnce(&v.Explanation)
	return v
}

// verdictTitle returns the sentence that stands for a non-empty list of findings of one rule in the
// verdict. If they report the same problem of several partitions, it names all of these partitions.
// Otherwise it is the title of the first finding.
func (g grouper) verdictTitle(findings []*lint.Finding) string {
	first := findings[0]
	var partitions lint.Set
	for _, f := range findings {
		if f.Affected.Unit == lint.PartitionUnit && g.pluralOf(f) == g.pluralOf(first) {
			partitions = lint.Union(partitions, f.Active())
		}
	}
	if partitions.Len() < 2 || g.pluralOf(first) == "" {
		return first.Title
	}
	return wording.Capitalize(partitions.String()) + " " + g.pluralOf(first)
}

// verdictWithProblems returns the verdict on a capture with errors or warnings. problems must be in
// the order of Result.Problems, and must not be empty.
func (r *Result) verdictWithProblems(g grouper, problems []*Problem) Verdict {
	status, worst := r.Health, problems[0]
	conditions := conditionsBesideProblems(status)
	sentences := r.findingSentences(g, problems, kindsOf(conditions))
	for i := range conditions {
		sentences = append(sentences, sentence{topic: conditions[i].Kind.Topic(), text: conditions[i].Text.String()})
	}
	if status.Data == health.AtRisk && isAssumedAvailable(status) {
		sentences = append(sentences, sentence{topic: health.TopicScope, text: "Data is at risk."})
	}
	slices.SortStableFunc(sentences, func(a, b sentence) int { return cmp.Compare(a.topic, b.topic) })
	var texts []string
	for i, s := range sentences {
		if s.topic == health.TopicHousekeeping && i > 0 { // or it would read as a consequence
			s.text = "Also, " + wording.Uncapitalize(s.text)
		}
		texts = append(texts, s.text)
	}
	v := newVerdict(problemLabel(status, problems), texts...)
	v.Severity, v.Conditions = max(StatusSeverity(status), worst.Severity), kindsOf(conditions)
	return v
}

// problemLabel returns the label of the status, and the number of the worst problems if they are
// more severe than the status. Without liveness data, that number replaces the availability.
func problemLabel(status *health.Status, problems []*Problem) string {
	worst := problems[0].Severity
	equallySevere := slices.DeleteFunc(slices.Clone(problems), func(p *Problem) bool { return p.Severity != worst })
	count := strings.ToUpper(wording.Count(len(equallySevere), worst.String()))
	switch {
	case isAssumedAvailable(status) && status.Data == health.Lost:
		return count + ", " + dataLabels[health.Lost]
	case isAssumedAvailable(status), status.Basis == health.MetadataOnly && status.Service == health.ServiceUnknown && worst == lint.Error:
		return count
	case worst > StatusSeverity(status):
		return statusLabel(status) + ", " + count
	}
	return statusLabel(status)
}

// conditionsBesideProblems returns the conditions that a verdict states together with errors or
// warnings. Reassurance does not belong next to a problem, and without liveness data or a fault,
// only an assumption about the metadata store adds to the findings.
func conditionsBesideProblems(status *health.Status) []health.Condition {
	return slices.DeleteFunc(headlineConditions(status), func(c health.Condition) bool {
		reassures := c.Kind == health.FaultTolerant || c.Kind == health.SingleNode || c.Kind == health.AllAvailable
		needsLiveState := c.Kind != health.ExternalStoreAssumed && c.Kind != health.LastCopiesMissing
		return isAssumedAvailable(status) && needsLiveState || reassures && status.Service == health.ServiceAvailable
	})
}

// A sentence is a part of a verdict. Its topic determines its place.
type sentence struct {
	topic health.Topic
	text  string
}

// findingSentences returns the title of the worst of problems, unless one of the stated conditions
// stands for it, and one sentence with all absent nodeset members.
func (r *Result) findingSentences(g grouper, problems []*Problem, stated []health.Kind) (sentences []sentence) {
	// An error is often the cause of the faults, so only an outage precedes it.
	topicOf := func(severity lint.Severity, f *lint.Finding) health.Topic {
		if severity == lint.Error {
			return health.TopicUnknown
		}
		return max(cmp.Or(g.urgencyOf(f).Topic, health.TopicHousekeeping), health.TopicFault)
	}
	isAbsent := func(f *lint.Finding) bool { return absenceOf(r.Snapshot, f) != "" }
	for i, p := range problems {
		switch {
		case isAbsent(p.Causes[0]) || slices.Contains(stated, p.Causes[0].FaultKind()):
		case p.Causes[0].Subject.Node == nil && slices.ContainsFunc(p.Findings(), func(f *lint.Finding) bool {
			return f.FaultKind() == health.PartitionsUnavailable && f.Fault.Cause != "" // its sentence has the cause
		}):
		case r.Snapshot.Pasted != nil && r.Snapshot.Nodes == nil: // no condition states what the tables show
			sentences = append(sentences, sentence{topicOf(p.Severity, p.Causes[0]), p.Title})
		case i == 0:
			sentences = append(sentences, sentence{topicOf(p.Severity, p.Causes[0]), g.verdictTitle(p.Causes)})
		}
	}
	absent := slices.DeleteFunc(slices.Collect(r.Unsuppressed), func(f *lint.Finding) bool { return f.Severity < lint.Warning || !isAbsent(f) })
	if len(absent) == 0 {
		return sentences
	}
	topic := topicOf(absent[0].Severity, absent[0]) // the most severe one
	slices.SortStableFunc(absent, func(a, b *lint.Finding) int { return cmp.Compare(*a.Subject.Node, *b.Subject.Node) })
	members := make([]lint.Member, len(absent))
	for i, f := range absent {
		members[i] = lint.Member{Node: *f.Subject.Node, State: absenceOf(r.Snapshot, f)}
	}
	return append(sentences, sentence{topic, "nodesets reference " + wording.JoinAnd(slices.Compact(members))})
}

// absenceOf returns how the nodeset member that f is about is absent, such as "removed". It returns
// "" for any other finding.
func absenceOf(s *snapshots.Snapshot, f *lint.Finding) string {
	if !f.IsAboutMember() {
		return ""
	}
	id := *f.Subject.Node
	switch {
	case s.Pasted != nil && s.Presence(id) == pasted.Unknown, s.Pasted == nil && s.Nodes.Class(id) == cluster.Unknown:
		return "not in the nodes configuration"
	case s.Pasted != nil && s.Presence(id).IsAbsent():
		return string(s.Presence(id))
	case s.Nodes == nil:
		return ""
	}
	if member := s.Nodes.Member(id); member.Class == cluster.Removed || member.State.HoldsNoData() || member.WasNeverLogServer() {
		return member.Label()
	}
	return ""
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
	return Verdict{Label: label, Punctuation: ':', Explanation: strings.Join(texts, " ")}
}
