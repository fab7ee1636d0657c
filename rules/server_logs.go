package rules

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/serverlog"
)

// stepsByLoggedReason maps the failure reasons that servers log to their remediation.
var stepsByLoggedReason = map[serverlog.Reason]lint.Step{
	serverlog.ReasonDiskFull:      {Do: message.New("Free space on the node's disk, then restart the node.")},
	serverlog.ReasonNewerMetadata: {Do: message.New("Restart all nodes with the newer release.")},
}

// readLogStep returns the step to read a node's server log. hint, which may be nil, is appended as
// a second sentence.
func readLogStep(node fmt.Stringer, hint message.Message) lint.Step {
	return lint.Step{Action: remediation.DiagnoseCrashLoop, Do: slices.Concat(message.New("Read the server log of {}.", node), hint)}
}

// addLogEvidence extends f with the cause and the start time of a failure, if a captured server log
// has an unresolved error about it. If partition is nil, it looks for an error of the node.
// Otherwise it looks for an error of the partition on that node, or on any node if node is 0. The
// step to read the server log is then replaced by a specific remediation, if one is known.
func addLogEvidence(p *lint.Pass, f *lint.Finding, node cluster.NodeID, partition *cluster.PartitionID) {
	i := slices.IndexFunc(p.Snapshot.UnresolvedErrors, func(t serverlog.Message) bool {
		if partition != nil {
			return t.Kind == serverlog.ProcessorFailed && t.ID == uint32(*partition) && (node == 0 || t.Process.Node.ID == node)
		}
		return t.Kind != serverlog.ProcessorFailed && t.Process.Node.ID == node
	})
	if i < 0 {
		return
	}
	t := &p.Snapshot.UnresolvedErrors[i]
	f.Why = strings.TrimSpace(fmt.Sprintf("The server log of %v shows the cause, since %s UTC: %v. %s", t.Process.Node.ID,
		t.Time.UTC().Format(time.DateTime), t.Reason, f.Why))
	f.AddRelated(t.Source.Pos(t.Offset, ""), "the error in the server log")
	f.Steps = slices.DeleteFunc(slices.Clone(f.Steps), func(s lint.Step) bool { return s.Action == remediation.DiagnoseCrashLoop })
	if t.Reason == serverlog.ReasonForeignSnapshots {
		f.Steps = append(stepsFor(p, remediation.ChangeSnapshotDestination, message.Args{}), f.Steps...)
	}
	if t.Subject != "" {
		f.Steps = stepsFor(p, remediation.KillInvocation, message.Args{Partitions: []cluster.PartitionID{*partition}, Text: t.Subject})
	}
	if remedy, known := stepsByLoggedReason[t.Reason]; known {
		f.Steps = append([]lint.Step{remedy}, f.Steps...)
	}
}

// hasLoggedStartFailure reports whether a server log has an unresolved error that explains why the
// partition's processor fails.
func hasLoggedStartFailure(p *lint.Pass, partition *snapshots.Partition) bool {
	return slices.ContainsFunc(p.Snapshot.UnresolvedErrors, func(t serverlog.Message) bool {
		return t.Kind == serverlog.ProcessorFailed && t.ID == uint32(partition.ID)
	})
}
