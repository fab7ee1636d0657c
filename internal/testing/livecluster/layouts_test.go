//go:build live && unix

package livecluster

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/internal/testing/recording"
)

// This file builds clusters as they grow from one node: N1 has Restate's defaults for auto-provision
// and metadata-client.addresses, and the other nodes list only N1.

// firstNode returns a node that provisions its cluster by itself.
func firstNode(roles []string, settings string) *node {
	return &node{
		roles: roles, settings: settings, fixedSettings: fmt.Sprintln("default-num-partitions =", partitions),
		joining: joining{hasDefaultProvisioning: true, metadataAddresses: []string{}},
	}
}

// startFirstNode starts a cluster of one node with all roles. See grow.
func startFirstNode(t testing.TB, settings string) *Cluster {
	return startFirstNodeOn(nil, t, settings)
}

// startFirstNodeOn is like startFirstNode, but gives each node its own address in network.
func startFirstNodeOn(network *network, t testing.TB, settings string) *Cluster {
	c := newCluster(network, t, "1.8.1", 1)
	c.addNodes([]*node{firstNode(nil, settings)})
	c.WaitHealthy()
	return c
}

// startFirstTwoNodes starts a cluster that has two copies from the beginning. Its first segments are
// on N1 and N2, so they cannot be trimmed without N1.
func startFirstTwoNodes(t testing.TB, settings string) *Cluster {
	first := firstNode(nil, settings)
	first.fixedSettings += twoCopies
	c := newCluster(nil, t, "1.8.1", 1)
	c.addNodes([]*node{first, {settings: settings}})
	c.WaitHealthy()
	return c
}

const twoCopies = "default-replication = 2\n"

// grow adds nodes until the cluster has size nodes, and sets a replication of 2. The first segments
// stay where they are.
func (op *operator) grow(size int) {
	op.Add(slices.Repeat([]string{op.node(1).settings}, size-len(op.nodes))...)
	for _, id := range op.nodeIDs() {
		op.awaitAlive(id)
	}
	op.mustRun("config set --partition-replication 2")
	op.setLogReplication(2)
	op.WaitHealthy()
}

// addThirdMember grows the cluster of startFirstTwoNodes, and gives each log a segment on all three
// nodes. Restate does not always do that by itself. An open segment on N1 and N2 alone has no known
// repair without the disk of N1: see own-cluster-beside-narrow-segment in testdata/layouts.
func (op *operator) addThirdMember() {
	op.grow(3)
	op.mustRun("logs reconfigure --log-id 0-3")
	op.Eventually("see three members in each nodeset", func() error {
		return op.expect("restatectl logs list", showsCount(`\[N\d, N\d, N\d\]`, partitions))
	})
	op.WaitHealthy()
}

// startFirstControlNode starts a cluster with dedicated roles: N1 is the only metadata server, N2 and
// N3 are log servers, and N4 and N5 are workers with an ingress and the admin role.
func startFirstControlNode(t testing.TB, settings string) *Cluster {
	first := firstNode([]string{"admin", "metadata-server"}, settings)
	first.fixedSettings += twoCopies
	worker := []string{"admin", "http-ingress", "worker"}
	others := nodesWithRoles(settings, [][]string{logServerRoles, logServerRoles, worker, worker})
	c := newCluster(nil, t, "1.8.1", 1)
	c.addNodes(append([]*node{first}, others...))
	c.await("all log servers", showsCount(`"read-write"`, 2), "metadata", "get", "--key", "nodes_config")
	c.settle()
	return c
}

// startOwnCluster starts a node that is down and has no data, and waits until it has provisioned a
// second cluster.
func (op *operator) startOwnCluster(id int) {
	countProvisionings := func() int {
		log, _ := os.ReadFile(op.Log(id))
		return bytes.Count(log, []byte("automatically provisioned"))
	}
	before := countProvisionings()
	op.node(id).runsOwnCluster = true
	if op.node(id).diskLost {
		op.lost[id] = true
	}
	op.Restart(id)
	op.Eventually("see a second cluster", func() error {
		if countProvisionings() == before {
			return errors.New("the node has provisioned none")
		}
		return nil
	})
}

// setOwnClusterAside stops a node of startOwnCluster, and moves its data directory aside.
func (op *operator) setOwnClusterAside(id int) {
	if !op.node(id).runsOwnCluster {
		productFault("N%d runs no cluster of its own", id)
	}
	op.Stop(id)
	if err := os.Rename(op.Dir(id), op.Dir(id)+".other-cluster"); err != nil {
		op.t.Fatal(err)
	}
	op.node(id).runsOwnCluster = false
}

// recreatesFirstNode is the run for a lost N1 that has to start without its data. The scenario counts
// as not run if the repair had no such start.
func recreatesFirstNode(op *operator) {
	repairsDirectly("node-dead")(op)
	op.requireTaken(actions.RecreateLostNode)
}

// retireFirstNode removes N1 as removable says, and leaves all other nodes running.
func (op *operator) retireFirstNode() {
	op.keepsAllRunning = true
	removes("N1")(op)
	op.keepsAllRunning = false
}

// losesDiskAfterRetirement is the run in which N1 is retired, and N3 then restarts without its data.
func losesDiskAfterRetirement(op *operator) {
	op.retireFirstNode()
	op.Wipe(3)
	op.Restart(3)
	repairsDirectly("")(op)
}

// losesDiskWithStaleAddress is like losesDiskAfterRetirement, but N3 returns with its first
// configuration, which lists only N1.
func losesDiskWithStaleAddress(op *operator) {
	op.retireFirstNode()
	op.Wipe(3)
	op.node(3).metadataAddresses = addressList(op.nodes[:1])
	op.reconfigure(3)
	repairsDirectly("")(op)
}

// restartsWorkerAfterReplacement is the run in which N1 is retired, and the worker N4 then restarts.
func restartsWorkerAfterReplacement(op *operator) {
	op.retireFirstNode()
	op.restartAndAwait(4)
	op.repair(check, recording.Expectation{Verdict: recording.NoError})
}
