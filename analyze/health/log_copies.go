package health

import (
	"slices"

	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// logCopies describes the copies of records that the untrimmed segments have lost. They do not
// depend on assumed failures, so a survey of failures reads the chains only once.
type logCopies struct {
	// logs are the stored logs, or the nodes' cached copy of a log that cannot be decoded.
	logs []*snapshots.Log
	// lostOn holds the nodes that lost copies.
	lostOn nodeSet
	// openLogs are the logs whose open segment lost copies or has an unknown member, in ascending
	// order.
	openLogs                          []cluster.LogID
	hasUndecodable, hasUnknownMembers bool
	dependsOnLostNodes                bool // see Status.DependsOnLostNodes
}

func findLogCopies(e *sim.Evidence) *logCopies {
	c := &logCopies{lostOn: make(nodeSet)}
	isUndecodable := func(log *snapshots.Log) bool {
		return slices.ContainsFunc(log.Segments, func(s snapshots.Segment) bool { return s.IsUndecodable() })
	}
	for log := range e.Snapshot.Logs.All() {
		if isUndecodable(log) {
			if cached := e.Snapshot.EffectiveMetadata().Logs.Get(log.ID); cached != nil {
				log = cached
			}
			c.hasUndecodable = c.hasUndecodable || isUndecodable(log)
		}
		c.addLog(e, log)
	}
	return c
}

// addLog checks the untrimmed segments of a log for missing copies.
func (c *logCopies) addLog(e *sim.Evidence, log *snapshots.Log) {
	c.logs = append(c.logs, log)
	model, trimmed := e.Durability, e.TrimPoint(log.ID)
	for i, segment := range log.Segments {
		end := cluster.MaxLSN
		if i+1 < len(log.Segments) {
			end = log.Segments[i+1].BaseLSN
		}
		if segment.Placement == nil || end <= segment.BaseLSN || end-1 <= trimmed {
			continue
		}
		hasLost, count := false, segment.Placement.MemberCounts
		if model.MayLackCopies(&segment) && e.Snapshot.Nodes != nil {
			for _, member := range model.Members(&segment) {
				if member.IsLost() && member.Class != cluster.Unknown { // a node that was never registered lost nothing
					c.lostOn[member.Node], hasLost = true, true
				}
			}
		}
		c.hasUnknownMembers = c.hasUnknownMembers || count.Unknown > 0
		if log.IsOpen(i) && (hasLost || count.Unknown > 0) {
			c.openLogs = append(c.openLogs, log.ID)
		}
		if !hasLost || c.dependsOnLostNodes {
			continue
		}
		if checker := e.QuorumChecker(segment.Placement); checker != nil {
			// a node that is only down can return
			c.dependsOnLostNodes = !checker.WriteQuorum(func(m cluster.Member) bool { return !model.IsMarkedLost(m.Node) })
		}
	}
}

// untrimmableLogs returns the result of Status.UntrimmableLogs for a scenario.
func (c *logCopies) untrimmableLogs(scenario *sim.Scenario) (ids []cluster.LogID) {
	for _, log := range c.logs {
		for i := range log.Segments {
			if placement := log.Segments[i].Placement; placement != nil && !log.IsOpen(i) && scenario.CanSeal(placement) == sim.No {
				ids = append(ids, log.ID)
				break
			}
		}
	}
	return ids
}
