//go:build live && unix

package livecluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots/cluster"
)

// procedures change the membership of a healthy cluster by following the printed steps.
var procedures = []struct {
	name  string
	nodes int
	// trueErrors are the rules that may report an error while the procedure is under way.
	trueErrors []string
	run        func(*operator)
}{
	{"scale down by two", 5, nil, func(op *operator) {
		op.removeNode("restate-lint capture | sh | restate-lint removable N4,N5 -")
	}},
	{"replace a volume", 3, []string{"log-server-data-loss"}, func(op *operator) {
		op.loseNode(3)
		op.Restart(3) // its log server detects the data loss and exits
		op.WaitExited(3)
		op.follow(planOf(op.settledCheck()))
	}},
	{"replace under a new name", 3, []string{"duplicate-address"}, func(op *operator) {
		op.loseNode(3)
		op.node(3).renamed = "n3-new"
		op.reconfigure(3)
		op.Eventually("see the new node", func() error { return op.checkAlive(4) })
		op.follow(planOf(op.settledCheck()))
	}},
}

// After every step of a procedure, a fresh capture must result in the remaining steps and in no
// false error. If the report promises that any one node can be lost, a node is killed, and every
// partition must recover with all acknowledged writes.
func TestProcedures(t *testing.T) {
	for _, procedure := range procedures {
		for _, variant := range []string{"with a repository", "without a repository"} {
			t.Run(procedure.name+" "+variant, func(t *testing.T) {
				t.Parallel()
				op, settings := &operator{repository: newBucket(t, "127.0.0.1").settings() + rareSnapshots, lost: make(map[int]bool)}, ""
				if variant == "with a repository" {
					settings = op.repository
				}
				op.Cluster = Start(t, "1.8.1", procedure.nodes, settings)
				op.installRestateLint()
				op.Serve()
				a := &auditor{operator: op, ledger: newLedger(t, op.Cluster), trueErrors: procedure.trueErrors}
				a.ledger.send(3)
				op.afterStep = a.auditStep
				procedure.run(op)

				a.trueErrors = nil
				op.Eventually("see a healthy cluster that tolerates a failure", func() error {
					if result := op.check(); len(openProblems(result)) > 0 || !promisesFaultTolerance(result) {
						return fmt.Errorf("%s, with the problems %v", result.Health.Headline, openProblems(result))
					}
					return nil
				})
				a.killOneNode()
			})
		}
	}
}

// Admin nodes cache the status of processors, so a capture right after a trim can show replicas
// that are behind the trim point and know only an older snapshot. That is no trim gap.
func TestCheck_RightAfterTrim(t *testing.T) {
	op := &operator{repository: newBucket(t, "127.0.0.1").settings() + rareSnapshots}
	op.Cluster = Start(t, "1.8.1", 3, op.repository)
	op.installRestateLint()
	op.Serve()
	for round := range 8 {
		op.Load(2 * partitions)
		op.must("snapshots", "create", "--trim-log")
		var report analyze.Report
		op.lintJSON("restate-lint capture | sh | restate-lint check -", &report)
		for _, problem := range report.Captures[0].Problems() {
			if problem.Severity == lint.Error {
				t.Fatalf("after trim %d, %s reports an error: %s", round+1, problem.Rule(), report.Captures[0].Health.Headline)
			}
		}
	}
}

// An auditor checks the reports and the data of a cluster while an operator follows a plan.
type auditor struct {
	*operator
	ledger     *ledger
	trueErrors []string
	kills      int
}

// stateChanges are the actions that the cluster never does by itself, and whose effect a capture
// shows. A fresh plan has such an action exactly if the operator has not done it yet.
var stateChanges = []remediation.ActionID{
	remediation.DrainLogServer, remediation.DrainWorker, remediation.RemoveMetadataMember, remediation.StartEmpty,
	remediation.ConfigureSnapshots, remediation.RemoveNodes,
}

// auditStep checks the cluster after the first done steps of plan.
func (a *auditor) auditStep(plan []remediation.Step, done int) {
	a.t.Helper()
	a.ledger.send(1)
	result := a.settledCheck()
	for _, problem := range result.Problems() {
		if problem.Severity == lint.Error && !slices.Contains(a.trueErrors, problem.Rule()) {
			a.t.Errorf("after step %d, %s reports an error: %s", done, problem.Rule(), result.Health.Headline)
		}
	}
	fresh := planOf(result)
	if a.question != "" {
		fresh = a.removalSteps(a.question)
	}
	planned, remaining, got := actionsOf(plan), actionsOf(plan[done:]), actionsOf(fresh)
	a.t.Logf("   %s Next: %v", result.Health.Headline, got)
	for _, action := range stateChanges {
		if slices.Contains(planned, action) && slices.Contains(got, action) != slices.Contains(remaining, action) {
			a.t.Errorf("after step %d, the plan is %v, but the remaining steps are %v", done, got, remaining)
		}
	}
	join := remediation.JoinMetadataStore // some nodes join by themselves
	if slices.Contains(remaining, join) && !slices.Contains(got, join) && result.Health.Metadata.Members < len(a.nodes) {
		a.t.Errorf("after step %d, the plan %v no longer restores the metadata store", done, got)
	}
	// A restarted node forgets which snapshots exist, so that removable asks for another one. Killing
	// a node after that step too would never end.
	if promisesFaultTolerance(result) && plan[done-1].Action != remediation.CreateMissingSnapshots {
		a.killOneNode()
	}
}

// killOneNode kills N1 or N2, in turn, checks that every partition responds and has all
// acknowledged writes, and starts the node again.
func (a *auditor) killOneNode() {
	a.t.Helper()
	id := 1 + a.kills%2
	a.kills++
	a.Kill(id)
	a.ledger.send(1)
	for partition := range cluster.PartitionID(partitions) {
		if lost := a.ledger.lost(partition); lost > 0 {
			a.t.Errorf("without N%d, partition %d has lost %d of %d acknowledged writes", id, partition, lost, a.ledger.sent)
		}
	}
	a.t.Logf("   Without N%d, every partition has its %d writes.", id, a.ledger.sent)
	a.Restart(id)
	a.Eventually("see the node back", func() error { return a.checkAlive(id) })
	a.settledCheck()
}

// settledCheck returns the first report in which no failover is in progress.
func (op *operator) settledCheck() (result *analyze.Result) {
	op.t.Helper()
	op.Eventually("see the end of the failover", func() error {
		result = op.check()
		if status := result.Health; status.Service == health.ServiceUnknown || len(status.Impaired) > 0 {
			return fmt.Errorf("%s", status.Headline)
		}
		return nil
	})
	return result
}

func promisesFaultTolerance(result *analyze.Result) bool {
	return strings.Contains(result.Health.Headline.String(), "tolerates the loss of")
}

func actionsOf(steps []remediation.Step) (ids []remediation.ActionID) {
	for _, step := range steps {
		ids = append(ids, step.Action)
	}
	return ids
}
