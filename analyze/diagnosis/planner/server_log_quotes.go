package planner

import (
	"cmp"
	"slices"

	"restate-lint/analyze/diagnosis/remedies"
	"restate-lint/analyze/message"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverlog"
)

// maxQuotes limits the server log lines that one step quotes.
const maxQuotes = 3

// quoteExitErrors is the variant that quotes the errors with which Args.Nodes exited.
func quoteExitErrors(_ *definition, model *model, args *message.Args) message.Message {
	var errs []*serverlog.Message
	for _, node := range args.Nodes {
		errs = append(errs, model.capture().ExitError(node))
	}
	return quoteServerLogs(model.capture(), errs)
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
