package cluster_test

import (
	"testing"

	"restate-lint/snapshots/cluster"
)

func TestParseEndpoint_Normalizes(t *testing.T) {
	type parts struct{ scheme, host, port string }
	for name, test := range map[string]struct {
		address string
		want    parts
		wantOK  bool
	}{
		"upper case":          {"HTTP://Node:5122/", parts{"http", "node", "5122"}, true},
		"default scheme":      {"node:5122", parts{"http", "node", "5122"}, true},
		"only a host":         {"node", parts{"http", "node", "5122"}, true},
		"default HTTP port":   {"http://node", parts{"http", "node", "80"}, true},
		"default HTTPS port":  {"https://node", parts{"https", "node", "443"}, true},
		"IPv4 mapped to IPv6": {"[::ffff:10.0.0.1]:1", parts{"http", "10.0.0.1", "1"}, true},
		"Unix socket":         {"unix:/run/socket", parts{scheme: "unix"}, true},
		"no host":             {"http://:5122/", parts{"http", "127.0.0.1", "5122"}, true},
		"only a port":         {":5122", parts{"http", "127.0.0.1", "5122"}, true},
		"only a scheme":       {"http:///", parts{}, false},
		"empty":               {"", parts{}, false},
		"invalid port":        {"node:port", parts{}, false},
	} {
		t.Run(name, func(t *testing.T) {
			endpoint, ok := cluster.ParseEndpoint(test.address)
			if ok != test.wantOK {
				t.Fatalf("ParseEndpoint(%q) returned ok = %t, want %t", test.address, ok, test.wantOK)
			}
			if got := (parts{endpoint.Scheme, endpoint.Host, endpoint.Port}); got != test.want {
				t.Errorf("ParseEndpoint(%q) = %+v, want %+v", test.address, got, test.want)
			}
		})
	}
}

// An endpoint is host-local if other machines cannot connect to it: a loopback address, which
// includes Unix sockets and localhost names, or the unspecified address.
func TestEndpoint_Reachability(t *testing.T) {
	for address, want := range map[string]struct{ loopback, hostLocal bool }{
		"unix:/socket": {loopback: true, hostLocal: true},
		"127.0.0.2":    {loopback: true, hostLocal: true},
		"[::1]":        {loopback: true, hostLocal: true},
		"localhost":    {loopback: true, hostLocal: true},
		"n1.localhost": {loopback: true, hostLocal: true},
		"0.0.0.0":      {loopback: false, hostLocal: true},
		"notlocalhost": {loopback: false, hostLocal: false},
		"10.0.0.1":     {loopback: false, hostLocal: false},
	} {
		t.Run(address, func(t *testing.T) {
			endpoint, ok := cluster.ParseEndpoint(address)
			if !ok {
				t.Fatalf("ParseEndpoint(%q) failed", address)
			}
			if got := endpoint.IsLoopback(); got != want.loopback {
				t.Errorf("IsLoopback() = %t, want %t", got, want.loopback)
			}
			if got := endpoint.IsHostLocal(); got != want.hostLocal {
				t.Errorf("IsHostLocal() = %t, want %t", got, want.hostLocal)
			}
		})
	}
}
