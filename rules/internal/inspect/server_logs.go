package inspect

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// ReadLog returns the action to read a node's server log. hint, which may be nil, is appended as a
// second sentence.
func ReadLog(node fmt.Stringer, hint message.Message) actions.Action {
	return actions.Action{Kind: actions.Inspect, Do: slices.Concat(message.New("Read the server log of {}.", node), hint)}
}

// AddLogEvidence extends f with the cause and the start time of a failure, if a captured server log
// has an unresolved error about it. If partition is nil, it looks for an error of the node.
// Otherwise it looks for an error of the partition on that node, or on any node if node is 0. The
// actions of f are then replaced by a specific remediation, if one is known.
func AddLogEvidence(p *diagnosis.Pass, f *lint.Finding, node cluster.NodeID, partition *cluster.PartitionID) {
	t := loggedErrorOf(p, node, partition)
	if t == nil {
		return
	}
	cause := string(t.Reason)
	if t.Quote != "" && (t.Reason == "" || strings.HasPrefix(cause, t.Quote)) {
		cause = `"` + t.Quote + `"`
	}
	f.Why = strings.TrimSpace(fmt.Sprintf("The server log of %v shows the cause, since %s UTC: %v. %s", p.Capture.WriterOf(t),
		t.Time.UTC().Format(time.DateTime), cause, f.Why))
	f.AddEvidence(t.Source.Pos(t.Offset, ""), "the error in the server log")
	if t.Kind == serverlog.FatalError { // the steps that start a node already respond to its error
		return
	}
	switch writer := p.Capture.WriterOf(t); {
	case t.Subject != "":
		f.Actions = actions.KillInvocation.UnlessEmpty(message.Args{Partitions: []cluster.PartitionID{*partition}, Invocations: []string{t.Subject}})
	case t.Reason == serverlog.ReasonForeignSnapshots:
		f.Actions = actions.List{{Kind: actions.ChangeSnapshotDestination}}
	case t.Reason == serverlog.ReasonDiskFull:
		f.Actions = actions.FreeDiskSpace.UnlessEmpty(message.Nodes(writer))
	case t.Reason == serverlog.ReasonNewerMetadata:
		f.Actions = actions.List{{Kind: actions.UndoDowngrade}}
	case partition != nil:
		f.Actions = actions.FixReplicaError.UnlessEmpty(message.Args{Partitions: []cluster.PartitionID{*partition}, Nodes: []cluster.NodeID{writer}})
	}
}

// loggedErrorOf returns the error that AddLogEvidence looks for, or nil. A fatal error does not
// count for a node that is running again.
func loggedErrorOf(p *diagnosis.Pass, node cluster.NodeID, partition *cluster.PartitionID) *serverlog.Message {
	if partition != nil {
		return p.Capture.ProcessorError(*partition, node)
	}
	isRunning := p.Health.Basis != health.MetadataOnly && p.Health.IsUp(node)
	return p.Capture.LoggedError(func(m *serverlog.Message) bool {
		return (m.Kind == serverlog.LogStoreDisabled || m.Kind == serverlog.FatalError && !isRunning) && p.Capture.WriterOf(m) == node
	})
}
