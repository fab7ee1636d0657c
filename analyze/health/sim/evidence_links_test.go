package sim

import (
	"slices"
	"testing"

	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// clientSees adds the result of one request from restatectl to a node.
func clientSees(id cluster.NodeID, state evidence.NodeState, reason evidence.FailureReason) given.Fact {
	return given.Capture(func(c *evidence.Capture) {
		i := slices.IndexFunc(c.Observations, func(o evidence.Observation) bool { return o.Target.ID == id })
		result := c.Observations[i]
		result.Observer, result.FromClient = 0, true
		result.State, result.Reason = state, reason
		c.Observations = slices.Insert(c.Observations, i, result)
	})
}

func singleNodeCapturedAt(address text.Untrusted) given.Fact {
	return given.All(given.Removed(2, 3, 4, 5), given.Capture(func(c *evidence.Capture) {
		c.Record = &evidence.CaptureRecord{Addresses: []text.Untrusted{address}}
	}))
}

func TestIsOutOfClientsReach_Decisions(t *testing.T) {
	const withOwnRows, onlyInGossip = 1, 5
	tests := []struct {
		name    string
		fact    given.Fact
		node    cluster.NodeID
		failure evidence.FailureReason
		want    bool
	}{
		{"sends rows, no route", nil, withOwnRows, evidence.Unreachable, true},
		{"sends rows, a firewall rejects", nil, withOwnRows, evidence.ConnectionRefused, true},
		{"sends rows, also responded to the client", clientSees(1, evidence.Alive, ""), withOwnRows, evidence.Unreachable, false},
		{"only in gossip, no route", nil, onlyInGossip, evidence.Unreachable, true},
		{"only in gossip, refuses", nil, onlyInGossip, evidence.ConnectionRefused, false},
		{"only in gossip, hangs", nil, onlyInGossip, evidence.TimedOut, false},
		{"single node behind a balancer", singleNodeCapturedAt("http://lb:5122/"), 1, evidence.ConnectionRefused, true},
		{"single node behind a forwarded port", singleNodeCapturedAt("http://localhost:5122/"), 1, evidence.UnknownHost, true},
		{"single node, refuses on its own host", singleNodeCapturedAt("http://localhost:5122/"), 1, evidence.ConnectionRefused, false},
		{"single node, unknown on its own host", singleNodeCapturedAt("unix:fabric.sock"), 1, evidence.UnknownHost, false},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			capture := given.Cluster(t, test.fact, clientSees(test.node, evidence.Offline, test.failure))
			node := NewEvidence(capture).Node(test.node)
			if !node.UnreachableFromClient {
				t.Fatalf("%v.UnreachableFromClient = false, want true", test.node)
			}
			if node.ClientHasNoRoute != test.want {
				t.Errorf("%v.ClientHasNoRoute = %t, want %t", test.node, node.ClientHasNoRoute, test.want)
			}
		})
	}
}
