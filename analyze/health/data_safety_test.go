package health

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze/health/sim"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/property"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverlog"
)

// A server on an empty disk responds too, but cannot finish its start without a quorum.
func TestHasMetadataDisk_Decisions(t *testing.T) {
	isMember := observed(5, func(o *evidence.Observation) { o.IsMetadataMember = true })
	for name, row := range map[string]struct {
		fact             given.Fact
		isStarting, want bool
	}{
		"starting with a quorum":    {fact: storeResponds(true), isStarting: true, want: true},
		"running without a quorum":  {fact: storeResponds(false), isStarting: false, want: true},
		"starting without a quorum": {fact: storeResponds(false), isStarting: true, want: false},
		"starting as a member":      {fact: given.All(storeResponds(false), isMember), isStarting: true, want: true},
	} {
		t.Run(name, func(t *testing.T) {
			a := &assessor{capture: given.Cluster(t, row.fact)}
			voter := &sim.Node{Node: a.capture.Nodes.Get(5), Starting: row.isStarting}
			if got := a.hasMetadataDisk(voter); got != row.want {
				t.Errorf("hasMetadataDisk(N5) = %t, want %t", got, row.want)
			}
		})
	}
}

// Without the rows of the replicas, a snapshot that is ahead of its log would go unnoticed.
func TestHasAllDataResponses_Decisions(t *testing.T) {
	for name, row := range map[string]struct {
		fact given.Fact
		want bool
	}{
		"healthy":                {nil, true},
		"no rows":                {noRows, false},
		"no rows, no repository": {given.All(noRows, given.NoRepository), true},
	} {
		t.Run(name, func(t *testing.T) {
			status := Assess(given.Cluster(t, row.fact))
			status.LostEvidence = nil
			if got := newAssessor(status).hasAllDataResponses(); got != row.want {
				t.Errorf("hasAllDataResponses() = %t, want %t", got, row.want)
			}
		})
	}
}

func TestExitedWithCorruptFiles_NotIfNodeRunsAgain(t *testing.T) {
	facts := sim.NewEvidence(given.Cluster(t, given.FatalError(5, serverlog.ReasonCorruptFiles)))
	facts.Node(5).Running = sim.Yes
	if newAssessor(newStatus(facts)).exitedWithCorruptFiles(5) {
		t.Error("the disk of a running node counts as lost")
	}
}

// A report shows these results only if nothing worse hides them, so the law on whole reports rarely
// reaches them.
func TestAssess_SharedPlacementsDoNotChangeCopiesOrReads(t *testing.T) {
	random := property.Rand(1)
	for range property.Cases(150) {
		facts := given.RandomChain(random)
		results := func(placements given.Fact) map[string]any {
			status := Assess(given.Cluster(t, facts, placements))
			copies := findLogCopies(status.evidence)
			return map[string]any{
				"lost members":            copies.lost.nodes,
				"their logs":              copies.lost.logs,
				"their open logs":         copies.lost.openLogs,
				"unproven members":        copies.unproven,
				"may have no copy":        copies.mayHaveNoCopy,
				"reads after any failure": status.readsAfterAnyFailure(),
			}
		}
		if diff := cmp.Diff(results(given.SeparatePlacements), results(given.SharedPlacements)); diff != "" {
			t.Fatalf("results mismatch (-separate placements +shared ones):\n%s", diff)
		}
	}
}

func TestAssess_HalfDoneMigrationPutsNoDataAtRisk(t *testing.T) {
	suspended := func(ids ...int) given.Fact {
		return given.All(given.LacksRole(cluster.RoleLogServer, ids...), given.LacksRole(cluster.RoleWorker, ids...),
			given.LacksRole(cluster.RoleHTTPIngress, ids...), given.OnlyMetadata)
	}
	tests := []struct {
		name string
		fact given.Fact
		want bool
	}{
		{"two of three nodes run in migration mode", suspended(1, 2), false},
		{"they were drained as workers", given.All(suspended(1, 2), given.Worker(cluster.WorkerDisabled, 1, 2)), true},
		{"they are still workers", given.LacksRole(cluster.RoleLogServer, 1, 2), true},
		{"no log has an outage", given.All(suspended(4, 5), given.SealedOn(4, 5), given.Worker(cluster.WorkerActive, 4, 5)), true},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := Assess(given.Cluster(t, test.fact)).Has(RecordsUnreadable); got != test.want {
				t.Errorf("Has(RecordsUnreadable) = %t, want %t", got, test.want)
			}
		})
	}
}
