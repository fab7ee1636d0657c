//go:build unix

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

// faults are the ways to break a node by half. They return what was done, or nothing if that takes more rights than the test has.
var faults = map[string]func(t *trial, id int) string{
	"cut-link": (*trial).cutLink, "cut-off": (*trial).cutOff, "frozen": (*trial).freeze, "full-disk": (*trial).fillDisk, "wrong-address": (*trial).moveAway,
	"no-role": (*trial).takeRole, "no-copies": (*trial).loseCopies,
}

// weaken breaks one or two random nodes by half, and returns their places among the nodes. All others go on.
func (t *trial) weaken() (weak []int) {
	names := slices.Sorted(maps.Keys(faults))
	if only := os.Getenv("FAULT"); only != "" {
		names = strings.Split(only, ",")
	}
	draw := func(n int) []int { // of those that run
		drawn := slices.DeleteFunc(t.Perm(len(t.nodes)), func(i int) bool { return !slices.Contains(t.running(), t.nodes[i]) })
		return drawn[:min(n, len(drawn))]
	}
	weak = draw(1)
	if len(t.nodes) > 3 && t.oneIn(4) {
		weak = draw(2)
	}
	for _, i := range weak {
		if t.onlyAdmin(i+1) && len(names) > 1 { // only admins tell whom they reach: nothing in a capture shows that nobody reaches this one
			names = slices.DeleteFunc(names, func(name string) bool { return name == "wrong-address" })
		}
		done := faults[names[t.IntN(len(names))]](t, i+1)
		if done == "" {
			t.Skip("this needs a network or a file system of its own, which only root can make, on Linux")
		}
		t.say("N%d %s", i+1, done)
		names = slices.DeleteFunc(names, func(name string) bool { return name == "full-disk" || name == "no-copies" }) // they need a cluster that works
		if len(names) == 0 {
			return weak[:1]
		}
	}
	time.Sleep(30 * time.Second) // until the others have noticed
	return weak
}

func (t *trial) onlyAdmin(id int) bool {
	return !slices.ContainsFunc(t.nodes, func(n *node) bool { return n != t.node(id) && strings.Contains(n.settings, `"admin"`) })
}

// witnessed is the other end of a cut that a capture can show. Only nodes with the role admin tell whom they reach, and N1 is one. Measured with Restate
// 1.8.1: two cuts between other nodes left no trace, and a partition stopped without one more node.
func (t *trial) witnessed(one, other int) int {
	if strings.Contains(t.node(one).settings+t.node(other).settings, `"admin"`) {
		return other
	}
	return 1
}

// cutLink lets two nodes connect no more. Both still reach all others.
func (t *trial) cutLink(id int) string {
	other := t.witnessed(id, 1+id%len(t.nodes))
	if !t.network.cut(id, other) {
		return ""
	}
	return fmt.Sprintf("and N%d cannot connect to each other", other)
}

// cutOff lets a node connect to no other one.
func (t *trial) cutOff(id int) string {
	for other := range t.nodes {
		if other+1 != id && !t.network.cut(id, other+1) {
			return ""
		}
	}
	return "is cut off from all others"
}

func (t *trial) freeze(id int) string {
	t.Freeze(id)
	return "is frozen"
}

// fillDisk gives a node a small disk and fills it.
func (t *trial) fillDisk(id int) string {
	if !t.MoveToSmallDisk(id) {
		return ""
	}
	t.waitForAll()
	t.FillDisk(id)
	return "has a full disk"
}

// moveAway lets a node announce an address at which nobody answers.
func (t *trial) moveAway(id int) string {
	n := t.node(id)
	n.advertised = fmt.Sprintf("http://%s:%d/", n.host, freePort(t.T))
	t.again(id)
	return "announces an address at which nobody answers"
}

// takeRole lets a node run without its log server.
func (t *trial) takeRole(id int) string {
	n := t.node(id)
	n.settings = strings.Replace(n.settings, `, "log-server"`, "", 1)
	t.again(id)
	return "runs without the role log-server"
}

// loseCopies takes the copies of its partitions from a node, while no snapshot can be read.
func (t *trial) loseCopies(id int) string {
	if !slices.ContainsFunc(t.story, func(line string) bool { return strings.Contains(line, "trimmed") }) {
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
	return "has no copies of its partitions, and the snapshot repository is down"
}
