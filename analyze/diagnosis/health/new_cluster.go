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
	case len(a.upNodesWithRole(cluster.RoleWorker)) == 0:
		condition.Cause = causeNoWorker
	case a.isRuledOut((*sim.Scenario).CanPlaceSegment):
		condition.Cause = causeTooFewLogServers
	}
	return condition
}

// LacksNodesForLogs reports whether a new cluster cannot create its logs until a worker or more log
// servers have started.
func (c *Condition) LacksNodesForLogs() bool {
	return c.Kind == LogsNotCreated && slices.Contains([]Cause{causeNoWorker, causeTooFewLogServers}, c.Cause)
}

const logsNotCreatedText = "The cluster is new, and has not created the {log|logs} of {partition} yet"

var sayLogsNotCreated = sayByCause(map[Cause]message.Template{
	"":                    logsNotCreatedText + ".",
	causeNoWorker:         logsNotCreatedText + ": that takes a running worker.",
	causeTooFewLogServers: logsNotCreatedText + ": that takes enough log servers for the replication.",
	causeBeingCreated:     "The cluster is new, and had not yet created all its logs when the capture began.",
})
