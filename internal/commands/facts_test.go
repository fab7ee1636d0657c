package commands

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/sebdah/goldie/v2"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/wording"
	"restate-lint/rules"
)

// TestCheck_FactsOfRealCaptures pins what check decides about every real capture, without any
// sentence. After a change, the diff of ../testing/testdata/facts shows exactly which decisions it affected,
// and a change of wording affects none.
func TestCheck_FactsOfRealCaptures(t *testing.T) {
	for _, set := range testcapture.RealSets(t, "../..") {
		t.Run(set.Name, func(t *testing.T) {
			var facts factSheet
			for _, capture := range set.Find(t) {
				fmt.Fprintf(&facts, "== %s\n", capture.Name)
				if snapshot, err := capture.Read(); err != nil {
					facts.WriteString("unreadable\n")
				} else {
					facts.addResult(invariant.Check(t, snapshot, rules.All(), analyze.Options{}))
				}
				facts.WriteString("\n")
			}
			goldie.New(t, goldie.WithFixtureDir("../testing/testdata/facts"), goldie.WithNameSuffix(".txt")).Assert(t, set.Name, []byte(facts.String()))
		})
	}
}

// defaultExitCode returns the code with which check exits on r, without flags or configuration.
func defaultExitCode(r *analyze.Result) exitCode {
	if code := (thresholds{failOn: lint.Error}).exitCodeFor(r); code != exitUnknown {
		return code
	}
	return exitUnreadable // the process has one code for both
}

// A factSheet has one line for each decision about a capture.
type factSheet struct{ strings.Builder }

func (s *factSheet) addResult(r *analyze.Result) {
	fmt.Fprintf(s, "exit %d\nverdict %s\n", defaultExitCode(r), r.Verdict.Label)
	s.addStatus(&r.Health.Status)
	s.addSteps("step ", r.Health.Steps)
	for i := range r.Findings {
		f := &r.Findings[i]
		fmt.Fprintf(s, "%s %s%s\n", f.Severity, f.Fingerprint, listed("caused by", f.CausedBy))
		for _, line := range f.Affected.Lines() {
			fmt.Fprintf(s, "  affects %s\n", line)
		}
		if len(f.CausedBy) == 0 {
			s.addSteps("  step ", f.Steps)
		}
	}
}

func (s *factSheet) addStatus(st *health.Status) {
	fmt.Fprintf(s, "service %s, basis %s, tolerates a failure %t\n", st.Service, st.Basis, st.FaultTolerance == health.ToleratesAnyNode)
	fmt.Fprintf(s, "data %s%s%s\n", st.Data, ranges("snapshots missing", st.SnapshotCoverage.Missing),
		ranges("snapshots unknown", st.SnapshotCoverage.Unknown))
	for _, risk := range st.DataRisks {
		fmt.Fprintf(s, "  partition %d %s, %s%s\n", risk.Partition, risk.Data, risk.Cause, listed("keep", risk.KeepDisks))
	}
	fmt.Fprintf(s, "metadata %s\nlogs %s\npartitions %s\n", st.Metadata.State, groupStates(st.Logs), groupStates(st.Partitions))
	if nodes := listed("unresponsive", st.Unresponsive) + listed("possibly running", st.PossiblyRunning) +
		listed("critical", st.CriticalNodes()); nodes != "" {
		fmt.Fprintf(s, "nodes%s\n", nodes[1:])
	}
	for _, impaired := range st.Impaired {
		fmt.Fprintf(s, "impaired %v %s\n", impaired.Node, impaired.Fault)
	}
}

// addSteps writes the action of each step with its arguments. A step that a rule defines itself has
// the action "custom".
func (s *factSheet) addSteps(prefix string, steps []remediation.Step) {
	for _, step := range steps {
		fmt.Fprintln(s, prefix+string(cmp.Or(step.Action, "custom"))+listed("nodes", step.Args.Nodes)+listed("other nodes", step.Args.OtherNodes)+
			ranges("logs", step.Args.Logs)+ranges("partitions", step.Args.Partitions)+
			listed("keep running", step.KeepRunning)+ranges("interrupts", step.Interruption.Partitions))
	}
}

func groupStates[ID ~uint32](g health.Group[ID]) string {
	return fmt.Sprint(g.Total) + ranges("unavailable", g.Unavailable) + ranges("no redundancy", g.NoRedundancy) + ranges("unknown", g.Unknown)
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
