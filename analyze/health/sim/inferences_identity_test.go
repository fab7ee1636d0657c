package sim

import (
	"slices"
	"testing"

	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/evidence"
)

func TestShowDeparture(t *testing.T) {
	for name, test := range map[string]struct {
		signs departureSigns
		want  bool
	}{
		"running":                       {departureSigns{}, false},
		"wrong advertised address":      {departureSigns{refusedClient: true, connectFailed: true}, false},
		"reused generation":             {departureSigns{reportedShutDown: true, deadAtEnd: true}, false},
		"behind a network partition":    {departureSigns{connectFailed: true, deadAtEnd: true}, false},
		"one query failed":              {departureSigns{lostByPeer: true}, false},
		"stopped before the probes":     {departureSigns{refusedClient: true, reportedShutDown: true}, true},
		"killed before the probes":      {departureSigns{refusedClient: true, deadAtEnd: true}, true},
		"stopped after the probes":      {departureSigns{lostByPeer: true, reportedShutDown: true}, true},
		"shutting down during a query":  {departureSigns{lostByPeer: true, deadAtEnd: true}, true},
		"killed, and not yet seen dead": {departureSigns{lostByPeer: true, connectFailed: true}, true},
	} {
		t.Run(name, func(t *testing.T) {
			if got := test.signs.showDeparture(); got != test.want {
				t.Errorf("showDeparture(%+v) = %t, want %t", test.signs, got, test.want)
			}
		})
	}
}

// In the capture, N1 considers itself dead and serves reads, and N3 throttles its connections to N1.
func TestMarkJustStartedNodes_Decisions(t *testing.T) {
	dir := testcapture.Unpack(t, testpath.Captures("starts/start-with-throttled-connection.tar.gz"))
	for _, row := range []struct {
		name string
		edit func(*evidence.Capture)
		want bool
	}{
		{"as captured", func(*evidence.Capture) {}, true},
		{"no reads", func(c *evidence.Capture) { c.Progress = nil }, false},
		{"no route from the peer", func(c *evidence.Capture) {
			isThrottled := func(o evidence.Observation) bool { return o.Reason == evidence.Throttled }
			c.Observations[slices.IndexFunc(c.Observations, isThrottled)].Reason = evidence.Unreachable
		}, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			capture := testcapture.FindAll(t, dir)[0]
			row.edit(capture)
			if got := NewEvidence(capture).Node(1).Starting; got != row.want {
				t.Errorf("N1 has Starting = %t, want %t", got, row.want)
			}
		})
	}
}
