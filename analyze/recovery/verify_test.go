package recovery

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/remediation"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/load"
)

// Verify compares single-action plans with a healthy four-node cluster whose logs and partitions
// have a replication factor of 2.
func TestVerify(t *testing.T) {
	forEachProcessor := func(change func(*snapshots.ProcessorStatus)) func(*snapshots.Snapshot) {
		return func(s *snapshots.Snapshot) {
			for i := range s.Live.Processors {
				change(&s.Live.Processors[i])
			}
		}
	}
	withSchemaVersions := func(stored, known cluster.Version) func(*snapshots.Snapshot) {
		return func(s *snapshots.Snapshot) {
			forEachProcessor(func(p *snapshots.ProcessorStatus) { p.SchemaVersion = known })(s)
			if stored > 0 {
				s.Schema = &documents.Document{Version: stored}
			}
		}
	}
	const complete, incomplete = "The recovery is complete", "1 step is left"
	for _, test := range []struct {
		name     string
		action   Action
		change   func(*snapshots.Snapshot)
		wantText string
	}{
		{"the replacements run", Action{Kind: StartReplacements, Nodes: []cluster.NodeID{2, 3}}, nil, complete},
		{"a replacement is down", Action{Kind: StartReplacements, Nodes: []cluster.NodeID{2, 9}}, nil, incomplete},
		{"a survivor was forgotten", Action{Kind: StartSurvivors, Nodes: []cluster.NodeID{1, 9}}, nil, incomplete},
		{"schema registry restored", Action{Kind: FillStore, PreviousVersion: 2}, withSchemaVersions(3, 3), complete},
		{"restored schema visible only in partitions", Action{Kind: FillStore, PreviousVersion: 2}, withSchemaVersions(0, 3), complete},
		{"no evidence of a restored schema", Action{Kind: FillStore, PreviousVersion: 2}, withSchemaVersions(0, 2), incomplete},
		{"schema registry not restored", Action{Kind: FillStore, PreviousVersion: 2}, withSchemaVersions(2, 2), incomplete},
		{"partitions have a newer schema", Action{Kind: FillStore, PreviousVersion: 2}, withSchemaVersions(3, 5), incomplete},
		{"no service registered", Action{Kind: RegisterServices}, withSchemaVersions(0, 0), incomplete},
		{"rules restored", Action{Kind: RestoreRules, PreviousVersion: 2},
			forEachProcessor(func(p *snapshots.ProcessorStatus) { p.RuleBookVersion = 3 }), complete},
		{"rules not restored", Action{Kind: RestoreRules, PreviousVersion: 2},
			forEachProcessor(func(p *snapshots.ProcessorStatus) { p.RuleBookVersion = 2 }), incomplete},
		{"replication restored", Action{Kind: RestoreReplication, LogReplication: 2, PartitionReplication: 2}, nil, complete},
		{"partition replication too low", Action{Kind: RestoreReplication, LogReplication: 2, PartitionReplication: 3}, nil, incomplete},
		{"a partition has one replica", Action{Kind: RestoreReplication, PartitionReplication: 2},
			func(s *snapshots.Snapshot) { s.Live.Processors = s.Live.Processors[1:] }, incomplete},
		{"the metadata servers are back", Action{Kind: AddMetadataMembers, Nodes: []cluster.NodeID{2, 3}}, nil, complete},
		{"a metadata server is on standby", Action{Kind: AddMetadataMembers, Nodes: []cluster.NodeID{2, 3}},
			func(s *snapshots.Snapshot) { s.Nodes.Get(3).MetadataServerState = cluster.MetadataStandby }, incomplete},
		{"a log has replication 1", Action{Kind: RestoreReplication, LogReplication: 2},
			func(s *snapshots.Snapshot) { s.Logs.Get(0).Tail().Placement.Replication.Node = 1 }, incomplete},
		{"applied LSNs unknown", Action{Kind: VerifyRecovery},
			forEachProcessor(func(p *snapshots.ProcessorStatus) { p.LastAppliedLSN = cluster.InvalidLSN }), "The capture does not show"},
	} {
		t.Run(test.name, func(t *testing.T) {
			d := disasterFixture{T: t}
			captures, err := load.Find("../health/testdata/trials/A-1.txtar")
			d.must(err)
			s, err := captures[0].Read()
			d.must(err)
			if test.change != nil {
				test.change(s)
			}
			plan := Plan{
				Header: analyze.NewHeader("", s), Fingerprint: s.Fingerprint().String(),
				Actions: []Action{test.action}, Steps: make([]remediation.Step, 1),
			}
			for p := range s.Partitions.All() {
				plan.Partitions = append(plan.Partitions, RecoverablePartition{Partition: p.ID})
			}
			text, err := json.Marshal(plan)
			d.must(err)
			outcome, err := Verify("", s, text)
			d.must(err)
			if !strings.Contains(outcome.Headline.String(), test.wantText) || outcome.Complete != (test.wantText == complete) {
				t.Errorf("complete = %v, want headline with %q: %s", outcome.Complete, test.wantText, outcome.Headline)
			}
		})
	}
}

func TestOwner_JSONRoundTrip(t *testing.T) {
	owners := []Owner{{}, {0, true}, {12, true}}
	saved, err := json.Marshal(owners)
	if want := `["","N0","N12"]`; err != nil || string(saved) != want {
		t.Fatalf("got %s, %v, want %s", saved, err, want)
	}
	var read []Owner
	if err := json.Unmarshal(saved, &read); err != nil || !slices.Equal(read, owners) {
		t.Errorf("read %v, %v", read, err)
	}
}

func TestVerify_RejectsPlanThatDoesNotFitCluster(t *testing.T) {
	s := testcapture.ReadFile(t, "../health/testdata/trials/A-1.txtar")
	verify := func(s *snapshots.Snapshot, change func(*Plan)) error {
		plan := Plan{Header: analyze.NewHeader("", s), Fingerprint: s.Fingerprint().String()}
		for p := range s.Partitions.All() {
			plan.Partitions = append(plan.Partitions, RecoverablePartition{Partition: p.ID})
		}
		change(&plan)
		text, _ := json.Marshal(plan)
		_, err := Verify("", s, text)
		return err
	}
	if err := verify(s, func(*Plan) {}); err != nil {
		t.Fatal(err)
	}
	for name, change := range map[string]func(*Plan){
		"no schema version":     func(p *Plan) { p.SchemaVersion = 0 },
		"no partitions":         func(p *Plan) { p.Partitions = nil },
		"a partition is absent": func(p *Plan) { p.Partitions = p.Partitions[1:] },
		"a partition twice":     func(p *Plan) { p.Partitions = append(p.Partitions, p.Partitions[0]) },
		"an action has no step": func(p *Plan) { p.Actions = []Action{{Kind: RegisterServices}} },
		"another cluster":       func(p *Plan) { p.Fingerprint = "1" },
	} {
		if err := verify(s, change); !errors.Is(err, ErrPlanMismatch) {
			t.Errorf("%s: %v", name, err)
		}
	}
	s.Nodes = nil
	if err := verify(s, func(*Plan) {}); !errors.Is(err, analyze.ErrNoNodes) {
		t.Errorf("no nodes configuration: %v", err)
	}
}
