package durability_test

import (
	"fmt"
	"slices"
	"testing"

	"restate-lint/analyze/health/durability"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

func neverStarts(cluster.PartitionID, cluster.NodeID) bool { return false }

// checkCaches compares both caches with plain calls, on the last segment of each log. The results
// consist of everything that a cached function may depend on.
func checkCaches(t *testing.T, capture *evidence.Capture, model *durability.Model) {
	t.Helper()
	placement := func(s *snapshots.Segment) string { return fmt.Sprint(s.Placement.Replication, model.Members(s)) }
	composition := func(s *snapshots.Segment) string {
		var kinds []string
		for _, member := range model.Members(s) {
			if member.ServesAllCopies() {
				member.Node = 0
			}
			kinds = append(kinds, fmt.Sprint(member))
		}
		slices.Sort(kinds)
		return fmt.Sprint(s.Placement.Replication, kinds)
	}
	byPlacement := durability.OncePerPlacement(model, placement)
	byComposition := durability.OncePerComposition(model, composition)
	for log := range capture.Logs.All() {
		if got, want := byPlacement(log.Tail()), placement(log.Tail()); got != want {
			t.Fatalf("OncePerPlacement gives %s for log %d, want %s", got, log.ID, want)
		}
		if got, want := byComposition(log.Tail()), composition(log.Tail()); got != want {
			t.Fatalf("OncePerComposition gives %s for log %d, want %s", got, log.ID, want)
		}
	}
}

func TestOnce_HasResultsOfPlainFunction(t *testing.T) {
	random := property.Rand(1)
	for range property.Cases(10) {
		capture := given.Cluster(t, given.RandomLogServers(random), given.RandomLogs(random, 400))
		model := durability.New(capture, neverStarts)
		checkCaches(t, capture, model)

		model.LogStores.Damaged = make(map[cluster.NodeID][]cluster.LogletID)
		for log := range capture.Logs.All() {
			id := cluster.NodeID(1 + random.IntN(5))
			model.LogStores.Damaged[id] = append(model.LogStores.Damaged[id], log.Tail().Loglet)
		}
		checkCaches(t, capture, model)
	}
}

func TestOnce_ClusterWithManyKindsOfMembers(t *testing.T) {
	files := testcluster.Cluster{Nodes: 40, Zones: 40, Logs: 2000, Segments: 1, NodesetSize: 2}.FS()
	capture, err := load.ReadFS("test", files, given.NodesFile, given.LogsFile)
	if err != nil {
		t.Fatal(err)
	}
	checkCaches(t, capture, durability.New(capture, neverStarts))
}

func TestOncePerComposition_Decisions(t *testing.T) {
	var unknown []int
	for id := range 257 {
		unknown = append(unknown, 10+id)
	}
	moveOnlyInStore := func(c *evidence.Capture) {
		stored := *c.Nodes.Get(4)
		stored.Location.Zone = "other"
		c.Cached.Nodes, c.Nodes = c.Nodes, c.Nodes.WithNodes(&stored)
		c.Cached.Nodes.Document = new(*c.Nodes.Document)
		c.Cached.Nodes.Document.Version++
	}
	twoNodesets := given.Nodesets([]int{1, 2, 3}, []int{4, 2, 1})
	for name, row := range map[string]struct {
		fact     given.Fact
		isReused bool
	}{
		"other ids in another order":                          {nil, true},
		"removed member":                                      {given.Removed(4), false},
		"member in another state":                             {given.Storage(cluster.StorageProvisioning, 4), false},
		"member in another zone":                              {given.Location("eu.other", 4), false},
		"member without its role":                             {given.LacksRole(cluster.RoleLogServer, 4), false},
		"another unknown member":                              {given.Nodesets([]int{1, 2, 8}, []int{1, 2, 9}), false},
		"member that has moved since the metadata was stored": {given.Capture(moveOnlyInStore), false},
		"member that is listed twice":                         {given.Nodesets([]int{1, 2, 3}, []int{1, 2, 2}), false},
		"256 more members of one kind":                        {given.Nodesets(unknown[:1], unknown), false},
	} {
		t.Run(name, func(t *testing.T) {
			capture := given.Cluster(t, given.Location("eu.a", 1, 2, 3, 4), twoNodesets, row.fact)
			indexOf := durability.OncePerComposition(durability.New(capture, neverStarts),
				func(s *snapshots.Segment) cluster.SegmentIndex { return s.Index })
			log := capture.Logs.Get(0)
			if got := indexOf(log.Head()) == indexOf(log.Tail()); got != row.isReused {
				t.Errorf("the result is reused: %t, want %t", got, row.isReused)
			}
		})
	}
}

// Without rows of log servers, the model skips a segment by its counts, before it examines a
// member.
func TestPartition_RecordsAreMissingIfEachMemberIsLost(t *testing.T) {
	random := property.Rand(2)
	for range property.Cases(100) {
		nodeset := []int{2 + random.IntN(6), 2 + random.IntN(6), 5 + random.IntN(3)}
		capture := given.Cluster(t, given.RandomLogServers(random), given.SealedOn(nodeset...), given.Without(given.ReplicasFile))
		model := durability.New(capture, neverStarts)
		want := lists.All(capture.Logs.Get(0).Head().Nodeset(), model.IsMarkedLost)
		if got := model.Partition(0).Missing != nil; got != want {
			t.Fatalf("records on %v are missing: %t, want %t", model.Members(capture.Logs.Get(0).Head()), got, want)
		}
	}
}

func TestCountLost_AgreesWithMembers(t *testing.T) {
	foreignDisk := given.Capture(func(c *evidence.Capture) {
		c.Live.Loglets[0].Sequencer = cluster.GenerationalNodeID{ID: 2, Generation: 7}
	})
	random := property.Rand(3)
	for range property.Cases(100) {
		sealed := given.SealedOn(1, 2+random.IntN(6), 2+random.IntN(6))
		capture := given.Cluster(t, given.RandomLogServers(random), sealed, given.Records(100, 1), foreignDisk)
		model := durability.New(capture, neverStarts)
		if !model.Members(capture.Logs.Get(0).Head())[0].IsLost() {
			t.Fatal("N1 has its copies, want them lost")
		}
		for _, segment := range []*snapshots.Segment{capture.Logs.Get(0).Head(), capture.Logs.Get(0).Tail()} {
			members := model.Members(segment)
			if got, want := model.CountLost(segment), len(lists.Filter(members, cluster.Member.IsLost)); got != want {
				t.Fatalf("CountLost() of %v = %d, want %d", members, got, want)
			}
			if count := testing.AllocsPerRun(1, func() { model.CountLost(segment) }); count > 0 {
				t.Fatalf("CountLost() of %v allocates, so it lists the members again", members)
			}
		}
	}
}

// checkReadableOn compares ReadableOn with IsReadable for any failures of N1 to N5, on the last
// segment of each log. It adds the results of IsReadable to seen.
func checkReadableOn(t *testing.T, capture *evidence.Capture, model *durability.Model, seen map[durability.Tristate]bool) {
	t.Helper()
	for down := range 1 << 5 {
		isUp := func(id cluster.NodeID) bool { return down<<1>>id&1 == 0 }
		isReadable := model.ReadableOn(isUp)
		for log := range capture.Logs.All() {
			got, want := isReadable(log.Tail()), model.IsReadable(log.Tail(), isUp)
			if got != want {
				t.Fatalf("ReadableOn() gives %v for %v without the nodes %05b, want %v", got, model.Members(log.Tail()), down, want)
			}
			seen[want] = true
		}
	}
}

func TestReadableOn_AgreesWithIsReadable(t *testing.T) {
	random, seen := property.Rand(4), make(map[durability.Tristate]bool)
	for range property.Cases(10) {
		capture := given.Cluster(t, given.RandomLogServers(random), given.RandomLogs(random, 100))
		model := durability.New(capture, neverStarts)
		checkReadableOn(t, capture, model, seen)

		model.LogStores.Damaged = make(map[cluster.NodeID][]cluster.LogletID)
		for log := range capture.Logs.All() {
			id := cluster.NodeID(1 + random.IntN(5))
			model.LogStores.Damaged[id] = append(model.LogStores.Damaged[id], log.Tail().Loglet)
		}
		checkReadableOn(t, capture, model, seen)
	}
	if len(seen) < 3 {
		t.Errorf("IsReadable() returned only %v, want each result", seen)
	}
}

func TestMembers_AgreeWithNodesConfiguration(t *testing.T) {
	random := property.Rand(5)
	for range property.Cases(10) {
		capture := given.Cluster(t, given.RandomLogServers(random), given.RandomLogs(random, 100))
		model := durability.New(capture, neverStarts)
		for log := range capture.Logs.All() {
			if got, want := model.Members(log.Tail()), capture.Nodes.Members(log.Tail().Nodeset()); !slices.Equal(got, want) {
				t.Fatalf("Members() of log %d = %v, want %v", log.ID, got, want)
			}
		}
	}
}
