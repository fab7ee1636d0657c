package invariant

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/evidence"
)

// T is the part of testing.TB and rapid.T that the checks need.
type T interface {
	Helper()
	Errorf(format string, arguments ...any)
}

// Check returns the result of diagnosis.Check, and fails the test if it violates an invariant.
func Check(t T, s *evidence.Capture, selected []*lint.Rule, options analyze.Options) *diagnosis.Result {
	t.Helper()
	r := diagnosis.Check(s, selected, options)
	for _, violation := range slices.Concat(checkStates(r), checkClaims(r), checkWorstIsNamed(r), checkFaultsAreFindings(r, selected), checkPlan(r)) {
		t.Errorf("%s: %s\n%s", r.Name, violation, r.Verdict.Text())
	}
	return r
}

func isWorking(st *health.Status) bool {
	return st.Service == health.ServiceAvailable || st.Service == health.Degraded
}

// checkStates compares the fields of the status with each other and with its conditions.
func checkStates(r *diagnosis.Result) (violations []string) {
	st := r.Health
	require := func(holds bool, violation string) {
		if !holds {
			violations = append(violations, violation)
		}
	}
	unavailable := st.Metadata.State == health.Unavailable || len(st.Logs.Unavailable)+len(st.Partitions.Unavailable) > 0
	unknown := st.Metadata.State == health.Unknown || len(st.Logs.Unknown)+len(st.Partitions.Unknown) > 0
	hasOutage := slices.ContainsFunc(st.Conditions, func(c health.Condition) bool { return c.Kind.Topic() == lint.TopicOutage && c.IsInHeadline() })
	tolerant := st.FaultTolerance == health.ToleratesAnyNode
	require(st.Service != "" && st.Data != "", "a state is not set")
	require(slices.ContainsFunc(st.Conditions, func(c health.Condition) bool { return c.IsInHeadline() }), "no condition is stated")
	require(hasOutage == (st.Service == health.Outage), "the conditions and the service disagree about an outage")
	require(!unavailable || hasOutage, "a part is unavailable without an outage")
	require(!unknown || !isWorking(st), "the cluster is called available although a state is unknown")
	require(st.Service != health.ServiceAvailable || len(st.Impaired) == 0 && !st.PartitionsUnobserved, "the all-clear lacks evidence")
	require(tolerant == st.Has(health.FaultTolerant), "the conditions and the field disagree about fault tolerance")
	require(!tolerant || isWorking(st) && len(st.CriticalNodes()) == 0 && !st.LacksEvidence(health.ClaimFaultTolerant),
		"fault tolerance is claimed without evidence")
	require(r.Verdict.Severity >= diagnosis.StatusSeverity(st), "the verdict is less severe than the status")
	return violations
}

// A Claim is a phrase that a report may contain only if the status supports it.
type Claim struct {
	Phrase      string
	isSupported func(*health.Status) bool
}

// Claims lists the phrases that Check looks for. A test makes sure that the program still prints
// each of them, or it would guard nothing.
var Claims = []Claim{
	{"The cluster is still available", isWorking},
	{"tolerates the loss of any one node.", func(st *health.Status) bool { return st.FaultTolerance == health.ToleratesAnyNode }},
	{"All partitions are available", func(st *health.Status) bool { return len(st.Partitions.Unavailable)+len(st.Partitions.Unknown) == 0 }},
	{"Part of the cluster is unavailable", func(st *health.Status) bool { return st.Service == health.Outage }},
	{"is unavailable: ", func(st *health.Status) bool { return st.Service == health.Outage }},
	{"are unavailable: ", func(st *health.Status) bool { return st.Service == health.Outage }},
	{"not writable", func(st *health.Status) bool { return st.Service == health.Outage }},
}

// Statements returns the sentences of a result that describe the present state of the cluster.
func Statements(r *diagnosis.Result) string {
	texts := []string{r.Verdict.WithCaveats(), r.Verdict.Details}
	for i := range r.Findings {
		texts = append(texts, r.Findings[i].Title, r.Findings[i].Why)
	}
	return strings.Join(texts, "\n")
}

func checkClaims(r *diagnosis.Result) (violations []string) {
	statements := Statements(r)
	for _, claim := range Claims {
		if strings.Contains(statements, claim.Phrase) && !claim.isSupported(r.Health) {
			violations = append(violations, fmt.Sprintf("the status does not support %q", claim.Phrase))
		}
	}
	return violations
}

// checkWorstIsNamed requires the verdict to name the cause of the worst error or warning: by the
// condition that it details, as an absent member, or by its title.
func checkWorstIsNamed(r *diagnosis.Result) []string {
	problems := r.Problems
	if len(problems) == 0 || problems[0].Severity < lint.Warning {
		return nil
	}
	normalize := func(text string) string {
		return strings.ToLower(strings.TrimSuffix(text, "."))
	}
	verdict := normalize(r.Verdict.Text())
	states := func(text string) bool { return text != "" && strings.Contains(verdict, normalize(text)) }
	isNamed := func(f *lint.Finding) bool {
		return states(f.Title) || states(problems[0].Title) || f.IsAboutMember() && states("nodesets reference") ||
			f.Affected.Unit == lint.PartitionUnit && len(problems[0].Causes) > 1 && states("partitions") ||
			f.Fault.Kind != "" && states(r.FaultOf(f).Text.String()) || r.Health.Find(health.PartitionsUnavailable).Cause != ""
	}
	if r.Verdict.Severity < problems[0].Severity || !slices.ContainsFunc(problems[0].Causes, isNamed) {
		return []string{"the verdict does not name " + problems[0].Causes[0].Fingerprint}
	}
	return nil
}

// checkFaultsAreFindings requires a finding for each fault whose rule is selected and decided.
func checkFaultsAreFindings(r *diagnosis.Result, selected []*lint.Rule) (violations []string) {
	for _, rule := range selected {
		checks, _ := rule.WithModel.(diagnosis.Checks)
		isUndecided := slices.ContainsFunc(r.RuleResults, func(o analyze.RuleResult) bool { return o.Rule == rule.ID && o.State == analyze.Undecided })
		for i := range r.Health.Conditions {
			if c := &r.Health.Conditions[i]; c.Kind.IsFault() && !isUndecided && checks.OnFault[c.Kind] != nil &&
				!slices.ContainsFunc(r.Findings, func(f lint.Finding) bool { return f.Fault.Kind == string(c.Kind) }) {
				violations = append(violations, fmt.Sprintf("%s has no finding of %s", c.Kind, rule.ID))
			}
		}
	}
	return violations
}
