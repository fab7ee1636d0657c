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

// repairs are what to do about the reasons that servers log.
var repairs = map[serverlog.Reason]lint.Step{
	serverlog.DiskFull:      {Do: say("Free space on its disk, then restart the server.")},
	serverlog.NewerMetadata: {Do: say("Start the newer release on all nodes again.")},
}

// readLog is the step to read the log of a node.
func readLog(node fmt.Stringer, says message.Message) lint.Step {
	return lint.Step{Action: remediation.DiagnoseCrashLoop, Do: slices.Concat(say("Read the log of {}.", node), says)}
}

// logged adds to a finding what a server log says about a node, or about a partition on any node: why it does not work, and since when. Nobody
// has to read that log any more.
func addLogEvidence(p *lint.Pass, f *lint.Finding, node cluster.NodeID, partition *cluster.PartitionID) {
	i := slices.IndexFunc(p.Snapshot.UnresolvedErrors, func(t serverlog.Message) bool {
		if partition != nil {
			return t.Kind == serverlog.ProcessorFailed && t.ID == uint32(*partition) && (node == 0 || t.By.Node.ID == node)
		}
		return t.Kind != serverlog.ProcessorFailed && t.By.Node.ID == node
	})
	if i < 0 {
		return
	}
	t := &p.Snapshot.UnresolvedErrors[i]
	f.Why = strings.TrimSpace(fmt.Sprintf("The log of %v says why, since %s UTC: %v. %s", t.By.Node.ID, t.At.UTC().Format(time.DateTime), t.Reason, f.Why))
	f.AddRelated(t.Source.At(t.Offset, ""), "the log says why")
	f.Steps = slices.DeleteFunc(slices.Clone(f.Steps), func(s lint.Step) bool { return s.Action == remediation.DiagnoseCrashLoop })
	if t.Reason == serverlog.ForeignSnapshots {
		f.Steps = append(stepsFor(p, remediation.ChangeSnapshotDestination, message.Args{}), f.Steps...)
	}
	if t.About != "" {
		f.Steps = stepsFor(p, remediation.KillInvocation, message.Args{Partitions: []cluster.PartitionID{*partition}, Text: t.About})
	}
	if remedy, known := repairs[t.Reason]; known {
		f.Steps = append([]lint.Step{remedy}, f.Steps...)
	}
}

// blamesOther reports whether a server logs why it does not start a partition, and the reason is not the missing log.
func blamesOther(p *lint.Pass, partition *snapshots.Partition) bool {
	return slices.ContainsFunc(p.Snapshot.UnresolvedErrors, func(t serverlog.Message) bool {
		return t.Kind == serverlog.ProcessorFailed && t.ID == uint32(partition.ID)
	})
}
