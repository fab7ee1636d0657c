package timeline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// newEvent returns an event that happened once to n. Use a zero node for an event of the cluster, a
// log or a partition.
func (n *nodeHistory) newEvent(at Time, kind, format string, arguments ...any) Event {
	what, name := fmt.Sprintf(format, arguments...), n.labelAt(at)
	return Event{
		Time:        at,
		LastTime:    at,
		Count:       1,
		Node:        cluster.OptionalNodeID(n.ID),
		Name:        name,
		Kind:        kind,
		Description: what,
		Title:       strings.TrimSpace(name + " " + what),
	}
}

// collectEvents returns all events of the server logs, in order.
func (cv *clusterView) collectEvents(partitions []Partition, migrations []unavailability) []Event {
	list := []Event{}
	for _, n := range cv.sortedNodes {
		list = append(list, cv.nodeEvents(n)...)
	}
	list = append(list, cv.episodeEvents()...)
	list = append(list, migrationEvents(migrations)...)
	list = append(list, cv.brokenLinkEvents()...)
	list = append(list, logWritableEvents(partitions)...)
	list = append(list, cv.metadataDepartureEvents()...)
	slices.SortStableFunc(list, compareStartTimes)
	return list
}

// logWritableEvents returns events such as "logs 1-3 are writable again". They mark the end of
// outages in which the leaders of partitions were waiting to retry an append. Outages that ended
// together share one event. An outage that a new leader ended gets none.
func logWritableEvents(partitions []Partition) (list []Event) {
	waited := slices.DeleteFunc(unavailabilitiesOf(partitions), func(s unavailability) bool {
		return s.wait != waitForRetry || s.endsBy == 0 || s.hasOpenEnd()
	})
	for _, group := range groupOutages(waited, Interval.end, timeTolerance) {
		logs := partitionIDs(group)
		e := new(nodeHistory).newEvent(group[0].To, kindLogWritable, "%s %s writable again",
			wording.NounWithIDs("log", logs), wording.Plural(len(logs), "is", "are"))
		e.Partitions = logs
		list = append(list, e)
	}
	return list
}

// metadataDepartureEvents returns an event for each node that left the metadata cluster.
func (cv *clusterView) metadataDepartureEvents() (list []Event) {
	changed := cv.logs.byKind[serverlog.MetadataMembersChanged]
	for i := 1; i < len(changed); i++ {
		for _, id := range lists.Without(changed[i-1].Nodes, changed[i].Nodes) {
			left := cv.node(id).newEvent(changed[i].Time, kindLeftMetadataStore, "left the metadata cluster")
			list = append(list, left)
		}
	}
	return list
}

// nodeEvents returns the downtimes, restarts, clock corrections and the joining of node as events.
func (cv *clusterView) nodeEvents(node *nodeHistory) (list []Event) {
	for _, downtime := range node.Downtimes {
		list = append(list, cv.downtimeEvents(node, downtime)...)
	}
	list = append(list, node.startEvents()...)
	if node.HasLog && node.clockLead != 0 {
		side := "behind"
		if node.clockLead > 0 {
			side = "ahead of"
		}
		skew := wording.Duration(node.clockLead.Abs())
		list = append(list, node.newEvent(node.clockLeadSince, "clock-skew",
			"had a clock %s %s its peers (its timestamps are corrected here)", skew, side))
	}
	if node.logCoverageStart() == 0 && node.processes[0].FirstTime > cv.logs.from+minute {
		list = append(list, node.newEvent(node.processes[0].FirstTime, kindJoined, "joined as a new node"))
	}
	return list
}

// downtimeEvents returns the events of one downtime: the failed starts, if any, the beginning, and
// the restart unless it followed within briefDowntime.
func (cv *clusterView) downtimeEvents(node *nodeHistory, downtime Downtime) (list []Event) {
	what := downtime.phrase()
	why := reasonSuffix(downtime.Reason, downtime.QuotedFrom)
	var backAfter, upgradedAt Time
	if downtime.FailedStarts > 0 {
		first, last := downtime.firstStart, downtime.lastStart
		e := node.newEvent(downtime.FirstFailedStart, kindStartFailed, "exited %s%s%s",
			wording.Plural(downtime.FailedStarts, "at startup", "at every startup"), first.suffix(),
			wording.If(last.reason != first.reason, ", and later"+last.suffix()))
		e.LastTime = max(downtime.To, downtime.FirstFailedStart)
		e.Count = downtime.FailedStarts
		list = append(list, e)
		// An error that the starts repeat is stated once. Each panic has a place of its own.
		why = wording.If(downtime.exit.isPanic || downtime.exit.reason != first.reason, downtime.exit.suffix())
	}
	switch {
	// The failed starts have an event of their own, so do not mention a start here.
	case downtime.AtLeast && downtime.Cause == Crashed && downtime.FailedStarts > 0:
		what = phrase{"had crashed unobserved", "had crashed unobserved"}
	case downtime.AtLeast && downtime.Cause == Crashed:
		what = phrase{"started after an unobserved crash", "started after an unobserved crash"}
	case downtime.FailedStarts > 0, downtime.runningBy != 0, node.changesHolderIn(downtime.Interval):
	case downtime.Cause.ProcessSurvives() && downtime.To != 0:
		what = what.followedBy(" for " + wording.Duration(downtime.length()))
	case downtime.To == 0 && cv.logs.to-downtime.From > minute && !cv.hasRunAfter(node, downtime.From):
		what = what.followedBy(" and did not return")
	case downtime.length() <= briefDowntime:
		untilReady := max(downtime.To, downtime.ReadyTime) - downtime.From // a started process still has to join
		what = describeRestart(downtime.Cause, untilReady, untilReady)
		if change := node.releaseChangeSuffix(downtime.To); change != "" {
			why, upgradedAt = change+why, downtime.To
		}
		if why == "" {
			backAfter = untilReady
		}
	}
	began := node.newEvent(downtime.From, string(downtime.Cause), "%s%s", what.one, why)
	began.describe(what.followedBy(why))
	began.backAfter, began.upgradedAt = backAfter, upgradedAt
	isShortPause := downtime.Cause == Paused && downtime.length() <= briefDowntime
	if isLate := downtime.Cause == Slow && downtime.To != 0; isLate || isShortPause {
		began.stalledFor = downtime.length()
	}
	list = append(list, began)
	return append(list, node.returnEvents(downtime)...)
}

// returnEvents returns the events for the start of n that ended the given downtime, or may have
// ended it. A start within briefDowntime normally gets none, because the event for the beginning of
// the downtime mentions it. That event does not if starts have failed in between.
func (n *nodeHistory) returnEvents(downtime Downtime) (list []Event) {
	if at := downtime.runningBy; at != 0 {
		list = append(list, n.newEvent(at, kindStarted, "was running again, but no server log shows its start"))
	}
	isOwnEvent := downtime.To-downtime.From > briefDowntime || downtime.To != 0 && downtime.FailedStarts > 0 ||
		n.changesHolderIn(downtime.Interval)
	if isOwnEvent && !downtime.Cause.ProcessSurvives() && downtime.To != downtime.runningBy {
		change, verb := n.releaseChangeSuffix(downtime.To), "started"
		// Peers see only the return. The process may have waited long for a quorum or the network.
		if len(startingNear(n.ownMessages[serverlog.ServerStarting], downtime.To)) == 0 {
			verb = "was running again"
		}
		started := n.newEvent(downtime.To, kindStarted, "%s%s", verb, change)
		if change != "" {
			started.upgradedAt = downtime.To
		}
		list = append(list, started)
	}
	if at := downtime.unprovenStart; at > downtime.From {
		list = append(list, n.newEvent(at, kindStarted, "started, but nothing shows that it became ready"))
	}
	return list
}

func describeRestart(cause Cause, shortest, longest Time) phrase {
	return causePhrases[cause].followedBy(", back after " + wording.DurationRange(shortest, longest))
}

// hasRunAfter reports whether n ran again after a downtime that began at the given time and lasts
// to the end of the logs: either its log contains a later process, or a capture after the end of
// the logs shows it alive.
func (cv *clusterView) hasRunAfter(n *nodeHistory, at Time) bool {
	return len(startingBetween(n.processes, at+1, endOfTime)) > 0 || cv.isCapturedAlive(n, Interval{From: cv.logs.to})
}

// startEvents returns an event for each start of n that found no metadata quorum, and for each
// change of its address.
func (n *nodeHistory) startEvents() (list []Event) {
	var registered *serverlog.Process // the last process that joined the cluster
	for _, p := range n.processes {
		if registered != nil && n.changesHolderIn(Interval{From: registered.FirstTime, To: p.FirstTime}) {
			registered = nil // the address was that of another server
		}
		if p.LacksQuorum() {
			list = append(list, n.newEvent(p.FirstTime, kindNoQuorum,
				"started, but could not join the cluster without a metadata quorum"))
		}
		if from, to := p.MovedFrom(cmp.Or(registered, p.Process)); from != "" {
			list = append(list, n.newEvent(p.FirstTime, kindAddressChanged, "changed its address from %s to %s",
				from, to))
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
	isRestart := i > 0 && i < len(n.processes) && n.processes[i].FirstTime == at
	if !isRestart {
		return ""
	}
	before, after := n.processes[i-1].Release, n.processes[i].Release
	if before == after || before.IsZero() || after.IsZero() {
		return ""
	}
	return fmt.Sprintf(" with Restate %v instead of %v", after, before)
}

// An eventTemplate is the wording of the event for one kind of log message. kind is the Event.Kind.
// noun is "log" or "partition", or a phrase that ends in one of them, and is empty for events of a
// node. singular and plural are the text of the event, to which the reason of a failure is
// appended. plural is empty if it equals singular.
type eventTemplate struct{ kind, noun, singular, plural string }

var eventTemplates = map[serverlog.Kind]eventTemplate{
	serverlog.TrimRequested:     {kindLogTrimmed, "log", "trimmed manually beyond the latest snapshot", ""},
	serverlog.SegmentSealed:     {kindLogReconfigured, "log", "reconfigured", ""},
	serverlog.SealRequested:     {"log-sealed", "log", "sealed manually", ""},
	serverlog.SnapshotRequested: {kindManualSnapshot, "snapshot of partition", "created manually", ""},
	serverlog.SnapshotRequestFailed: {
		kindSnapshotFailed, "snapshot of partition", "requested manually, but failed", "",
	},
	serverlog.SnapshotFailed:        {kindSnapshotFailed, "snapshot of partition", "failed", ""},
	serverlog.RepositoryUnreadable:  {kindRepositoryUnreadable, "", "cannot read the snapshot repository", ""},
	serverlog.ReconfigurationFailed: {"reconfiguration-failed", "log", "cannot get a new segment", ""},
	serverlog.ProcessorFailed:       {kindStartFailed, "partition", "fails to start", "fail to start"},
	serverlog.NoSpareLogServer: {
		kindNoSpareLogServer, "log", "has no spare log server", "have no spare log server",
	},
	serverlog.AppendWaveFailed:     {"append-failed", "log", "not writable: too few log servers respond", ""},
	serverlog.LeaderElectionFailed: {"leader-election-failed", "partition", "cannot elect a leader", ""},
	serverlog.PeerClockAhead:       {"clock-skew", "", "had a clock ahead of its peers", ""},
	serverlog.PeerDiskReplaced:     {kindDiskLost, "", "restarted with an empty disk", ""},
	serverlog.LogStoreDisabled:     {kindWritesRejected, "", "rejects writes until it is restarted", ""},
	serverlog.SchedulerDisabled: {
		"scheduler-disabled", "", "runs no invocations: worker.disable-scheduler is set", "",
	},
	serverlog.MemoryOvercommitted: {"memory-overcommitted", "", "may use more memory than it has", ""},
	serverlog.FatalError:          {kindStartFailed, "", "exited at startup", "exited at every startup"},
	serverlog.Panicked:            {kindStartFailed, "", "exited at startup", "exited at every startup"},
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

func episodeKeyOf(entry message) (episodeKey, Interval) {
	key := episodeKey{Kind: entry.Kind, reason: entry.shownReason()}
	switch node := cmp.Or(entry.Peer.ID, entry.Process.Node.ID); {
	case entry.Kind == serverlog.ServiceUnreachable:
		key.name = "service at " + entry.Subject
	case eventTemplates[entry.Kind].noun != "": // one episode covers all logs or partitions
	case node == 0:
		key.name = cmp.Or(entry.Process.Name, "The server")
	default:
		key.node = node
	}
	return key, Interval{From: entry.Time, To: entry.LastTime}
}

// episodeEvents returns an event for each episode: a series of log messages with the same kind,
// reason and subject. Episodes cover failures of logs and partitions, and operator commands.
func (cv *clusterView) episodeEvents() (list []Event) {
	snapshotLSNs := make(map[uint32]uint64)
	nextSegments := make(map[uint32]uint64)
	relevant := lists.Filter(cv.logs.messages, func(m message) bool {
		return cv.trackEpisodeMessage(m, snapshotLSNs, nextSegments)
	})
	for _, episode := range groupConsecutive(relevant, episodeGap, episodeKeyOf) {
		event := cv.episodeEvent(episode)
		isBriefServiceOutage := event.Kind == kindServiceDown && event.LastTime-event.Time <= timeTolerance
		if !isBriefServiceOutage {
			list = append(list, event)
		}
	}
	return list
}

// episodeEvent summarizes the messages of one episode, of which there must be at least one.
func (cv *clusterView) episodeEvent(episode []message) Event {
	key, span := episodeKeyOf(episode[0])
	template := eventTemplates[key.Kind]
	var ids []cluster.PartitionID
	count := 0
	for _, m := range episode {
		span.To = max(span.To, m.LastTime)
		count += int(m.Count)
		if i, found := slices.BinarySearch(ids, cluster.PartitionID(m.ID)); !found && template.noun != "" {
			ids = slices.Insert(ids, i, cluster.PartitionID(m.ID))
		}
	}
	subject := key.name + wording.NounWithIDs(template.noun, ids)
	verb := wording.Plural(cmp.Or(len(ids), count), template.singular, cmp.Or(template.plural, template.singular))
	// Only a second process exited, which could not start beside the running node.
	if episode[0].Process.IsBlocked && cv.node(key.node).HasLog {
		verb = "had a further process that " + verb
	}
	what := strings.TrimSpace(subject + " " + verb)
	why := reasonSuffix(key.reason, episode[0].quotedFrom())
	event := cv.node(key.node).newEvent(span.From, template.kind, "%s%s", what, why)
	event.LastTime = span.To
	// Count only a node's own messages. Peers repeat their report of something that happened once.
	if episode[0].Peer.ID == 0 {
		event.Count = count
	}
	event.Partitions = ids
	event.reason = key.reason
	return event
}

// trackEpisodeMessage reports whether entry should be reported as a part of an episode (see
// episodeEvents). It also updates two maps, whose keys are the ids of replicated logs: snapshotLSNs
// holds the LSN of the latest snapshot, and nextSegments holds the next unsealed segment. It must
// be called for the messages in chronological order.
func (cv *clusterView) trackEpisodeMessage(entry message, snapshotLSNs, nextSegments map[uint32]uint64) bool {
	switch entry.Kind {
	case serverlog.SnapshotAvailable:
		snapshotLSNs[entry.ID] = max(snapshotLSNs[entry.ID], entry.Number)
	case serverlog.SnapshotRequested:
		request := Interval{From: entry.LastTime, To: entry.LastTime + maxSnapshotDuration}
		start := Interval{From: entry.LastTime, To: entry.LastTime + timeTolerance}
		return !cv.hasFailedSnapshotRequest(entry.ID, request) &&
			!overlapsAny(cv.logs.byKind[serverlog.SnapshotFailed], entry.ID, start)
	case serverlog.SnapshotFailed: // otherwise the failed request is reported
		return !cv.hasFailedSnapshotRequest(entry.ID, Interval{From: entry.Time, To: entry.LastTime + timeTolerance})
	case serverlog.TrimRequested:
		newest, known := snapshotLSNs[entry.ID]
		return known && entry.Number > newest && entry.Time >= cv.allLogsSince
	case serverlog.SegmentSealed:
		// otherwise a node is catching up on a seal that it missed
		isNew := entry.Number >= nextSegments[entry.ID]
		nextSegments[entry.ID] = max(nextSegments[entry.ID], entry.Number+1)
		return isNew && cv.isUnexplainedSeal(entry)
	case serverlog.ReconfigurationFailed:
		return entry.LastTime-cv.lacksSegmentSince(entry) >= briefDowntime/3
	case serverlog.NoSpareLogServer:
		return !cv.isWhileForming(entry)
	case serverlog.ProcessorFailed:
		return entry.Reason != serverlog.ReasonFastForward
	case serverlog.PeerClockAhead: // a paused process sees all other clocks as ahead
		writer := cv.node(entry.Process.Node.ID)
		return !writer.isDown(entry.Time, timeTolerance) || writer.lastDowntime(entry.Time).Cause != Paused
	// The fatal error of an identified node is normally reported as a part of its downtime.
	case serverlog.FatalError:
		id := entry.Process.Node.ID
		return id == 0 || entry.Process.IsBlocked && !cv.node(id).hasFailedStartAt(entry.Time)
	case serverlog.Panicked:
		return entry.IsPanic && entry.Process.HasStart && entry.Process.Node.ID == 0
	// With identified logs, these are reported as partition outages. A rejected write is their
	// cause.
	case serverlog.AppendWaveFailed, serverlog.LeaderElectionFailed:
		return entry.Time <= cv.logs.unidentified.until || cv.lateLogsSince == endOfTime || entry.Reason.IsRejectedWrite()
	}
	return eventTemplates[entry.Kind].kind != ""
}

// isWhileForming reports whether entry was logged while a new cluster was still forming. The logs
// must begin with the first start of the cluster. Some node must have joined for the first time in
// the first minute of the logs, and not have been ready for writes yet at the time of entry.
func (cv *clusterView) isWhileForming(entry message) bool {
	joins := startingBetween(cv.logs.byKind[serverlog.JoinedCluster], entry.Time, max(entry.Time, cv.logs.from+minute))
	return !cv.beginsMidRun && !cv.beginsWithRestart && slices.ContainsFunc(joins, func(join message) bool {
		return join.Process.Node.Generation == 1 && entry.LastTime <= join.Time+briefDowntime
	})
}

// maxSnapshotDuration is how long after a snapshot request its failure is looked for.
const maxSnapshotDuration = minute

// hasFailedSnapshotRequest reports whether a request for a snapshot of a partition failed during
// the interval.
func (cv *clusterView) hasFailedSnapshotRequest(partition uint32, during Interval) bool {
	return overlapsAny(cv.logs.byKind[serverlog.SnapshotRequestFailed], partition, during)
}

// overlapsAny reports whether one of messages is about the partition, and was logged or repeated
// during the interval.
func overlapsAny(messages []message, partition uint32, during Interval) bool {
	return slices.ContainsFunc(messages, func(m message) bool {
		return m.ID == partition && m.Time <= during.To && m.LastTime >= during.From
	})
}

// lacksSegmentSince returns the time since which the replicated log in the ReconfigurationFailed
// message has been waiting for a new segment. A replaced leader logs its failure even if its
// successor has added a segment meanwhile, so the wait counts from the last such addition.
func (cv *clusterView) lacksSegmentSince(failed message) Time {
	since := failed.Time - failed.Duration
	for _, m := range firstMessagesBetween(cv.logs.byPartition[failed.ID], since, failed.Time) {
		if m.Kind == serverlog.LogReconfigured {
			since = m.Time
		}
	}
	return since
}

// isUnexplainedSeal reports whether no other event, such as a failover, explains the given
// SegmentSealed message. That does not prove that an operator sealed the segment: a slow automatic
// seal looks like one by `restatectl logs reconfigure`. It returns false unless the logs of all
// nodes cover that time.
func (cv *clusterView) isUnexplainedSeal(sealed message) bool {
	at := sealed.Time
	around := Interval{From: at - episodeGap, To: at + timeTolerance}
	if at-briefDowntime < cv.allLogsSince || firstOverlap(cv.logGaps, around) != nil {
		return false
	}
	return !cv.hasFailureOrReturnNear(at) && !cv.hasOwnReasonToSeal(sealed)
}

// hasFailureOrReturnNear reports whether a node or an append failed around the given time, or a
// node was returning from a downtime.
func (cv *clusterView) hasFailureOrReturnNear(at Time) bool {
	for _, kind := range []serverlog.Kind{serverlog.AppendWaveFailed, serverlog.AppendFailed, serverlog.PeerDead,
		serverlog.ProcessPaused, serverlog.ShuttingDown, serverlog.PeerStopping} {
		if len(startingBetween(cv.logs.byKind[kind], at-2*second, at+second)) > 0 {
			return true
		}
	}
	// After a node returns, servers repeat the seals that it missed.
	return slices.ContainsFunc(cv.sortedNodes, func(n *nodeHistory) bool {
		return n.isDown(at, briefDowntime) && n.lastDowntime(at).To != 0
	})
}

// hasOwnReasonToSeal reports whether other messages about the same log explain the seal.
func (cv *clusterView) hasOwnReasonToSeal(sealed message) bool {
	at := sealed.Time
	explainsSeal := func(m message) bool {
		isRecent := m.Time > at-2*second && m.ID == sealed.ID
		switch m.Kind {
		case serverlog.PlacementImproving, serverlog.BecameLeader:
			return isRecent
		case serverlog.LogReconfigured, serverlog.SegmentSealed:
			return isRecent && m.Time < at
		}
		return m.Kind == serverlog.AppendWaveFailed
	}
	ofPartition := firstMessagesBetween(cv.logs.byPartition[sealed.ID], at-episodeGap, at+2*second)
	earlierSeals := firstMessagesBetween(cv.logs.sealsByLog[sealed.ID], at-2*second, at)
	return slices.ContainsFunc(ofPartition, explainsSeal) || slices.ContainsFunc(earlierSeals, explainsSeal)
}

// A linkFailure is the report of a running node that it could not reach another running node.
type linkFailure struct {
	Interval
	reporter, target cluster.NodeID
	failedAppend     bool // otherwise a connection was lost
}

// endpoints returns the two nodes in ascending order, and the time of the failure.
func (f linkFailure) endpoints() ([2]cluster.NodeID, Interval) {
	return [2]cluster.NodeID{min(f.reporter, f.target), max(f.reporter, f.target)}, f.Interval
}

func (cv *clusterView) linkFailures() (failures []linkFailure) {
	add := func(entry message, target cluster.NodeID, from Time) {
		writer := cv.node(entry.Process.Node.ID)
		peer := cv.node(target)
		// Require the full logs of both nodes, because warnings alone do not show when a node was down.
		areBothUp := writer.HasLog && peer.HasLog && !writer.isDown(entry.Time, 0) &&
			!peer.isDown(entry.Time+timeTolerance, timeTolerance+briefDowntime)
		if areBothUp {
			span := Interval{From: from, To: entry.LastTime}
			failures = append(failures, linkFailure{span, writer.ID, target, entry.Kind == serverlog.AppendWaveFailed})
		}
	}
	for _, entry := range cv.logs.messages {
		switch entry.Kind {
		case serverlog.PeerDisconnected:
			add(entry, entry.Peer.ID, entry.Time)
		case serverlog.AppendWaveFailed:
			for _, id := range entry.Nodes {
				add(entry, id, entry.Time-firstAppendWaveTimeout)
			}
		}
	}
	return failures
}

// brokenLinkEvents returns an event for each period in which two running nodes could not reach each
// other. Each node must report a failed append to the other or a lost connection, and at least one
// report must be a failed append.
func (cv *clusterView) brokenLinkEvents() (list []Event) {
	for _, period := range groupConsecutive(cv.linkFailures(), 2*episodeGap, linkFailure.endpoints) {
		nodes, span := period[0].endpoints()
		var mutual, failedAppend bool
		for _, report := range period {
			span.From = min(span.From, report.From)
			span.To = max(span.To, report.To)
			mutual = mutual || report.reporter != period[0].reporter
			failedAppend = failedAppend || report.failedAppend
		}
		if mutual && failedAppend {
			e := new(nodeHistory).newEvent(span.From, kindBrokenLink, "%s and %s could not reach each other for %s",
				cv.node(nodes[0]).labelAt(span.From), cv.node(nodes[1]).labelAt(span.From),
				wording.Duration(span.length()))
			e.LastTime = span.To
			list = append(list, e)
		}
	}
	return list
}

// migrationEvents returns the events for the given migrations of partitions to Restate 1.8.
// Migrations whose outages began together share one event.
func migrationEvents(migrations []unavailability) []Event {
	return lists.Map(groupOutages(migrations, Interval.startTime, timeTolerance), func(group outage) Event {
		ids := partitionIDs(group)
		e := new(nodeHistory).newEvent(group[0].From, kindMigration, "%s began the migration to Restate 1.8",
			wording.NounWithIDs("partition", ids))
		e.Partitions = ids
		return e
	})
}
