package cluster_test

import (
	"strings"
	"testing"

	"restate-lint/snapshots/cluster"
)

func TestAddressBook_Resolve_Decisions(t *testing.T) {
	const (
		short = "a-0.svc-a a-1.svc-a b-0.svc-b"
		full  = "a-0.pods.work.svc.cluster.local a-1.pods.work.svc.cluster.local b-0.pods.meta.svc.cluster.local"
	)
	for _, row := range []struct {
		name, advertised, listed, namespace string
		want                                string // the first labels of the hosts
	}{
		{"the same address", "n1 n2", "https://N1:5122/", "", "n1"},
		{"another port", "n1", "n1:5123", "", ""},
		{"localhost for an IP address", "127.0.0.1", "localhost", "", ""},
		{"an IP address is no pod", "10.0.0.1", "0.0.1", "", ""},
		{"a domain is no Service", "n1.restate.example.org", "restate.example.org", "", ""},
		{"a part of a domain is no Service", "n1.restate.example.org", "restate", "", ""},
		{"a Unix socket", "unix:/a", "unix:/a", "", ""},

		{"short names: the Service", short, "svc-a", "", "a-0 a-1"},
		{"short names: the Service at another port", short, "svc-a:8080", "", ""},
		{"short names: the full name of the Service", short, "svc-a.work.svc.cluster.local", "", "a-0 a-1"},
		{"short names: the full name of a pod", short, "a-1.svc-a.work.svc", "", "a-1"},
		{"short names: the Service in the client's namespace", short, "svc-a.work.svc", "work", "a-0 a-1"},
		{"short names: the Service with only that namespace", short, "svc-a.work", "work", "a-0 a-1"},
		{"short names: the Service in another namespace", short, "svc-a.other.svc", "work", ""},
		{"short names: the name of a pod alone", short, "a-1", "", ""},
		{"short names: a domain that may be a namespace", short, "svc-a.org", "", ""},

		{"full names: the Service of the client's namespace", full, "pods", "work", "a-0 a-1"},
		{"full names: the Service of another namespace", full, "pods.meta.svc.cluster.local.", "work", "b-0"},
		{"full names: the Service with only its namespace", full, "pods.meta", "work", "b-0"},
		{"full names: a pod with only its namespace", full, "b-0.pods.meta", "work", "b-0"},
		{"full names: the short name of a pod", full, "a-1.pods", "work", "a-1"},
		{"full names: the short name of a pod in another namespace", full, "b-0.pods", "work", ""},
		{"full names: a namespace without pods", full, "pods.other.svc", "work", ""},
		{"full names: the client may be in either namespace", full, "pods", "", ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			var book cluster.AddressBook[string]
			for advertised := range strings.FieldsSeq(row.advertised) {
				address, _ := cluster.ParseEndpoint(advertised)
				label, _, _ := strings.Cut(advertised, ".")
				book.Add(address, label)
			}
			listed, _ := cluster.ParseEndpoint(row.listed)
			if got := strings.Join(book.Resolve(listed, row.namespace), " "); got != row.want {
				t.Errorf("Resolve(%q, %q) = %q, want %q", row.listed, row.namespace, got, row.want)
			}
		})
	}
}
