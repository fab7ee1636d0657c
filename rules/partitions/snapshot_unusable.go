package partitions

import (
	"fmt"
	"slices"
	"time"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/integrity"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/rules/internal/advice"
	"restate-lint/rules/internal/explains"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/repository"
	"restate-lint/snapshots/evidence/serverlog"
)

// SnapshotUnusable reports that a partition's latest snapshot is missing, damaged, or belongs to
// another cluster or partition.
var SnapshotUnusable = &lint.Rule{
	ID:       "snapshot-unusable",
	Severity: lint.Error,
	Category: lint.Partitions,
	Requires: []documents.Kind{documents.SnapshotRepository},
	Urgency:  lint.Urgency{Topic: lint.TopicData},
	Explains: []lint.Explanation{explains.DelaysReplica, lint.Explain(lint.SameLog, "trim-gap")},
	WithModel: diagnosis.Checks{
		Run:        checkSnapshotUnusable,
		RunPartial: reportRepositoryErrors,
	},
}

func checkSnapshotUnusable(pass *diagnosis.Pass) {
	s := pass.Capture
	reportRepositoryErrors(pass)
	for _, kind := range []documents.Kind{documents.NodesConfig, documents.PartitionTable, documents.BifrostConfig} {
		pass.Require(s.Document(kind) != nil, kind)
	}
	foreign := make(map[cluster.PartitionID]bool)
	checkOrigin := func(o *repository.Origin, more func() (lint.Predicate, lint.Finding)) {
		says, f := foreignSnapshotFinding(pass, o)
		if says.One == "" {
			says, f = more()
		}
		if id := o.Partition; says.One != "" && !foreign[id] {
			foreign[id] = true
			if o.HasPathPartition {
				id = o.PathPartition
			}
			f.Subject = lint.Subject{Partition: &id}
			f.Why = "A new replica cannot start from this snapshot, or starts with wrong data."
			f.Actions = actions.List{
				{Kind: actions.Inspect, Do: message.New("Check worker.snapshots.destination: each cluster needs its own prefix.")},
				advice.CreateSnapshot(id),
			}
			if name, fingerprint := integrity.OriginMismatch(s, o); name || fingerprint {
				f.Actions[0] = actions.Action{Kind: actions.ChangeSnapshotDestination}
			}
			pass.ReportAs(says, f)
		}
	}
	for _, latest := range s.Repository.Latest {
		checkOrigin(&latest.Origin, func() (lint.Predicate, lint.Finding) { return snapshotAheadOfLogFinding(pass, latest) })
		reportMissingSnapshots(pass, latest)
		reportRetainedOrder(pass, latest)
	}
	for _, stored := range s.Repository.Stored {
		checkOrigin(&stored.Origin, func() (lint.Predicate, lint.Finding) { return keyRangeMismatchFinding(pass, stored) })
	}
}

// foreignSnapshotFinding returns a finding if a file in the snapshot repository belongs to another
// cluster, partition or log. Otherwise it returns the zero Finding.
func foreignSnapshotFinding(pass *diagnosis.Pass, o *repository.Origin) (says lint.Predicate, f lint.Finding) {
	nodes, partition := pass.Snapshot.Nodes, pass.Snapshot.Partitions.Get(o.Partition)
	switch name, fingerprint := integrity.OriginMismatch(pass.Capture, o); {
	case name:
		says = lint.Predicate{
			One:  fmt.Sprintf("has snapshots of cluster %s, not %s", o.ClusterName, nodes.ClusterName),
			Many: fmt.Sprintf("have snapshots of cluster %s, not %s", o.ClusterName, nodes.ClusterName),
		}
		return says, lint.Finding{
			Observed: fmt.Sprintf("cluster name %q", o.ClusterName),
			Expected: fmt.Sprintf("cluster name %q", nodes.ClusterName),
			Pos:      o.ClusterNamePos,
		}
	case fingerprint:
		says = lint.Predicate{One: "has snapshots of another cluster", Many: "have snapshots of another cluster"}
		return says, lint.Finding{
			Observed: fmt.Sprintf("fingerprint %v", o.Fingerprint),
			Expected: fmt.Sprintf("fingerprint %v", nodes.Fingerprint),
			Pos:      o.FingerprintPos,
			Evidence: lint.EvidenceAt(nodes.FingerprintPos, "the cluster has the fingerprint %v", nodes.Fingerprint),
		}
	case o.HasPathPartition && o.PathPartition != o.Partition:
		says.One = fmt.Sprintf("has a snapshot of partition %d", o.Partition)
		return says, lint.Finding{
			Observed: fmt.Sprintf("partition %d", o.Partition),
			Expected: fmt.Sprintf("partition %d", o.PathPartition),
			Pos:      lint.DocumentPos(o.Document),
		}
	case partition != nil && o.HasLog && partition.Log != o.Log:
		says.One = fmt.Sprintf("has a snapshot that belongs to log %d instead of log %d", o.Log, partition.Log)
		return says, lint.Finding{
			Observed: fmt.Sprintf("log %d", o.Log),
			Expected: fmt.Sprintf("log %d", partition.Log),
			Pos:      o.LogPos,
			Evidence: lint.EvidenceAt(partition.Pos, "the entry in the partition table"),
		}
	}
	return says, f
}

// keyRangeMismatchFinding returns a finding if the snapshot's key range differs from that of its
// partition. Otherwise it returns the zero Finding.
func keyRangeMismatchFinding(pass *diagnosis.Pass, stored *repository.StoredSnapshot) (says lint.Predicate, f lint.Finding) {
	partition := pass.Snapshot.Partitions.Get(stored.Partition)
	if partition == nil || !stored.HasRange {
		return says, f
	}
	if partition.Start == stored.Start && partition.End == stored.End {
		return says, f
	}
	if s := pass.Snapshot; s.HasInexactNumbers(stored.Document) || s.HasInexactNumbers(s.Partitions.Document) {
		pass.MarkUndecided("key ranges were rounded")
		return says, f
	}
	says.One = "has a snapshot with a different key range"
	return says, lint.Finding{
		Observed: fmt.Sprintf("keys %d to %d", stored.Start, stored.End),
		Expected: fmt.Sprintf("keys %d to %d", partition.Start, partition.End),
		Pos:      stored.RangePos,
		Evidence: lint.EvidenceAt(partition.Pos, "the entry in the partition table"),
	}
}

// snapshotAheadOfLogFinding returns a finding if the snapshot includes records beyond the end of
// its sealed log. Otherwise it returns the zero Finding.
func snapshotAheadOfLogFinding(pass *diagnosis.Pass, latest *repository.LatestSnapshot) (says lint.Predicate, f lint.Finding) {
	id := cluster.LogID(latest.Partition) // by default, log and partition have the same id
	if partition := pass.Snapshot.Partitions.Get(latest.Partition); partition != nil {
		id = partition.Log
	}
	log := pass.Snapshot.Logs.Get(id)
	if log == nil || log.Tail() == nil || log.Tail().Kind != snapshots.SealMarker || latest.MinAppliedLSN < log.Tail().BaseLSN {
		return says, f
	}
	if pass.Capture.ChangedDuringCapture(documents.BifrostConfig) {
		pass.MarkUndecided("the log metadata changed during the capture")
		return says, f // the log may have got a new segment before the repository was read
	}
	end := log.Tail().BaseLSN
	says.One = "has a snapshot that is ahead of its log"
	return says, lint.Finding{
		Observed: fmt.Sprintf("min_applied_lsn %d", latest.MinAppliedLSN),
		Expected: fmt.Sprintf("an LSN below %d", end),
		Pos:      latest.Pos,
		Evidence: lint.EvidenceAt(log.SegmentPos(len(log.Segments)-1), "log %d is sealed at LSN %d", log.ID, end),
	}
}

// reportMissingSnapshots reports the snapshots that a partition's latest.json references, but that
// are absent or truncated in the repository.
func reportMissingSnapshots(pass *diagnosis.Pass, latest *repository.LatestSnapshot) {
	repo := pass.Capture.Repository
	missing := func(s *repository.PartitionSnapshot) bool {
		folder, known := repo.Folder(latest, s.Path)
		return s.Path != "" && pass.Require(known, documents.SnapshotRepository) && !folder.HasMetadata &&
			pass.Snapshot.IsFullyCaptured(documents.SnapshotRepository)
	}
	finding := func(which, phrase, pluralPhrase string, s *repository.PartitionSnapshot) (lint.Predicate, lint.Finding) {
		says := lint.Predicate{One: phrase, Many: pluralPhrase}
		f := lint.Finding{
			Subject:  lint.Subject{Partition: &latest.Partition, Part: which},
			Observed: fmt.Sprintf("partition %d: no %s/metadata.json", latest.Partition, s.Path),
			Expected: "the snapshot's directory with its metadata.json",
			Why:      "A new replica of the partition cannot start from this snapshot.",
			Pos:      s.Pos,
			Actions:  actions.List{advice.CreateSnapshot(latest.Partition)},
		}
		if repo.IsCopy {
			f.Actions = slices.Insert(f.Actions, 0, actions.Action{
				Kind: actions.Recapture,
				Do: message.New("Copy the bucket again, into an empty directory, to rule out an outdated copy. " +
					"Without --exact-timestamps, `aws s3 sync` keeps a changed latest.json of the same size."),
			})
		}
		return says, f
	}
	if missing(&latest.PartitionSnapshot) {
		pass.ReportAs(finding("latest", "is missing its latest snapshot", "are missing their latest snapshots", &latest.PartitionSnapshot))
	} else if of, file, size := repo.FindDamagedFile(latest.Partition, latest.Path); of != nil {
		says, f := finding("latest", "has a damaged latest snapshot", "have damaged latest snapshots", &latest.PartitionSnapshot)
		f.Observed = fmt.Sprintf("%s has %d bytes", file.Name, size)
		f.Expected = fmt.Sprintf("%d bytes, according to metadata.json", file.Size)
		if size == 0 {
			f.Observed = fmt.Sprintf("%s is missing or empty", file.Name)
		}
		f.AddEvidence(of.FilesPos, "the files of the snapshot")
		pass.ReportAs(says, f)
	}
	for i := range latest.Retained {
		if s := &latest.Retained[i]; s.Path != latest.Path && missing(s) {
			says, f := finding("retained", "is missing an older snapshot", "are missing older snapshots", s)
			f.Severity = lint.Warning
			f.Why = "The log is not trimmed beyond this snapshot, although the snapshot cannot be restored."
			pass.ReportAs(says, f)
			return
		}
	}
}

func reportRetainedOrder(pass *diagnosis.Pass, latest *repository.LatestSnapshot) {
	for i, s := range latest.Retained {
		if i == 0 && s.ID == latest.ID || i > 0 && s.MinAppliedLSN <= latest.Retained[i-1].MinAppliedLSN {
			continue
		}
		pass.ReportAs(lint.Predicate{One: "has its snapshots listed in the wrong order"}, lint.Finding{
			Severity: lint.Warning,
			Subject:  lint.Subject{Partition: &latest.Partition, Part: "order"},
			Observed: fmt.Sprintf("snapshot %s, up to LSN %d, at position %d", s.ID, s.MinAppliedLSN, i+1),
			Expected: "snapshots in order from latest to oldest",
			Why:      "latest.json was edited, or two clusters write to it.",
			Pos:      s.Pos,
			Actions:  actions.List{advice.CreateSnapshot(latest.Partition)},
		})
		return
	}
}

// reportRepositoryErrors reports each node whose server log ends with failing requests to the
// snapshot repository.
func reportRepositoryErrors(pass *diagnosis.Pass) {
	reported := make(map[cluster.NodeID]bool)
	for i := range pass.Capture.UnresolvedErrors {
		m := &pass.Capture.UnresolvedErrors[i]
		node := pass.Snapshot.EffectiveMetadata().Nodes.Get(pass.Capture.WriterOf(m))
		if !m.IsRepositoryError() || node == nil || reported[node.ID] || pass.Health.IsUnresponsive(node.ID) {
			continue
		}
		reported[node.ID] = true
		phrase := "cannot read the snapshot repository"
		if m.Kind == serverlog.SnapshotFailed {
			phrase = "cannot write to the snapshot repository"
		}
		pass.ReportAs(lint.Predicate{One: phrase, Many: phrase}, lint.Finding{
			Severity: lint.Warning,
			Subject:  lint.NodeSubject(node),
			Observed: fmt.Sprintf("%d failures since %s UTC: %v", m.Count, m.Time.UTC().Format(time.DateTime), m.Reason),
			Expected: "a snapshot repository that all workers can read and write",
			Why:      "While the repository fails, no snapshot is created, and a new replica of a trimmed log cannot start.",
			Pos:      m.Source.Pos(m.Offset, ""),
			Actions: append(advice.New(actions.Inspect, "Check the credentials, permissions and network access for worker.snapshots.destination."),
				advice.CreateSnapshot(cluster.PartitionID(m.ID))),
		})
	}
}
