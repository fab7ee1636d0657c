//go:build live && unix

package livecluster

import (
	"fmt"
	"testing"

	"restate-lint/internal/testing/recording"
)

// startOnOldRelease starts a cluster on Restate 1.3.2. N1 to N3 store the metadata and the logs, N4
// to N6 are workers, and N7 is a further log server. That release gives all of them the metadata
// server state member, and no upgrade corrects it.
func startOnOldRelease(t testing.TB, settings string) *Cluster {
	storage := []string{"admin", "metadata-server", "log-server", "http-ingress"}
	worker := []string{"worker", "http-ingress"}
	var nodes []*node
	for _, roles := range [][]string{storage, storage, storage, worker, worker, worker, {"log-server", "http-ingress"}} {
		nodes = append(nodes, &node{roles: roles, settings: settings, fixedSettings: oldReleaseSettings})
	}
	c := newCluster(nil, t, "1.3.2", 3)
	c.addNodes(nodes)
	c.provision("--num-partitions", fmt.Sprint(partitions), "--log-replication", "2", "--partition-replication", "2")
	c.await("all log servers", showsCount(`"read-write"`, 4), "metadata", "get", "--key", "nodes_config")
	return c
}

// oldReleaseSettings is the TOML that makes Restate 1.3.2 behave as later releases do by default,
// and lets several of its workers run on one host.
const oldReleaseSettings = `metadata-server.type = "replicated"
ingress.experimental-feature-enable-separate-ingress-role = true
admin.query-engine.pgsql-bind-address = "127.0.0.1:0"
`

// removeLogServer removes N7 while log segments need it, as in restatedev/restate #3081.
func (op *operator) removeLogServer() {
	op.mustRun("logs reconfigure --log-id 0-3 --nodeset N1,N2,N3,N7") // N7 may have joined too late for the first
	op.writeTo(7)
	op.loseNode(7)
	op.mustRun("nodes set-storage-state --storage-state disabled --force --nodes N7")
	op.mustRun("nodes remove --nodes N7")
}

// carryForward takes the cluster of startOnOldRelease to 1.8.1, and repairs it there. The documents
// must show the removed node on every release, and no error after the repair. The path omits
// Restate 1.4, which npm does not have.
func (op *operator) carryForward() {
	removedNode := recording.Expectation{Verdict: recording.NotClear, Finding: "nodeset-removed-node"}
	op.ask(check, removedNode)
	op.hasDocumentsOnly = true
	op.ask([]string{"upgrade", "--from", "1.3.2", "--to", "1.5"}, recording.Expectation{Verdict: recording.NotClear})
	for _, release := range []string{"1.5.3", "1.6.2", "1.7.12", "1.8.1"} {
		op.ask(check, removedNode)
		op.server = installBinary(op.t, "restate-server", release)
		op.restartTogether(func(id int) { op.node(id).fixedSettings = "" })
		op.settle()
		op.Eventually("write on "+release, op.ledger.offer)
		op.Eventually("find all acknowledged writes on "+release, op.ledger.verify)
	}
	repairsFromDocuments(op)
	op.hasDocumentsOnly = true
	op.ask(check, recording.Expectation{Verdict: recording.NoError})
}
