package timeline

import (
	"cmp"
	"slices"
	"time"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/serverlog"
	"restate-lint/snapshots/stores"
	"restate-lint/snapshots/stores/valuejson"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

// history tells what changed between captures, and what metadata stores remember: each change of nodes, segments and replicas in its order. A
// change has a time if the metadata says it, or a log line that names the same version.
func (v *view) history(captures []*snapshots.Snapshot) (changes []Event) {
	var series []*snapshots.Snapshot // each has one document
	var values []stores.Value
	for _, capture := range slices.SortedStableFunc(slices.Values(captures), func(a, b *snapshots.Snapshot) int { return cmp.Compare(age(a), age(b)) }) {
		series = append(series, split(capture)...)
		for _, store := range capture.Stores {
			values = slices.Concat(values, store.History, store.Values)
		}
	}
	// All members of a cluster count writes alike. Buckets do not count them.
	slices.SortStableFunc(values, func(a, b stores.Value) int { return cmp.Compare(a.Revision, b.Revision) })
	known := make(map[string]*snapshots.Snapshot) // the newest version of each document, by key
	add := func(all []*snapshots.Snapshot) {
		for _, now := range all {
			d, before := now.Documents[0], known[now.Documents[0].Key()]
			if d.Complete && (before == nil || d.Version > before.Documents[0].Version) {
				known[d.Key()], changes = now, append(changes, v.changes(cmp.Or(before, now), now)...)
			}
		}
	}
	add(slices.DeleteFunc(slices.Clone(series), func(s *snapshots.Snapshot) bool { // those that are older than the stores
		d := s.Documents[0]
		return slices.ContainsFunc(values, func(v stores.Value) bool { return v.Key == d.Key() && cluster.Version(v.Version) <= d.Version })
	}))
	for _, value := range values {
		add(read(value))
	}
	add(series)
	return changes
}

// age is larger for the newer one of two captures of a cluster.
func age(s *snapshots.Snapshot) (sum cluster.Version) {
	for _, one := range split(s) {
		sum += one.Documents[0].Version
	}
	return sum
}

// split returns a snapshot for each document that changes are told of.
func split(s *snapshots.Snapshot) (list []*snapshots.Snapshot) {
	if s.Nodes != nil {
		list = append(list, &snapshots.Snapshot{Documents: []*documents.Document{s.Nodes.Document}, Nodes: s.Nodes})
	}
	if s.Logs != nil {
		list = append(list, &snapshots.Snapshot{Documents: []*documents.Document{s.Logs.Document}, Logs: s.Logs})
	}
	for _, epoch := range s.Epochs {
		list = append(list, &snapshots.Snapshot{Documents: []*documents.Document{epoch.Document}, Epochs: []*snapshots.Epoch{epoch}})
	}
	return list
}

// read returns a snapshot with a value, if changes are told of it and it can be read.
func read(value stores.Value) []*snapshots.Snapshot {
	if value.Payload == nil || documents.KindOf(value.Key) == documents.SchemaRegistry {
		return nil
	}
	r := snapshots.NewReader(value.Key)
	if printed, err := valuejson.New(value.Key, value.Payload); err == nil {
		r.Value(text.FromBytes(value.Key, printed.Text), value.Key, 0)
	}
	return split(r.Snapshot())
}

// logged is when a line names a version of the logs, or the epoch of a partition; 0 if none does. One with a reason names the version before.
func (v *view) logged(kind serverlog.Kind, id cluster.PartitionID, number uint64) Time {
	for _, m := range slices.Backward(v.kinds[kind]) {
		if m.Number == number && m.Reason == "" && (kind != serverlog.Led || m.ID == uint32(id)) {
			return m.At
		}
	}
	return 0
}

// changes says what a write changed, and when.
func (v *view) changes(before, now *snapshots.Snapshot) (list []Event) {
	var at time.Time // as the value says it
	var logged Time
	add := func(of *snapshots.Node, kind, format string, arguments ...any) {
		n, when := new(node), logged
		if !at.IsZero() {
			when = Time(at.UnixNano())
		}
		if of != nil {
			n.ID, n.called = of.ID, of.String()
		}
		list = append(list, n.event(when, kind, format, arguments...))
	}
	switch {
	case now.Nodes != nil && before.Nodes != nil:
		at, _ = now.Nodes.ModifiedAt.Time()
		for node := range now.Nodes.All() {
			switch was := before.Nodes.Get(node.ID); {
			case was == nil && !node.Removed:
				add(node, joined, "joined the cluster")
			case was == nil || was.Removed:
			case node.Removed:
				add(was, removed, "was removed from the cluster")
			case was.Storage != node.Storage:
				add(node, "storage state", "has the storage state %v, before %v", node.Storage, was.Storage)
			case was.Generation != node.Generation:
				add(node, started, "started as %v", node.Generation)
			}
		}
	case len(now.Epochs) == 1 && len(before.Epochs) == 1:
		epoch, was := now.Epochs[0], before.Epochs[0]
		logged = v.logged(serverlog.Led, epoch.Partition, uint64(epoch.Epoch))
		if epoch.Current != nil && was.Current != nil && !slices.Equal(was.Current.ReplicaSet, epoch.Current.ReplicaSet) {
			at = epoch.Current.ModifiedAt
			add(nil, "moved", "partition %d runs on %s, before on %s", epoch.Partition, wording.And(epoch.Current.ReplicaSet), wording.And(was.Current.ReplicaSet))
			at = time.Time{}
		}
		if epoch.Leader != nil && was.Leader != nil && was.Leader.Node.ID != epoch.Leader.Node.ID {
			add(nil, "leader", "partition %d led by %v", epoch.Partition, epoch.Leader.Node.ID)
		}
	case now.Logs != nil && before.Logs != nil:
		logged = v.logged(serverlog.Extended, 0, uint64(now.Documents[0].Version))
		for log := range now.Logs.All() {
			was, tail := before.Logs.Get(log.ID), log.Tail()
			if was != nil && was.Tail() != nil && tail != nil && tail.Index > was.Tail().Index && tail.Placement != nil {
				add(nil, "segment", "log %d continues in segment %d on %s", log.ID, tail.Index, wording.And(tail.Placement.Nodeset))
			}
		}
	}
	return list
}
