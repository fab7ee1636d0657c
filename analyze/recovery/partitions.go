package recovery

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"math/bits"
	"slices"
	"strings"
	"time"

	"restate-lint/analyze/durability"
	"restate-lint/analyze/message"
	"restate-lint/analyze/recovery/internal/seed"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/repository"
	"restate-lint/snapshots/stores/datadir"
	"restate-lint/snapshots/stores/valuejson"
)

// validateSnapshots returns an error if any partition snapshot belongs to another cluster, or if
// there is nothing to recover from.
func (r *Plan) validateSnapshots() error {
	s := r.capture
	if s.Repository == nil || len(s.Repository.Latest) == 0 {
		if len(r.usedDirs)+len(r.unaccountedNodes()) == 0 && !r.reuseStore {
			return fmt.Errorf("%w without a data directory or a snapshot", ErrNoRecovery)
		}
		return nil
	}
	first := s.Repository.Latest[0].Fingerprint
	if slices.ContainsFunc(s.Repository.Latest, func(latest *repository.LatestSnapshot) bool { return latest.Fingerprint != first }) {
		return fmt.Errorf("%w from the snapshots of several clusters. Pass the snapshot directory of one cluster", ErrNoRecovery)
	}
	if fingerprintsDiffer(first, s.Fingerprint()) {
		return fmt.Errorf("%w with the snapshots of another cluster that is also named %s. "+
			"Copy this cluster's snapshot repository", ErrNoRecovery, s.ClusterName().Quoted())
	}
	return nil
}

// missingInputs returns one request to the operator for each absent or incomplete input that could
// change the plan.
func (r *Plan) missingInputs(fsys fs.FS) (missing []message.Message) {
	s := r.capture
	if s.Nodes == nil {
		return nil
	}
	request := func(template message.Template, values ...any) {
		missing = append(missing, newMessage(template, values...))
	}
	if !pathExists(fsys, snapshotRepositoryDir) && !s.IsFullyCaptured(documents.SnapshotRepository) {
		request("Copy the snapshot repository into a directory named {} next to the data directories. "+
			"If the cluster had no snapshots, create that directory and leave it empty.", snapshotRepositoryDir)
	}
	for _, id := range r.unaccountedNodes() {
		request("Copy the data directory of {}. If its disk is permanently lost, add the node to --lost instead.", s.Nodes.Get(id))
	}
	for _, c := range r.usedDirs {
		if !pathExists(fsys, c.Path, logStoreDir) && c.node.HasRole(cluster.RoleLogServer) {
			request("Copy the {} directory of {}. If its disk has no such directory, create an empty one in the copy.", logStoreDir, c.node)
		}
	}
	metadataServers := r.survivorIDs(func(c *DataDir) bool { return c.Index > 0 })
	switch reason := metadataDefect(s); {
	case reason == "":
	case len(metadataServers) > 0:
		request("Copy the complete {} directory of {}: {}.", metadataServerDir, wording.JoinOr(metadataServers), reason)
	default:
		request("Copy the complete metadata again: {}.", reason)
	}
	return missing
}

// metadataDefect describes why the captured metadata is incomplete, or returns "" if it is
// complete. A torn write at the end of a write-ahead log is not a defect.
func metadataDefect(s *snapshots.Snapshot) string {
	for _, store := range s.Stores {
		if store.Raft == nil {
			continue
		}
		dir := store.Raft.Members[store.Raft.SourceMember].Directory
		for i := range store.Problems {
			p := &store.Problems[i]
			if !p.TornWrite && (p.Source == "" || strings.HasPrefix(p.Source, dir)) {
				return p.Error()
			}
		}
	}
	if s.Partitions == nil {
		return "the partition table is missing"
	}
	for p := range s.Partitions.All() {
		log := s.Logs.Get(p.Log)
		if log == nil {
			return fmt.Sprintf("log %d is missing", p.Log)
		}
		for i := range log.Segments {
			if log.Segments[i].IsUndecodable() || i > 0 && log.Segments[i].BaseLSN < log.Segments[i-1].BaseLSN {
				return fmt.Sprintf("a segment of log %d cannot be read", p.Log)
			}
		}
	}
	return ""
}

// partitionTable returns the partitions of the cluster. If the partition table is lost, it is
// derived from the key ranges of the snapshots, because all partitions have ranges of equal size.
func (r *Plan) partitionTable() (partitions []snapshots.Partition, err error) {
	s := r.capture
	for p := range s.Partitions.All() {
		partitions = append(partitions, *p)
	}
	if len(partitions) > 0 {
		return partitions, nil
	} else if s.Repository == nil {
		return nil, fmt.Errorf("%w without the partition table or a snapshot", ErrNoRecovery)
	}
	for _, stored := range s.Repository.Stored {
		if !stored.HasRange {
			continue
		}
		id := uint64(stored.Partition)
		if len(partitions) == 0 {
			count := id + 1
			for count < maxPartitions && firstPartitionKey(id+1, count)-1 != stored.End {
				count++
			}
			for i := range count {
				partitions = append(partitions, snapshots.Partition{
					ID:    cluster.PartitionID(i),
					Log:   cluster.LogID(i),
					Start: firstPartitionKey(i, count),
					End:   firstPartitionKey(i+1, count) - 1,
				})
			}
		}
		if id >= uint64(len(partitions)) || partitions[id].Start != stored.Start || partitions[id].End != stored.End ||
			partitions[id].Log != stored.Log {
			return nil, fmt.Errorf("%w from snapshots that do not belong together: check the snapshots of partition %d", ErrNoRecovery, id)
		}
	}
	if len(partitions) == 0 {
		return nil, fmt.Errorf("%w from snapshots without their metadata.json. Copy the complete snapshot repository", ErrNoRecovery)
	}
	return partitions, nil
}

const maxPartitions = 1 << 16

// firstPartitionKey returns the first key of partition id if the key space is split evenly into
// count partitions. It returns 0 if id is not less than count.
func firstPartitionKey(id, count uint64) uint64 {
	if id >= count {
		return 0
	}
	key, rest := bits.Div64(id, 0, count)
	if rest > 0 {
		key++
	}
	return key
}

// planPartitions determines how much of each partition can be recovered, and returns requests for
// any inputs that are still missing. Backups are dropped if the surviving disks recover as much
// without them, because a node that is a week behind is worse than an empty one.
func (r *Plan) planPartitions(fsys fs.FS) (missing []message.Message, err error) {
	table, err := r.partitionTable()
	if err != nil {
		return nil, err
	}
	missing, err = r.computeRecoverable(fsys, table)
	withoutBackups := *r
	withoutBackups.usedDirs = slices.DeleteFunc(slices.Clone(r.usedDirs), func(c *DataDir) bool { return c.isBackup })
	if err != nil || len(withoutBackups.usedDirs) == 0 || len(withoutBackups.usedDirs) == len(r.usedDirs) {
		return missing, err
	}
	missingWithoutBackups, err := withoutBackups.computeRecoverable(fsys, table)
	same := func(a, b RecoverablePartition) bool { return a.RecoveredLSN == b.RecoveredLSN }
	if err != nil || len(missingWithoutBackups) > len(missing) ||
		len(missing) == 0 && !slices.EqualFunc(r.Partitions, withoutBackups.Partitions, same) {
		return missing, nil //nolint:nilerr // the disks alone are not enough
	}
	for _, c := range r.usedDirs {
		if c.isBackup {
			c.Use = DirSuperseded
		}
	}
	*r = withoutBackups
	r.Survivors = r.survivorIDs(matchAll)
	return missingWithoutBackups, nil
}

// computeRecoverable sets r.Partitions from r.usedDirs. Each partition starts from its most
// advanced partition store and replays its log. If the log has a gap, or ends before a newer
// snapshot, the partition starts from that snapshot instead. missing holds requests for inputs that
// could improve the result.
func (r *Plan) computeRecoverable(fsys fs.FS, table []snapshots.Partition) (missing []message.Message, err error) {
	s := r.capture
	for _, d := range s.Documents {
		if d.Kind == documents.RuleBook || d.Kind == documents.SchemaRegistry && !s.CompactSchema {
			var text bytes.Buffer
			if err := load.PrintDocument(&text, d); err != nil {
				return nil, err
			}
			r.adoptIfNewer(&seed.Document{Key: d.Key(), Text: text.Bytes(), Version: d.Version})
		}
	}
	partitions := make([]seed.Partition, len(table))
	for i, p := range table {
		partitions[i].Partition = p
		for _, c := range r.usedDirs {
			if known := c.partitions[p.ID]; known.AppliedLSN > partitions[i].State.AppliedLSN {
				partitions[i].State = known
			}
		}
	}
	logs, err := readSurvivingLogs(fsys, r.usedDirs, partitions, s.Logs)
	if errors.Is(err, ErrNoRecovery) {
		return nil, err
	} else if err != nil {
		return []message.Message{newMessage("Copy {}. If no better copy exists, replace the copied directory with "+
			"an empty one.", err)}, nil //nolint:nilerr // the error begins with what to copy
	}
	r.Partitions, r.trims = nil, make(map[ActionKind][]logTrim)
	for _, p := range partitions {
		log, latest := s.Logs.Get(p.Log), s.Repository.Get(p.ID)
		replay := logs.Replay(p.Log, log, p.State.AppliedLSN)
		recoverable := newRecoverablePartition(p, replay)
		r.adoptPartitionMetadata(p.State)
		if latest != nil && p.State.AppliedLSN < latest.MinAppliedLSN {
			snapshotState, err := readLatestSnapshot(s, fsys, latest)
			if err == nil {
				r.adoptPartitionMetadata(snapshotState)
			}
			if replay.IsImprovedBySnapshot(p.State.AppliedLSN, latest.MinAppliedLSN) {
				if err != nil {
					return nil, err
				}
				p.State = snapshotState
				recoverable = newRecoverablePartition(p, logs.Replay(p.Log, log, p.State.AppliedLSN))
				if recoverable.RecoveredLSN == snapshotState.AppliedLSN {
					recoverable.SnapshotTime = &latest.CreatedAt
				}
			}
		}
		r.planCatchUp(&recoverable.initial, latest, logs)
		switch {
		case !recoverable.Truncated || latest != nil:
		case s.Repository != nil && slices.ContainsFunc(s.Repository.Stored, func(stored *repository.StoredSnapshot) bool {
			return stored.Partition == p.ID
		}):
			missing = append(missing, newMessage("Copy latest.json of partition {}: Restate needs this file to find the partition's "+
				"snapshots. If the file is also lost, remove the partition's snapshots from the copy.", p.ID))
		case recoverable.IsEmpty() && logs.IsTrimmed(log) && !pathExists(fsys, snapshotRepositoryDir, fmt.Sprint(p.ID)):
			missing = append(missing, newMessage("Copy the snapshots of partition {} into {}/{}: its log was trimmed, so snapshots must "+
				"have existed. If they are also lost, create that directory and leave it empty.", p.ID, snapshotRepositoryDir, p.ID))
		}
		if e := s.Epoch(p.ID); e != nil {
			known := &recoverable.initial.State
			known.Epoch = max(known.Epoch, e.Epoch)
			known.EpochMetadataVersion = max(known.EpochMetadataVersion, e.Document.Version)
			if e.Current != nil {
				known.ReplicaSetVersion = max(known.ReplicaSetVersion, e.Current.Version)
			}
		}
		r.Partitions = append(r.Partitions, recoverable)
	}
	if slices.ContainsFunc(r.Partitions, func(p RecoverablePartition) bool { return p.Truncated }) {
		for _, c := range r.usedDirs {
			// there is no better copy of a corrupt backup to ask for
			if c.partitionsErr != nil && c.node.HasRole(cluster.RoleWorker) && !(c.hasCorruptPartitions() && c.isBackup) {
				missing = append(missing,
					newMessage("Copy the complete {} directory of {}: {}. If the original is no better, move it out of the node's data "+
						"directory, and leave an empty directory in the copy.", partitionStoreDir, c.node, c.partitionsErr))
			}
		}
	}
	return missing, nil
}

// planCatchUp schedules a log trim if a worker is behind the state that the partition starts from.
// Such a worker would wait forever for a lost record, and loads a snapshot only if the log is
// trimmed. If the starting state is in a partition store, only the workers with that store start
// the partition, and they create the snapshot first.
func (r *Plan) planCatchUp(p *seed.Partition, latest *repository.LatestSnapshot, logs *durability.LogCopies) {
	var snapshotLSN cluster.LSN
	if latest != nil {
		snapshotLSN = latest.MinAppliedLSN
	}
	applied := func(c *DataDir) cluster.LSN { return c.partitions[p.ID].AppliedLSN }
	kind, until := SkipGaps, snapshotLSN
	p.Workers = r.survivorIDs(func(c *DataDir) bool {
		return c.node.HasRole(cluster.RoleWorker) && applied(c) > 0 && applied(c) == p.State.AppliedLSN
	})
	if len(p.Workers) > 0 {
		kind, until = TrimLogs, p.State.AppliedLSN
	}
	if len(p.ReplaySegments) == 0 {
		return
	}
	oldest := logs.OldestLSN(&p.ReplaySegments[0])
	wouldStall := func(c *DataDir) bool {
		startLSN := snapshotLSN
		// only a missing store is bootstrapped from the snapshot, not an empty one (Restate 1.8.1)
		if _, hasStore := c.partitions[p.ID]; hasStore {
			startLSN = applied(c)
		}
		return c.node.HasRole(cluster.RoleWorker) && oldest <= startLSN+1 && startLSN < until
	}
	if slices.ContainsFunc(r.usedDirs, wouldStall) {
		r.trims[kind] = append(r.trims[kind], logTrim{p.Log, until})
	}
}

// adoptPartitionMetadata adopts the schema registry and rule book of a partition store if they are
// the newest so far. It ignores a registry in the compact encoding, which can be decoded only in
// part.
func (r *Plan) adoptPartitionMetadata(p datadir.PartitionState) {
	for kind, payload := range map[documents.Kind][]byte{documents.SchemaRegistry: p.SchemaRegistry, documents.RuleBook: p.RuleBook} {
		if value, err := valuejson.Render(string(kind), payload); err == nil && value.Err == nil &&
			payload[0] != valuejson.CodecCompactSchema {
			r.adoptIfNewer(&seed.Document{Key: string(kind), Text: value.Text, Version: cluster.Version(value.Version)})
		}
	}
}

// adoptIfNewer replaces r.schemaRegistry or r.ruleBook with d if d has a higher version.
func (r *Plan) adoptIfNewer(d *seed.Document) {
	newest := &r.schemaRegistry
	if d.Key == string(documents.RuleBook) {
		newest = &r.ruleBook
	}
	if *newest == nil || d.Version > (*newest).Version {
		*newest = d
	}
}

// isNewerThanStore reports whether the captured metadata store has an older version of d. The store
// is then a backup, and reusing it would make services respond with 404.
func (r *Plan) isNewerThanStore(d *seed.Document) bool {
	return d != nil && slices.ContainsFunc(r.capture.Documents, func(stored *documents.Document) bool {
		return stored.Key() == d.Key && stored.Version < d.Version
	})
}

// describeDataLoss returns one sentence for each kind of data loss, naming the affected partitions.
func (r *Plan) describeDataLoss() (sentences []message.Message) {
	var complete, knownLoss, unknownLoss, empty []cluster.PartitionID
	var last, oldest time.Time
	var lostRecords uint64
	for _, p := range r.Partitions {
		switch end := p.RecoveryPoint(); {
		case p.IsEmpty():
			empty = append(empty, p.Partition)
		case p.LostRecords > 0:
			knownLoss, lostRecords = append(knownLoss, p.Partition), lostRecords+min(p.LostRecords, math.MaxInt32)
		case p.Truncated:
			if len(unknownLoss) == 0 || end.Before(oldest) {
				oldest = end
			}
			unknownLoss = append(unknownLoss, p.Partition)
		default:
			if end.After(last) {
				last = end
			}
			complete = append(complete, p.Partition)
		}
	}
	addSentence := func(ids []cluster.PartitionID, template message.Template, values ...any) {
		if len(ids) > 0 {
			sentences = append(sentences, message.Partitions(ids...).Format(nil, template, values...))
		}
	}
	upTo := func(t time.Time, more, otherwise string) string {
		if t.IsZero() {
			return otherwise
		}
		return wording.DateTime(t) + more
	}
	addSentence(complete, "{Partition} {keeps|keep} all data up to {}. "+
		"Any writes that the cluster accepted later are lost.", upTo(last, " (the last surviving record)", "the last surviving record"))
	addSentence(knownLoss, "{Partition} {loses|lose} at least {its|their} last {}, because an earlier record is missing.",
		wording.Count(int(min(lostRecords, math.MaxInt32)), "record"))
	addSentence(unknownLoss, "{Partition} {keeps|keep} all data up to {}. "+
		"Later writes are lost, and their number is unknown.", upTo(oldest, "", "the last stored state"))
	addSentence(empty, "{Partition} {loses|lose} all data: there is no snapshot.")
	return sentences
}
