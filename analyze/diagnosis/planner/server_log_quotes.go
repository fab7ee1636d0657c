package planner

import (
	"cmp"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis/health"
	"restate-lint/analyze/diagnosis/remedies"
	"restate-lint/analyze/message"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverlog"
)

// maxQuotes limits the server log lines that one step quotes.
const maxQuotes = 3

// quoteExitErrors is the variant that quotes the errors with which Args.Nodes exited.
func quoteExitErrors(_ *definition, model *model, args *message.Args) message.Message {
	return quoteServerLogs(model.capture(), lists.Map(args.Nodes, model.capture().ExitError))
}

// varyLoggedError is quoteExitErrors, and adapts the instruction to two errors about the cluster name.
func varyLoggedError(entry *definition, model *model, args *message.Args) message.Message {
	exits := lists.Filter(lists.Map(args.Nodes, model.capture().ExitError),
		func(exit *serverlog.Message) bool { return exit != nil })
	needsNoChange := func(exit *serverlog.Message) bool { return exit.Reason == serverlog.ReasonRefusedByStandby }
	quotes := quoteServerLogs(model.capture(), exits)
	switch {
	case len(exits) > 0 && lists.All(exits, needsNoChange):
		entry.do = "Start {nodes} again, with the same configuration and data {directory|directories}."
	case slices.ContainsFunc(exits, (*serverlog.Message).IsNameMismatch): // the present directory may be foreign
		entry.do = "Fix the error with which {nodes} exited, " +
			"then start {it with its|them with their} own data {directory|directories}."
		if nodes := model.nodes(); nodes != nil && nodes.ClusterName != "" {
			return quotes.Append(message.New("Both the setting cluster-name and the data directory must be those "+
				"of this cluster, {}.", nodes.ClusterName.Quoted()))
		}
	}
	return quotes
}

// quoteUnhandledExits returns the errors with which server logs end, for the first step that starts
// servers, if the capture does not show which nodes are down. Otherwise each error has a step of its
// own, and the result is nil.
func (m *model) quoteUnhandledExits(kind actions.Kind) message.Message {
	starts := func(kind actions.Kind) bool { return definitionOf(kind).starts != noServer }
	if m.isAssessed() && !m.status.Has(health.OnlyDataDirs) || !starts(kind) || slices.ContainsFunc(m.actions, starts) {
		return nil
	}
	var exits []*serverlog.Message
	for _, logged := range slices.Backward(m.capture().UnresolvedErrors) {
		if logged.Kind == serverlog.FatalError && logged.Quote != "" {
			exits = append(exits, &logged)
		}
	}
	if len(exits) == 0 {
		return nil
	}
	return message.New("A server last exited with an error, so deal with that first.").
		Append(quoteServerLogs(m.capture(), exits))
}

// quoteReplicaErrors is the variant that quotes why replicas of Args.Partitions do not start. It
// prefers the errors on Args.Nodes.
func quoteReplicaErrors(_ *definition, model *model, args *message.Args) message.Message {
	var errs []*serverlog.Message
	for _, partition := range args.Partitions {
		onNode := model.capture().ProcessorError(partition, cmp.Or(args.Nodes...))
		onAnyNode := model.capture().ProcessorError(partition, 0)
		errs = append(errs, cmp.Or(onNode, onAnyNode))
	}
	return quoteServerLogs(model.capture(), errs)
}

// quoteServerLogs returns sentences that quote the first distinct errors of errs, which may be nil.
func quoteServerLogs(capture *evidence.Capture, errs []*serverlog.Message) (quotes message.Message) {
	var quoted []string
	for _, logged := range errs {
		if logged != nil && logged.Quote != "" && !slices.Contains(quoted, logged.Quote) && len(quoted) < maxQuotes {
			quoted = append(quoted, logged.Quote)
			quotes = quotes.Append(remedies.QuoteServerLog(capture, logged))
		}
	}
	return quotes
}
