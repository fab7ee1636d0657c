package health

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/health/sim"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

func TestIsInconclusive_Decisions(t *testing.T) {
	unknown := func(st *Status) { st.Service = ServiceUnknown }
	lost := []LostEvidence{{Unknown: []Claim{ClaimAvailable}}}
	notQueried := given.Without(given.ReplicasFile)
	for _, row := range []struct {
		name   string
		fact   given.Fact
		change func(*Status)
		want   bool
	}{
		{"healthy", nil, func(*Status) {}, false},
		{"request lost", nil, func(st *Status) { st.LostEvidence = lost }, false},
		{"data unknown", nil, func(st *Status) { st.Data = DataUnknown }, false},
		{"data unknown, request lost", nil, func(st *Status) { st.Data, st.LostEvidence = DataUnknown, lost }, true},
		{"service unknown", nil, unknown, true},
		{"service unknown, release too old", nil,
			func(st *Status) { unknown(st); st.Conditions[0].Cause = causeReleaseTooOld }, false},
		{"service unknown, logs not exported", given.Without(given.LogsFile), unknown, false},
		{"service unknown, liveness not exported", nil, func(st *Status) { unknown(st); st.Basis = MetadataOnly },
			false},
		{"service unknown, query of the logs failed", given.All(given.Without(given.LogsFile), logletsFailed),
			func(st *Status) { unknown(st); st.LostEvidence = nil }, true},
		{"service unknown, replicas not queried", notQueried, unknown, false},
		{"service unknown, query lost", notQueried, func(st *Status) { unknown(st); st.LostEvidence = lost }, true},
		{"no node responded", nil, func(st *Status) {
			unknown(st)
			st.evidence.Capture = evidence.FromMetadata(new(snapshots.Snapshot))
			st.evidence.Capture.Observations = evidence.Observations{{Reason: evidence.ConnectionRefused}}
		}, true},
	} {
		t.Run(row.name, func(t *testing.T) {
			st := Assess(given.Cluster(t, row.fact))
			row.change(st)
			if got := st.isInconclusive(); got != row.want {
				t.Errorf("isInconclusive() = %t, want %t", got, row.want)
			}
		})
	}
}

// Rows that a known fault withheld do not put the availability in doubt.
func TestIsExplainedByFault_Decisions(t *testing.T) {
	type facts = sim.ClusterEvidence
	refuses := func(f *facts) { f.Node(5).FailureReason = evidence.ConnectionRefused }
	hasReads := func(f *facts) { f.Capture.Progress = new(evidence.Progress) }
	adminDown := func(f *facts) { f.Node(1).Running = sim.No }
	onlyReads := func(f *facts) { hasReads(f); adminDown(f) }
	for _, row := range []struct {
		name    string
		table   documents.Kind
		missing ids
		change  func(*facts)
		want    bool
	}{
		{"settings of a healthy node", documents.LiveConfig, ids{5}, func(*facts) {}, false},
		{"settings, connection refused", documents.LiveConfig, ids{5}, refuses, true},
		{"settings, one of two refused", documents.LiveConfig, ids{4, 5}, refuses, false},
		{"loglets, connection refused", documents.LiveLoglets, ids{5}, refuses, false},
		{"loglets, clock skew", documents.LiveLoglets, ids{5}, func(f *facts) { f.Node(2).ClockSkewed = true }, true},
		{"all loglets, only reads are served", documents.LiveLoglets, nil, onlyReads, true},
		{"all settings, only reads are served", documents.LiveConfig, nil, onlyReads, true},
		{"all replicas, only reads are served", documents.LiveProcessors, nil, onlyReads, false},
		{"all loglets, an admin runs", documents.LiveLoglets, nil, hasReads, false},
		{"all loglets, no reads", documents.LiveLoglets, nil, adminDown, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			f := sim.NewEvidence(given.Cluster(t, given.LacksRole("admin", 2, 3, 4, 5)))
			row.change(f)
			lost := newLostEvidence(f, &evidence.FailedRequest{Kind: row.table, MissingNodes: row.missing})
			lost.addRequirement(Requirement{NeededBy: Claims})
			if got := lost.IsExplainedByFault(); got != row.want {
				t.Errorf("IsExplainedByFault() = %t, want %t", got, row.want)
			}
			wantUnknown := Claims
			if row.want {
				wantUnknown = allButAvailability
			}
			if !slices.Equal(lost.Unknown, wantUnknown) {
				t.Errorf("the unknown claims are %v, want %v", lost.Unknown, wantUnknown)
			}
		})
	}
}

func TestLacksRowsOf_Decisions(t *testing.T) {
	for name, row := range map[string]struct {
		lost LostEvidence
		want bool
	}{
		"whole table":          {LostEvidence{kind: documents.LiveLoglets}, true},
		"rows of the node":     {LostEvidence{kind: documents.LiveLoglets, MissingNodes: ids{5}}, true},
		"rows of another node": {LostEvidence{kind: documents.LiveLoglets, MissingNodes: ids{4}}, false},
		"another table":        {LostEvidence{kind: documents.LiveConfig}, false},
	} {
		t.Run(name, func(t *testing.T) {
			status := &Status{LostEvidence: []LostEvidence{row.lost}}
			if got := status.LacksRowsOf(documents.LiveLoglets, 5); got != row.want {
				t.Errorf("LacksRowsOf(loglets, N5) = %t, want %t", got, row.want)
			}
		})
	}
}

// A prediction about a failure needs more evidence than a statement about the present.
func TestLostAvailabilityEvidence_Decisions(t *testing.T) {
	for name, row := range map[string]struct {
		assumedDown ids
		lost        LostEvidence
		want        int
	}{
		"present":                               {nil, LostEvidence{Unknown: predictions}, 0},
		"present, request on availability":      {nil, LostEvidence{Unknown: Claims}, 1},
		"prediction":                            {ids{5}, LostEvidence{Unknown: predictions}, 1},
		"prediction, a fault withheld the rows": {ids{5}, LostEvidence{Unknown: predictions, explained: true}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			a := newAssessor(Assess(given.Cluster(t), row.assumedDown...))
			a.status.LostEvidence = []LostEvidence{row.lost}
			if got := a.lostAvailabilityEvidence(); len(got) != row.want {
				t.Errorf("lostAvailabilityEvidence() = %+v, want %d entries", got, row.want)
			}
		})
	}
}

func TestFindLostEvidence_UnitesTheRequirementsOfOneRequest(t *testing.T) {
	capture := given.Cluster(t, given.Without(given.ReplicasFile), given.FailedQueries("SELECT * FROM partition_state"))
	lost := Assess(capture).LostEvidence
	if len(lost) != 1 {
		t.Fatalf("the lost evidence is %+v, want one entry", lost)
	}
	if !slices.Equal(lost[0].Unknown, Claims) {
		t.Errorf("the unknown claims are %v, want %v", lost[0].Unknown, Claims)
	}
	if !lost[0].mayRefuteOutage {
		t.Error("mayRefuteOutage = false, want true")
	}
}

func TestFirstLoss_AssumesLossBeyondTheLimitOfWork(t *testing.T) {
	harmless := Requirement{isLost: func(*Status, *evidence.FailedRequest) bool { return false }}
	for count, want := range map[int]bool{maxFailuresPerKind: false, maxFailuresPerKind + 1: true} {
		if got := new(Status).firstLoss(make([]evidence.FailedRequest, count), "", harmless) != nil; got != want {
			t.Errorf("firstLoss(%d harmless failures) reports a loss: %t, want %t", count, got, want)
		}
	}
}

func TestNewLostEvidence_OmitsDeadNodesAndHostileAddresses(t *testing.T) {
	facts := sim.NewEvidence(given.Cluster(t, given.Down(4)))
	facts.Node(5).Address = "$(reboot)"
	failed := &evidence.FailedRequest{Kind: evidence.LinkProbe, Through: 5, MissingNodes: ids{3, 4}}
	lost := newLostEvidence(facts, failed)
	if !slices.Equal(lost.MissingNodes, ids{3}) {
		t.Errorf("the missing nodes are %v, want only N3", lost.MissingNodes)
	}
	if strings.Contains(lost.Command, "reboot") {
		t.Errorf("the command is %q, want it without the address of N5", lost.Command)
	}
}
