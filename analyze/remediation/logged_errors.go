package remediation

import (
	"cmp"
	"maps"
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverlog"
)

// actionByExitReason maps the reasons for which a server exits to their specific remedies.
var actionByExitReason = map[serverlog.Reason]actions.Kind{
	serverlog.ReasonClusterName:    actions.FixClusterName,
	serverlog.ReasonSkippedRelease: actions.StartPreviousRelease,
	serverlog.ReasonCorruptFiles:   actions.SetAsideCorruptData,
}

// remediesExit reports whether an action is the remedy for a logged fatal error.
func remediesExit(kind actions.Kind) bool {
	return kind == actions.FixLoggedError || slices.Contains(exitActions, kind)
}

var exitActions = slices.Collect(maps.Values(actionByExitReason))

// onRetainedVolumes returns those of ids, which must be down or crash-looping, that probably exit
// because they have the volume of a removed node. Measured with Restate 1.7.12 and 1.8.1: such a server
// registers under a new id, and its log server never leaves the state provisioning.
func onRetainedVolumes(status *health.Status, ids []cluster.NodeID) []cluster.NodeID {
	e := status.Evidence()
	ids = filter(ids, func(id cluster.NodeID) bool { return isUnprovisionedLogServer(e.EffectiveNodes.Get(id)) })
	if len(ids) == 0 {
		return nil
	}
	members := membersAmong(status, sortedUnique(ids))
	removed, hasRemoved := firstRemovedNode(e.EffectiveNodes)
	return filter(ids, func(id cluster.NodeID) bool {
		if exit := e.Capture.ExitError(id); exit != nil {
			return exit.Reason == serverlog.ReasonOtherNodesStore
		}
		isVoteNeeded := e.EffectiveNodes.Get(id).IsMetadataMember() && status.Metadata.State == health.Unavailable
		return hasRemoved && removed < id && !has(members, id) && !isVoteNeeded
	})
}

// firstRemovedNode returns the lowest id with a tombstone, or false if there is none.
func firstRemovedNode(nodes *snapshots.NodesConfiguration) (cluster.NodeID, bool) {
	for node := range nodes.All() {
		if nodes.Class(node.ID) == cluster.Removed {
			return node.ID, true
		}
	}
	return 0, false
}

// ExitErrorActions returns the actions for those of the nodes for which the capture shows why they
// exit, and the other nodes. The nodes must be down or crash-looping.
func ExitErrorActions(status *health.Status, ids []cluster.NodeID) (list actions.List, unexplained []cluster.NodeID) {
	nodesByAction := make(map[actions.Kind][]cluster.NodeID)
	retained := onRetainedVolumes(status, ids)
	for _, id := range ids {
		switch exit := status.Evidence().Capture.ExitError(id); {
		case slices.Contains(retained, id):
			nodesByAction[actions.ReplaceRetainedVolume] = append(nodesByAction[actions.ReplaceRetainedVolume], id)
		// a preempted process has a twin, for which DiagnoseCrashLoop has the operator search
		case exit != nil && exit.Reason != serverlog.ReasonPreempted:
			kind := cmp.Or(actionByExitReason[exit.Reason], actions.FixLoggedError)
			nodesByAction[kind] = append(nodesByAction[kind], id)
		default:
			unexplained = append(unexplained, id)
		}
	}
	for kind, nodes := range nodesByAction { // the planner orders the actions
		list = append(list, kind.For(message.Nodes(nodes...)))
	}
	return list, unexplained
}

// isOtherRelease reports whether registered is known, and differs from the known release of the
// process that logged exit, which may be nil.
func isOtherRelease(registered cluster.Release, exit *serverlog.Message) bool {
	return exit != nil && !registered.IsZero() && !exit.Process.Release.IsZero() && registered != exit.Process.Release
}

// hasProcessorError reports whether a server log shows why a replica of a partition does not start.
func (p *triage) hasProcessorError(id cluster.PartitionID) bool {
	return p.snapshot.ProcessorError(id, 0) != nil
}

// maxQuotes limits the server log lines that one step quotes.
const maxQuotes = 3

// quoteExitErrors is the variant that quotes the errors with which Args.Nodes exited.
func quoteExitErrors(_ *definition, m *model, args *message.Args) message.Message {
	var errs []*serverlog.Message
	for _, node := range args.Nodes {
		errs = append(errs, m.snapshot().ExitError(node))
	}
	return quoteServerLogs(m.snapshot(), errs)
}

// quoteReplicaErrors is the variant that quotes why replicas of Args.Partitions do not start. It
// prefers the errors on Args.Nodes.
func quoteReplicaErrors(_ *definition, m *model, args *message.Args) message.Message {
	var errs []*serverlog.Message
	for _, partition := range args.Partitions {
		errs = append(errs, cmp.Or(m.snapshot().ProcessorError(partition, cmp.Or(args.Nodes...)), m.snapshot().ProcessorError(partition, 0)))
	}
	return quoteServerLogs(m.snapshot(), errs)
}

// quoteServerLogs returns sentences that quote the first distinct errors of errs, which may be nil.
func quoteServerLogs(s *evidence.Capture, errs []*serverlog.Message) (quotes message.Message) {
	var quoted []string
	for _, m := range errs {
		if m != nil && m.Quote != "" && !slices.Contains(quoted, m.Quote) && len(quoted) < maxQuotes {
			quoted, quotes = append(quoted, m.Quote), quotes.Append(QuoteServerLog(s, m))
		}
	}
	return quotes
}

// QuoteServerLog returns a sentence that quotes the logged error m, which must have a Quote.
func QuoteServerLog(s *evidence.Capture, m *serverlog.Message) message.Message {
	switch writer := s.WriterOf(m); {
	case writer != 0 && m.Reason == serverlog.ReasonClusterName: // Restate does not quote the names
		return message.New(`The server log of {} shows the right name and the wrong one: "{}".`, writer, m.Quote)
	case writer != 0:
		return message.New(`The server log of {} reports "{}".`, writer, m.Quote)
	}
	return message.New(`A server log reports "{}".`, m.Quote)
}
