package timeline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// newEvent returns an event that happened once to n. Use a zero node for an event of the cluster, a
// log or a partition.
func (n *nodeHistory) newEvent(at Time, kind, format string, arguments ...any) Event {
	what := fmt.Sprintf(format, arguments...)
	return Event{
		Time:        at,
		LastTime:    at,
		Count:       1,
		Node:        cluster.OptionalNodeID(n.ID),
		Name:        n.displayName,
		Kind:        kind,
		Description: what,
		Title:       strings.TrimSpace(n.displayName + " " + what),
	}
}

// collectEvents returns all events of the timeline, unsorted.
func (b *builder) collectEvents() []Event {
	list := []Event{}
	for _, n := range b.sortedNodes {
		list = append(list, b.nodeEvents(n)...)
	}
	list = append(append(list, b.episodeEvents()...), b.brokenLinkEvents()...)
	waited := slices.DeleteFunc(unavailabilitiesOf(b.Partitions), func(s unavailability) bool {
		return s.Explanation != whyAppendBackoff || !s.AtLeast
	})
	for _, group := range groupOutages(waited, Interval.end, timeTolerance) {
		logs := partitionIDs(group)
		e := new(nodeHistory).newEvent(group[0].To, kindLogWritable, "%s %s writable again",
			wording.NounWithIDs("log", logs), wording.Plural(len(logs), "is", "are"))
		e.Partitions = logs
		list = append(list, e)
	}
	changed := b.byKind[serverlog.MetadataMembersChanged]
	for i := 1; i < len(changed); i++ {
		for _, id := range changed[i-1].Nodes {
			if !slices.Contains(changed[i].Nodes, id) {
				list = append(list, b.node(id).newEvent(changed[i].Time, kindLeftMetadataStore, "left the metadata cluster"))
			}
		}
	}
	return list
}

// nodeEvents returns the downtimes, restarts, clock corrections and the joining of n as events.
func (b *builder) nodeEvents(n *nodeHistory) (list []Event) {
	for _, downtime := range n.Downtimes {
		what, why := causePhrases[downtime.Cause], reasonSuffix(downtime.Reason)
		switch {
		case downtime.FailedStarts > 0:
			e := n.newEvent(downtime.FirstFailedStart, kindStartFailed, "exited %s%s",
				wording.Plural(downtime.FailedStarts, "at startup", "at every startup"), why)
			e.LastTime, e.Count = max(downtime.To, downtime.FirstFailedStart), downtime.FailedStarts
			list, why = append(list, e), ""
		case downtime.Cause.ProcessSurvives() && downtime.To != 0:
			what += " for " + wording.Duration(downtime.length())
		case downtime.AtLeast:
			what = "started after an unobserved crash"
		case downtime.To == 0 && b.To-downtime.From > minute && len(startingBetween(n.processes, downtime.From+1, endOfTime)) == 0:
			what += " and did not return"
		case downtime.length() <= briefDowntime:
			what += ", back after " + wording.Duration(downtime.length()) + n.releaseChangeSuffix(downtime.To)
		}
		list = append(list, n.newEvent(downtime.From, string(downtime.Cause), "%s%s", what, why))
		if downtime.To-downtime.From > briefDowntime && !downtime.Cause.ProcessSurvives() {
			list = append(list, n.newEvent(downtime.To, kindStarted, "started%s", n.releaseChangeSuffix(downtime.To)))
		}
	}
	list = append(list, n.startEvents()...)
	if side := map[bool]string{true: "ahead of", false: "behind"}[n.clockLead > 0]; n.HasLog && n.clockLead != 0 {
		list = append(list, n.newEvent(n.processes[0].FirstTime, "clock-skew",
			"had a clock %s %s its peers (its timestamps are corrected here)", wording.Duration(n.clockLead.Abs()), side))
	}
	if n.logCoverageStart() == 0 && n.processes[0].FirstTime > b.From+minute {
		list = append(list, n.newEvent(n.processes[0].FirstTime, kindJoined, "joined as a new node"))
	}
	return list
}

// startEvents returns an event for each start of n that found no metadata quorum, and for each
// change of its address.
func (n *nodeHistory) startEvents() (list []Event) {
	var registered *serverlog.Process // the last process that joined the cluster
	for _, p := range n.processes {
		if p.LacksQuorum() {
			list = append(list, n.newEvent(p.FirstTime, kindNoQuorum, "started, but could not join the cluster without a metadata quorum"))
		}
		if from, to := p.MovedFrom(cmp.Or(registered, p.Process)); from != "" {
			list = append(list, n.newEvent(p.FirstTime, kindAddressChanged, "changed its address from %s to %s", from, to))
		}
		if p.AdvertisedAddress != "" {
			registered = p.Process
		}
	}
	return list
}

// releaseChangeSuffix returns a phrase that names the old and new release if the process that n
// started at the given time runs a different release than its predecessor, and otherwise "".
func (n *nodeHistory) releaseChangeSuffix(at Time) string {
	i := countBefore(n.processes, at)
	if i > 0 && i < len(n.processes) && n.processes[i].FirstTime == at {
		if was, is := n.processes[i-1].Release, n.processes[i].Release; was != is && !was.IsZero() && !is.IsZero() {
			return fmt.Sprintf(" with Restate %v instead of %v", is, was)
		}
	}
	return ""
}

// An eventTemplate is the wording for one kind of log message. noun is "log" or "partition" (or a
// phrase ending in it), and is empty for events of a node. The failure reason, if any, is appended
// to the text.
type eventTemplate struct{ kind, noun, singular, plural string }

var eventTemplates = map[serverlog.Kind]eventTemplate{
	serverlog.TrimRequested:         {"log-trimmed", "log", "trimmed manually beyond the latest snapshot", ""},
	serverlog.SegmentSealed:         {kindLogReconfigured, "log", "reconfigured manually", ""},
	serverlog.SealRequested:         {"log-sealed", "log", "sealed manually", ""},
	serverlog.SnapshotRequested:     {kindManualSnapshot, "snapshot of partition", "created manually", ""},
	serverlog.SnapshotRequestFailed: {kindSnapshotFailed, "snapshot of partition", "requested manually, but failed", ""},
	serverlog.SnapshotFailed:        {kindSnapshotFailed, "snapshot of partition", "failed", ""},
	serverlog.RepositoryUnreadable:  {"repository-unreadable", "", "cannot read the snapshot repository", ""},
	serverlog.ReconfigurationFailed: {"reconfiguration-failed", "log", "cannot get a new segment", "cannot get a new segment"},
	serverlog.ProcessorFailed:       {kindStartFailed, "partition", "fails to start", "fail to start"},
	serverlog.NoSpareLogServer:      {kindNoSpareLogServer, "log", "has no spare log server", "have no spare log server"},
	serverlog.AppendWaveFailed:      {"append-failed", "log", "not writable: too few log servers respond", ""},
	serverlog.LeaderElectionFailed: {"leader-election-failed", "partition", "cannot elect a leader: the metadata store is unresponsive",
		"cannot elect a leader: the metadata store is unresponsive"},
	serverlog.PeerClockAhead:      {"clock-skew", "", "had a clock ahead of its peers", ""},
	serverlog.PeerDiskReplaced:    {"disk-lost", "", "restarted with an empty disk", ""},
	serverlog.LogStoreDisabled:    {"writes-rejected", "", "rejects writes until it is restarted", ""},
	serverlog.SchedulerDisabled:   {"scheduler-disabled", "", "runs no invocations: worker.disable-scheduler is set", ""},
	serverlog.MemoryOvercommitted: {"memory-overcommitted", "", "may use more memory than it has", ""},
	serverlog.FatalError:          {kindStartFailed, "", "exited at startup", "exited at every startup"},
	serverlog.ServiceUnreachable:  {kindServiceDown, "", "was unreachable", ""},
}

// episodeGap is the longest pause between two messages that belong to the same episode.
const episodeGap = 30 * second

// An episodeKey identifies the messages that can be merged into one episode.
type episodeKey struct {
	serverlog.Kind
	reason serverlog.Reason
	node   cluster.NodeID
	name   string // set if the subject is a service or an unidentified server
}

func episodeKeyOf(m message) (episodeKey, Interval) {
	s := episodeKey{Kind: m.Kind, reason: m.Reason}
	switch node := cmp.Or(m.Peer.ID, m.Process.Node.ID); {
	case m.Kind == serverlog.ServiceUnreachable:
		s.name = "service at " + m.Subject
	case eventTemplates[m.Kind].noun != "":
	case node == 0:
		s.name = cmp.Or(m.Process.Name, "The server")
	default:
		s.node = node
	}
	return s, Interval{From: m.Time, To: m.LastTime}
}

// episodeEvents returns an event for each episode: a series of log messages with the same kind,
// reason and subject. Episodes cover failures of logs and partitions, and operator commands.
func (b *builder) episodeEvents() (list []Event) {
	snapshotLSNs, nextSegments := make(map[uint32]uint64), make(map[uint32]uint64)
	for _, run := range groupConsecutive(slices.DeleteFunc(slices.Clone(b.messages), func(m message) bool {
		return !b.isEpisodeMessage(m, snapshotLSNs, nextSegments)
	}), episodeGap, episodeKeyOf) {
		var ids []cluster.PartitionID
		s, span := episodeKeyOf(run[0])
		template, count := eventTemplates[s.Kind], 0
		for _, m := range run {
			span.To, count = max(span.To, m.LastTime), count+int(m.Count)
			if i, found := slices.BinarySearch(ids, cluster.PartitionID(m.ID)); !found && template.noun != "" {
				ids = slices.Insert(ids, i, cluster.PartitionID(m.ID))
			}
		}
		what := s.name + wording.NounWithIDs(template.noun, ids) + " " +
			wording.Plural(cmp.Or(len(ids), count), template.singular, cmp.Or(template.plural, template.singular))
		e := b.node(s.node).newEvent(span.From, template.kind, "%s%s", strings.TrimSpace(what), reasonSuffix(s.reason))
		e.LastTime, e.Count = span.To, count
		e.Partitions, e.reason = ids, s.reason
		list = append(list, e)
	}
	return slices.DeleteFunc(list, func(e Event) bool { return e.Kind == kindServiceDown && e.LastTime-e.Time <= timeTolerance })
}

// isEpisodeMessage reports whether m belongs in an episode. It must be called in chronological
// order, because it records each log's latest snapshot LSN in snapshotLSNs and its next unsealed
// segment in nextSegments.
func (b *builder) isEpisodeMessage(m message, snapshotLSNs, nextSegments map[uint32]uint64) bool {
	switch m.Kind {
	case serverlog.SnapshotAvailable:
		snapshotLSNs[m.ID] = max(snapshotLSNs[m.ID], m.Number)
	case serverlog.SnapshotRequested:
		return !b.hasFailedSnapshotRequest(m.ID, Interval{From: m.LastTime, To: m.LastTime + maxSnapshotDuration}) &&
			!overlapsAny(b.byKind[serverlog.SnapshotFailed], m.ID, Interval{From: m.LastTime, To: m.LastTime + timeTolerance})
	case serverlog.SnapshotFailed: // otherwise the failed request is reported
		return !b.hasFailedSnapshotRequest(m.ID, Interval{From: m.Time, To: m.LastTime + timeTolerance})
	case serverlog.TrimRequested:
		newest, known := snapshotLSNs[m.ID]
		return known && m.Number > newest && m.Time >= b.allLogsSince
	case serverlog.SegmentSealed:
		// otherwise a node is catching up on a seal that it missed
		isNew := m.Number >= nextSegments[m.ID]
		nextSegments[m.ID] = max(nextSegments[m.ID], m.Number+1)
		return isNew && b.isManualSeal(m)
	case serverlog.ReconfigurationFailed:
		return m.LastTime-m.Time+m.Duration >= briefDowntime/3
	case serverlog.ProcessorFailed:
		return m.Reason != serverlog.ReasonFastForward
	case serverlog.PeerClockAhead: // a paused process sees all other clocks as ahead
		by := b.node(m.Process.Node.ID)
		return !by.isDown(m.Time, timeTolerance) || by.lastDowntime(m.Time).Cause != Paused
	case serverlog.FatalError: // for an identified node, the failure is reported as a downtime
		return m.Process.Node.ID == 0
	// with identified logs, these are reported as partition outages
	case serverlog.AppendWaveFailed, serverlog.LeaderElectionFailed:
		return b.unidentifiedLogs > 0
	}
	return eventTemplates[m.Kind].kind != ""
}

// maxSnapshotDuration is how long after a snapshot request its failure is looked for.
const maxSnapshotDuration = minute

// hasFailedSnapshotRequest reports whether a request for a snapshot of a partition failed during
// the interval.
func (b *builder) hasFailedSnapshotRequest(partition uint32, during Interval) bool {
	return overlapsAny(b.byKind[serverlog.SnapshotRequestFailed], partition, during)
}

// overlapsAny reports whether one of messages is about the partition, and was logged or repeated
// during the interval.
func overlapsAny(messages []message, partition uint32, during Interval) bool {
	return slices.ContainsFunc(messages, func(m message) bool {
		return m.ID == partition && m.Time <= during.To && m.LastTime >= during.From
	})
}

// isManualSeal reports whether an operator caused the SegmentSealed message. Servers seal logs
// automatically after failures, and log the cause within milliseconds of the seal. It returns false
// unless the logs of all nodes cover that time.
func (b *builder) isManualSeal(sealed message) bool {
	at := sealed.Time
	if at-briefDowntime < b.allLogsSince || firstOverlap(b.logGaps, Interval{From: at - episodeGap, To: at + timeTolerance}) != nil {
		return false
	}
	for _, kind := range []serverlog.Kind{serverlog.AppendWaveFailed, serverlog.AppendFailed, serverlog.PeerDead,
		serverlog.ProcessPaused, serverlog.ShuttingDown, serverlog.PeerStopping} {
		if len(startingBetween(b.byKind[kind], at-2*second, at+second)) > 0 {
			return false
		}
	}
	// After a node returns, servers repeat the seals that it missed.
	returned := slices.ContainsFunc(b.sortedNodes, func(n *nodeHistory) bool {
		return n.isDown(at, briefDowntime) && n.lastDowntime(at).To != 0
	})
	return !returned && !slices.ContainsFunc(slices.Concat(firstMessagesBetween(b.byPartition[sealed.ID],
		at-episodeGap, at+2*second), firstMessagesBetween(b.byKind[serverlog.SegmentSealed], at-2*second, at)), func(m message) bool {
		just := m.Time > at-2*second && m.ID == sealed.ID
		switch m.Kind {
		case serverlog.PlacementImproving, serverlog.BecameLeader:
			return just
		case serverlog.LogReconfigured, serverlog.SegmentSealed:
			return just && m.Time < at
		}
		return m.Kind == serverlog.AppendWaveFailed
	})
}

// brokenLinkEvents returns an event for each period in which two running nodes could not reach each
// other. Each node must report a failed append to the other or a lost connection, and at least one
// report must be a failed append.
func (b *builder) brokenLinkEvents() (list []Event) {
	type linkFailure struct {
		Interval
		reporter, target cluster.NodeID
		failedAppend     bool
	}
	var reports []linkFailure
	for _, m := range b.messages {
		blamed, from := m.Nodes, m.Time-firstAppendWaveTimeout
		if m.Kind == serverlog.PeerDisconnected {
			blamed, from = []cluster.NodeID{m.Peer.ID}, m.Time
		} else if m.Kind != serverlog.AppendWaveFailed {
			continue
		}
		for _, id := range blamed {
			by, peer := b.node(m.Process.Node.ID), b.node(id)
			if by.ID != 0 && peer.ID != 0 && !by.isDown(m.Time, 0) && !peer.isDown(m.Time+timeTolerance, timeTolerance+briefDowntime) {
				reports = append(reports, linkFailure{Interval{From: from, To: m.LastTime}, by.ID, id,
					m.Kind == serverlog.AppendWaveFailed})
			}
		}
	}
	endpoints := func(report linkFailure) ([2]cluster.NodeID, Interval) {
		return [2]cluster.NodeID{min(report.reporter, report.target), max(report.reporter, report.target)}, report.Interval
	}
	for _, period := range groupConsecutive(reports, 2*episodeGap, endpoints) {
		nodes, span := endpoints(period[0])
		mutual, failedAppend := false, false
		for _, report := range period {
			span.From, span.To = min(span.From, report.From), max(span.To, report.To)
			mutual, failedAppend = mutual || report.reporter != period[0].reporter, failedAppend || report.failedAppend
		}
		if mutual && failedAppend {
			e := new(nodeHistory).newEvent(span.From, kindBrokenLink, "%s and %s could not reach each other for %s",
				b.node(nodes[0]).displayName, b.node(nodes[1]).displayName, wording.Duration(span.length()))
			e.LastTime = span.To
			list = append(list, e)
		}
	}
	return list
}
