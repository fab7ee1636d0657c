package health_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// N1 is dead, and has the name n1.
func TestNodeAtAddressOf_NeedsRunningNodeAtSameKnownAddress(t *testing.T) {
	for name, test := range map[string]struct {
		oldAddress, address, name, state string
		want                             bool
	}{
		"same address":  {oldAddress: "http://a/", address: "http://a/", name: "n2", state: "alive", want: true},
		"other address": {oldAddress: "http://a/", address: "http://b/", name: "n2", state: "alive"},
		"same name":     {oldAddress: "http://a/", address: "http://a/", name: "n1", state: "alive"},
		"dead too":      {oldAddress: "http://a/", address: "http://a/", name: "n2", state: "dead"},
		"no addresses":  {name: "n2", state: "alive"},
	} {
		t.Run(name, func(t *testing.T) {
			s := testcapture.ReadArchive(t, "renamed", txtar.Parse(fmt.Appendf(nil, `-- nodes_config.json --
{"version":1,"cluster_name":"c","nodes":[
 [1,{"Node":{"name":"n1","address":%q,"current_generation":[1,1],"roles":["worker"]}}],
 [2,{"Node":{"name":%q,"address":%q,"current_generation":[2,1],"roles":["worker"]}}],
 [3,{"Node":{"name":"n3","address":"http://c/","current_generation":[3,1],"roles":["admin"]}}]]}
-- sql-nodes.json --
[{"plain_node_id":"N1","gen_node_id":"N1:1","state":"dead"},{"plain_node_id":"N2","gen_node_id":"N2:1","state":%q},
 {"plain_node_id":"N3","gen_node_id":"N3:1","state":"alive"}]
`, test.oldAddress, test.name, test.address, test.state)))
			if got := health.Assess(s).NodeAtAddressOf(s.Nodes.Get(1)); (got != nil) != test.want {
				t.Errorf("NodeAtAddressOf(N1) = %v, want a node: %t", got, test.want)
			}
		})
	}
}

// The only node of a cluster is configured with other metadata servers, which never joined it.
func TestSelfProvisioned_NeedsAutoProvisionAndOtherAddress(t *testing.T) {
	for name, test := range map[string]struct {
		autoProvision, address string
		want                   bool
	}{
		"other address":             {autoProvision: "true", address: "http://n2:5122/", want: true},
		"no auto-provision":         {autoProvision: "false", address: "http://n2:5122/"},
		"own address":               {autoProvision: "true", address: "http://n1:5122/"},
		"own address without slash": {autoProvision: "true", address: "http://n1:5122"},
		"hostile address":           {autoProvision: "true", address: "http://n2;reboot"},
	} {
		t.Run(name, func(t *testing.T) {
			s := testcapture.ReadArchive(t, "alone", txtar.Parse(fmt.Appendf(nil, `-- nodes_config.json --
{"version":1,"cluster_name":"c","nodes":[
 [1,{"Node":{"name":"n1","address":"http://n1:5122/","current_generation":[1,1],"roles":["worker"]}}]]}
-- sql-config.json --
[{"plain_node_id":"N1","gen_node_id":"N1:1","key":"auto-provision","value":%q},
 {"plain_node_id":"N1","gen_node_id":"N1:1","key":%q,"value":"[\"%s\"]"}]
`, test.autoProvision, evidence.SettingMetadataAddresses, test.address)))
			if got := health.Assess(s).Has(health.SelfProvisioned); got != test.want {
				t.Errorf("Has(SelfProvisioned) = %t, want %t", got, test.want)
			}
		})
	}
}

// N1 is the only metadata server that responds.
func TestSummarizeNodeTable_StartsAsManyMembersAsTheQuorumLacks(t *testing.T) {
	for members, want := range map[cluster.NodeID]string{3: "start N2 or N3 with", 4: "start N2, N3 and N4 with"} {
		observations := make(evidence.Observations, members)
		for i := range observations {
			o := &observations[i]
			o.Target.ID, o.State, o.IsMetadataMember = cluster.NodeID(i+1), evidence.Offline, true
		}
		observations[0].State = evidence.Alive
		if got := health.SummarizeNodeTable(observations); !strings.Contains(got, want) {
			t.Errorf("with %d members, want %q in %q", members, want, got)
		}
	}
}

// The only worker is dead, so no replica reports its state. A metadata migration makes the
// partition unavailable rather than unknown, and the capture has no log metadata.
func TestAssess_NamesUnobservedPartitionsIfNoLogIsCaptured(t *testing.T) {
	e := sim.NewEvidence(testcapture.ReadArchive(t, "unobserved", txtar.Parse([]byte(`-- nodes_config.json --
{"version":1,"cluster_name":"c","nodes":[
 [1,{"Node":{"name":"n1","address":"http://a/","current_generation":[1,1],"roles":["worker"]}}],
 [2,{"Node":{"name":"n2","address":"http://b/","current_generation":[2,1],"roles":["admin","metadata-server"],
  "metadata_server_config":{"metadata_server_state":"member"}}}]]}
-- partition_table.json --
{"version":1,"num_partitions":1,"partitions":[[0,{"key_range":{"start":0,"end":18446744073709551615},"log_id":0}]]}
-- sql-nodes.json --
[{"plain_node_id":"N1","gen_node_id":"N1:1","state":"dead"},{"plain_node_id":"N2","gen_node_id":"N2:1","state":"alive"}]
`))))
	e.MigratingMetadata = true
	status := health.AssessEvidence(e)
	i := slices.IndexFunc(status.Conditions, func(c health.Condition) bool { return c.Kind == health.AvailabilityUnknown })
	if i < 0 {
		t.Fatalf("the conditions are %+v, want %s among them", status.Conditions, health.AvailabilityUnknown)
	}
	if got := status.Conditions[i].Cause; got != "partitions-unobserved" {
		t.Errorf("the cause of the unknown availability is %q, want partitions-unobserved", got)
	}
}
