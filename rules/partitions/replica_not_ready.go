package partitions

import (
	"fmt"
	"slices"
	"time"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/rules/internal/advice"
	"restate-lint/rules/internal/inspect"
	"restate-lint/rules/internal/phrases"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// ReplicaNotReady reports that a partition replica is not becoming ready.
var ReplicaNotReady = &lint.Rule{
	ID:       lint.RuleReplicaNotReady,
	Severity: lint.Warning,
	Category: lint.Partitions,
	Since:    cluster.ReplicaSets.Since(),
	Requires: []documents.Kind{documents.EpochMetadata},
	Options: []lint.Option{{
		Name:    "max-minutes",
		Default: 10,
		Min:     1,
		Max:     60 * 24 * 365,
		Doc:     "How many minutes new replicas may take to catch up.",
	}},
	Urgency: lint.Urgency{Topic: lint.TopicRedundancy},
	WithModel: diagnosis.Checks{
		OnFault: diagnosis.Faults{health.ReplicasUnready: reportReplicasUnready},
		Run:     checkReplicaNotReady,
	},
}

func checkReplicaNotReady(pass *diagnosis.Pass) {
	if pass.Capture.WasRequested(documents.LiveProcessors) { // otherwise only the metadata is checked
		pass.RequireDocuments(documents.LiveProcessors)
	}
	pass.RequireUnderstood(documents.LiveProcessors)
	capture := pass.Capture
	maxWait := time.Duration(pass.Option("max-minutes")) * time.Minute
	now := captureTime(capture)
	recordsReplicaSets := capture.Release().Has(cluster.ReplicaSets) ||
		slices.ContainsFunc(capture.Epochs, hasReplicaSet)
	for _, epoch := range capture.Epochs {
		id := epoch.Partition
		if recordsReplicaSets && !pass.Health.Has(health.LogsNotCreated) {
			checkReplicaSetExists(pass, epoch)
		}
		if next := epoch.Next; next != nil && !next.ModifiedAt.IsZero() && now.Sub(next.ModifiedAt) > maxWait {
			reportPendingReplicas(pass, epoch, now.Sub(next.ModifiedAt))
		}
		checkWorkerRoles(pass, epoch)
		// A replica that the partition can do without is no fault of the cluster.
		_, isFault := slices.BinarySearch(pass.Health.Find(health.ReplicasUnready).Partitions, id)
		if !isFault && !isPartitionDown(pass, id) {
			checkProcessors(pass, id)
		}
	}
}

func hasReplicaSet(epoch *snapshots.Epoch) bool {
	return epoch.Current != nil && epoch.Current.Version > 0
}

// checkReplicaSetExists reports a replica set that is absent, or empty without a placement freeze.
func checkReplicaSetExists(pass *diagnosis.Pass, epoch *snapshots.Epoch) {
	hasReplicas := hasReplicaSet(epoch) && len(epoch.Current.ReplicaSet) > 0
	isFrozen := hasReplicaSet(epoch) && epoch.PlacementFreeze != nil
	if hasReplicas || isFrozen {
		return
	}
	says := lint.Predicate{One: "has no replica set in the metadata", Many: "have no replica set in the metadata"}
	reportUnready(pass, epoch.Partition, 0, says, lint.Finding{
		Observed: "no replica set",
		Why: "The cluster controller must choose new replicas. " +
			"A node with Restate 1.3 or older may have dropped the replica set.",
		Pos: lint.DocumentPos(epoch.Document),
	})
}

func reportPendingReplicas(pass *diagnosis.Pass, epoch *snapshots.Epoch, wait time.Duration) {
	waited := fmt.Sprintf(" waited %s for new replicas", wording.Count(int(wait.Minutes()), "minute"))
	finding := lint.Finding{
		Observed: "pending: " + phrases.NodeIDs(epoch.Next.ReplicaSet),
		Why: "The new replicas are not becoming ready. " +
			"They may have no snapshot to start from, or may not be running.",
		Pos: epoch.Next.Pos,
	}
	facts := pass.Health.Evidence()
	for _, processor := range pass.Capture.Live.ProcessorsOf(epoch.Partition) {
		node, delay := processor.Node.ID, facts.DelayOf(&processor)
		isNew := !slices.Contains(facts.PartitionState(epoch.Partition).Replicas, node)
		isAtWork := delay == sim.Replaying || delay == sim.Migrating
		if isNew && isAtWork && slices.Contains(epoch.Next.ReplicaSet, node) {
			finding.Why = "A new replica is still catching up."
			finding.Actions = append(finding.Actions, remedies.DelayActions(delay, epoch.Partition, node)...)
		}
	}
	reportUnready(pass, epoch.Partition, 0, lint.Predicate{One: "has" + waited, Many: "have" + waited}, finding)
}

// checkWorkerRoles reports the current and pending replicas on nodes without the worker role.
func checkWorkerRoles(pass *diagnosis.Pass, epoch *snapshots.Epoch) {
	for _, configuration := range partitionConfigurations(epoch) {
		for _, member := range configuration.ReplicaSet {
			node := pass.Capture.Nodes.Get(member)
			if node == nil || node.Removed || node.Unreadable || inspect.IsWorker(node) {
				continue
			}
			assigned := fmt.Sprintf(" assigned to %v, which lacks the worker role", node)
			says := lint.Predicate{One: "is" + assigned, Many: "are" + assigned}
			reportUnready(pass, epoch.Partition, member, says, lint.Finding{
				Observed: fmt.Sprintf("roles %v", node.Roles),
				Why:      "The partition has one replica fewer than its replica set shows.",
				Pos:      configuration.Pos,
			})
		}
	}
}

func reportReplicasUnready(pass *diagnosis.Pass, fault *health.Condition) {
	for _, id := range fault.Partitions {
		checkProcessors(pass, id)
	}
}

// checkProcessors reports the replicas of a partition that run, and do not become ready.
func checkProcessors(pass *diagnosis.Pass, id cluster.PartitionID) {
	capture := pass.Capture
	partition := pass.Health.Evidence().PartitionState(id)
	for _, processor := range capture.Live.ProcessorsOf(id) {
		if stranded := partition.StrandedOn(processor.Node.ID); stranded != nil {
			finding := lint.Finding{
				Subject:  lint.Subject{Partition: &id, Node: &processor.Node.ID},
				Expected: "replicas that can read their log",
			}
			stop := explainStranded(pass, stranded, &finding)
			pass.ReportAs(lint.Predicate{
				One:  fmt.Sprintf("has a replica on %v that cannot catch up: it %s", processor.Node.ID, stop),
				Many: fmt.Sprintf("have replicas on %v that cannot catch up", processor.Node.ID),
			}, finding)
			continue
		}
		state, isUnready := describeUnready(pass, id, &processor)
		if !isUnready {
			continue
		}
		says := lint.Predicate{
			One:  fmt.Sprintf("has a replica on %v that is not ready", processor.Node.ID),
			Many: fmt.Sprintf("have replicas on %v that are not ready", processor.Node.ID),
		}
		finding := lint.Finding{
			Observed: state,
			Why:      "The partition has one ready replica fewer.",
			Pos:      processor.Pos(),
		}
		facts := pass.Health.Evidence()
		if facts.AwaitsMissingRecords(&processor) || facts.AwaitsNewChain(&processor) { // its server log has no error
			finding.Subject.Node = &processor.Node.ID
			reportUnready(pass, id, 0, says, finding)
			continue
		}
		reportUnready(pass, id, processor.Node.ID, says, finding)
	}
}

// describeUnready describes the state of a replica of the partition id, and reports whether that
// state is a problem. A waiting replica is a problem unless its start is known not to be overdue.
func describeUnready(
	pass *diagnosis.Pass, id cluster.PartitionID, processor *evidence.ProcessorStatus,
) (state string, isUnready bool) {
	state = string(processor.ReplayStatus)
	switch {
	case processor.BrokenReason != "":
		return "parked: " + processor.BrokenReason, true
	case pass.Health.Evidence().IsHeadingForGap(processor):
		return state + ", but cannot read the records that it needs", true
	case !sim.IsReplicaWaiting(processor):
		return state, false
	}
	isOverdue, isKnown := sim.IsReplicaStartOverdue(pass.Capture, id, processor.Node.ID)
	return state, isOverdue || !isKnown
}

// explainStranded fills in the finding for a replica that is behind its log and cannot read its
// next record. It returns a verb phrase that names the obstacle, such as "cannot read segment 0_1".
func explainStranded(pass *diagnosis.Pass, replica *sim.StrandedReplica, finding *lint.Finding) string {
	processor := replica.Processor
	finding.Pos = processor.Pos()
	finding.Observed = fmt.Sprintf("%v waits in segment %v, after LSN %d",
		processor.Node.ID, replica.Segment.Loglet, processor.LastAppliedLSN)
	finding.Why = "The replica waits for its next record. Neither waiting nor a restart helps."
	finding.Actions = actions.List{advice.ListPartitions}
	if len(replica.Absent) == 0 {
		return fmt.Sprintf("cannot read segment %v", replica.Segment.Loglet)
	}
	starting := lists.Filter(pass.Health.NodesWith(health.NodesStarting), func(id cluster.NodeID) bool {
		return slices.Contains(replica.Segment.Placement.Nodeset, id)
	})
	if len(starting) > 0 {
		finding.Why = "The replica waits for its next record, which a member that is still starting may have."
	}
	absent := wording.JoinAnd(lists.SortedUnion(replica.Absent, starting))
	return fmt.Sprintf("cannot read segment %v without %s", replica.Segment.Loglet, absent)
}

// reportUnready completes and reports a finding that a replica of the given partition is not ready.
// The argument says is the verb phrase for the title. If node is not 0, the finding also advises
// reading that node's server log, and cites a matching error from that log if one was captured.
func reportUnready(
	pass *diagnosis.Pass, id cluster.PartitionID, node cluster.NodeID, says lint.Predicate, finding lint.Finding,
) {
	finding.Subject.Partition = &id
	finding.Expected = "replicas that are ready on all assigned nodes"
	if finding.Actions == nil {
		finding.Actions = actions.List{advice.ListPartitions}
	}
	if node != 0 {
		finding.Subject.Node = new(node)
		finding.Actions = append(finding.Actions, inspect.ReadLog(node, logHint(pass, id, node)))
		inspect.AddLogEvidence(pass, &finding, node, &id)
	}
	pass.ReportAs(says, finding)
}

// logHint returns the instruction that tells the operator what to look for in the server log of a
// node whose replica of the partition id is not ready.
func logHint(pass *diagnosis.Pass, id cluster.PartitionID, node cluster.NodeID) message.Message {
	for _, processor := range pass.Capture.Live.ProcessorsOf(id) {
		if processor.Node.ID == node && pass.Health.Evidence().DelayOf(&processor) == sim.MayBeDownloading {
			return message.New("Look for an error, and check that the node can read the snapshot repository. " +
				remedies.DownloadAdvice)
		}
	}
	return message.New("Look for the reason why the replica does not start.")
}

// captureTime returns the latest timestamp in the capture, which is a lower bound for the time when
// it was taken. It returns the zero time if the capture has no timestamps.
func captureTime(capture *evidence.Capture) time.Time {
	times := []time.Time{{}}
	if capture.Live != nil {
		times = append(times, capture.Live.Time)
	}
	if capture.Nodes != nil {
		at, _ := capture.Nodes.ModifiedAt.Time()
		times = append(times, at)
	}
	for _, epoch := range capture.Epochs {
		for _, configuration := range partitionConfigurations(epoch) {
			times = append(times, configuration.ModifiedAt)
		}
	}
	return slices.MaxFunc(times, time.Time.Compare)
}
