package snapshots

import "testing"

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
