//go:build live && unix

package livecluster

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/internal/testing/recording"
	"restate-lint/snapshots/base/lists"
)

// In these scenarios, log servers are drained and removed before a trim. Their segments keep one
// member, which lacks a few records although it was never down.
func init() {
	scenarios = append(scenarios, []scenario{
		{
			name: "one-of-two-members-removed", start: startWithSpareLogServers(1, partitions, false),
			setUp: (*operator).removeSpareLogServers, run: survivesKillOfAll(actions.FlushReplicas),
		},
		{
			name: "one-of-two-members-removed-whole-plan", start: startWithSpareLogServers(1, 8, false),
			setUp: (*operator).removeSpareLogServers, run: raisesReplicationWithoutStall,
		},
		{
			name: "two-of-three-members-removed", start: startWithSpareLogServers(2, partitions, false),
			setUp: (*operator).removeSpareLogServers, run: survivesKillOfAll(actions.FlushReplicas),
		},
		{
			name: "two-of-three-members-removed-with-repository", start: startWithSpareLogServers(2, partitions, true),
			setUp: (*operator).removeSpareLogServers, run: survivesKillOfAll(actions.SnapshotReplicas),
		},
	}...)
}

// startWithSpareLogServers returns the start of a cluster with the given replication and number of
// partitions. N1 to N3 have all roles. As many further nodes as make a write quorum are only log servers.
func startWithSpareLogServers(copies, partitionCount int, hasRepository bool) func(testing.TB, string) *Cluster {
	return func(t testing.TB, settings string) *Cluster {
		if !hasRepository {
			settings = ""
		}
		roles := slices.Concat(slices.Repeat([][]string{allRoles}, 3), slices.Repeat([][]string{logServerRoles}, copies))
		c := newCluster(nil, t, "1.8.1", 0)
		c.partitionCount = partitionCount
		c.startNodes(nodesWithRoles(settings, roles),
			"--log-replication", fmt.Sprint(copies), "--partition-replication", fmt.Sprint(copies))
		return c
	}
}

// missingOnFirstMember matches a record in a digest that the member with the lowest id lacks, and
// another member has.
var missingOnFirstMember = regexp.MustCompile(`(?m)^ *\d+ +- .*X`)

// removeSpareLogServers writes to segments on N3 and the later nodes, until a digest shows a record
// that N3 lacks. It then drains, stops and removes the later nodes, without a trim.
func (op *operator) removeSpareLogServers() {
	spares := op.nodeIDs()[3:]
	op.mustRun("nodes set-storage-state --storage-state read-only --nodes N1,N2")
	op.Eventually("see the logs leave N1 and N2", func() error { return op.leave(1, 2) })
	op.Eventually("see a record that N3 lacks", func() error {
		op.Load(25 * op.numPartitions())
		op.writeRounds(2)
		for _, s := range op.segmentsOn(3) {
			if !s.isOpen {
				continue
			}
			loglet := fmt.Sprintf("%d_%d", s.log, uint32(s.Loglet))
			if rows := missingOnFirstMember.FindAllString(op.mustRun("replicated-loglet digest "+loglet), -1); rows != nil {
				op.logf("N3 lacks these records of loglet %s on %v: %q", loglet, s.Nodeset, rows)
				return nil
			}
		}
		return errors.New("N3 has every record")
	})
	op.mustRun("nodes set-storage-state --storage-state read-write --nodes N1,N2")
	op.mustRun("nodes set-storage-state --storage-state read-only --nodes " + nodeList(spares))
	op.Eventually("see the logs leave the drained nodes", func() error { return op.leave(spares...) })
	op.writeRounds(4)
	for _, id := range spares {
		op.Stop(id)
		op.forceRemoval(id)
		op.loseNode(id)
	}
}

// leave returns nil if no open segment has one of the nodes as a member. Otherwise it asks for new
// segments, and returns an error.
func (op *operator) leave(ids ...int) error {
	if !slices.ContainsFunc(op.segmentsOn(ids...), func(s segment) bool { return s.isOpen }) {
		return nil
	}
	_, err := op.try("logs", "reconfigure", "--log-id", fmt.Sprint("0-", op.numPartitions()-1))
	return errors.Join(errors.New("an open segment has such a member"), err)
}

// survivesKillOfAll returns the run in which all nodes are killed after the first step, which must be
// of the given kind. Every partition must then serve with all its writes.
func survivesKillOfAll(kind actions.Kind) func(*operator) {
	return func(op *operator) {
		op.takeFirstStep(kind)
		running := lists.Filter(op.nodeIDs(), op.hasProcess)
		for _, id := range running {
			op.Kill(id)
		}
		for _, id := range running {
			op.Restart(id)
		}
		op.Eventually("write after the crash", op.ledger.offer)
		op.Eventually("read after the crash", op.ledger.verify)
		op.logf("all partitions serve with all %d writes after the crash", op.ledger.count())
	}
}

// raisesReplicationWithoutStall is the run that follows the whole plan under replication 1. No gate
// may find a stuck replica. The step that raises the partition replication must give each partition
// two active replicas, without the help of a later step.
func raisesReplicationWithoutStall(op *operator) {
	hasRaised := false
	op.mustNotStall = true
	op.invariant = func() {
		if hasRaised || !slices.ContainsFunc(op.recording, raisesPartitionReplication) {
			return
		}
		hasRaised = true
		op.within(waitTimeout/2, "see two active replicas of each partition", func() error {
			return op.expect(`restatectl sql --json "SELECT partition_id, plain_node_id, replay_status, applied_log_lsn `+
				`FROM partition_state"`, showsCount(`"active"`, 2*op.numPartitions()))
		})
		op.logf("all %d replicas are active", 2*op.numPartitions())
	}
	repairsDirectly("nodeset-removed-node")(op)
	if !hasRaised {
		productFault("no step has raised the partition replication")
	}
}

func raisesPartitionReplication(entry *recording.Entry) bool {
	return slices.ContainsFunc(entry.Taken, func(step recording.Step) bool {
		return strings.Contains(step.Command, "--partition-replication")
	})
}
