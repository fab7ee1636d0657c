package rules

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/serverlog"
)

// stepsByLoggedReason maps the failure reasons that servers log to their remediation.
var stepsByLoggedReason = map[serverlog.Reason]lint.Step{
	serverlog.ReasonDiskFull:      restartStep(message.New("Free space on the node's disk, then restart the node.")),
	serverlog.ReasonNewerMetadata: restartStep(message.New("Restart all nodes with the newer release.")),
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
	t := loggedErrorOf(p, node, partition)
	if t == nil {
		return
	}
	cause := string(t.Reason)
	if t.Quote != "" && (t.Reason == "" || strings.HasPrefix(cause, t.Quote)) {
		cause = `"` + t.Quote + `"`
	}
	f.Why = strings.TrimSpace(fmt.Sprintf("The server log of %v shows the cause, since %s UTC: %v. %s", p.Snapshot.WriterOf(t),
		t.Time.UTC().Format(time.DateTime), cause, f.Why))
	f.AddRelated(t.Source.Pos(t.Offset, ""), "the error in the server log")
	if t.Kind == serverlog.FatalError { // the steps that start a node already respond to its error
		return
	}
	f.Steps = slices.DeleteFunc(slices.Clone(f.Steps), func(s lint.Step) bool { return s.Action == remediation.DiagnoseCrashLoop })
	switch remedy, known := stepsByLoggedReason[t.Reason]; {
	case t.Subject != "":
		f.Steps = stepsFor(p, remediation.KillInvocation, message.Args{Partitions: []cluster.PartitionID{*partition}, Text: t.Subject})
	case t.Reason == serverlog.ReasonForeignSnapshots:
		f.Steps = append(stepsFor(p, remediation.ChangeSnapshotDestination, message.Args{}), f.Steps...)
	case known:
		if t.Reason == serverlog.ReasonDiskFull {
			remedy.Downtime = remediation.Restart(p.Snapshot.WriterOf(t))
		}
		f.Steps = append([]lint.Step{remedy}, f.Steps...)
	case partition != nil:
		args := message.Args{Partitions: []cluster.PartitionID{*partition}, Nodes: []cluster.NodeID{p.Snapshot.WriterOf(t)}}
		f.Steps = append(stepsFor(p, remediation.FixReplicaError, args), f.Steps...)
	}
}

// loggedErrorOf returns the error that addLogEvidence looks for, or nil. A fatal error does not
// count for a node that is running again.
func loggedErrorOf(p *lint.Pass, node cluster.NodeID, partition *cluster.PartitionID) *serverlog.Message {
	if partition != nil {
		return p.Snapshot.ProcessorError(*partition, node)
	}
	isRunning := p.Health.Basis != health.MetadataOnly && p.Health.IsUp(node)
	return p.Snapshot.LoggedError(func(m *serverlog.Message) bool {
		return (m.Kind == serverlog.LogStoreDisabled || m.Kind == serverlog.FatalError && !isRunning) && p.Snapshot.WriterOf(m) == node
	})
}

// reportRepositoryErrors reports each node whose server log ends with failing requests to the
// snapshot repository.
func reportRepositoryErrors(pass *lint.Pass) {
	reported := make(map[cluster.NodeID]bool)
	for i := range pass.Snapshot.UnresolvedErrors {
		m := &pass.Snapshot.UnresolvedErrors[i]
		node := pass.Snapshot.EffectiveMetadata().Nodes.Get(pass.Snapshot.WriterOf(m))
		if !m.IsRepositoryError() || node == nil || reported[node.ID] || pass.Health.IsUnresponsive(node.ID) {
			continue
		}
		reported[node.ID] = true
		phrase := "cannot read the snapshot repository"
		if m.Kind == serverlog.SnapshotFailed {
			phrase = "cannot write to the snapshot repository"
		}
		pass.Report(lint.Finding{
			Severity:     lint.Warning,
			Subject:      nodeSubject(node),
			Phrase:       phrase,
			PluralPhrase: phrase,
			Observed:     fmt.Sprintf("%d failures since %s UTC: %v", m.Count, m.Time.UTC().Format(time.DateTime), m.Reason),
			Expected:     "a snapshot repository that all workers can read and write",
			Why:          "While the repository fails, no snapshot is created, and a new replica of a trimmed log cannot start.",
			Pos:          m.Source.Pos(m.Offset, ""),
			Steps: []lint.Step{{
				Do: message.New("Check the credentials, permissions and network access for worker.snapshots.destination. " +
					"Then create a snapshot."),
				Command: createSnapshotCommand(cluster.PartitionID(m.ID)),
			}},
		})
	}
}

// hasLoggedStartFailure reports whether a server log has an unresolved error that explains why the
// partition's processor fails.
func hasLoggedStartFailure(p *lint.Pass, partition *snapshots.Partition) bool {
	return p.Snapshot.ProcessorError(partition.ID, 0) != nil
}
