package invariant

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// standIn lists the actions of the stand-in procedure (see docs/guides/last-resorts.md), in the
// order in which it was measured. A plan must follow it exactly.
var standIn = []actions.Kind{
	actions.TrimLogs, actions.SnapshotForStandIn, actions.StartStandIn, actions.TrimWithStandIn,
	actions.DrainStandIn, actions.MoveOffStandIn, actions.TrimAfterStandIn, actions.RemoveStandIn,
}

// checkUnsafeStart applies if starting a node can lose writes (health.StartUnsafe). It then
// requires that the plan has no branches, and that OnlyLimitsDamage is true for every step.
func checkUnsafeStart(status *health.Status, steps []actions.Step) (violations []string) {
	if !status.Has(health.StartUnsafe) {
		return nil
	}
	for _, step := range steps {
		if !OnlyLimitsDamage(step.Action) || step.Branch != "" {
			violations = append(violations,
				fmt.Sprintf("step %d (%s) recovers although a start is unsafe", step.Number, step.Action))
		}
	}
	return violations
}

// checkReturningIDs requires that no step starts a removed node while that node is the sequencer of
// an open segment, and that no RestartNodes step includes an absent node.
func checkReturningIDs(status *health.Status, steps []actions.Step) (violations []string) {
	if !status.IsAssessed() {
		return nil
	}
	isAbsent := func(id cluster.NodeID) bool { return latestNodes(status).Class(id).IsAbsent() }
	for i, step := range steps {
		absent := lists.Filter(step.Args.Nodes, isAbsent)
		isRevived := func(open *snapshots.Segment) bool { return slices.Contains(absent, open.Sequencer.ID) }
		switch {
		case step.Action == actions.RestartNodes && len(absent) > 0:
			violations = append(violations, fmt.Sprintf("step %d restarts the absent %v", step.Number, absent))
		case step.Action == actions.StartRemovedNode && slices.ContainsFunc(openSegments(status, steps[:i]), isRevived):
			violations = append(violations, fmt.Sprintf("step %d revives a sequencer", step.Number))
		}
	}
	return violations
}

// movesLog reports whether the step opens a new segment in the log with the given id.
func movesLog(step actions.Step, id cluster.LogID) bool {
	command := step.Command.String()
	reconfigures := strings.Contains(command, "logs reconfigure") && slices.Contains(step.Args.Logs, id)
	return reconfigures || strings.Contains(command, "--log-replication")
}

// openSegments returns the replicated segments of the capture that are still open after the steps done.
func openSegments(status *health.Status, done []actions.Step) (open []*snapshots.Segment) {
	for log := range status.Evidence().Capture.Logs.All() {
		moves := func(step actions.Step) bool { return movesLog(step, log.ID) }
		if tail := lastSegment(status, log); tail.Placement != nil && !slices.ContainsFunc(done, moves) {
			open = append(open, tail)
		}
	}
	return open
}

// checkStandIn checks a plan that starts a stand-in, an empty log server with the id of a lost one.
// The plan must contain the whole procedure (see standIn), and start the stand-in in the branch for
// lost disks. Live state must show that the cluster serves requests. No open segment may have that
// id as its sequencer or in its nodeset.
func checkStandIn(status *health.Status, steps []actions.Step) (violations []string) {
	steps = lists.Filter(steps, func(step actions.Step) bool { return step.Branch != actions.DiskKept })
	kinds := kindsOf(steps)
	i := slices.Index(kinds, actions.StartStandIn)
	if i < 0 {
		return nil
	}
	rest := kinds[max(0, i-slices.Index(standIn, actions.StartStandIn)):]
	if len(rest) < len(standIn) || !slices.Equal(rest[:len(standIn)], standIn) {
		violations = append(violations, fmt.Sprint("the procedure of the stand-in is ", rest))
	}
	if steps[i].Branch != actions.DiskLost || !isWorking(status) || status.Basis == health.MetadataOnly {
		violations = append(violations, "a stand-in needs a lost disk and a cluster that serves")
	}
	isStandIn := func(id cluster.NodeID) bool { return slices.Contains(steps[i].Args.Nodes, id) }
	for _, open := range openSegments(status, steps[:i]) {
		if isStandIn(open.Sequencer.ID) || slices.ContainsFunc(open.Placement.Nodeset, isStandIn) {
			violations = append(violations, fmt.Sprintf("the open segment %v names a stand-in", open.Loglet))
		}
	}
	return violations
}

// lastSegment returns the last segment of the log. It takes that segment from the stored log or
// from the nodes' cached copy, whichever is further ahead.
func lastSegment(status *health.Status, log *snapshots.Log) *snapshots.Segment {
	cached := status.Evidence().TailSegment(log.ID)
	if len(log.Segments) == 0 || log.Tail().Index <= cached.Index {
		return cached
	}
	return log.Tail()
}

func kindsOf(steps []actions.Step) []actions.Kind {
	return lists.Map(steps, func(step actions.Step) actions.Kind { return step.Action })
}
