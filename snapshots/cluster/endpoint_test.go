package cluster_test

import (
	"testing"

	"restate-lint/snapshots/cluster"
)

func TestParseEndpoint_Normalizes(t *testing.T) {
	for address, want := range map[string][3]string{
		"HTTP://Node:5122/":   {"http", "node", "5122"},
		"node:5122":           {"http", "node", "5122"},
		"http://node":         {"http", "node", "80"},
		"https://node":        {"https", "node", "443"},
		"[::ffff:10.0.0.1]:1": {"http", "10.0.0.1", "1"},
		"unix:/run/socket":    {"unix", "", ""},
		"http://:5122":        {},
		"node:port":           {},
	} {
		got, ok := cluster.ParseEndpoint(address)
		if [3]string{got.Scheme, got.Host, got.Port} != want || ok != (want[0] != "") {
			t.Errorf("%s: got %+v, %t", address, got, ok)
		}
	}
}

func TestEndpoint_Reachability(t *testing.T) {
	for address, want := range map[string]struct{ loopback, hostLocal bool }{
		"unix:/socket": {true, true},
		"127.0.0.2":    {true, true},
		"[::1]":        {true, true},
		"localhost":    {true, true},
		"n1.localhost": {true, true},
		"0.0.0.0":      {false, true},
		"notlocalhost": {},
		"10.0.0.1":     {},
	} {
		endpoint, _ := cluster.ParseEndpoint(address)
		if endpoint.IsLoopback() != want.loopback || endpoint.IsHostLocal() != want.hostLocal {
			t.Errorf("%s: want %+v", address, want)
		}
	}
}
