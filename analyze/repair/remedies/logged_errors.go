package remedies

import (
	"cmp"
	"maps"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverlog"
)

// actionByExitReason maps the reasons for which a server exits to their specific remedies.
var actionByExitReason = map[serverlog.Reason]actions.Kind{
	serverlog.ReasonSkippedRelease: actions.StartPreviousRelease,
	serverlog.ReasonCorruptFiles:   actions.SetAsideCorruptData,
}

// IsExitRemedy reports whether the given kind of action repairs a fatal error with which a server
// has exited, according to its log.
func IsExitRemedy(kind actions.Kind) bool {
	return kind == actions.FixLoggedError || slices.Contains(exitActions, kind)
}

var exitActions = slices.Collect(maps.Values(actionByExitReason))

// OnRetainedVolumes returns those of the given nodes that probably exit at every start because they
// use the volume of a removed node. The nodes must be down, or have just started.
//
// Only a node whose log server is provisioning qualifies. If its exit error was captured, that
// decides. Otherwise it qualifies if its id is higher than that of a removed node, and neither an
// untrimmed segment nor the metadata quorum needs it. Measured with Restate 1.7.12 and 1.8.1: such
// a server registers under a new id, and its log server never leaves the state provisioning.
func OnRetainedVolumes(status *health.Status, ids []cluster.NodeID) []cluster.NodeID {
	facts := status.Evidence()
	ids = lists.Filter(ids, func(id cluster.NodeID) bool {
		return facts.EffectiveNodes.Get(id).IsUnprovisionedLogServer()
	})
	if len(ids) == 0 {
		return nil
	}
	members := membersAmong(status, ids...)
	removed, hasRemoved := firstRemovedNode(facts.EffectiveNodes)
	return lists.Filter(ids, func(id cluster.NodeID) bool {
		if exit := facts.Capture.ExitError(id); exit != nil {
			return exit.Reason == serverlog.ReasonOtherNodesStore
		}
		isVoteNeeded := facts.EffectiveNodes.Get(id).IsMetadataMember() && status.LacksQuorum()
		isNewerThanRemovedNode := hasRemoved && removed < id
		return isNewerThanRemovedNode && !lists.HasSorted(members, id) && !isVoteNeeded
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

// ExitErrorActions returns the actions for those of the given nodes for which the capture shows why
// they exit. unexplained are the remaining nodes. All the nodes must be down.
func ExitErrorActions(status *health.Status, ids []cluster.NodeID) (list actions.List, unexplained []cluster.NodeID) {
	nodesByAction := make(map[actions.Kind][]cluster.NodeID)
	retained := OnRetainedVolumes(status, ids)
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

// hasProcessorError reports whether a server log shows why a replica of a partition does not start.
func (t *triage) hasProcessorError(id cluster.PartitionID) bool {
	return t.snapshot.ProcessorError(id, 0) != nil
}

// QuoteServerLog returns a sentence that quotes the logged error line, which must have a Quote,
// with its file and line.
func QuoteServerLog(capture *evidence.Capture, line *serverlog.Message) message.Message {
	reports := message.Template(` reports ` + wording.If(line.IsPanic, "the panic ") + `"{}" ({}).`)
	quote := message.New("A server log"+reports, line.Quote, line.Place())
	if writer := capture.WriterOf(line); writer != 0 {
		quote = message.New("The server log of {}"+reports, writer, line.Quote, line.Place())
	} else if name := line.Process.Name; name != "" {
		quote = message.New("The server log of {}"+reports, name, line.Quote, line.Place())
	}
	switch {
	case line.Reason == serverlog.ReasonRefusedByStandby:
		return quote.Append(message.New("That came from a metadata server on standby, which knew no name yet."))
	case line.Kind == serverlog.FatalError && line.Reason.IsRejectedWrite(), isLostEncoding(line),
		line.IsPanic && !line.IsReasonQuoted, line.Reason == serverlog.ReasonInconsistentStore:
		return quote.Append(message.New("That means that {}.", string(line.Reason)))
	}
	return quote
}
