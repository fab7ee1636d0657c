package remediation

import (
	"cmp"
	"maps"
	"slices"

	"restate-lint/analyze/message"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/serverlog"
)

// actionByExitReason maps the reasons for which a server exits to their specific remedies.
var actionByExitReason = map[serverlog.Reason]ActionID{
	serverlog.ReasonDiskFull:       freeDiskAndStart,
	serverlog.ReasonClusterName:    fixClusterName,
	serverlog.ReasonSkippedRelease: startPreviousRelease,
	serverlog.ReasonCorruptFiles:   setAsideCorruptData,
}

// remediesExit reports whether an action is the remedy for a logged fatal error.
func remediesExit(id ActionID) bool {
	return id == fixLoggedError || slices.Contains(exitActions, id)
}

var exitActions = slices.Collect(maps.Values(actionByExitReason))

// exitErrorTasks returns the tasks for those of the nodes whose server logs end with a fatal error,
// and the other nodes. The nodes must be down or crash-looping.
func exitErrorTasks(s *snapshots.Snapshot, ids []cluster.NodeID) (tasks []task, unexplained []cluster.NodeID) {
	nodesByAction := make(map[ActionID][]cluster.NodeID)
	for _, id := range ids {
		// a preempted process has a twin, for which DiagnoseCrashLoop has the operator search
		if exit := s.ExitError(id); exit != nil && exit.Reason != serverlog.ReasonPreempted {
			action := cmp.Or(actionByExitReason[exit.Reason], fixLoggedError)
			nodesByAction[action] = append(nodesByAction[action], id)
		} else {
			unexplained = append(unexplained, id)
		}
	}
	for action, nodes := range nodesByAction { // buildSteps sorts the tasks
		tasks = append(tasks, task{action, message.Nodes(nodes...)})
	}
	return tasks, unexplained
}

// isOtherRelease reports whether registered is known, and differs from the known release of the
// process that logged exit, which may be nil.
func isOtherRelease(registered cluster.Release, exit *serverlog.Message) bool {
	return exit != nil && !registered.IsZero() && !exit.Process.Release.IsZero() && registered != exit.Process.Release
}

// hasProcessorError reports whether a server log shows why a replica of a partition does not start.
func (p *planner) hasProcessorError(id cluster.PartitionID) bool {
	return p.snapshot.ProcessorError(id, 0) != nil
}

// maxQuotes limits the server log lines that one step quotes.
const maxQuotes = 3

// quoteServerLogs returns the logged errors that an action responds to, as sentences that follow
// its instruction. It returns nil for an action that does not stem from a server log.
func quoteServerLogs(s *snapshots.Snapshot, id ActionID, args message.Args) (quotes message.Message) {
	var errs []*serverlog.Message
	switch {
	case remediesExit(id):
		for _, node := range args.Nodes {
			errs = append(errs, s.ExitError(node))
		}
	case id == FixReplicaError:
		for _, partition := range args.Partitions {
			errs = append(errs, s.ProcessorError(partition, cmp.Or(args.Nodes...)))
		}
	}
	var quoted []string
	for _, m := range errs {
		if m != nil && m.Quote != "" && !slices.Contains(quoted, m.Quote) && len(quoted) < maxQuotes {
			quoted, quotes = append(quoted, m.Quote), quotes.Append(QuoteServerLog(s, m))
		}
	}
	return quotes
}

// QuoteServerLog returns a sentence that quotes the logged error m, which must have a Quote.
func QuoteServerLog(s *snapshots.Snapshot, m *serverlog.Message) message.Message {
	switch writer := s.WriterOf(m); {
	case writer != 0 && m.Reason == serverlog.ReasonClusterName: // Restate does not quote the names
		return message.New(`The server log of {} shows the right name and the wrong one: "{}".`, writer, m.Quote)
	case writer != 0:
		return message.New(`The server log of {} reports "{}".`, writer, m.Quote)
	}
	return message.New(`A server log reports "{}".`, m.Quote)
}
