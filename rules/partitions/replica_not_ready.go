package partitions

import (
	"fmt"
	"slices"
	"time"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/sim"
	"restate-lint/internal/wording"
	"restate-lint/rules/internal/advice"
	"restate-lint/rules/internal/inspect"
	"restate-lint/rules/internal/phrases"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// ReplicaNotReady reports that a partition replica is not becoming ready.
var ReplicaNotReady = &lint.Rule{
	ID:       "replica-not-ready",
	Severity: lint.Warning,
	Category: lint.Partitions,
	Since:    cluster.ReplicaSets.Since(),
	Requires: []documents.Kind{documents.EpochMetadata},
	Options: []lint.Option{{
		Name: "max-minutes", Default: 10, Min: 1, Max: 60 * 24 * 365,
		Doc: "How many minutes new replicas may take to catch up.",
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
	s := pass.Capture
	maxWait, now := time.Duration(pass.Option("max-minutes"))*time.Minute, captureTime(s)
	hasReplicaSet := func(epoch *snapshots.Epoch) bool { return epoch.Current != nil && epoch.Current.Version > 0 }
	recordsReplicaSets := s.Release().Has(cluster.ReplicaSets) || slices.ContainsFunc(s.Epochs, hasReplicaSet)
	for _, epoch := range s.Epochs {
		id := epoch.Partition
		if recordsReplicaSets && (!hasReplicaSet(epoch) || len(epoch.Current.ReplicaSet) == 0 && epoch.PlacementFreeze == nil) {
			reportUnready(pass, id, 0, "has no replica set in the metadata", "have no replica set in the metadata", "no replica set",
				"The cluster controller must choose new replicas. A node with Restate 1.3 or older may have dropped the replica set.",
				lint.DocumentPos(epoch.Document))
		}
		if next := epoch.Next; next != nil && !next.ModifiedAt.IsZero() && now.Sub(next.ModifiedAt) > maxWait {
			waited := fmt.Sprintf(" waited %s for new replicas", wording.Count(int(now.Sub(next.ModifiedAt).Minutes()), "minute"))
			reportUnready(pass, id, 0, "has"+waited, "have"+waited, "pending: "+phrases.NodeIDs(next.ReplicaSet),
				"The new replicas are not becoming ready. They may have no snapshot to start from, or may not be running.", next.Pos)
		}
		for _, configuration := range partitionConfigurations(epoch) {
			for _, member := range configuration.ReplicaSet {
				if node := s.Nodes.Get(member); node != nil && !node.Removed && !node.Unreadable && !inspect.IsWorker(node) {
					reportUnready(pass, id, member, fmt.Sprintf("is assigned to %v, which lacks the worker role", node),
						fmt.Sprintf("are assigned to %v, which lacks the worker role", node), fmt.Sprintf("roles %v", node.Roles),
						"The partition has one replica fewer than its replica set shows.", configuration.Pos)
				}
			}
		}
		// A replica that the partition can do without is no fault of the cluster.
		if _, isFault := slices.BinarySearch(pass.Health.Find(health.ReplicasUnready).Partitions, id); !isFault && !isPartitionDown(pass, id) {
			checkProcessors(pass, id)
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
	s, partition := pass.Capture, pass.Health.Evidence().PartitionState(id)
	for _, p := range s.Live.ProcessorsOf(id) {
		if stranded := partition.StrandedOn(p.Node.ID); stranded != nil {
			f := lint.Finding{Subject: lint.Subject{Partition: &id, Node: &p.Node.ID}, Expected: "replicas that can read their log"}
			stop := explainStranded(stranded, &f)
			pass.ReportAs(lint.Predicate{
				One:  fmt.Sprintf("has a replica on %v that cannot catch up: it %s", p.Node.ID, stop),
				Many: fmt.Sprintf("have replicas on %v that cannot catch up", p.Node.ID),
			}, f)
			continue
		}
		state := string(p.ReplayStatus)
		if p.BrokenReason != "" {
			state = "parked: " + p.BrokenReason
		} else if pass.Health.Evidence().IsHeadingForGap(&p) {
			state += ", but cannot read the records that it needs"
		} else if late, known := sim.IsReplicaStartOverdue(s, id, p.Node.ID); !sim.IsReplicaWaiting(&p) || known && !late {
			continue
		}
		reportUnready(pass, id, p.Node.ID, fmt.Sprintf("has a replica on %v that is not ready", p.Node.ID),
			fmt.Sprintf("have replicas on %v that are not ready", p.Node.ID), state,
			"The partition has one ready replica fewer.", p.Pos())
	}
}

// explainStranded fills in f for a stranded replica, and returns a verb phrase for what stops it.
func explainStranded(replica *sim.StrandedReplica, f *lint.Finding) string {
	p := replica.Processor
	f.Pos, f.Observed = p.Pos(), fmt.Sprintf("%v waits in segment %v, after LSN %d", p.Node.ID, replica.Segment.Loglet, p.LastAppliedLSN)
	f.Why, f.Actions = "The replica waits for its next record. Neither waiting nor a restart helps.", actions.List{advice.ListPartitions}
	if len(replica.Absent) == 0 {
		return fmt.Sprintf("cannot read segment %v", replica.Segment.Loglet)
	}
	return fmt.Sprintf("cannot read segment %v without %s", replica.Segment.Loglet, wording.JoinAnd(replica.Absent))
}

// reportUnready reports a replica of a partition on node, or on any node if that is 0.
func reportUnready(pass *diagnosis.Pass, id cluster.PartitionID, node cluster.NodeID, phrase, pluralPhrase, observed, why string, at text.Position) {
	f := lint.Finding{
		Subject: lint.Subject{Partition: &id}, Observed: observed,
		Expected: "replicas that are ready on all assigned nodes", Why: why, Pos: at,
		Actions: actions.List{advice.ListPartitions},
	}
	if node != 0 {
		f.Subject.Node = new(node)
		f.Actions = append(f.Actions, inspect.ReadLog(node, message.New("Look for the reason why the replica does not start.")))
		inspect.AddLogEvidence(pass, &f, node, &id)
	}
	pass.ReportAs(lint.Predicate{One: phrase, Many: pluralPhrase}, f)
}

// captureTime returns the latest timestamp in the capture, which is a lower bound for the time when
// it was taken. It returns the zero time if the capture has no timestamps.
func captureTime(s *evidence.Capture) time.Time {
	times := []time.Time{{}}
	if s.Live != nil {
		times = append(times, s.Live.Time)
	}
	if s.Nodes != nil {
		at, _ := s.Nodes.ModifiedAt.Time()
		times = append(times, at)
	}
	for _, epoch := range s.Epochs {
		for _, configuration := range partitionConfigurations(epoch) {
			times = append(times, configuration.ModifiedAt)
		}
	}
	return slices.MaxFunc(times, time.Time.Compare)
}
