//go:build live && unix

package livecluster

import (
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/internal/testing/recording"
)

func init() {
	scenarios = append(scenarios, scenario{
		name: "start-fails-before-seal", start: startWithOneCopy, run: survivesFailedStart,
		setUp: func(op *operator) {
			op.writeTo(2)
			op.Kill(2)
		},
	})
}

// startWithOneCopy starts three nodes with a replication of 1, whose logs use all three log servers.
// N2 is not a worker, so it is never a sequencer, and all partitions keep serving without it. But no
// log can be sealed without N2, because N2 may have the only copy of the last record.
func startWithOneCopy(t testing.TB, settings string) *Cluster {
	return startWithOneCopyOn(nil, t, settings)
}

// startWithOneCopyOn is like startWithOneCopy, but gives each node its own address in network.
func startWithOneCopyOn(network *network, t testing.TB, settings string) *Cluster {
	c := newCluster(network, t, "1.8.1", 0)
	c.startNodes(nodesWithRoles(settings, [][]string{allRoles, voterRoles, allRoles}),
		"--log-replication", "1", "--partition-replication", "1", "--log-default-nodeset-size", "3")
	return c
}

// survivesFailedStart is the run in which N2 exits when the plan starts it. The operator takes the
// remaining steps whose checks pass, and all partitions must keep serving. The next start succeeds.
func survivesFailedStart(op *operator) {
	op.settle()
	entry, answer := op.ask(check, recording.Expectation{Verdict: recording.NotClear, Action: actions.RaiseReplication})
	if len(entry.Client.Available) < partitions {
		op.t.Fatalf("the client saw %+v before the first step, want all partitions available", entry.Client)
	}
	entry.Situation.HasStartFailed = true
	op.withoutFailedWrite(func() {
		for _, step := range entry.Situation.Plan(answer) {
			if step.Action == actions.StartNodes {
				op.Restart(2, "--cluster-name", "other")
				op.WaitExited(2)
				op.Kill(2)
			} else {
				step = op.take(step)
			}
			entry.Taken = append(entry.Taken, step)
		}
		op.settle()
	})
	op.logf("all partitions serve after the failed start")
	repairsDirectly("node-dead")(op)
}
