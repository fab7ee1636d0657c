//go:build unix

package livecluster

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"
)

// gateway is the number of the test itself among the hosts of a network.
const gateway = 254

// A network has an address and a network namespace for each node, so that links can be cut. A nil network is the loopback interface.
type network struct {
	number uint64
	lost   map[[2]int]string // what is lost from one node to another
}

// newNetwork returns nil where nobody may make one: it takes root, on Linux.
func newNetwork(t testing.TB, seed uint64) *network {
	t.Helper()
	skipUnlessWanted(t)
	n := &network{seed % 250, make(map[[2]int]string)}
	bridge := n.name(gateway)
	t.Cleanup(func() {
		_ = ip("link", "delete", bridge)
		for id := 1; ip("netns", "delete", n.name(id)) == nil; id++ {
		}
	})
	if ip("link", "add", bridge, "type", "bridge") != nil || ip("address", "add", n.host(gateway)+"/24", "dev", bridge) != nil || ip("link", "set", bridge, "up") != nil {
		return nil
	}
	for id := 1; id <= 8; id++ {
		space, outside := n.name(id), fmt.Sprintf("%sv", n.name(id))
		for _, command := range [][]string{
			{"netns", "add", space}, {"link", "add", outside, "type", "veth", "peer", "name", "eth0", "netns", space},
			{"link", "set", outside, "master", bridge, "up"}, {"-netns", space, "address", "add", n.host(id) + "/24", "dev", "eth0"},
			{"-netns", space, "link", "set", "eth0", "up"}, {"-netns", space, "link", "set", "lo", "up"},
		} {
			if ip(command...) != nil {
				return nil
			}
		}
	}
	return n
}

func ip(arguments ...string) error { return exec.Command("ip", arguments...).Run() }

func (n *network) name(id int) string { return fmt.Sprintf("rl%d-%d", n.number, id) }

// host is the IP address of a node.
func (n *network) host(id int) string {
	if n == nil {
		return "127.0.0.1"
	}
	return fmt.Sprintf("10.123.%d.%d", n.number, id)
}

// enter is what runs a command on the host of a node; 0 is the host of the test.
func (n *network) enter(id int) []string {
	if n == nil || id == 0 {
		return nil
	}
	return []string{"ip", "netns", "exec", n.name(id)}
}

// cut lets two nodes send nothing to each other any more. It reports whether that was possible.
func (n *network) cut(a, b int) bool { return n.lose(everything, a, b) && n.lose(everything, b, a) }

// mend undoes a cut, and all other losses between two nodes.
func (n *network) mend(a, b int) bool { return n.lose(nothing, a, b) && n.lose(nothing, b, a) }

// What gets lost between two nodes, as conditions of nftables.
const (
	nothing        = "ip length 0"
	everything     = "ip length > 0"
	newConnections = "tcp flags & (syn | ack) == syn" // those that are open go on
	largePackets   = "ip length > 1000"
	somePackets    = "numgen random mod 100 < 15"
)

// lose lets packets disappear on their way from one node to another.
func (n *network) lose(packets string, from, to int) bool {
	if n == nil {
		return false
	}
	n.lost[[2]int{from, to}] = packets
	rules := "table ip lost\ndelete table ip lost\ntable ip lost { chain arriving { type filter hook input priority 0;\n"
	for way, packets := range n.lost {
		if way[1] == to {
			rules += fmt.Sprintf("ip saddr %s %s drop\n", n.host(way[0]), packets)
		}
	}
	enter := n.enter(to)
	filter := exec.Command(enter[0], append(enter[1:], "nft", "-f", "-")...)
	filter.Stdin = strings.NewReader(rules + "}\n}\n")
	return filter.Run() == nil
}
