package sim

import (
	"fmt"
	"testing"
	"testing/fstest"

	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
)

var healthyCluster = testpath.Captures("health/network/cut-one-node-1-whole.txtar")

func TestLogWritable_OnlyPermanentSealIsFinal(t *testing.T) {
	for _, test := range []struct {
		name string
		seal *snapshots.Seal
		want Tristate
	}{
		{"no seal metadata", nil, Yes},
		{"temporary seal", &snapshots.Seal{}, Yes},
		{"permanent seal", &snapshots.Seal{Permanent: true}, No},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := testcapture.ReadFile(t, healthyCluster)
			log := s.Logs.Get(0)
			log.Segments = append(log.Segments, snapshots.Segment{Kind: snapshots.SealMarker, BaseLSN: 1 << 20})
			log.Seal = test.seal
			got := NewEvidence(s).Scenarios().Unanimous(func(s *Scenario) Tristate { return s.LogWritable(0) })
			if got != test.want {
				t.Errorf("LogWritable(0) = %v, want %v", got, test.want)
			}
		})
	}
}

func TestPartitionAvailable_NotDuringMetadataMigration(t *testing.T) {
	for migrating, want := range map[bool]Tristate{false: Yes, true: No} {
		e := NewEvidence(testcapture.ReadFile(t, healthyCluster))
		e.MigratingMetadata = migrating
		if got := e.Scenarios().Unanimous(func(s *Scenario) Tristate { return s.PartitionAvailable(0) }); got != want {
			t.Errorf("with MigratingMetadata = %t, PartitionAvailable(0) = %v, want %v", migrating, got, want)
		}
	}
}

func TestMigratingMetadata_Decisions(t *testing.T) {
	const (
		newAdmin    = `"roles":["admin","metadata-server"],"log_server_config":{"storage_state":"provisioning"}`
		formerAdmin = `"roles":["admin","metadata-server"],"log_server_config":{"storage_state":"read-write"}`
	)
	for name, test := range map[string]struct {
		first, second string
		want          bool
	}{
		"both had all roles":                {formerAdmin, formerAdmin, true},
		"a dedicated log server has none":   {newAdmin, `"roles":[],"log_server_config":{"storage_state":"read-write"}`, true},
		"a dedicated ingress has none":      {newAdmin, `"roles":[]`, true},
		"the admins of a new cluster":       {newAdmin, newAdmin, false},
		"one node still has the ingress":    {formerAdmin, `"roles":["http-ingress"]`, false},
		"the roles of one node are missing": {formerAdmin, `"location":""`, false},
	} {
		t.Run(name, func(t *testing.T) {
			nodes := fmt.Sprintf(`{"version":2,"cluster_name":"c","name_lookup":{"n1":1,"n2":2},"nodes":[
				[1,{"Node":{"name":"n1","current_generation":[1,2],%s}}],
				[2,{"Node":{"name":"n2","current_generation":[2,2],%s}}]]}`, test.first, test.second)
			capture, err := load.ReadFS("", fstest.MapFS{"nodes.json": {Data: []byte(nodes)}}, "nodes.json")
			if err != nil {
				t.Fatal(err)
			}
			if got := NewEvidence(capture).MigratingMetadata; got != test.want {
				t.Errorf("MigratingMetadata = %t, want %t", got, test.want)
			}
		})
	}
}

func TestMigratingMetadata_ShowsInTableOfNodes(t *testing.T) {
	const row = `[{"plain_node_id":"N1","gen_node_id":"N1:2","state":"alive","name":"n1","address":"http://n1:5122/",
		"has_admin_role":true,"has_metadata_server_role":true,"metadata_server_state":"member","has_worker_role":false,
		"has_log_server_role":false,"has_ingress_role":false,"nodes_configuration_version":3}]`
	capture, err := load.ReadFS("", fstest.MapFS{"nodes.json": {Data: []byte(row)}}, "nodes.json")
	if err != nil {
		t.Fatal(err)
	}
	if !NewEvidence(capture).MigratingMetadata {
		t.Error("MigratingMetadata = false, want true")
	}
}

func TestLacksRole_NeedsEvidenceInTableOfNodes(t *testing.T) {
	const others = `"has_admin_role":false,"has_worker_role":false,"has_metadata_server_role":false,"has_log_server_role":false,`
	for name, test := range map[string]struct {
		columns string
		want    bool
	}{
		"all columns are false":    {others + `"has_ingress_role":false,`, true},
		"the role is true":         {others + `"has_ingress_role":true,`, false},
		"the query omits a column": {others, false},
	} {
		t.Run(name, func(t *testing.T) {
			row := `[{` + test.columns + `"plain_node_id":"N1","gen_node_id":"N1:1","state":"alive","name":"n1",` +
				`"address":"http://n1:5122/","nodes_configuration_ver":3}]`
			capture, err := load.ReadFS("", fstest.MapFS{"nodes.json": {Data: []byte(row)}}, "nodes.json")
			if err != nil {
				t.Fatal(err)
			}
			if got := NewEvidence(capture).Node(1).LacksRole(cluster.RoleHTTPIngress); got != test.want {
				t.Errorf("LacksRole(http-ingress) = %t, want %t", got, test.want)
			}
		})
	}
}

func TestUsesScheduler_BeforeRestate18OnlyWithVqueues(t *testing.T) {
	for feature, want := range map[string]bool{"vqueues": true, "other": false} {
		t.Run(feature, func(t *testing.T) {
			s := testcapture.ReadFile(t, healthyCluster)
			for i := range s.Live.Processors {
				s.Live.Processors[i].Features = []string{feature}
			}
			e := NewEvidence(s)
			e.release = cluster.Exactly(cluster.Release{Major: 1, Minor: 7, Patch: 12})
			if got := e.usesScheduler(0); got != want {
				t.Errorf("usesScheduler(0) = %t, want %t", got, want)
			}
		})
	}
}
