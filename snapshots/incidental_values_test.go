package snapshots

import (
	"strings"
	"testing"
)

// Each address was put into the nodes configuration of a running Restate 1.8.1, which either adopted
// or ignored the document.
func TestIsAddress_AgreesWithRestate(t *testing.T) {
	for want, addresses := range map[bool][]string{
		true: {
			"n2", "n2:5122", "n2:x", "/p", "*", "://n2", "unix:", "unix:/a b", "ftp://n2", "http://n2:99999/",
			"http://[::1]:5/", "http://u:p@n2:1/", "http://n2/ü",
		},
		false: {
			"", "x y", "n2/p", "http://", "http:/n2", "http://a:1:2/", "http://::1:5/", "http://[::1/",
			"http://n2/a b", "http://ü/", "http://n%32/",
		},
	} {
		for _, address := range addresses {
			if got := IsAddress(address); got != want {
				t.Errorf("IsAddress(%q) = %t, want %t", address, got, want)
			}
		}
	}
}

// The documents are written after the source of Restate 1.8.2.
func TestMistakes_DependOnWhatTheReleaseDecodes(t *testing.T) {
	for name, test := range map[string]struct {
		node, features        string
		wantBefore, wantSince int
	}{
		"evenly spaced buckets":   {`"address":"n1"`, `"evenly-spaced-service-buckets"`, 1, 0},
		"unknown feature":         {`"address":"n1"`, `"x"`, 1, 1},
		"socket for gRPC":         {`"address":"grpc+unix:/a"`, "", 1, 0},
		"path with any scheme":    {`"address":"x:/a"`, "", 1, 0},
		"invalid address":         {`"address":"a b"`, "", 1, 1},
		"invalid control address": {`"address":"n1","ctrl_address":7`, "", 1, 0},
		"lists with bad entries":  {`"address":"n1","addresses":[7,{"address":"a b"}],"ctrl_addresses":[{}]`, "", 0, 0},
	} {
		for release, want := range map[string]int{"1.8.1": test.wantBefore, "1.8.2": test.wantSince} {
			t.Run(name+"/"+release, func(t *testing.T) {
				nodes := nodesJSON(test.node + `,"binary_version":"` + release + `"`)
				s := snapshotOf(strings.Replace(nodes, "{", `{"features":[`+test.features+`],`, 1))
				if got := s.Mistakes(); len(got) != want {
					t.Errorf("Mistakes() = %v, want %d", got, want)
				}
			})
		}
	}
}
