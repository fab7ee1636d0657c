package invariant

import (
	"fmt"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/repair/planner"
	"restate-lint/internal/testing/sealsearch"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// stateAfterAction maps an action to the state in which it leaves its nodes.
var stateAfterAction = map[actions.Kind]sealsearch.State{
	actions.AllowEmptyDisk: sealsearch.Emptied, actions.StartEmpty: sealsearch.Emptied,
	actions.RecreateLostNode: sealsearch.Emptied, actions.ReplaceRetainedVolume: sealsearch.Emptied,
	actions.StartStandIn: sealsearch.Emptied,
	actions.RemoveNodes:  sealsearch.Removed, actions.ReleaseNodeName: sealsearch.Removed,
	actions.RemoveStandIn:  sealsearch.Removed,
	actions.RestoreOldDisk: sealsearch.Intact, actions.EnableLogServerReads: sealsearch.Intact,
	actions.StartRemovedNode: sealsearch.Intact,
}

// OnlyLimitsDamage reports whether an action is allowed while sealing a segment could lose writes.
// Such an action leaves the cluster unchanged, creates a snapshot, or stops nodes that do harm.
func OnlyLimitsDamage(kind actions.Kind) bool {
	return planner.IsPassive(kind) ||
		slices.Contains([]actions.Kind{actions.CreateMissingSnapshots, actions.StopForeignNodes, actions.CompareDataDirs}, kind)
}

// checkSeals verifies with package sealsearch that the plan cannot lead to a short seal. It
// simulates each branch of the plan on each open segment.
//
// If a short seal is possible before or after a step that changes the cluster, the segment's
// sequencer must be known to be running. If a short seal is possible in the captured state and the
// sequencer is not running, the status must forbid starting nodes.
func checkSeals(status *health.Status, steps []actions.Step) (violations []string) {
	if !status.IsAssessed() {
		return nil
	}
	for log := range status.Evidence().Capture.Logs.All() {
		captured, isSearchable := newSealReplay(status, log)
		if !isSearchable {
			continue
		}
		if !captured.sequencerRuns && captured.CanLose() && !status.Has(health.StartUnsafe) {
			violations = append(violations, fmt.Sprintf("log %d can be sealed short, but starts are allowed", log.ID))
		}
		for _, branch := range []actions.Branch{actions.DiskKept, actions.DiskLost} {
			if step := captured.firstUnprovedStep(steps, branch); step != nil {
				violations = append(violations,
					fmt.Sprintf("step %d (%s) can lead to a short seal of log %d", step.Number, step.Action, log.ID))
			}
		}
	}
	return violations
}

// A sealReplay is the simulated state of one log's open segment, at one point of a plan.
type sealReplay struct {
	sealsearch.Segment
	log       cluster.LogID
	ids       []cluster.NodeID // the id of each of Segment.Members
	sequencer cluster.NodeID
	// sequencerRuns is true unless the capture or a step proves that the sequencer's process has
	// exited. isConfirmed is true if live state, or the precondition of a step, verifies that it is
	// running.
	sequencerRuns, isConfirmed bool
}

// newSealReplay returns the captured state of the log's open segment. The second result is false if
// package sealsearch cannot model the segment, for example because its nodeset is too large or it
// is replicated across regions.
func newSealReplay(status *health.Status, log *snapshots.Log) (sealReplay, bool) {
	open := lastSegment(status, log)
	placement := open.Placement
	if placement == nil || placement.MemberCounts.Undetermined > 0 || len(placement.Nodeset) > sealsearch.MaxMembers {
		return sealReplay{}, false
	}
	replay := sealReplay{
		Segment: sealsearch.Segment{Copies: placement.Replication.Copies(), Zones: int(placement.Replication.Zone)},
		log:     log.ID, ids: lists.SortedUnion(placement.Nodeset), sequencer: open.Sequencer.ID,
		isConfirmed: status.Basis != health.MetadataOnly,
	}
	replay.Members = lists.Map(latestNodes(status).Members(replay.ids), searchedMember)
	if node := latestNodes(status).Get(replay.sequencer); node != nil && !node.Removed {
		replay.sequencerRuns = node.Generation.Generation <= open.Sequencer.Generation &&
			!status.IsUnresponsive(node.ID) && !status.Has(health.OnlyDataDirs)
	}
	return replay, replay.Copies > 0 && placement.Replication.Region == 0
}

// searchedMember converts a nodeset member to a sealsearch.Member. The zone of an absent member is
// unknown, so it gets a zone of its own, which allows the most write quorums.
func searchedMember(member cluster.Member) sealsearch.Member {
	searched := sealsearch.Member{State: sealsearch.Intact, Zone: member.Location.String()}
	switch {
	case member.Class == cluster.Unknown:
		return sealsearch.Member{State: sealsearch.Unknown, Zone: member.Node.String()}
	case member.Class.IsAbsent():
		return sealsearch.Member{State: sealsearch.Removed, Zone: member.Node.String()}
	case member.State.HoldsNoData():
		searched.State = sealsearch.Disabled
	case member.State.HasLostData(), member.WasNeverLogServer():
		searched.State = sealsearch.DataLoss
	case member.State.IsProvisioning() && !member.HasUnknownState():
		searched.State = sealsearch.Emptied
	}
	return searched
}

// firstUnprovedStep simulates the steps of the given branch, and returns the first that can lead to
// a short seal, or nil. It stops once a step has opened a new segment in the log.
func (r sealReplay) firstUnprovedStep(steps []actions.Step, branch actions.Branch) *actions.Step {
	r.Members = slices.Clone(r.Members)
	for _, step := range steps {
		if step.Branch != "" && step.Branch != branch {
			continue
		}
		r.isConfirmed = r.isConfirmed || slices.Contains(step.Checks, actions.NoRestarts)
		if OnlyLimitsDamage(step.Action) {
			continue
		}
		wasUnsafe := r.CanLose()
		r.take(step)
		isUnsafe, isCovered := wasUnsafe || r.CanLose(), r.sequencerRuns && r.isConfirmed
		if isUnsafe && !isCovered {
			return &step
		}
		if movesLog(step, r.log) {
			break
		}
	}
	return nil
}

func (r *sealReplay) take(step actions.Step) {
	if step.Downtime.AnyNode || slices.Contains(step.Downtime.Nodes, r.sequencer) {
		r.sequencerRuns = false
	}
	for i, id := range r.ids {
		member := &r.Members[i]
		switch state, changes := stateAfterAction[step.Action]; {
		case !slices.Contains(step.Args.Nodes, id):
		case changes:
			member.State = state
		// The node was never a log server, which searchedMember models as DataLoss.
		case step.Action == actions.AddLogServerRole && member.State == sealsearch.DataLoss:
			member.State = sealsearch.Emptied
		}
	}
}
