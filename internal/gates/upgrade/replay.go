package upgrade

import (
	"fmt"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health/durability"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/compat"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// checkRuleBook requires that a new replica on target can replay the logs, although concurrency
// rules were set. Every change of the rule book is a record in every log, which no feature
// announces, and which only a trim removes.
//
// A capture does not show the LSN of that record. It is certainly in a log that was never trimmed,
// and certainly gone from a log that was trimmed up to what a replica with the newest rule book has
// applied. In between, only the operator knows.
func (e *evaluator) checkRuleBook(target cluster.Release) {
	limit := compat.RuleBookLimit()
	if limit.Support(target) == compat.Supported || limit.Support(e.newestEver) != compat.Supported {
		return
	}
	untrimmed, undecided := e.detectRulesInLogs(limit.ID)
	declared := e.request
	declared.UsedFeatures = lists.SortedUnion(declared.UsedFeatures, []string{rulesTrimmed})
	question := declared.question(declared.To, target)
	replayHazard := &hazard{
		id: limit.ID, isBlocker: true, evidence: limit.Evidence(target),
		question: fmt.Sprintf("Whether the logs contain concurrency rules, which Restate %v cannot replay.", target),
		message: fmt.Sprintf("Restate %v cannot replay a log that contains concurrency rules, even deleted ones. "+
			"Existing replicas keep running, but a new or moved replica does not start.", target),
		plannedActions: actions.List{{
			Kind: actions.TrimLogs,
			Do:   message.New("Stop changing concurrency rules. Then create snapshots and trim the logs."),
		}, {
			Kind: actions.CaptureAgain,
			Do: message.New(
				"Ask again {}, and declare that the logs were trimmed past the last change of the rules.",
				e.report.checked.CapturePlace()),
			Command: e.report.addCommand(e.report.checked.OnNewCapture(question), e.report.onNewCapture(question)),
		}},
	}
	// The only worker keeps its replicas, so only a lost or unflushed store replays the log.
	if len(e.Nodes.Registered(func(n *snapshots.Node) bool { return n.HasRole(cluster.RoleWorker) })) == 1 {
		replayHazard.isBlocker = false
		replayHazard.plannedActions = actions.List{actions.EditConfiguration.Described(
			"Stop the worker gracefully, so that it flushes its partitions. " +
				"Trim the logs past the last change of the rules before you add a worker.")}
		untrimmed.merge(undecided)
		undecided = detection{}
	}
	e.reportHazard(replayHazard, noRollbackID, untrimmed)
	e.reportUnknown(noRollbackID, undecided, replayHazard)
}

// detectRulesInLogs looks for concurrency rules that are still stored in the cluster's logs. The
// first result is the evidence that some log certainly contains such rules, and the second that
// some log may. id is the value of --uses with which the operator declares that rules were set.
func (e *evaluator) detectRulesInLogs(id string) (untrimmed, undecided detection) {
	version, at := newestRuleBook(e.Capture)
	switch {
	case version > 0, e.declares(id):
		source := fmt.Sprintf("the rule book has version %d", version)
		if version == 0 {
			source = "--uses declares that rules were set"
		}
		never, partly := e.logsWithRuleBook(version)
		mayRemain := len(partly) > 0 || e.Partitions == nil
		if len(never) > 0 {
			untrimmed.add(at, "%s; never trimmed: %s", source, wording.NounWithIDs("log", never))
		} else if mayRemain && !e.declares(rulesTrimmed) {
			undecided.add(at, "%s; the capture does not show whether the logs were trimmed past its last change",
				source)
		}
	case !reportsFeatures(e.Capture) && !e.declares(NoFeature) && !e.declares(rulesTrimmed):
		needed := fmt.Sprintf("%s from a node on 1.7 or newer; "+
			"or --uses %s if a rule was ever set, otherwise --uses %s", documents.LiveProcessors, id, NoFeature)
		if e.Live != nil && len(e.Live.Processors) > 0 { // a node on 1.6 responded to the query
			undecided.add(e.Live.Processors[0].Pos(),
				"the capture does not show whether rules were set; that needs %s", needed)
		} else {
			untrimmed.missing = needed
		}
	}
	return untrimmed, undecided
}

// newestRuleBook returns the newest version of the rule book in the capture with its position, or 0
// if the capture shows none.
func newestRuleBook(capture *evidence.Capture) (version cluster.Version, at text.Position) {
	if d := capture.Document(documents.RuleBook); d != nil {
		version, at = d.Version, lint.DocumentPos(d)
	}
	if capture.Live == nil {
		return version, at
	}
	for i := range capture.Live.Processors {
		if p := &capture.Live.Processors[i]; p.RuleBookVersion > version {
			version, at = p.RuleBookVersion, p.Pos()
		}
	}
	return version, at
}

// logsWithRuleBook returns the logs that may still contain the given version of the rule book:
// those that were never trimmed, and those that were trimmed, but perhaps not far enough. version
// is 0 if it is unknown.
func (e *evaluator) logsWithRuleBook(version cluster.Version) (never, partly []cluster.LogID) {
	for partition := range e.Partitions.All() {
		log := e.Logs.Get(partition.Log)
		var trimPoint cluster.LSN
		if log != nil {
			trimPoint = durability.TrimPoint(log)
		}
		isPastRecord := func(p evidence.ProcessorStatus) bool {
			hasRuleBook := version > 0 && p.RuleBookVersion == version
			return hasRuleBook && p.LastAppliedLSN != cluster.InvalidLSN && p.LastAppliedLSN <= trimPoint
		}
		switch {
		// only the log servers show a trim within a segment
		case log != nil && trimPoint == 0 && len(e.Live.LogletWorkers(log.Tail())) > 0:
			never = append(never, partition.Log)
		case !slices.ContainsFunc(e.Live.ProcessorsOf(partition.ID), isPastRecord):
			partly = append(partly, partition.Log)
		}
	}
	return never, partly
}
