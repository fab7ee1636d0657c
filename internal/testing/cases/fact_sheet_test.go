package cases_test

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/internal/testing/facts"
	"restate-lint/snapshots/base/wording"
)

// A factSheet has one line for each decision about a capture.
type factSheet struct{ strings.Builder }

// factsOf returns one line for each decision in result: the verdict, the states, the steps and the
// findings.
func factsOf(result *diagnosis.Result) string {
	sheet := new(factSheet)
	fmt.Fprintf(&sheet.Builder, "verdict %s\n", result.Verdict.Label)
	sheet.addStatus(result.Health)
	sheet.addPlan(result)
	for i := range result.Findings {
		f := &result.Findings[i]
		fmt.Fprintf(&sheet.Builder, "%s %s%s\n", f.Severity, f.Fingerprint, facts.Listed("caused by", f.CausedBy))
		for _, line := range f.Affected.Lines() {
			fmt.Fprintf(&sheet.Builder, "  affects %s\n", line)
		}
		if len(f.CausedBy) == 0 {
			sheet.addSteps("  step ", f.Steps)
		}
	}
	return sheet.String()
}

func (s *factSheet) addStatus(status *health.Status) {
	fmt.Fprintf(&s.Builder, "service %s, basis %s, tolerates a failure %t\n",
		status.Service, status.Basis, status.FaultTolerance == health.ToleratesAnyNode)
	fmt.Fprintf(&s.Builder, "data %s%s%s\n", status.Data, facts.Ranges("snapshots missing", status.SnapshotCoverage.Missing),
		facts.Ranges("snapshots unknown", status.SnapshotCoverage.Unknown))
	for _, risk := range status.DataRisks {
		fmt.Fprintf(&s.Builder, "  partition %d %s, %s%s\n",
			risk.Partition, risk.Data, risk.Cause, facts.Listed("keep", risk.KeepDisks))
	}
	fmt.Fprintf(&s.Builder, "metadata %s\nlogs %s\npartitions %s\n",
		status.Metadata.State, groupStates(status.Logs), groupStates(status.Partitions))
	nodes := facts.Listed("unresponsive", status.Unresponsive) + facts.Listed("possibly running", status.PossiblyRunning) +
		facts.Listed("critical", status.CriticalNodes())
	if nodes != "" {
		fmt.Fprintf(&s.Builder, "nodes%s\n", nodes[1:])
	}
	for _, id := range status.Impaired {
		for _, kind := range status.ImpairmentsOf(id) {
			fmt.Fprintf(&s.Builder, "impaired %v %s\n", id, kind)
		}
	}
}

// addPlan adds each numbered step with its branch and its problems, and the problems that remain.
func (s *factSheet) addPlan(result *diagnosis.Result) {
	inBranch := func(branch actions.Branch) string { return wording.If(branch != "", ", if "+string(branch)) }
	for _, step := range slices.Concat(result.Steps, result.LaterSteps) {
		fmt.Fprintf(&s.Builder, "%sstep %s%s%s%s\n", wording.If(step.Number > len(result.Steps), "later "),
			facts.OfStep(step), wording.If(step.Warning != nil, ", warns"), inBranch(step.Branch),
			facts.Listed("for", step.Problems))
	}
	for _, problem := range diagnosis.NewOutline(result).Main {
		for _, remainder := range problem.Remains {
			fmt.Fprintf(&s.Builder, "remains %s%s: %s\n", problem.ID, inBranch(remainder.Branch), remainder.Reason)
		}
	}
}

func (s *factSheet) addSteps(prefix string, steps []actions.Step) {
	for _, step := range steps {
		fmt.Fprintln(&s.Builder, prefix+facts.OfStep(step))
	}
}

func groupStates[ID ~uint32](g health.Group[ID]) string {
	return fmt.Sprint(g.Total) + facts.Ranges("unavailable", g.Unavailable) +
		facts.Ranges("no redundancy", g.NoRedundancy) + facts.Ranges("unknown", g.Unknown)
}
