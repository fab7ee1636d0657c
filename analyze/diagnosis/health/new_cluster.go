package health

import (
	"slices"

	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/analyze/message"
	"restate-lint/snapshots/cluster"
)

// findUncreatedLogs returns the condition LogsNotCreated, which lists no partition unless the
// cluster is new.
func (a *assessor) findUncreatedLogs() Condition {
	condition := Condition{Kind: LogsNotCreated, Partitions: a.evidence.AwaitingLogs}
	switch {
	case len(condition.Partitions) == 0:
	case a.evidence.IsCreatingLogs():
		condition.Cause = causeBeingCreated
	case sim.IsBlockedByProvider(a.capture.Logs):
		condition.Cause = CauseInMemoryProvider
	case len(a.upNodesWithRole(cluster.RoleWorker)) == 0:
		condition.Cause = causeNoWorker
	case a.isRuledOut((*sim.Scenario).CanPlaceSegment):
		condition.Cause = causeTooFewLogServers
	}
	return condition
}

// BlocksFirstLogs reports whether a new cluster cannot create its logs until it gets a worker, more
// log servers or another log provider.
func (c *Condition) BlocksFirstLogs() bool {
	obstacles := []Cause{causeNoWorker, causeTooFewLogServers, CauseInMemoryProvider}
	return c.Kind == LogsNotCreated && slices.Contains(obstacles, c.Cause)
}

const logsNotCreatedText = "The cluster is new, and has not created the {log|logs} of {partition} yet"

var sayLogsNotCreated = sayByCause(map[Cause]message.Template{
	"":                    logsNotCreatedText + ".",
	causeNoWorker:         logsNotCreatedText + ": that takes a running worker.",
	causeTooFewLogServers: logsNotCreatedText + ": that takes enough log servers for the replication.",
	CauseInMemoryProvider: logsNotCreatedText + ": that takes another log provider.",
	causeBeingCreated:     "The cluster is new, and had not yet created all its logs when the capture began.",
})
