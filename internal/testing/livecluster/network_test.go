//go:build live && unix

package livecluster

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"
)

// gateway is the host number of the test process in a network.
const gateway = 254

// maxHosts is the number of nodes for which a network has room.
const maxHosts = 8

// A network gives each node an address and a network namespace, so that links can be broken. A nil
// network is the loopback interface.
type network struct {
	number  uint64
	filters map[[2]int]string // packet filter by source and destination node
}

// newNetwork creates a bridge with maxHosts namespaces. It returns nil if that fails: it needs root
// on Linux.
func newNetwork(t testing.TB, seed uint64) *network {
	t.Helper()
	skipIfShort(t)
	n := &network{seed % 250, make(map[[2]int]string)}
	bridge := n.name(gateway)
	t.Cleanup(func() {
		_ = ip("link", "delete", bridge)
		for id := 1; ip("netns", "delete", n.name(id)) == nil; id++ {
			// The unclosed connections of a host that is off keep its namespace, and thus this
			// link, alive for a while. The next network with the same number needs the name.
			_ = ip("link", "delete", n.outerLink(id))
		}
	})
	if ip("link", "add", bridge, "type", "bridge") != nil ||
		ip("address", "add", n.host(gateway)+"/24", "dev", bridge) != nil || ip("link", "set", bridge, "up") != nil {
		return nil
	}
	for id := 1; id <= maxHosts; id++ {
		space, outside := n.name(id), n.outerLink(id)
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

// outerLink returns the name of the interface that connects the namespace of a node to the bridge.
func (n *network) outerLink(id int) string { return n.name(id) + "v" }

// setLink sets the network interface of a node's host to the given state, "up" or "down".
func (n *network) setLink(id int, state string) error {
	return ip("-netns", n.name(id), "link", "set", "eth0", state)
}

// host returns the IP address of a node.
func (n *network) host(id int) string {
	if n == nil {
		return "127.0.0.1"
	}
	return fmt.Sprintf("10.123.%d.%d", n.number, id)
}

// execPrefix returns the command prefix that runs a program on a node's host; 0 is the test's host.
func (n *network) execPrefix(id int) []string {
	if n == nil || id == 0 {
		return nil
	}
	return []string{"ip", "netns", "exec", n.name(id)}
}

// Packet filters, as nftables match expressions.
const (
	noPackets      = "ip length 0"
	allPackets     = "ip length > 0"
	newConnections = "tcp flags & (syn | ack) == syn" // established connections keep working
	largePackets   = "ip length > 1000"
	somePackets    = "numgen random mod 100 < 15"
)

// drop discards the packets from one node to another that match the filter packets. It reports
// whether the filter was installed.
func (n *network) drop(packets string, from, to int) bool {
	if n == nil {
		return false
	}
	n.filters[[2]int{from, to}] = packets
	rules := "table ip lost\ndelete table ip lost\ntable ip lost { chain arriving { type filter hook input priority 0;\n"
	for way, packets := range n.filters {
		if way[1] == to {
			rules += fmt.Sprintf("ip saddr %s %s drop\n", n.host(way[0]), packets)
		}
	}
	enter := n.execPrefix(to)
	filter := exec.Command(enter[0], append(enter[1:], "nft", "-f", "-")...)
	filter.Stdin = strings.NewReader(rules + "}\n}\n")
	return filter.Run() == nil
}
