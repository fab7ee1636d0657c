package invariant

import (
	"fmt"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis/health"
	"restate-lint/analyze/diagnosis/planner"
	"restate-lint/internal/lists"
	"restate-lint/internal/testing/sealsearch"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// stateAfterAction has the state in which an action leaves its nodes.
var stateAfterAction = map[actions.Kind]sealsearch.State{
	actions.AllowEmptyDisk: sealsearch.Emptied, actions.StartEmpty: sealsearch.Emptied,
	actions.RecreateLostNode: sealsearch.Emptied, actions.ReplaceRetainedVolume: sealsearch.Emptied,
	actions.StartStandIn: sealsearch.Emptied,
	actions.RemoveNodes:  sealsearch.Removed, actions.ReleaseNodeName: sealsearch.Removed,
	actions.RemoveStandIn:  sealsearch.Removed,
	actions.RestoreOldDisk: sealsearch.Intact, actions.EnableLogServerReads: sealsearch.Intact,
	actions.StartRemovedNode: sealsearch.Intact,
}

// OnlyLimitsDamage reports whether an action is allowed while a seal can lose writes: it leaves the
// cluster as it is, creates a snapshot, or stops nodes that do harm.
func OnlyLimitsDamage(kind actions.Kind) bool {
	return planner.IsPassive(kind) ||
		slices.Contains([]actions.Kind{actions.CreateMissingSnapshots, actions.StopForeignNodes, actions.CompareDataDirs}, kind)
}

// checkSeals follows each branch of a plan on each open segment. Wherever the exhaustive search
// finds a seal that loses records, before or after a step that changes the cluster, the sequencer
// must still run. If it does not run in the capture, the status must forbid starts.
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

// A sealReplay is the open segment of one log, at one point of a plan.
type sealReplay struct {
	sealsearch.Segment
	log       cluster.LogID
	ids       []cluster.NodeID // of Members
	sequencer cluster.NodeID
	// sequencerRuns is true unless the capture or a step shows that the process has ended. isConfirmed
	// is true if live state, or the check of a step, shows that it runs.
	sequencerRuns, isConfirmed bool
}

// newSealReplay returns the open segment of log as it was captured, or false if the search does not
// cover it.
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

// searchedMember returns member in the terms of the search. An absent one gets a zone of its own,
// which allows the most write quorums.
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

// firstUnprovedStep returns the first of steps, along branch, that can lead to a short seal, or nil.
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
		case step.Action == actions.AddLogServerRole && member.State == sealsearch.DataLoss: // a placeholder
			member.State = sealsearch.Emptied
		}
	}
}
