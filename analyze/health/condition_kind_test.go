package health

import (
	"testing"

	"restate-lint/analyze/health/sim"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
)

func TestKindTable_HasOneRowForEachKind(t *testing.T) {
	if len(kindIndex) != len(kindTable) {
		t.Errorf("%d rows define %d kinds, want one row for each kind", len(kindTable), len(kindIndex))
	}
}

func TestKind_UnknownKindHasNoTraits(t *testing.T) {
	const kind = Kind("made-up")
	if kind.IsFault() {
		t.Errorf("Kind(%q).IsFault() = true, want false", kind)
	}
	if kind.IsImpairment() {
		t.Errorf("Kind(%q).IsImpairment() = true, want false", kind)
	}
}

func TestSuspectedKinds_CreateNoFault(t *testing.T) {
	for _, kind := range Kinds() {
		if !kind.IsSuspected() {
			continue
		}
		t.Run(string(kind), func(t *testing.T) {
			status := new(Status)
			status.add(Condition{Kind: kind, Nodes: []cluster.NodeID{1}})
			status.conclude()
			if status.Service != ServiceAvailable {
				t.Errorf("service is %s, want available", status.Service)
			}
			if status.Conditions[0].IsInHeadline() {
				t.Errorf("the headline contains %q, want it left out", status.Conditions[0].Text)
			}
			if kind.IsImpairment() {
				t.Error("IsImpairment() = true, want false")
			}
		})
	}
}

// The cluster has five nodes, and the question is whether one that nothing depends on may stop.
func TestDecide_WaitsForSuspectedCrashLoop(t *testing.T) {
	generated := testcluster.Cluster{Nodes: 5, Logs: 1, Segments: 1}
	capture, err := load.ReadFS("generated", generated.FS(), generated.MetadataFiles()...)
	if err != nil {
		t.Fatal(err)
	}
	facts := sim.NewEvidence(capture)
	type ids = []cluster.NodeID
	for name, test := range map[string]struct {
		suspects, down ids
		want           Answer
		isStated       bool
	}{
		"no suspect":           {want: Yes},
		"the suspect is up":    {suspects: ids{3}, want: Wait},
		"another node is down": {suspects: ids{3}, down: ids{2}, want: Wait},
		"the suspect is down":  {suspects: ids{3}, down: ids{3}, want: Yes, isStated: true},
	} {
		t.Run(name, func(t *testing.T) {
			status := &Status{Liveness: Liveness{evidence: facts, Unresponsive: test.down}}
			status.addIfAny(Condition{Kind: CrashLoop, Nodes: test.suspects})
			status.addIfAny(Condition{Kind: NodesDown, Nodes: test.down})
			status.conclude()
			suspicion := status.Find(CrashLoop)
			if got := status.Decide(sim.Loss{}, StopContext{}).Answer; got != test.want {
				t.Errorf("Decide().Answer = %s, want %s", got, test.want)
			}
			if got := suspicion.IsInHeadline(); got != test.isStated {
				t.Errorf("the suspicion %q is in the headline: %t, want %t", suspicion.Text, got, test.isStated)
			}
		})
	}
}
