package durability_test

import (
	"testing"

	"restate-lint/analyze/health/durability"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverlog"
)

// In allStarting, every node has restarted, and its replica of the trimmed log is starting. In
// awaitingSeal, two log servers do not report the open segment either.
var (
	allStarting  = all(snapshotAt(0), replicaAt(1, 0, 0), replicaAt(2, 0, 0), replicaAt(3, 0, 0))
	awaitingSeal = all(allStarting, noServerRows(0, 2, 3))
)

func TestSafety_AwaitedSeal_Decisions(t *testing.T) {
	sequencer := func(node cluster.NodeID, generation uint32) change {
		return inSegment(0, func(s *snapshots.Segment) { s.Sequencer.ID, s.Sequencer.Generation = node, generation })
	}
	allLog := func(reason serverlog.Reason) change {
		return inCapture(func(c *evidence.Capture) {
			for _, replica := range c.Live.Processors {
				c.UnresolvedErrors = append(c.UnresolvedErrors, serverlog.Message{
					Kind: serverlog.ProcessorFailed, Reason: reason, Process: &serverlog.Process{Node: replica.Node},
				})
			}
		})
	}
	sealBegun := inServerRows(0, func(r *serverRow) { r.Sealed = true }, 1)
	chainSealed := inCapture(func(c *evidence.Capture) {
		log := c.Logs.Get(0)
		log.Segments = append(log.Segments, snapshots.Segment{BaseLSN: 101, Kind: snapshots.SealMarker})
	})
	for _, row := range []struct {
		name   string
		change change
		want   durability.Safety
	}{
		{"log servers are down", awaitingSeal, durability.Undecided},
		{"log servers reject writes",
			all(allStarting, inServerRows(0, func(r *serverRow) { r.RejectsWrites = true }, 2, 3)), durability.Undecided},
		{"the store refuses the seal",
			all(allStarting, sealBegun, allLog(serverlog.ReasonAboveMessageLimit)), durability.Undecided},
		{"no replica asks for a seal", allStarting, durability.AtRisk},
		{"the log is sealed", all(awaitingSeal, chainSealed), durability.AtRisk},
		{"the sequencer runs", all(awaitingSeal, sequencer(1, 2)), durability.AtRisk},
		{"the sequencer runs, but a seal has begun", all(awaitingSeal, sequencer(1, 2), sealBegun), durability.Undecided},
		{"the replicas log a trim gap", all(awaitingSeal, allLog(serverlog.ReasonTrimGapNoSnapshot)), durability.AtRisk},
		{"no replica has lost its store",
			all(snapshotAt(0), replicaAt(1, 1, 1), replicaAt(2, 1, 1), replicaAt(3, 1, 1)), durability.Lost},
		{"no repository", all(awaitingSeal, noRepository), durability.AtRisk},
		{"no repository, the sequencer is absent", all(awaitingSeal, noRepository, sequencer(9, 1)), durability.AtRisk},
		{"a replica leads, and has no snapshot", all(awaitingSeal, replicaAt(1, 100, 10)), durability.AtRisk},
	} {
		t.Run(row.name, func(t *testing.T) {
			if got := modelAfter(t, row.change).Partition(0).Safety(); got != row.want {
				t.Errorf("Safety() = %v, want %v", got, row.want)
			}
		})
	}
}
