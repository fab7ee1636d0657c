//go:build live && unix

package livecluster

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/tidwall/gjson"
)

// This file has the set-ups in which only a fixed procedure repairs a reference to an absent node.

// The roles of the nodes in clusters whose nodes differ.
var (
	allRoles       = []string{"admin", "http-ingress", "log-server", "metadata-server", "worker"}
	controlRoles   = []string{"admin", "http-ingress", "metadata-server"}
	dataRoles      = []string{"log-server", "worker"}
	logServerRoles = []string{"log-server"}
)

// startsWithRoles returns the start of a cluster with one node for each element of roles, and a
// replication of 2. The metadata servers must come first.
func startsWithRoles(release string, roles ...[]string) func(testing.TB, string) *Cluster {
	return func(t testing.TB, settings string) *Cluster {
		return startNodes(t, release, nodesWithRoles(settings, roles), "--log-replication", "2", "--partition-replication", "2")
	}
}

func nodesWithRoles(settings string, roles [][]string) (nodes []*node) {
	for _, own := range roles {
		nodes = append(nodes, &node{roles: own, settings: settings})
	}
	return nodes
}

// startNodes starts nodes whose roles are set, and provisions them with the given replication flags.
func startNodes(t testing.TB, release string, nodes []*node, replication ...string) *Cluster {
	c := newCluster(nil, t, release, 0)
	c.startNodes(nodes, replication...)
	return c
}

// startNodes is like the function startNodes, for a cluster without nodes.
func (c *Cluster) startNodes(nodes []*node, replication ...string) {
	counts := make(map[string]int)
	for _, n := range nodes {
		for _, role := range n.roles {
			counts[role]++
		}
	}
	c.metadataServers = counts["metadata-server"]
	c.addNodes(nodes)
	c.provision(append(replication, "--num-partitions", fmt.Sprint(c.numPartitions()))...)
	areWritable := showsCount(`"read-write"`, counts["log-server"])
	c.await("all log servers", areWritable, "metadata", "get", "--key", "nodes_config")
	c.settle()
}

// A segment is a replicated segment in the log metadata.
type segment struct {
	Loglet      uint64 `json:"loglet_id"`
	Sequencer   string // such as "N2:1"
	Replication struct{ Node, Zone int }
	Nodeset     []int
	log         int
	end         uint64 // the last LSN of a sealed segment
	isOpen      bool
}

// segmentsOn returns the segments whose nodesets have one of the nodes.
func (c *Cluster) segmentsOn(ids ...int) (segments []segment) {
	isWanted := func(member int) bool { return slices.Contains(ids, member) }
	for _, log := range gjson.Get(c.mustRun("metadata get --key bifrost_config"), "logs").Array() {
		chain := log.Get("1.chain").Array()
		for i, entry := range chain {
			found := segment{log: int(log.Get("0").Int()), isOpen: i == len(chain)-1}
			if !found.isOpen {
				found.end = chain[i+1].Get("0").Uint() - 1
			}
			if err := json.Unmarshal([]byte(entry.Get("1.params").String()), &found); err != nil {
				c.t.Fatal(err)
			}
			if slices.ContainsFunc(found.Nodeset, isWanted) {
				segments = append(segments, found)
			}
		}
	}
	return segments
}

// nodeList returns ids as restatectl takes them, such as "N2,N3".
func nodeList(ids []int) string {
	var names []string
	for _, id := range ids {
		names = append(names, fmt.Sprint("N", id))
	}
	return strings.Join(names, ",")
}

// writeRounds writes to every partition the given number of times.
func (op *operator) writeRounds(rounds int) {
	for range rounds {
		op.Eventually("write to all partitions", op.ledger.offer)
	}
}

// requireOpenSegment ends the set-up unless holds is true for an open segment on the node.
func (op *operator) requireOpenSegment(id int, holds func(segment) bool) {
	segments := op.segmentsOn(id)
	if !slices.ContainsFunc(segments, func(s segment) bool { return s.isOpen && holds(s) }) {
		op.t.Fatalf("no open segment on N%d is in the intended state: %+v", id, segments)
	}
}

// leaveStaleMember stops the log server N4, and writes to new segments of which it is a member. It
// then kills and removes the other members, N5 and N6. Alone, N4 would seal the segments as empty.
func (op *operator) leaveStaleMember() {
	op.mustRun("nodes set-storage-state --nodes N1,N2,N3 --storage-state read-only")
	op.writeTo(4)
	op.Stop(4)
	op.mustRun("logs reconfigure --log-id 0-3")
	op.writeRounds(8)
	op.Kill(5)
	op.Kill(6)
	op.forceRemoval(5)
	op.forceRemoval(6)
	op.mustRun("nodes set-storage-state --nodes N1,N2,N3 --storage-state read-write")
	op.requireOpenSegment(4, func(s segment) bool { return len(s.Nodeset) == 3 })
}

// loseMemberBesideStaleOne stops N2, and writes to new segments on N2, N3 and N4. It then removes N4,
// whose disk is gone, and restarts N3. N3 has every record, but no longer knows the tails.
func (op *operator) loseMemberBesideStaleOne() {
	op.Stop(2)
	op.settle()
	op.mustRun("logs reconfigure --log-id 0-3")
	op.writeRounds(8)
	op.Kill(3)
	op.loseNode(4)
	op.forceRemoval(4)
	op.Restart(3)
	op.awaitAlive(3)
	op.requireOpenSegment(4, func(s segment) bool { return slices.Contains(s.Nodeset, 2) })
}

// removeSequencers kills and removes N2 and N3, which store the open segments and are their
// sequencers. Both would return with the generation that these segments name.
func (op *operator) removeSequencers() {
	op.writeRounds(8)
	op.Kill(2)
	op.Kill(3)
	op.forceRemoval(2)
	op.forceRemoval(3)
	op.requireOpenSegment(2, func(s segment) bool { return s.Sequencer == "N2:1" || s.Sequencer == "N3:1" })
}

// removeBesideDisabledMember kills N2 and N3, which store the open segments. It removes N2, and
// disables N3, which must be enabled before it can start.
func (op *operator) removeBesideDisabledMember() {
	op.writeRounds(8)
	op.Kill(2)
	op.Kill(3)
	op.forceRemoval(2)
	op.mustRun("nodes set-storage-state --storage-state disabled --force --nodes N3")
}

// eraseOnlyCopy writes to segments whose only member is N4. It then kills and erases N4.
func (op *operator) eraseOnlyCopy() {
	op.mustRun("metadata-server remove-node N4")
	op.setLogReplication(1)
	op.mustRun("nodes set-storage-state --nodes N1,N2,N3 --storage-state read-only --force")
	for range 2 {
		op.mustRun("logs reconfigure --log-id 0-3")
		op.writeRounds(4)
	}
	op.Kill(4)
	op.erase(4)
	op.mustRun("nodes set-storage-state --nodes N1,N2,N3 --storage-state read-write")
	op.requireOpenSegment(4, func(s segment) bool { return len(s.Nodeset) == 1 })
}

// removeFromLongChains gives each log at least ten segments whose trim needs all three nodes. It
// then removes N3, whose disk is lost.
func (op *operator) removeFromLongChains() {
	const minSegments = 10
	op.setLogReplication(3)
	for range minSegments + 1 {
		op.mustRun("logs reconfigure --log-id 0-3")
		op.writeRounds(1) // an empty segment would be replaced
	}
	op.setLogReplication(2)
	op.forceOut(3)
	op.Wipe(3)
	var counts [partitions]int
	for _, s := range op.segmentsOn(3) {
		counts[s.log]++
	}
	op.logf("the logs have %v segments on N3", counts)
	if slices.Min(counts[:]) < minSegments {
		op.t.Fatal("a log has too few segments")
	}
}
