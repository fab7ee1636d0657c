// Package recovery plans how a cluster works again that lost too many of its disks for good, and compares the cluster with that plan afterwards.
package recovery

import (
	"bytes"
	"cmp"
	"fmt"
	"io/fs"
	"math/bits"
	"path"
	"slices"
	"strings"
	"time"

	"restate-lint/analyze"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/condition"
	"restate-lint/snapshots/metadata"
	"restate-lint/snapshots/reading"
	"restate-lint/snapshots/stores/restatectl"
	"restate-lint/snapshots/worlds"
)

// A Plan is how to make a cluster work again that lost too many of its disks for good, and what that saves.
type Plan struct {
	analyze.Heading
	// Fingerprint is that of the cluster, which it keeps.
	Fingerprint string `json:"cluster_fingerprint"`
	// Headline says whether there is nothing for it but a recovery.
	Headline string `json:"headline"`
	// Lost are the nodes that begin anew, and Left those that have something.
	Lost []string `json:"lost"`
	Left []string `json:"left"`
	// Copies are the data directories that were read.
	Copies []Copy `json:"copies"`
	// Partitions are what each one keeps; empty if the copies do not tell.
	Partitions []PartitionLeft `json:"partitions"`
	// Steps are the plan. Nothing of it was done.
	Steps []condition.Step `json:"steps"`
	// Promises are what the cluster has once all steps are done, besides its partitions.
	Promises []Promise     `json:"promises"`
	Gaps     []analyze.Gap `json:"gaps"`

	// Files are what the steps need, by their names.
	Files map[string][]byte `json:"-"`

	captured *snapshots.Snapshot
	dir      string // where the files will be, as a word of the shell
	lost     nodeList
	left     []*Copy // the first one begins
	// services and rules are the newest ones.
	services, rules *metadata.Document
	// servers and workers begin with what there is. Reduced says that they hold fewer copies than before.
	servers, workers metadata.Group
	reduced          bool
}

// suffices finds out who is left, and reports whether the cluster works again once all nodes run that still have their disks. Gone are those of which
// somebody said that they have none.
func (r *Plan) suffices(gone nodeList) bool {
	s := r.captured
	var copied, replaced nodeList
	for i := range r.Copies {
		c := &r.Copies[i]
		switch {
		case c.Use == InUse:
			r.left = append(r.left, c)
			copied = append(copied, c.node.ID)
		case c.node != nil && c.Use != OldCopy:
			replaced = append(replaced, c.node.ID)
		}
	}
	slices.Sort(copied)
	slices.SortStableFunc(r.left, func(a, b *Copy) int { return cmp.Or(cmp.Compare(b.Term, a.Term), cmp.Compare(b.Index, a.Index)) })
	for _, id := range replaced { // a disk may be there, and an empty one besides
		if !copied.has(id) {
			gone = append(gone, id)
		}
	}
	slices.Sort(gone)
	gone = slices.Compact(gone)
	var rest, unseen nodeList
	for _, node := range s.Nodes.Registered(everyNode) {
		if !gone.has(node.ID) {
			rest = append(rest, node.ID)
			if len(copied) > 0 && !copied.has(node.ID) {
				unseen = append(unseen, node.ID)
			}
		}
		if !copied.has(node.ID) {
			r.lost = append(r.lost, node.ID)
		}
	}
	strangers := r.strangers()
	if len(strangers) > 0 {
		r.Headline = wording.Say(strangers, "is a new server", "are new servers") + ", and " + wording.Agree(len(strangers), "has", "have") + " nothing of this cluster. "
	}
	r.Lost = nodeNames(gone)
	reason := stops(s, gone)
	if reason != "" {
		r.Headline += reason
		for _, c := range r.left {
			r.Left = append(r.Left, c.Node)
		}
		return false
	}
	r.Left = nodeNames(rest)
	works := "the cluster works again once " + wording.Say(s.Nodes.Names(rest), "runs", "run") + "."
	r.Steps = condition.Needs{condition.Start: condition.Nodes(rest...), condition.SeeBack: {}}.Steps(s)
	if len(unseen) == 0 {
		r.Headline += "No recovery is needed: " + works
		r.Steps = append(r.Steps, condition.Step{Do: "If more disks are gone for good, ask again, and name all their nodes with --lost."})
		return true
	}
	r.Headline += "There is no copy of " + wording.And(s.Nodes.Names(unseen)) + " here. No recovery is needed if the " + wording.Agree(len(unseen), "disk is", "disks are") +
		" intact: " + works
	r.Steps = append([]condition.Step{{
		Do: wording.Agree(len(unseen), "Is that disk", "Are these disks") + " gone for good? Then ask again with --lost " + wording.Joined(slices.Concat(gone, unseen), ",") + ", and leave out the other steps.",
	}}, r.Steps...)
	return true
}

// A Promise is something that a step gives.
type Promise struct {
	Of PromiseKind `json:"of"`
	// Node is the name of a server, or empty.
	Node string `json:"node"`
	// Behind is the version that services or rules had before: a newer one counts.
	Behind cluster.Version `json:"behind"`
	// Copies are how many there are of each record.
	Copies int `json:"copies"`
	// Step is its place in the plan, from 0.
	Step int `json:"step"`
}

// A PromiseKind says what is promised.
type PromiseKind string

// What plans promise.
const (
	PromisedNode     PromiseKind = "node"
	PromisedServices PromiseKind = "services"
	PromisedRules    PromiseKind = "rules"
	PromisedCopies   PromiseKind = "copies"
)

func everyNode(*snapshots.Node) bool { return true }

// strangers are the folders of servers that somebody started in the place of lost ones.
func (r *Plan) strangers() (folders []string) {
	for _, c := range r.Copies {
		if c.Use == OtherCluster || c.Use == EmptyCopy {
			folders = append(folders, c.Folder)
		}
	}
	return folders
}

// stops says what does not work without some nodes, though all others run; empty if everything does. Restate replaces lost copies by itself as long as it
// can change its metadata, and enough log servers of each log are left.
func stops(s *snapshots.Snapshot, gone nodeList) string {
	members := s.Nodes.Registered((*snapshots.Node).IsMetadataMember)
	repair := worlds.Repair{Majority: len(members) == 0, LogReplication: true, PartitionReplication: true}
	for _, node := range s.Nodes.Registered(everyNode) {
		repair.Nodes = append(repair.Nodes, node.ID)
	}
	for log := range s.Logs.All() {
		repair.Logs = append(repair.Logs, log.ID)
	}
	whole := worlds.Gather(s).Worlds().After(&repair)
	rest := whole.Without(gone...)
	fails := func(ask func(*worlds.World) worlds.Answer) bool {
		return whole.Agree(ask) != worlds.No && rest.Agree(ask) == worlds.No
	}
	if fails((*worlds.World).Metadata) {
		members = slices.DeleteFunc(members, func(n *snapshots.Node) bool { return !gone.has(n.ID) })
		return wording.Say(members, "is", "are") + " gone for good, and with " + wording.Agree(len(members), "it", "them") + " the majority of the metadata servers. The others cannot work without a recovery."
	}
	var partitions []cluster.PartitionID
	for p := range s.Partitions.All() {
		if fails(func(w *worlds.World) worlds.Answer { return w.Partition(p.ID) }) {
			partitions = append(partitions, p.ID)
		}
	}
	if len(partitions) > 0 {
		return wording.Sentence(wording.Numbered("partition", partitions)) + " cannot go on: too much of " + wording.Agree(len(partitions), "its log", "their logs") + " was on " + wording.And(s.Nodes.Names(gone)) + "."
	}
	return ""
}

// judgeSnapshots finds out whether the snapshots are of the same cluster. If the copies are of a new one that took its name, only the snapshots count: nobody
// registered a service there.
func (r *Plan) judgeSnapshots() error {
	s := r.captured
	if s.Repository == nil || len(s.Repository.Latest) == 0 {
		if len(r.left) == 0 && !slices.ContainsFunc(r.lost, func(id cluster.NodeID) bool { return !slices.Contains(r.Lost, id.String()) }) {
			return fmt.Errorf("%w without a data directory or a snapshot", ErrNoRecovery)
		}
		return nil
	}
	first := s.Repository.Latest[0].Fingerprint
	for _, latest := range s.Repository.Latest {
		if latest.Fingerprint != first {
			return fmt.Errorf("%w from snapshots of several clusters. Name the folder of one", ErrNoRecovery)
		}
	}
	own := s.Fingerprint()
	switch {
	case s.Nodes == nil && first == 0:
		return fmt.Errorf("%w from snapshots that do not say which cluster they are of", ErrNoRecovery)
	case s.Nodes != nil && (first == own || first == 0 || own == 0):
		return nil
	case s.Nodes != nil && !s.HasNoSchema():
		return fmt.Errorf("%w with the snapshots of another cluster that is called %s, too. Copy the repository of this one", ErrNoRecovery, s.ClusterName().Quoted())
	}
	for i := range r.Copies {
		r.Copies[i].Use = OtherCluster
	}
	r.captured = &snapshots.Snapshot{Name: s.Name, Repository: s.Repository}
	r.left, r.lost = nil, nil
	r.Left = []string{}
	r.Gaps = []analyze.Gap{} // what was not captured is what is new
	r.Fingerprint = first.String()
	r.Headline = "Only snapshots are left."
	return nil
}

// missing are the copies that may change the plan, each as the end of a sentence.
func (r *Plan) missing(fsys fs.FS) (missing []string) {
	s := r.captured
	if s.Nodes == nil {
		return nil
	}
	lacks := func(format string, arguments ...any) { missing = append(missing, fmt.Sprintf(format, arguments...)) }
	if _, err := fs.Stat(fsys, repositoryFolder); err != nil && !s.Captured(snapshots.SnapshotRepository) {
		lacks("the snapshot repository into a folder %s beside the data directories, or make that folder if the cluster had no snapshots.", repositoryFolder)
	}
	for _, id := range r.lost {
		if !slices.Contains(r.Lost, id.String()) {
			lacks("the data directory of %v. If its disk is gone for good, name it with --lost.", s.Nodes.Get(id))
		}
	}
	for _, c := range r.left {
		if _, err := fs.Stat(fsys, path.Join(c.Folder, "log-store")); err != nil && c.node.Has(cluster.RoleLogServer) {
			lacks("the folder log-store of %v, or make an empty one if its disk has none.", c.node)
		}
	}
	reason := incomplete(s)
	if reason != "" {
		lacks("the whole folder replicated-metadata-server of %s: %s.", cmp.Or(wording.Or(r.Left), "a node"), reason)
	}
	return missing
}

const repositoryFolder = "snapshots"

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
func (r *Plan) table() (partitions []metadata.Partition, err error) {
	for p := range r.captured.Partitions.All() {
		partitions = append(partitions, metadata.Partition{Partition: *p})
	}
	if len(partitions) > 0 {
		return partitions, nil
	}
	for _, stored := range r.captured.Repository.Stored {
		if !stored.HasRange {
			continue
		}
		count := max(uint64(len(partitions)), uint64(stored.Partition)+1)
		for len(partitions) == 0 && count < mostPartitions && firstKey(uint64(stored.Partition)+1, count)-1 != stored.End {
			count++
		}
		for id := uint64(len(partitions)); id < count; id++ {
			p := snapshots.Partition{ID: cluster.PartitionID(id), Log: cluster.LogID(id), Start: firstKey(id, count), End: firstKey(id+1, count) - 1}
			partitions = append(partitions, metadata.Partition{Partition: p})
		}
		p := partitions[stored.Partition]
		if p.Start != stored.Start || p.End != stored.End || p.Log != stored.Log {
			return nil, fmt.Errorf("%w from snapshots that do not belong together: see those of partition %d", ErrNoRecovery, stored.Partition)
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

// keep finds out what each partition keeps. It begins with its newest store, and goes on with its log. Where that breaks, or ends before a newer
// snapshot, the partition begins with the snapshot.
func (r *Plan) keep(fsys fs.FS, partitions []metadata.Partition) (missing []string, err error) {
	s := r.captured
	for _, d := range s.Documents {
		var text bytes.Buffer
		if d.Kind != snapshots.SchemaRegistry && d.Kind != snapshots.RuleBook || d.Kind == snapshots.SchemaRegistry && s.CompactSchema {
			continue
		} else if err := reading.Print(&text, d); err != nil {
			return nil, err
		}
		r.renew(&metadata.Document{Key: d.Key(), Text: text.Bytes(), Version: d.Version})
	}
	for i := range partitions {
		for _, c := range r.left {
			known := c.partitions[partitions[i].ID]
			if known.Applied > partitions[i].Known.Applied {
				partitions[i].Known = known
			}
		}
	}
	logs, err := readLogs(fsys, r.left, partitions, s.Logs)
	if err != nil {
		return []string{err.Error() + ". If there is no better copy, leave an empty folder."}, nil //nolint:nilerr // the answer says it
	}
	for _, p := range partitions {
		left, latest := logs.follow(p, s.Logs.Get(p.Log)), s.Repository.Get(p.ID)
		if latest != nil && cluster.LSN(p.Known.Applied) < latest.MinAppliedLSN && (left.Cut || left.Until < latest.MinAppliedLSN) {
			if p.Known, err = wholeSnapshot(s, fsys, latest); err != nil {
				return nil, err
			}
			left = logs.follow(p, s.Logs.Get(p.Log))
			if uint64(left.Until) == p.Known.Applied {
				left.Saved = &latest.CreatedAt
			}
		}
		r.read(snapshots.SchemaRegistry, p.Known.Services)
		r.read(snapshots.RuleBook, p.Known.Rules)
		if _, err := fs.Stat(fsys, fmt.Sprint(repositoryFolder, "/", p.ID)); left.Empty() && err != nil && logs.trimmed(s.Logs.Get(p.Log)) {
			missing = append(missing, fmt.Sprintf("the snapshots of partition %d into %s/%[1]d: its log was trimmed, so that there are some. If they are lost, too, make that folder.", p.ID, repositoryFolder))
		}
		e := s.Epoch(p.ID)
		if e != nil {
			known := &left.begin.Known
			known.Epoch = max(known.Epoch, uint64(e.Epoch))
			known.Version = max(known.Version, uint64(e.Document.Version))
			if e.Current != nil {
				known.Replicas = max(known.Replicas, uint64(e.Current.Version))
			}
		}
		r.Partitions = append(r.Partitions, left)
	}
	if slices.ContainsFunc(r.Partitions, func(p PartitionLeft) bool { return p.Cut }) {
		for _, c := range r.left {
			if c.damage != nil && c.node.Has(cluster.RoleWorker) {
				missing = append(missing, fmt.Sprintf("the whole folder %s of %v: %v. If there is no better copy, leave an empty folder.", partitionFolder, c.node, c.damage))
			}
		}
	}
	return missing, nil
}

// read takes over what a partition knows of a document. Of a registry in the compact encoding, a part cannot be read.
func (r *Plan) read(kind snapshots.Kind, payload []byte) {
	if value, err := restatectl.New(string(kind), payload); err == nil && value.Err == nil && payload[0] != restatectl.CodecSchema {
		r.renew(&metadata.Document{Key: string(kind), Text: value.Text, Version: cluster.Version(value.Version)})
	}
}

// renew takes over a service registry or a rule book if it is newer.
func (r *Plan) renew(d *metadata.Document) {
	newest := &r.services
	if d.Key == string(snapshots.RuleBook) {
		newest = &r.rules
	}
	if *newest == nil || d.Version > (*newest).Version {
		*newest = d
	}
}

// losses says in sentences what is lost of partitions.
func (r *Plan) losses() (text string) {
	var whole, shorter, open, empty []cluster.PartitionID
	var last, oldest time.Time
	for _, p := range r.Partitions {
		switch {
		case p.Empty():
			empty = append(empty, p.Partition)
			continue
		case p.Gone > 0:
			shorter = append(shorter, p.Partition)
		case p.Cut:
			open = append(open, p.Partition)
		default:
			whole = append(whole, p.Partition)
		}
		if p.Last != nil && p.Last.After(last) {
			last = *p.Last
		}
		if p.Saved != nil && (oldest.IsZero() || p.Saved.Before(oldest)) {
			oldest = *p.Saved
		}
	}
	if len(whole) > 0 {
		text += " " + wording.Sentence(wording.Numbered("partition", whole)) + " " + wording.Agree(len(whole), "keeps", "keep") + " everything up to " + moment(last, "the last record that was copied") + "."
	}
	if len(shorter) > 0 {
		text += " " + wording.Sentence(wording.Numbered("partition", shorter)) + " " + wording.Agree(len(shorter), "loses", "lose") + " the last records: an earlier one is missing."
	}
	if len(open) > 0 {
		text += " " + wording.Sentence(wording.Numbered("partition", open)) + " " + wording.Agree(len(open), "keeps", "keep") + " everything up to " + moment(oldest, "what is stored") + ". What came later is lost, and nobody knows how much."
	}
	if len(empty) > 0 {
		text += " " + wording.Sentence(wording.Numbered("partition", empty)) + " " + wording.Agree(len(empty), "begins", "begin") + " empty: there is no snapshot."
	}
	return text
}

func moment(t time.Time, otherwise string) string {
	if t.IsZero() {
		return otherwise
	}
	return wording.Minute(t)
}
