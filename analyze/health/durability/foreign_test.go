package durability_test

import (
	"maps"
	"slices"
	"testing"
	"testing/fstest"

	"restate-lint/analyze/health/durability"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/disks"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/text"
)

// The cluster "c" has the nodes n1 to n5.
func TestForeignData_Decisions(t *testing.T) {
	type ids = []cluster.NodeID
	const own, other = 7, 8
	named := given.Capture(func(c *evidence.Capture) {
		c.Nodes.ClusterName, c.Nodes.Fingerprint = "c", own
		for node := range c.Nodes.All() {
			node.Name = text.Untrusted("n" + node.ID.String()[1:])
		}
	})
	markers := func(name text.Untrusted, fingerprint cluster.Fingerprint, folders ...string) given.Fact {
		return given.Capture(func(c *evidence.Capture) {
			for _, folder := range folders {
				document := &documents.Document{Source: text.NewSource(fstest.MapFS{}, folder+"/.cluster-marker")}
				c.Markers = append(c.Markers, &disks.Marker{Document: document, ClusterName: name, Fingerprint: fingerprint})
			}
		})
	}
	// Each server is N1 in its own cluster, and its folder was renamed.
	server := func(name string, fingerprint uint64) stores.Member {
		return stores.Member{
			Directory: name + "-copy/store", NodeName: name, NodeID: 1, ClusterName: "c", Fingerprint: fingerprint,
		}
	}
	servers := func(conflict stores.Conflict, members ...stores.Member) given.Fact {
		raft := &stores.RaftState{Members: members, Conflicts: []stores.Conflict{conflict}}
		return given.Capture(func(c *evidence.Capture) { c.Stores = []*stores.Store{{Raft: raft}} })
	}
	twoClusters, all := stores.Conflict{OtherCluster: true}, ids{1, 2, 3, 4, 5}
	for _, row := range []struct {
		name              string
		fact              given.Fact
		foreign, suspects ids
	}{
		{"own marker", markers("c", own, "n2"), nil, nil},
		{"marker without a fingerprint", markers("c", 0, "n2"), nil, nil},
		{"foreign marker", markers("c", other, "n2"), ids{2}, nil},
		{"foreign marker from the capture script", markers("c", other, "config/data_n2"), ids{2}, nil},
		{"no server can run on it", markers("d", other, "n2"), nil, ids{2}},
		{"of no known node", markers("c", other, "old-n2"), nil, all},
		{"of no known node, and one has its own",
			given.All(markers("c", other, "old"), markers("c", own, "n2")), nil, ids{1, 3, 4, 5}},
		{"of no known node, and all have their own",
			given.All(markers("c", other, "old"), markers("c", own, "n1", "n2", "n3", "n4", "n5")), nil, nil},
		{"two directories of one node", given.All(markers("c", other, "a/n2"), markers("c", own, "b/n2")), nil, ids{2}},
		{"two markers against none", markers("c", other, "n1", "n2"), nil, all},
		{"two markers against three",
			given.All(markers("c", other, "n1", "n2"), markers("c", own, "n3", "n4", "n5")), ids{1, 2}, nil},
		{"one of two nodes", given.All(given.Removed(3, 4, 5), markers("c", other, "n2")), nil, ids{1, 2}},
		{"one metadata server against two",
			servers(twoClusters, server("n3", other), server("n1", own), server("n2", own)), ids{3}, nil},
		{"one metadata server against one", servers(twoClusters, server("n3", other), server("n1", own)), nil, all},
		{"conflicting Raft logs",
			servers(stores.Conflict{SafetyViolation: true}, server("n1", own), server("n2", own)), nil, all},
		{"uncommitted entries differ", servers(stores.Conflict{}, server("n1", own), server("n2", own)), nil, nil},
	} {
		t.Run(row.name, func(t *testing.T) {
			isStarting := func(cluster.PartitionID, cluster.NodeID) bool { return false }
			got := durability.New(given.Cluster(t, named, row.fact), isStarting).Foreign
			if foreign := slices.Sorted(maps.Keys(got.Nodes)); !slices.Equal(foreign, row.foreign) {
				t.Errorf("Nodes = %v, want %v", foreign, row.foreign)
			}
			if !slices.Equal(got.Suspects, row.suspects) {
				t.Errorf("Suspects = %v, want %v", got.Suspects, row.suspects)
			}
			if want := len(row.suspects) > 0; got.IsUnattributed != want {
				t.Errorf("IsUnattributed = %t, want %t", got.IsUnattributed, want)
			}
		})
	}
}
