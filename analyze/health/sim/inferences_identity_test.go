package sim

import "testing"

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
