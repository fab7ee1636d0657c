package format

import (
	"fmt"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/report"
	"restate-lint/analyze/statediff"
	"restate-lint/internal/lists"
)

// CaptureJSON returns r as the JSON report has it, and shares slices with r. Lines, columns and
// hashes are absent unless Prepare has been called.
func CaptureJSON(r *diagnosis.Result) report.Capture {
	return report.Capture{
		Identity: NewIdentity(&r.Result),
		Verdict:  report.Verdict{Severity: r.Verdict.Severity, Text: r.Verdict.Text(), Caveats: r.Verdict.Caveats},
		Health:   healthJSON(r.Health),
		Content:  NewContent(&r.Result, planJSON(r.Steps, r.LaterSteps)),
	}
}

// NewIdentity returns the names and the time of the capture that r is about.
func NewIdentity(r *analyze.Result) report.Identity {
	return report.Identity{
		Name:        r.Name,
		Path:        r.Path,
		Archive:     r.Archive,
		ClusterName: r.ClusterName,
		CapturedAt:  r.CapturedAt,
		NodeNames:   r.NodeNames,
	}
}

// NewContent converts the findings and the gaps of r, and shares slices with r. steps are the
// numbered steps of the plan, if there is one.
func NewContent(r *analyze.Result, steps []report.Step) report.Content {
	c := report.Content{
		Documents: analyze.OrEmpty(r.Documents),
		Gaps:      analyze.OrEmpty(r.Gaps),
		Coverage:  report.Coverage{Nodesets: r.Coverage.Nodesets, Unchecked: r.Coverage.Unchecked},
		Unchecked: []report.UncheckedRule{},
	}
	plan := stepIndex{steps: analyze.OrEmpty(steps)}
	c.Findings = lists.Map(r.Findings, func(f lint.Finding) report.Finding { return findingJSON(&f, lists.Map(f.Steps, plan.idOf)) })
	c.Plan = plan.steps
	for _, export := range r.Coverage.Missing {
		c.Coverage.Missing = append(c.Coverage.Missing, export.Kind)
	}
	for _, o := range r.Outcomes {
		if o.State == analyze.Undecided || o.State == analyze.Crashed || o.Incomplete && o.Findings > 0 {
			c.Unchecked = append(c.Unchecked, report.UncheckedRule{Rule: o.Rule, Missing: o.Missing, Crash: o.Crash})
		}
	}
	return c
}

func healthJSON(st *health.Status) report.Health {
	impaired := []report.Impairment{}
	for _, id := range st.Impaired {
		for _, kind := range st.ImpairmentsOf(id) {
			impaired = append(impaired, report.Impairment{Node: id, Fault: kind})
		}
	}
	return report.Health{
		Service: st.Service, Data: st.Data, Basis: st.Basis,
		Observer: st.Observer, FaultTolerance: st.FaultTolerance, Inconclusive: st.Inconclusive,
		Conditions: st.Conditions, Unresponsive: st.Unresponsive, PossiblyRunning: st.PossiblyRunning,
		Impaired: impaired, Metadata: st.Metadata, Logs: st.Logs,
		Partitions: st.Partitions, PartitionsUnobserved: st.PartitionsUnobserved, RedundancyIncomplete: st.RedundancyIncomplete,
		Observed: st.Observed, Ingresses: st.Ingresses, SnapshotCoverage: st.SnapshotCoverage,
		DataRisks: st.DataRisks, LostDisks: st.LostDisks, UnknownReasons: st.UnknownReasons,
		StoreDefects: st.StoreDefects, LostEvidence: st.LostEvidence,
	}
}

// findingJSON converts f, whose steps have the given ids.
func findingJSON(f *lint.Finding, steps []int) report.Finding {
	converted := report.Finding{
		Rule: f.Rule, Severity: f.Severity, Fingerprint: f.Fingerprint, Subject: report.Subject(f.Subject), Title: f.Title, Why: f.Why,
		Affected: setJSON(f.Affected), CausedBy: f.CausedBy, Steps: steps, Suppressed: (*report.Suppression)(f.Suppressed),
	}
	evidence := f.Evidence
	if isListed := len(evidence) > 0 && evidence[0].Message == f.Observed; !isListed && (f.Observed != "" || f.Pos.File != "") {
		evidence = append([]lint.Evidence{{Message: f.Observed, Pos: f.Pos}}, evidence...)
	}
	for _, e := range evidence {
		converted.Evidence = append(converted.Evidence, report.Evidence{
			Subject:  report.Subject{Log: e.Subject.Log, Segment: e.Subject.Segment, Partition: e.Subject.Partition},
			Message:  e.Message,
			Location: report.Location{Source: e.Pos.File, Line: e.Pos.Line, Column: e.Pos.Column, Pointer: e.Pos.Pointer},
			Nodeset:  lists.Map(e.Nodeset, func(m lint.Member) report.Member { return report.Member(m) }),
		})
	}
	return converted
}

func setJSON(set lint.Set) report.Set {
	if set.IsZero() {
		return report.Set{}
	}
	return report.Set{Unit: set.Unit, Count: set.Len(), Ranges: lists.Map(set.Ranges, func(r lint.Range) report.Range {
		converted := report.Range{First: r.First, Last: r.Last, Severity: r.Severity, Suppressed: (*report.Suppression)(r.Suppressed)}
		if set.Unit == lint.SegmentUnit {
			converted.Log = new(r.Log)
		}
		return converted
	})}
}

// ChangesJSON returns the changes as the JSON output of diff has them. The result is never nil.
func ChangesJSON(changes []statediff.FindingChange) []report.Change {
	return lists.Map(changes, func(c statediff.FindingChange) report.Change {
		converted := report.Change{
			Kind: string(c.Kind), Rule: c.Rule, Fingerprint: c.Fingerprint, Severity: c.Severity, Affected: setJSON(c.Affected),
		}
		if c.Finding != nil {
			converted.Title = c.Finding.Title
		}
		return converted
	})
}

func stepJSON(s actions.Step) report.Step {
	s.Args.Count, s.Args.Total, s.Args.Text = 0, 0, "" // they only fill in the wording
	var checks []string
	for _, check := range s.Checks {
		checks = append(checks, string(check))
	}
	return report.Step{
		ID: s.Number, Action: string(s.Action), Args: s.Args, Branch: string(s.Branch), When: s.When.String(), Do: s.Do.String(),
		Command: s.Command.String(), Warning: s.Warning.String(), Risk: string(s.Risk), Verification: s.Verification.String(),
		Checks: checks,
	}
}

// planJSON returns the numbered steps of a plan.
func planJSON(repairs, later []actions.Step) []report.Step {
	steps := lists.Map(slices.Concat(repairs, later), stepJSON)
	for i := range steps {
		if steps[i].Stage = report.Repair; i >= len(repairs) {
			steps[i].Stage = report.Later
		}
	}
	return steps
}

// A stepIndex extends the numbered steps of a plan with those that only findings list.
type stepIndex struct {
	steps []report.Step
	// separate has the ids of the added steps by their content.
	separate map[string]int
}

// idOf returns the id of a step of a finding, and adds the step if it is new.
func (index *stepIndex) idOf(s actions.Step) int {
	if s.Number > 0 {
		return s.Number
	}
	if index.separate == nil {
		index.separate = make(map[string]int)
	}
	step := stepJSON(s)
	content := fmt.Sprint(step)
	if index.separate[content] == 0 {
		step.ID, step.Stage = len(index.steps)+1, report.Separate
		index.steps, index.separate[content] = append(index.steps, step), step.ID
	}
	return index.separate[content]
}
