package recovery

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/remediation"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/load"
)

// A healthy cluster of four nodes is compared with plans. It has two copies of everything.
func TestVerify(t *testing.T) {
	each := func(change func(*snapshots.ProcessorStatus)) func(*snapshots.Snapshot) {
		return func(s *snapshots.Snapshot) {
			for i := range s.Live.Processors {
				change(&s.Live.Processors[i])
			}
		}
	}
	services := func(stored, known cluster.Version) func(*snapshots.Snapshot) {
		return func(s *snapshots.Snapshot) {
			each(func(p *snapshots.ProcessorStatus) { p.Services = known })(s)
			if stored > 0 {
				s.Schema = &documents.Document{Version: stored}
			}
		}
	}
	const complete, left = "The recovery is complete", "1 step is left"
	for _, test := range []struct {
		name   string
		action Action
		change func(*snapshots.Snapshot)
		says   string
	}{
		{"the replacements run", Action{Kind: StartEmpty, Nodes: []cluster.NodeID{2, 3}}, nil, complete},
		{"one of them runs", Action{Kind: StartEmpty, Nodes: []cluster.NodeID{2, 9}}, nil, left},
		{"a survivor was forgotten", Action{Kind: StartSurvivors, Nodes: []cluster.NodeID{1, 9}}, nil, left},
		{"the services are new", Action{Kind: FillStore, Behind: 2}, services(3, 3), complete},
		{"only the partitions show it", Action{Kind: FillStore, Behind: 2}, services(0, 3), complete},
		{"nothing shows it", Action{Kind: FillStore, Behind: 2}, services(0, 2), left},
		{"the services are old", Action{Kind: FillStore, Behind: 2}, services(2, 2), left},
		{"partitions know newer ones", Action{Kind: FillStore, Behind: 2}, services(3, 5), left},
		{"none was registered", Action{Kind: Register}, services(0, 0), left},
		{"the rules count", Action{Kind: MakeRules, Behind: 2}, each(func(p *snapshots.ProcessorStatus) { p.Rules = 3 }), complete},
		{"old rules count", Action{Kind: MakeRules, Behind: 2}, each(func(p *snapshots.ProcessorStatus) { p.Rules = 2 }), left},
		{"there are enough copies", Action{Kind: Replicate, Logs: 2, Partitions: 2}, nil, complete},
		{"too few of partitions", Action{Kind: Replicate, Logs: 2, Partitions: 3}, nil, left},
		{"a partition still has one", Action{Kind: Replicate, Partitions: 2}, func(s *snapshots.Snapshot) { s.Live.Processors = s.Live.Processors[1:] }, left},
		{"the metadata servers are back", Action{Kind: AddMembers, Nodes: []cluster.NodeID{2, 3}}, nil, complete},
		{"one is on standby", Action{Kind: AddMembers, Nodes: []cluster.NodeID{2, 3}}, func(s *snapshots.Snapshot) { s.Nodes.Get(3).Metadata = cluster.MetadataStandby }, left},
		{"a log still has one", Action{Kind: Replicate, Logs: 2}, func(s *snapshots.Snapshot) { s.Logs.Get(0).Tail().Placement.Replication.Node = 1 }, left},
		{"the partitions say nothing", Action{Kind: Compare}, each(func(p *snapshots.ProcessorStatus) { p.LastAppliedLSN = cluster.InvalidLSN }), "The capture does not show"},
	} {
		t.Run(test.name, func(t *testing.T) {
			d := day{T: t}
			captures, err := load.Find("../health/testdata/trials/A-1.txtar")
			d.must(err)
			s, err := captures[0].Read()
			d.must(err)
			if test.change != nil {
				test.change(s)
			}
			plan := Plan{Fingerprint: s.Fingerprint().String(), Actions: []Action{test.action}, Steps: make([]remediation.Step, 1)}
			for p := range s.Partitions.All() {
				plan.Partitions = append(plan.Partitions, RecoverablePartition{Partition: p.ID})
			}
			text, err := json.Marshal(plan)
			d.must(err)
			outcome, err := Verify("", s, text)
			d.must(err)
			if !strings.Contains(outcome.Headline.String(), test.says) || outcome.Complete != (test.says == complete) {
				t.Errorf("complete is %v, and it does not say %q: %s", outcome.Complete, test.says, outcome.Headline)
			}
		})
	}
}

func TestOwnersAreTextsInASavedPlan(t *testing.T) {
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
