package invariant

import (
	"fmt"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/noderefs"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// diskActions bring back a disk.
var diskActions = []actions.Kind{
	actions.StartNodes, actions.StartAnyNode, actions.StartIfExited, actions.StartRemovedNode, actions.RestoreOldDisk,
	actions.EnableLogServerReads, actions.RestoreNodeName, actions.FixLoggedError,
	actions.StartAtFreeAddress, actions.StartPreviousRelease,
}

// discardingActions let the cluster go on without the disks of their nodes.
var discardingActions = []actions.Kind{
	actions.RecreateLostNode, actions.AllowEmptyDisk, actions.StartEmpty, actions.RemoveNodes,
	actions.ReleaseNodeName, actions.RemoveDisabledNode, actions.RemoveReplacedNode, actions.MoveDataAside,
	actions.MarkDataLoss, actions.DropLostSegments,
}

// GivesUpDisk reports whether the step makes the cluster continue without the data on the disks of
// its nodes, for example by removing them or starting them empty.
func GivesUpDisk(step actions.Step) bool { return slices.Contains(discardingActions, step.Action) }

// checkFork requires that a plan forks at most once, into a branch for kept disks followed by a
// branch for lost disks. The only step that may follow the branches is a request to check again.
func checkFork(steps []actions.Step) []string {
	order := []actions.Branch{""}
	rechecks := []actions.Kind{actions.CheckAgain, actions.RecheckRemovable}
	for i, step := range steps {
		if i == len(steps)-1 && step.Branch == "" && slices.Contains(rechecks, step.Action) {
			break
		}
		order = append(order, step.Branch)
	}
	order = slices.Compact(order)
	if len(order) > 1 && !slices.Equal(order, []actions.Branch{"", actions.DiskKept, actions.DiskLost}) {
		return []string{fmt.Sprintf("the plan has the branches %q", order)}
	}
	return nil
}

// checkDisksComeFirst requires that a plan tries to bring back old disks before it gives up any
// records. No step that brings back a disk may follow a step that gives up records. If unusedDisks
// lists any node, records may be given up only in the branch for lost disks, after earlier steps
// have offered to bring back each of those disks, or stated that no repair is known. No later plan
// can then find a disk that this one should have tried.
func checkDisksComeFirst(status *health.Status, steps []actions.Step) (violations []string) {
	if !status.IsAssessed() {
		return nil
	}
	for i, step := range steps {
		if !GivesUpDisk(step) || !hasRecords(status, step.Args.Nodes, steps[:i]) {
			continue
		}
		earlier := &replay{before: steps[:i]}
		later := &replay{before: steps[i:]}
		if later.did(diskActions...) {
			violations = append(violations, fmt.Sprintf("step %d gives up records before a disk returns", step.Number))
		}
		for _, id := range unusedDisks(status) {
			wasConsidered := earlier.didFor(id, diskActions...) || earlier.did(actions.NoKnownRepair)
			if step.Branch != actions.DiskLost || !wasConsidered {
				violations = append(violations,
					fmt.Sprintf("step %d (%s) gives up records without trying the disk of %v",
						step.Number, step.Action, id))
			}
		}
	}
	return violations
}

// hasRecords reports whether any of the given nodes is a member of an untrimmed segment. It ignores
// a log if one of the completed steps has trimmed it, or has dropped its lost segments for that
// node.
func hasRecords(status *health.Status, ids []cluster.NodeID, done []actions.Step) bool {
	index := noderefs.ForNodes(status.Evidence().Capture.Snapshot, ids...)
	for _, id := range ids {
		for _, log := range index.Lookup(id).Nodesets.Filter(noderefs.Untrimmed).Logs() {
			trims := func(step actions.Step) bool {
				hasLog := len(step.Args.Logs) == 0 || slices.Contains(step.Args.Logs, log)
				return step.Action == actions.TrimLogs && hasLog
			}
			if !slices.ContainsFunc(done, trims) && !(&replay{before: done}).dropped(log, []cluster.NodeID{id}) {
				return true
			}
		}
	}
	return false
}

// unusedDisks returns the nodeset members that are down, absent or out of service.
func unusedDisks(status *health.Status) []cluster.NodeID {
	index := status.References().Find(func(id cluster.NodeID) bool {
		member := latestNodes(status).Member(id)
		isUnused := member.Class.IsAbsent() || member.State.IsOutOfService() || status.IsUnresponsive(id)
		return isUnused && !member.WasNeverLogServer()
	})
	return slices.DeleteFunc(index.ReferencedNodes(), func(id cluster.NodeID) bool {
		return index.Lookup(id).Nodesets.Count(noderefs.Untrimmed) == 0
	})
}

// latestNodes returns the later of the stored nodes configuration and the nodes' copy of it. A node
// that only the earlier one lacks has just joined.
func latestNodes(status *health.Status) *snapshots.NodesConfiguration {
	stored := status.Evidence().Capture.Nodes
	cached := status.Evidence().EffectiveNodes
	if stored != cached && stored.Document.Version > cached.Document.Version {
		return stored
	}
	return cached
}
