package describe

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze/health/sim"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/disks"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

func TestClassifyOption(t *testing.T) {
	for name, want := range map[string]OptionKind{
		"experimental-enable-vqueues":             ExperimentalOption,
		"worker.disable-scheduler":                MaintenanceOption,
		"worker.rocksdb-disable-auto-compactions": MaintenanceOption,
		"admin.maintenance-window":                MaintenanceOption,
		"metadata-migration-mode":                 MaintenanceOption,
		"admin.disable-web-ui":                    "",
		"cluster-name":                            "",
		"tracing-headers.experimental":            "",
	} {
		t.Run(name, func(t *testing.T) {
			if got := classifyOption(name); got != want {
				t.Errorf("classifyOption(%q) = %q, want %q", name, got, want)
			}
		})
	}
}

func TestDescribeOptions_ListsOnlySpecialOptionsInForce(t *testing.T) {
	e := sim.NewEvidence(testcapture.ReadArchive(t, "options", txtar.Parse([]byte(`-- nodes_config.json --
{"version":1,"cluster_name":"c","nodes":[[1,{"Node":{"name":"n1","address":"http://n1/","current_generation":[1,1],"roles":["worker"]}}]]}
-- sql-config.json --
[{"plain_node_id":"N1","gen_node_id":"N1:1","key":"worker.disable-scheduler","value":"true"},
 {"plain_node_id":"N1","gen_node_id":"N1:1","key":"experimental-enable-vqueues","value":"false"},
 {"plain_node_id":"N1","gen_node_id":"N1:1","key":"cluster-name","value":"c"}]
`))))
	e.MigratingMetadata = true
	var got []string
	for _, option := range describeOptions(e) {
		got = append(got, fmt.Sprintf("%s %v", option.Name, option.Nodes))
	}
	if want := []string{"metadata-migration-mode [N1]", "worker.disable-scheduler [N1]"}; !slices.Equal(got, want) {
		t.Errorf("describeOptions() = %q, want %q", got, want)
	}
}

func TestDescribeSources_ListsEachSupersededCopyOnce(t *testing.T) {
	archive := new(txtar.Archive)
	for version := 1; version <= 3; version++ {
		archive.Files = append(archive.Files, txtar.File{
			Name: fmt.Sprint(version, ".json"),
			Data: fmt.Appendf(nil, `{"version":%d,"cluster_name":"c","name_lookup":{},"nodes":[]}`, version),
		})
	}
	var got []string
	for _, source := range describeSources(testcapture.ReadArchive(t, "copies", archive)) {
		got = append(got, fmt.Sprintf("%s<%s", source.Source, source.SupersededBy))
	}
	if want := []string{"1.json<3.json", "2.json<3.json", "3.json<"}; !slices.Equal(got, want) {
		t.Errorf("describeSources() = %q, want %q", got, want)
	}
}

// The nodes configuration is truncated after N1, so N2 may or may not be registered.
func TestCapture_LogletHasQuorumsOnlyIfMembersAndReplicationAreKnown(t *testing.T) {
	for name, test := range map[string]struct {
		nodeset, replication, wantReplication string
		wantQuorums                           bool
	}{
		"all known":           {"[1]", `{"node":1}`, "{node: 1}", true},
		"unknown member":      {"[1,2]", `{"node":1}`, "{node: 1}", false},
		"invalid replication": {"[1]", `{"node":0}`, "invalid: ", false},
	} {
		t.Run(name, func(t *testing.T) {
			params := fmt.Sprintf(`{"loglet_id":0,"sequencer":"N1:1","replication":%s,"nodeset":%s}`,
				test.replication, test.nodeset)
			s := testcapture.ReadArchive(t, "truncated", txtar.Parse(fmt.Appendf(nil, `-- nodes_config.json --
{"version":1,"cluster_name":"c","nodes":[[1,{"Node":{"name":"n1","address":"http://n1/","current_generation":[1,1],"roles":["log-server"],"log_server_config":{"storage_state":"provisioning"}}}],[2,
-- bifrost_config.json --
{"version":1,"logs":[[0,{"chain":[[1,{"index":0,"kind":"replicated","params":%q}]]}]]}
`, params)))
			d, err := Capture("1", s, Options{Loglet: new(cluster.LogletID)})
			if err != nil {
				t.Fatal(err)
			}
			if got := d.Loglet.Quorums != nil; got != test.wantQuorums {
				t.Errorf("the loglet has quorums: %t, want %t", got, test.wantQuorums)
			}
			if got := d.Loglet.Replication; !strings.HasPrefix(got, test.wantReplication) {
				t.Errorf("Replication = %q, want it to begin with %q", got, test.wantReplication)
			}
			for _, member := range d.Loglet.Nodeset {
				if got, want := member.Effective != nil, member.Node == 1; got != want {
					t.Errorf("Effective is known for %v: %t, want %t", member.Node, got, want)
				}
			}
		})
	}
}

func TestCapture_PastedOutputClassifiesRemovedMember(t *testing.T) {
	s, err := load.Open(testpath.Module("snapshots/evidence/pasted/testdata/removed-sequencer.txt"))
	if err != nil {
		t.Fatal(err)
	}
	d, err := Capture("1", s, Options{Loglet: new(cluster.NewLogletID(0, 8))})
	if err != nil {
		t.Fatal(err)
	}
	var removed []cluster.NodeID
	for _, member := range d.Loglet.Nodeset {
		if member.Class == cluster.Removed {
			removed = append(removed, member.Node)
		}
	}
	if want := []cluster.NodeID{4}; !slices.Equal(removed, want) {
		t.Errorf("the removed members are %v, want %v", removed, want)
	}
}

func TestDescribePartitions_ShowsTargetOfPendingReconfiguration(t *testing.T) {
	on := func(id cluster.NodeID) *snapshots.PartitionConfiguration {
		return &snapshots.PartitionConfiguration{ReplicaSet: []cluster.NodeID{id}}
	}
	epochs := []*snapshots.Epoch{{Current: on(1), Next: on(2)}, {Partition: 1, Current: on(1)}}
	w := &describer{snapshot: evidence.FromMetadata(&snapshots.Snapshot{Epochs: epochs})}
	partitions := w.describePartitions()
	next := lists.Map(partitions[0].Next, func(m Member) cluster.NodeID { return m.Node })
	if want := []cluster.NodeID{2}; !slices.Equal(next, want) {
		t.Errorf("the next replicas of partition 0 are %v, want %v", next, want)
	}
	if got := partitions[1].Next; got != nil {
		t.Errorf("the next replicas of partition 1 are %+v, want nil", got)
	}
}

func TestDescribeSources_IncludesListingOfDataDirectories(t *testing.T) {
	listing := &disks.Listing{Source: text.FromBytes("ls.txt", []byte("log-store\n"))}
	sources := describeSources(&evidence.Capture{Snapshot: &snapshots.Snapshot{}, Listings: []*disks.Listing{listing}})
	if len(sources) != 1 {
		t.Fatalf("describeSources() = %+v, want one source", sources)
	}
	if got := sources[0].Source; got != "ls.txt" {
		t.Errorf("Source = %q, want ls.txt", got)
	}
	if got, want := sources[0].Kind, "listing of data directories"; got != want {
		t.Errorf("Kind = %q, want %q", got, want)
	}
}
