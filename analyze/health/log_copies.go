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
	openLogs []cluster.LogID
	// damagedLogs are those of which any untrimmed segment did, in ascending order.
	damagedLogs                       []cluster.LogID
	hasUndecodable, hasUnknownMembers bool
	// members is a buffer for addLog.
	members []cluster.Member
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
	model, trimmed, isDamaged := e.Durability, e.TrimPoint(log.ID), false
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
			c.members = model.MembersInto(c.members, &segment)
			for _, member := range c.members {
				if member.IsLost() && member.Class != cluster.Unknown { // a node that was never registered lost nothing
					c.lostOn[member.Node], hasLost = true, true
				}
			}
		}
		c.hasUnknownMembers = c.hasUnknownMembers || count.Unknown > 0
		isDamaged = isDamaged || hasLost || count.Unknown > 0
		if log.IsOpen(i) && (hasLost || count.Unknown > 0) {
			c.openLogs = append(c.openLogs, log.ID)
		}
	}
	if isDamaged {
		c.damagedLogs = append(c.damagedLogs, log.ID)
	}
}

// A LogPlacement is a placement that one or more segments of a log have.
type LogPlacement struct {
	Log       cluster.LogID
	Placement *snapshots.Placement
	// IsOpen is true for the placement of the open segment, and false for that of sealed ones.
	IsOpen bool
}

// withoutQuorum returns the placements for which quorum is No in some scenario, by ascending log.
// With allUp, it examines only those with a member that has lost its copies.
func (c *logCopies) withoutQuorum(
	scenarios sim.Scenarios, allUp bool, quorum func(*sim.Scenario, *snapshots.Placement) sim.Tristate,
) (list []LogPlacement) {
	lacks, listed := make(map[*snapshots.Placement]bool), make(map[LogPlacement]bool)
	for _, log := range c.logs {
		for i := range log.Segments {
			placement := log.Segments[i].Placement
			if placement == nil || allUp && placement.MemberCounts.Lost == 0 {
				continue
			}
			if _, known := lacks[placement]; !known {
				lacks[placement] = scenarios.Worst(func(s *sim.Scenario) sim.Tristate { return quorum(s, placement) }) == sim.No
			}
			if entry := (LogPlacement{log.ID, placement, log.IsOpen(i)}); lacks[placement] && !listed[entry] {
				list, listed[entry] = append(list, entry), true
			}
		}
	}
	return list
}
