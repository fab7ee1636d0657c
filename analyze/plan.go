package analyze

import (
	"slices"

	"restate-lint/analyze/integrity"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/remediation/actions"
)

// A RequestList collects the requests for one plan, and records which findings they resolve. The zero
// value is an empty list.
type RequestList struct {
	requests  []remediation.Request
	byFinding map[*lint.Finding][]int // indexes of requests
}

// Add appends a request that resolves the given findings, of which there may be none.
func (list *RequestList) Add(request remediation.Request, resolved ...*lint.Finding) {
	if list.byFinding == nil {
		list.byFinding = make(map[*lint.Finding][]int)
	}
	for _, f := range resolved {
		list.byFinding[f] = append(list.byFinding[f], len(list.requests))
	}
	list.requests = append(list.requests, request)
}

// Plan plans the requests for the cluster d, and sets the Steps of each finding to its part.
func (list *RequestList) Plan(d *remediation.Diagnosis) *remediation.Plan {
	plan := d.Plan(list.requests...)
	for f, own := range list.byFinding {
		f.Steps = plan.Part(own...)
	}
	return plan
}

// plan replaces the remediation plan of r with one for its conditions and findings, and gives each
// finding its part.
//
// Errors are planned together with the conditions, and warnings after them. The steps for notes,
// for suppressed findings, and those that can be done at any time, stay with their findings.
func (r *Result) plan() {
	index := newRequestIndex(r)
	plan := index.Plan(r.Health)
	if index.addRemainders(r) {
		plan = index.Plan(r.Health)
	}
	diagnosis := *r.Health // other results may share r.Health
	diagnosis.Steps, diagnosis.LaterSteps = plan.Steps, plan.LaterSteps
	r.Health = &diagnosis
}

// addRemainders adds a request for each rule with an error that has no step, so that the
// next plan says that the error remains. It reports whether it added one.
func (index *requestIndex) addRemainders(r *Result) bool {
	byRule := make(map[string]int)
	for f := range r.Unsuppressed {
		if f.Severity < lint.Error || len(f.Steps) > 0 {
			continue
		}
		if _, known := byRule[f.Rule]; !known {
			remains := actions.NoKnownRepair.Described("No step repairs the error {}.", f.Rule)
			byRule[f.Rule], index.requests = len(index.requests), append(index.requests, remediation.Request{Needs: actions.Needs{remains}})
		}
		index.byFinding[f] = []int{byRule[f.Rule]}
	}
	return len(byRule) > 0
}

// Requests returns what the planner is asked for on behalf of each of r.Problems.
func (r *Result) Requests() [][]remediation.Request {
	index, requests := newRequestIndex(r), make([][]remediation.Request, len(r.Problems))
	for i, problem := range r.Problems {
		var own []int
		for _, f := range problem.Causes {
			own = append(own, index.of(f)...)
		}
		slices.Sort(own)
		for _, k := range slices.Compact(own) {
			requests[i] = append(requests[i], index.requests[k])
		}
	}
	return requests
}

// A requestIndex holds the requests of the conditions and the findings of one result.
type requestIndex struct {
	RequestList
	diagnosis *remediation.Diagnosis
	// unsuppressed maps fingerprints to findings.
	unsuppressed map[string]*lint.Finding
	// severities has the severity of the problem for each finding that is part of one.
	severities map[*lint.Finding]lint.Severity
	// mixesClusters is true if the capture has documents of two clusters.
	mixesClusters bool
}

func newRequestIndex(r *Result) *requestIndex {
	index := &requestIndex{
		diagnosis: r.Health, RequestList: RequestList{r.Health.Requests(), make(map[*lint.Finding][]int, len(r.Findings))},
		unsuppressed: make(map[string]*lint.Finding, len(r.Findings)), severities: make(map[*lint.Finding]lint.Severity, len(r.Findings)),
		mixesClusters: integrity.ClusterMismatch(r.Snapshot) != nil,
	}
	for f := range r.Unsuppressed {
		index.unsuppressed[f.Fingerprint] = f
	}
	for _, problem := range r.Problems {
		for _, f := range problem.Findings() {
			index.severities[f] = max(index.severities[f], problem.Severity)
		}
	}
	for i := range r.Findings {
		index.of(&r.Findings[i])
	}
	return index
}

// of returns the indexes of the requests that resolve f: those of its causes or, if they have none,
// those of its condition and its own. Advice that is independent of the cluster yields to the
// steps for the condition.
func (index *requestIndex) of(f *lint.Finding) (own []int) {
	if known, isKnown := index.byFinding[f]; isKnown {
		return known
	}
	index.byFinding[f] = nil // ends the recursion if custom rules declare a cycle
	for _, fingerprint := range f.CausedBy {
		if cause := index.unsuppressed[fingerprint]; cause != nil {
			own = append(own, index.of(cause)...)
		}
	}
	if len(own) == 0 {
		needs := f.Needs
		if index.mixesClusters { // a command could change the wrong one
			needs = actions.Needs{{Action: actions.CaptureSeparately}}
		}
		if own = index.ofCondition(f); len(needs) > 0 && (len(own) == 0 || !remediation.AreIndependent(needs)) {
			own = append(own, len(index.requests))
			index.requests = append(index.requests, remediation.Request{Needs: needs, Stage: stageOf(needs, index.severities[f])})
		}
	}
	slices.Sort(own)
	index.byFinding[f] = slices.Compact(own)
	return index.byFinding[f]
}

func (index *requestIndex) ofCondition(f *lint.Finding) []int {
	switch {
	case f.Condition == "":
		return nil
	case f.Subject.Node != nil:
		return index.diagnosis.RequestsFor(f.Condition.Topic(), *f.Subject.Node)
	}
	return index.diagnosis.RequestsFor(f.Condition.Topic())
}

// stageOf returns the stage for the needs of a finding that is part of a problem with the given
// severity. That is 0 if the finding is suppressed.
func stageOf(needs actions.Needs, severity lint.Severity) remediation.Stage {
	forbidsRestarts := slices.ContainsFunc(needs, func(need actions.Need) bool { return need.Risk == actions.RiskRestart })
	switch {
	case severity < lint.Warning || remediation.AreIndependent(needs):
		return remediation.Aside
	case severity == lint.Error || forbidsRestarts:
		return remediation.Repair
	}
	return remediation.Later
}
