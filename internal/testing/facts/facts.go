package facts

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/wording"
)

// withProse has one capture for each common kind of trouble.
var withProse = []string{
	"healthy-3node-1.7.12", "healthy-3node-1.6.2", "single-node-default-1.7.12-with-services",
	"zone-aware-1.7.12-4-impossible-replication",
	"faults-1.8.1-1-n2-killed", "faults-1.8.1-4-n4-removed-too-early", "faults-1.8.1-9-n3-n5-dead",
	"faults-1.8.1-10-log-store-wiped",
	"faults-1.8.1-16-trimmed-beyond-snapshot", "unknown-node-1.7.12-b-tail-segment",
	"upgrade-3node-1.7.12-to-1.8.1-2-mixed-1.7.12-1.8.1",
	"crash-loop-1-up", "disk-full-1-n3-full", "etcd-down", "majority-gone", "renamed-node-1-renamed",
	"clock-40s-ahead", "one-link-of-three-cut", "two-against-three-1-asked-n3", "large-packets-short-backlog",
}

// KeepsProse reports whether golden files hold the sentences about the named capture. For all other
// captures they hold only facts, so that a change of wording has a diff small enough to review.
func KeepsProse(capture string) bool {
	return slices.Contains(withProse, strings.ReplaceAll(capture, "/", "-"))
}

// A factSheet has one line for each decision about a capture.
type factSheet struct{ strings.Builder }

// OfResult returns one line for each decision in result: the verdict, the states, the steps and the findings.
func OfResult(result *diagnosis.Result) string {
	sheet := new(factSheet)
	fmt.Fprintf(&sheet.Builder, "verdict %s\n", result.Verdict.Label)
	sheet.addStatus(result.Health)
	sheet.addPlan(result)
	for i := range result.Findings {
		f := &result.Findings[i]
		fmt.Fprintf(&sheet.Builder, "%s %s%s\n", f.Severity, f.Fingerprint, listed("caused by", f.CausedBy))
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
	fmt.Fprintf(&s.Builder, "data %s%s%s\n", status.Data, ranges("snapshots missing", status.SnapshotCoverage.Missing),
		ranges("snapshots unknown", status.SnapshotCoverage.Unknown))
	for _, risk := range status.DataRisks {
		fmt.Fprintf(&s.Builder, "  partition %d %s, %s%s\n",
			risk.Partition, risk.Data, risk.Cause, listed("keep", risk.KeepDisks))
	}
	fmt.Fprintf(&s.Builder, "metadata %s\nlogs %s\npartitions %s\n",
		status.Metadata.State, groupStates(status.Logs), groupStates(status.Partitions))
	nodes := listed("unresponsive", status.Unresponsive) + listed("possibly running", status.PossiblyRunning) +
		listed("critical", status.CriticalNodes())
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
			ofStep(step), wording.If(step.Warning != nil, ", warns"), inBranch(step.Branch),
			listed("for", step.Problems))
	}
	for _, problem := range diagnosis.NewOutline(result).Main {
		for _, remainder := range problem.Remains {
			fmt.Fprintf(&s.Builder, "remains %s%s: %s\n", problem.ID, inBranch(remainder.Branch), remainder.Reason)
		}
	}
}

func (s *factSheet) addSteps(prefix string, steps []actions.Step) {
	for _, step := range steps {
		fmt.Fprintln(&s.Builder, prefix+ofStep(step))
	}
}

// OfSteps returns the actions of steps with their arguments, on one line. "!" marks a warning.
func OfSteps(steps []actions.Step) string {
	all := make([]string, len(steps))
	for i, step := range steps {
		all[i] = ofStep(step)
		if step.Warning.String() != "" {
			all[i] += " !"
		}
	}
	return strings.Join(all, "; ")
}

// ofStep returns the action of step with its arguments. A step that a rule defines itself has the
// action "custom".
func ofStep(step actions.Step) string {
	return string(cmp.Or(step.Action, "custom")) +
		listed("nodes", step.Args.Nodes) + listed("other nodes", step.Args.OtherNodes) +
		ranges("logs", step.Args.Logs) + ranges("partitions", step.Args.Partitions) +
		listed("keep running", step.KeepRunning) + ranges("interrupts", step.Interruption.Partitions)
}

func groupStates[ID ~uint32](g health.Group[ID]) string {
	return fmt.Sprint(g.Total) + ranges("unavailable", g.Unavailable) +
		ranges("no redundancy", g.NoRedundancy) + ranges("unknown", g.Unknown)
}

// listed returns ", label a b c", or "" if there are no items.
func listed[T any](label string, items []T) string {
	if len(items) == 0 {
		return ""
	}
	return ", " + label + " " + strings.Trim(fmt.Sprint(items), "[]")
}

func ranges[ID ~uint32](label string, ids []ID) string {
	return listed(label, wording.FirstRanges(ids, len(ids)))
}

// ConditionTexts returns the texts of all conditions.
func ConditionTexts(status *health.Status) string {
	var texts message.Message
	for i := range status.Conditions {
		texts = append(texts, status.Conditions[i].Text...)
	}
	return texts.String()
}
