package recovery

import (
	"bytes"
	"fmt"
	"io/fs"
	"math"
	"math/bits"
	"slices"
	"strings"
	"time"

	"restate-lint/analyze/message"
	"restate-lint/analyze/recovery/internal/seed"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/repository"
	"restate-lint/snapshots/stores/datadir"
	"restate-lint/snapshots/stores/valuejson"
	"restate-lint/snapshots/wording"
)

// usableSnapshots fails unless all snapshots are of the cluster, and there is something to begin with.
func (r *Plan) usableSnapshots() error {
	s := r.captured
	if s.Repository == nil || len(s.Repository.Latest) == 0 {
		if len(r.left)+len(r.unseen()) == 0 && !r.kept {
			return fmt.Errorf("%w without a data directory or a snapshot", ErrNoRecovery)
		}
		return nil
	}
	first := s.Repository.Latest[0].Fingerprint
	if slices.ContainsFunc(s.Repository.Latest, func(latest *repository.LatestSnapshot) bool { return latest.Fingerprint != first }) {
		return fmt.Errorf("%w from snapshots of several clusters. Name the folder of one", ErrNoRecovery)
	}
	if differ(first, s.Fingerprint()) {
		return fmt.Errorf("%w with the snapshots of another cluster that is called %s, too. Copy the repository of this one", ErrNoRecovery, s.ClusterName().Quoted())
	}
	return nil
}

// missing asks for the copies that may change the plan.
func (r *Plan) missing(fsys fs.FS) (missing []message.Message) {
	s := r.captured
	if s.Nodes == nil {
		return nil
	}
	ask := func(row message.Template, values ...any) { missing = append(missing, say(row, values...)) }
	if !exists(fsys, repositoryFolder) && !s.Captured(documents.SnapshotRepository) {
		ask("Copy the snapshot repository into a folder {} beside the data directories, or make that folder if the cluster had no snapshots.", repositoryFolder)
	}
	for _, id := range r.unseen() {
		ask("Copy the data directory of {}. If its disk is gone for good, name it with --lost.", s.Nodes.Get(id))
	}
	for _, c := range r.left {
		if !exists(fsys, c.Folder, logFolder) && c.node.Has(cluster.RoleLogServer) {
			ask("Copy the folder {} of {}, or make an empty one if its disk has none.", logFolder, c.node)
		}
	}
	keepers := r.survivors(func(c *DataDir) bool { return c.Index > 0 })
	switch reason := incomplete(s); {
	case reason == "":
	case len(keepers) > 0:
		ask("Copy the whole folder {} of {}: {}.", metadataFolder, wording.Or(keepers), reason)
	default:
		ask("Copy the whole metadata again: {}.", reason)
	}
	return missing
}

// incomplete says what is wrong with the metadata; empty if nothing is. The end of what was being written may be torn.
func incomplete(s *snapshots.Snapshot) string {
	for _, store := range s.Stores {
		if store.Raft == nil {
			continue
		}
		dir := store.Raft.Members[store.Raft.Used].Directory
		for i := range store.Problems {
			p := &store.Problems[i]
			if !p.Torn && (p.Source == "" || strings.HasPrefix(p.Source, dir)) {
				return p.Error()
			}
		}
	}
	if s.Partitions == nil {
		return "it has no partition table"
	}
	for p := range s.Partitions.All() {
		log := s.Logs.Get(p.Log)
		if log == nil {
			return fmt.Sprintf("it has no log %d", p.Log)
		}
		for i := range log.Segments {
			if log.Segments[i].Undecodable() || i > 0 && log.Segments[i].BaseLSN < log.Segments[i-1].BaseLSN {
				return fmt.Sprintf("a segment of log %d cannot be read", p.Log)
			}
		}
	}
	return ""
}

// table are the partitions of the cluster. Without the partition table, snapshots tell how many there are: all have as many keys.
func (r *Plan) table() (partitions []snapshots.Partition, err error) {
	s := r.captured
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
			for count < mostPartitions && firstKey(id+1, count)-1 != stored.End {
				count++
			}
			for i := range count {
				partitions = append(partitions, snapshots.Partition{ID: cluster.PartitionID(i), Log: cluster.LogID(i), Start: firstKey(i, count), End: firstKey(i+1, count) - 1})
			}
		}
		if id >= uint64(len(partitions)) || partitions[id].Start != stored.Start || partitions[id].End != stored.End || partitions[id].Log != stored.Log {
			return nil, fmt.Errorf("%w from snapshots that do not belong together: see those of partition %d", ErrNoRecovery, id)
		}
	}
	if len(partitions) == 0 {
		return nil, fmt.Errorf("%w from snapshots without their metadata.json. Copy the whole repository", ErrNoRecovery)
	}
	return partitions, nil
}

const mostPartitions = 1 << 16

// firstKey is that of a partition; 0 behind the last one.
func firstKey(id, count uint64) uint64 {
	if id >= count {
		return 0
	}
	key, rest := bits.Div64(id, 0, count)
	if rest > 0 {
		key++
	}
	return key
}

// keep finds out what each partition keeps. Backups stay out if the disks have as much: a node that is a week behind is worse than an empty one.
func (r *Plan) keep(fsys fs.FS) (missing []message.Message, err error) {
	table, err := r.table()
	if err != nil {
		return nil, err
	}
	missing, err = r.follow(fsys, table)
	disks := *r
	disks.left = slices.DeleteFunc(slices.Clone(r.left), func(c *DataDir) bool { return c.backup })
	if err != nil || len(disks.left) == 0 || len(disks.left) == len(r.left) {
		return missing, err
	}
	less, err := disks.follow(fsys, table)
	same := func(a, b RecoverablePartition) bool { return a.Until == b.Until }
	if err != nil || len(less) > len(missing) || len(missing) == 0 && !slices.EqualFunc(r.Partitions, disks.Partitions, same) {
		return missing, nil //nolint:nilerr // the disks alone are not enough
	}
	for _, c := range r.left {
		if c.backup {
			c.Use = OldCopy
		}
	}
	*r = disks
	r.Left = r.survivors(every)
	return less, nil
}

// follow begins each partition with its newest store, and goes on with its log. Where that breaks, or ends before a newer snapshot, the partition begins
// with the snapshot.
func (r *Plan) follow(fsys fs.FS, table []snapshots.Partition) (missing []message.Message, err error) {
	s := r.captured
	for _, d := range s.Documents {
		if d.Kind == documents.RuleBook || d.Kind == documents.SchemaRegistry && !s.CompactSchema {
			var text bytes.Buffer
			if err := load.Print(&text, d); err != nil {
				return nil, err
			}
			r.renew(&seed.Document{Key: d.Key(), Text: text.Bytes(), Version: d.Version})
		}
	}
	partitions := make([]seed.Partition, len(table))
	for i, p := range table {
		partitions[i].Partition = p
		for _, c := range r.left {
			if known := c.partitions[p.ID]; known.Applied > partitions[i].Known.Applied {
				partitions[i].Known = known
			}
		}
	}
	logs, err := readLogs(fsys, r.left, partitions, s.Logs)
	if err != nil {
		return []message.Message{say("Copy {}. If there is no better copy, leave an empty folder.", err)}, nil //nolint:nilerr // the error begins with what to copy
	}
	r.Partitions, r.trims = nil, make(map[Kind][]trim)
	for _, p := range partitions {
		log, latest := s.Logs.Get(p.Log), s.Repository.Get(p.ID)
		left := logs.follow(p, log)
		r.read(p.Known)
		if latest != nil && p.Known.Applied < latest.MinAppliedLSN {
			saved, err := wholeSnapshot(s, fsys, latest)
			if err == nil {
				r.read(saved)
			}
			if left.Cut || left.Until < latest.MinAppliedLSN {
				if err != nil {
					return nil, err
				}
				p.Known = saved
				left = logs.follow(p, log)
				if left.Until == saved.Applied {
					left.Saved = &latest.CreatedAt
				}
			}
		}
		r.catchUp(&left.begin, latest, logs)
		switch {
		case !left.Cut || latest != nil:
		case s.Repository != nil && slices.ContainsFunc(s.Repository.Stored, func(stored *repository.StoredSnapshot) bool { return stored.Partition == p.ID }):
			missing = append(missing, say("Copy latest.json of partition {}: Restate does not find its snapshots without it. If it is lost, too, leave them out.", p.ID))
		case left.Empty() && logs.trimmed(log) && !exists(fsys, repositoryFolder, fmt.Sprint(p.ID)):
			missing = append(missing, say("Copy the snapshots of partition {} into {}/{}: its log was trimmed, so that there are some. If they are lost, too, make that folder.", p.ID, repositoryFolder, p.ID))
		}
		if e := s.Epoch(p.ID); e != nil {
			known := &left.begin.Known
			known.Epoch = max(known.Epoch, e.Epoch)
			known.Version = max(known.Version, e.Document.Version)
			if e.Current != nil {
				known.Replicas = max(known.Replicas, e.Current.Version)
			}
		}
		r.Partitions = append(r.Partitions, left)
	}
	if slices.ContainsFunc(r.Partitions, func(p RecoverablePartition) bool { return p.Cut }) {
		for _, c := range r.left {
			if c.damage != nil && c.node.Has(cluster.RoleWorker) && !(c.torn() && c.backup) { // a backup is as good as it gets
				missing = append(missing, say("Copy the whole folder {} of {}: {}. If its disk has no better one, move that away there, and leave an empty folder here.", partitionFolder, c.node, c.damage))
			}
		}
	}
	return missing, nil
}

// catchUp sees to the workers that have less of a partition than it begins with. They would wait for ever for a record that nobody has: only a trimmed log
// makes them load a snapshot. Where a store is the newest, its nodes begin alone, and make that snapshot first.
func (r *Plan) catchUp(p *seed.Partition, latest *repository.LatestSnapshot, logs *leftover) {
	var saved cluster.LSN
	if latest != nil {
		saved = latest.MinAppliedLSN
	}
	applied := func(c *DataDir) cluster.LSN { return c.partitions[p.ID].Applied }
	kind, until := SkipGaps, saved
	p.Workers = r.survivors(func(c *DataDir) bool {
		return c.node.Has(cluster.RoleWorker) && applied(c) > 0 && applied(c) == p.Known.Applied
	})
	if len(p.Workers) > 0 {
		kind, until = TrimLogs, p.Known.Applied
	}
	if len(p.Older) == 0 {
		return
	}
	oldest := p.Older[0].BaseLSN + cluster.LSN(logs.trims[p.Older[0].Loglet])
	waits := func(c *DataDir) bool {
		has := saved
		if _, made := c.partitions[p.ID]; made { // only a new store loads the snapshot, and an empty one does not (Restate 1.8.1)
			has = applied(c)
		}
		return c.node.Has(cluster.RoleWorker) && oldest <= has+1 && has < until
	}
	if slices.ContainsFunc(r.left, waits) {
		r.trims[kind] = append(r.trims[kind], trim{p.Log, until})
	}
}

// read takes over the services and rules that a partition knows. Of a registry in the compact encoding, a part cannot be read.
func (r *Plan) read(p datadir.Partition) {
	for kind, payload := range map[documents.Kind][]byte{documents.SchemaRegistry: p.Services, documents.RuleBook: p.Rules} {
		if value, err := valuejson.New(string(kind), payload); err == nil && value.Err == nil && payload[0] != valuejson.CodecSchema {
			r.renew(&seed.Document{Key: string(kind), Text: value.Text, Version: cluster.Version(value.Version)})
		}
	}
}

// renew takes over a service registry or a rule book if it is newer.
func (r *Plan) renew(d *seed.Document) {
	newest := &r.services
	if d.Key == string(documents.RuleBook) {
		newest = &r.rules
	}
	if *newest == nil || d.Version > (*newest).Version {
		*newest = d
	}
}

// outdated reports whether the store has an older version of a document than a partition. Then it is a backup, and services would answer 404.
func (r *Plan) outdated(d *seed.Document) bool {
	return d != nil && slices.ContainsFunc(r.captured.Documents, func(stored *documents.Document) bool { return stored.Key() == d.Key && stored.Version < d.Version })
}

// losses says in sentences what is lost of partitions.
func (r *Plan) losses() (sentences []message.Message) {
	var whole, shorter, open, empty []cluster.PartitionID
	var last, oldest time.Time
	var gone uint64
	for _, p := range r.Partitions {
		switch end := p.End(); {
		case p.Empty():
			empty = append(empty, p.Partition)
		case p.Gone > 0:
			shorter, gone = append(shorter, p.Partition), gone+min(p.Gone, math.MaxInt32)
		case p.Cut:
			if len(open) == 0 || end.Before(oldest) {
				oldest = end
			}
			open = append(open, p.Partition)
		default:
			if end.After(last) {
				last = end
			}
			whole = append(whole, p.Partition)
		}
	}
	tell := func(ids []cluster.PartitionID, row message.Template, values ...any) {
		if len(ids) > 0 {
			sentences = append(sentences, message.Partitions(ids...).Format(nil, row, values...))
		}
	}
	upTo := func(t time.Time, more, otherwise string) string {
		if t.IsZero() {
			return otherwise
		}
		return wording.Minute(t) + more
	}
	tell(whole, "{Partition} {keeps|keep} everything up to {}. If the cluster answered after that, the rest is lost.", upTo(last, ", the last record", "the last record"))
	tell(shorter, "{Partition} {loses|lose} at least {its|their} last {}: an earlier one is missing.", wording.Count(int(min(gone, math.MaxInt32)), "record"))
	tell(open, "{Partition} {keeps|keep} everything up to {}. What came later is lost, and nobody knows how much.", upTo(oldest, "", "what is stored"))
	tell(empty, "{Partition} {begins|begin} empty: there is no snapshot.")
	return sentences
}
