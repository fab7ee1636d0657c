//go:build live && unix

package livecluster

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// grayFailures impair a node without killing it. Each returns a description of the fault, or "" if
// the test lacks the privileges for it.
var grayFailures = map[string]func(t *trial, id int) string{
	"broken-link": (*trial).breakLink, "isolated": (*trial).isolateNode, "frozen": (*trial).freeze,
	"full-disk": (*trial).fillDisk, "wrong-address": (*trial).advertiseWrongAddress,
	"no-role": (*trial).removeLogServerRole, "no-replicas": (*trial).loseReplicas,
}

// impair injects gray failures into one or two random nodes, and returns their indexes in t.nodes.
func (t *trial) impair() (impaired []int) {
	names := slices.Sorted(maps.Keys(grayFailures))
	if only := os.Getenv("FAULT"); only != "" {
		names = strings.Split(only, ",")
	}
	draw := func(n int) []int { // among the running nodes
		drawn := slices.DeleteFunc(t.Perm(len(t.nodes)), func(i int) bool { return !slices.Contains(t.running(), t.nodes[i]) })
		return drawn[:min(n, len(drawn))]
	}
	impaired = draw(1)
	if len(t.nodes) > 3 && t.oneIn(4) {
		impaired = draw(2)
	}
	for _, i := range impaired {
		// only admin nodes report reachability, so no capture would show this fault
		if t.isOnlyAdmin(i+1) && len(names) > 1 {
			names = slices.DeleteFunc(names, func(name string) bool { return name == "wrong-address" })
		}
		done := grayFailures[names[t.IntN(len(names))]](t, i+1)
		if done == "" {
			skipMissing(t.t, "network namespaces and mounts need root on Linux")
		}
		t.record("N%d %s", i+1, done)
		// these need a healthy cluster
		names = slices.DeleteFunc(names, func(name string) bool { return name == "full-disk" || name == "no-replicas" })
		if len(names) == 0 {
			return impaired[:1]
		}
	}
	time.Sleep(30 * time.Second) // let the failure detectors converge
	return impaired
}

func (t *trial) isOnlyAdmin(id int) bool {
	return !slices.ContainsFunc(t.nodes, func(n *node) bool { return n != t.node(id) && strings.Contains(n.settings, `"admin"`) })
}

// observablePeer returns other if a capture can show a broken link between one and other, else N1,
// which is an admin node. Only admin nodes report which peers they reach. Measured on Restate
// 1.8.1: two broken links between other nodes left no trace, and a partition became unavailable
// after one more failure.
func (t *trial) observablePeer(one, other int) int {
	if strings.Contains(t.node(one).settings+t.node(other).settings, `"admin"`) {
		return other
	}
	return 1
}

// breakLink disconnects a node from one peer.
func (t *trial) breakLink(id int) string {
	other := t.observablePeer(id, 1+id%len(t.nodes))
	if !t.network.disconnect(id, other) {
		return ""
	}
	return fmt.Sprintf("and N%d cannot connect to each other", other)
}

// isolateNode disconnects a node from all peers.
func (t *trial) isolateNode(id int) string {
	for other := range t.nodes {
		if other+1 != id && !t.network.disconnect(id, other+1) {
			return ""
		}
	}
	return "is isolated from all others"
}

func (t *trial) freeze(id int) string {
	t.Freeze(id)
	return "is frozen"
}

// fillDisk moves a node to a small disk and fills it.
func (t *trial) fillDisk(id int) string {
	if !t.MoveToSmallDisk(id) {
		return ""
	}
	t.waitForAll()
	t.FillDisk(id)
	return "has a full disk"
}

// advertiseWrongAddress restarts a node with an advertised address on which nothing listens.
func (t *trial) advertiseWrongAddress(id int) string {
	n := t.node(id)
	n.advertised = fmt.Sprintf("http://%s:%d/", n.host, freePort(t.T))
	t.reconfigure(id)
	return "advertises an unreachable address"
}

// removeLogServerRole restarts a node without the role log-server.
func (t *trial) removeLogServerRole(id int) string {
	n := t.node(id)
	n.settings = strings.Replace(n.settings, `, "log-server"`, "", 1)
	t.reconfigure(id)
	return "runs without the role log-server"
}

// loseReplicas deletes a node's partition stores while the snapshot repository is down.
func (t *trial) loseReplicas(id int) string {
	if !slices.ContainsFunc(t.history, func(line string) bool { return strings.Contains(line, "trimmed") }) {
		t.trim()
	}
	t.Kill(id)
	if err := os.RemoveAll(filepath.Join(t.Dir(id), fmt.Sprintf("n%d", id), "db")); err != nil {
		t.Fatal(err)
	}
	t.bucket.lock.Lock()
	t.bucket.down = true
	t.bucket.lock.Unlock()
	t.Restart(id)
	return "has lost its replicas, and the snapshot repository is down"
}
