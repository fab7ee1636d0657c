package inspect

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// ReadLog returns the action to read a node's server log. hint, which may be nil, is appended as a
// second sentence.
func ReadLog(node fmt.Stringer, hint message.Message) actions.Action {
	return actions.Action{
		Kind: actions.Inspect,
		Do:   slices.Concat(message.New("Read the server log of {}.", node), hint),
	}
}

// AddLogEvidence extends finding with the cause and the start time of a failure, if a captured
// server log has an unresolved error about it. If partition is nil, it looks for an error of the
// node. Otherwise it looks for an error of the partition on that node, or on any node if node is 0.
// The actions of finding are then replaced by a specific remediation, if one is known.
func AddLogEvidence(pass *diagnosis.Pass, finding *lint.Finding, node cluster.NodeID, partition *cluster.PartitionID) {
	logged := loggedErrorOf(pass, node, partition)
	if logged == nil {
		return
	}
	cause := string(logged.Reason)
	quoteCoversReason := logged.Reason == "" || strings.HasPrefix(cause, logged.Quote)
	if logged.Quote != "" && quoteCoversReason {
		cause = `"` + logged.Quote + `"`
	}
	writer := pass.Capture.WriterOf(logged)
	since := logged.Time.UTC().Format(time.DateTime)
	source := "A server log"
	var writers []cluster.NodeID // empty if the log does not identify its node
	if writer != 0 {
		source, writers = "The server log of "+writer.String(), []cluster.NodeID{writer}
	}
	sentence := fmt.Sprintf("%s shows the cause, since %s UTC: %v.", source, since, cause)
	finding.Why = strings.TrimSpace(sentence + " " + finding.Why)
	finding.AddEvidence(logged.Source.Pos(logged.Offset, ""), "the error in the server log")
	if logged.Kind == serverlog.FatalError { // the steps that start a node already respond to its error
		return
	}
	switch {
	case logged.Subject != "":
		finding.Actions = actions.KillInvocation.UnlessEmpty(message.Args{
			Partitions:  []cluster.PartitionID{*partition},
			Invocations: []string{logged.Subject},
		})
	case logged.Reason == serverlog.ReasonForeignSnapshots:
		finding.Actions = actions.List{{Kind: actions.ChangeSnapshotDestination}}
	case logged.Reason == serverlog.ReasonDiskFull && writer != 0:
		finding.Actions = actions.FreeDiskSpace.UnlessEmpty(message.Nodes(writer))
	case logged.Reason == serverlog.ReasonNewerMetadata:
		finding.Actions = actions.List{{Kind: actions.UndoDowngrade}}
	case partition != nil:
		finding.Actions = actions.FixReplicaError.UnlessEmpty(message.Args{
			Partitions: []cluster.PartitionID{*partition},
			Nodes:      writers,
		})
	}
}

// loggedErrorOf returns the error that AddLogEvidence looks for, or nil. A fatal error does not
// count for a node that is running again.
func loggedErrorOf(pass *diagnosis.Pass, node cluster.NodeID, partition *cluster.PartitionID) *serverlog.Message {
	if partition != nil {
		return pass.Capture.ProcessorError(*partition, node)
	}
	isRunning := pass.Health.Basis != health.MetadataOnly && pass.Health.IsUp(node)
	return pass.Capture.LoggedError(func(m *serverlog.Message) bool {
		hasExited := m.Kind == serverlog.FatalError && !isRunning
		isFailure := hasExited || m.Kind == serverlog.LogStoreDisabled
		return isFailure && pass.Capture.WriterOf(m) == node
	})
}
