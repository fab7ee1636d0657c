package timeline

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/serverlog"
	"restate-lint/snapshots/stores"
	"restate-lint/snapshots/stores/restatectl"
	"restate-lint/snapshots/text"
)

// A historian compares each version of a document with the one before.
type historian struct {
	known   map[string]*snapshots.Snapshot // the newest version of each document, by key
	logged  map[version]Time
	changes []Event
}

// A version is one that log lines name.
type version struct {
	kind   serverlog.Kind
	id     uint32
	number uint64
}

// history tells what changed between captures, and what metadata stores remember: each change of nodes, segments and replicas in its order. A
// change has a time if the metadata says it, or a log line that names the same version.
func (v *view) history(captures []*snapshots.Snapshot) []Event {
	h := &historian{known: make(map[string]*snapshots.Snapshot), logged: make(map[version]Time)}
	for _, m := range v.messages {
		switch {
		case m.Kind == serverlog.Extended && m.Reason == "": // else it names the version before
			h.logged[version{m.Kind, 0, m.Number}] = m.At
		case m.Kind == serverlog.Led:
			h.logged[version{m.Kind, m.ID, m.Number}] = m.At
		}
	}
	var series []*snapshots.Snapshot
	var values []stores.Value
	for _, capture := range slices.SortedStableFunc(slices.Values(captures), compareAges) {
		series = append(series, split(capture)...)
		for _, store := range capture.Stores {
			values = slices.Concat(values, store.History.Values, store.Values)
		}
	}
	// All members of a cluster count writes alike. Buckets do not count them.
	slices.SortStableFunc(values, func(a, b stores.Value) int { return cmp.Compare(a.Revision, b.Revision) })
	oldest := make(map[string]cluster.Version)
	for _, value := range slices.Backward(values) {
		oldest[value.Key] = cluster.Version(value.Version)
	}
	for _, s := range series {
		if first, stored := oldest[s.Documents[0].Key()]; !stored || s.Documents[0].Version < first {
			h.add(s)
		}
	}
	for _, value := range values {
		h.add(read(value))
	}
	for _, s := range series { // the rest is newer than the stores
		h.add(s)
	}
	return h.changes
}

// compareAges puts the older one of two captures of a cluster first.
func compareAges(a, b *snapshots.Snapshot) int {
	age := func(s *snapshots.Snapshot) (sum cluster.Version) {
		for _, one := range split(s) {
			sum += one.Documents[0].Version
		}
		return sum
	}
	return cmp.Compare(age(a), age(b))
}

// split returns a snapshot for each document that changes are told of.
func split(s *snapshots.Snapshot) (list []*snapshots.Snapshot) {
	if s.Nodes != nil {
		list = append(list, &snapshots.Snapshot{Documents: []*snapshots.Document{s.Nodes.Document}, Nodes: s.Nodes})
	}
	if s.Logs != nil {
		list = append(list, &snapshots.Snapshot{Documents: []*snapshots.Document{s.Logs.Document}, Logs: s.Logs})
	}
	for _, epoch := range s.Epochs {
		list = append(list, &snapshots.Snapshot{Documents: []*snapshots.Document{epoch.Document}, Epochs: []*snapshots.Epoch{epoch}})
	}
	return list
}

// read returns a snapshot that has nothing but one value; nil if it cannot be read.
func read(value stores.Value) *snapshots.Snapshot {
	if value.Payload == nil || documents.KindOf(value.Key) == snapshots.SchemaRegistry {
		return nil
	}
	printed, err := restatectl.New(value.Key, value.Payload)
	if err != nil {
		return nil
	}
	r := snapshots.NewReader(value.Key)
	r.Value(text.Held(value.Key, printed.Text), value.Key, 0)
	return r.Snapshot()
}

// add tells what is new in a document, unless a newer version is known.
func (h *historian) add(now *snapshots.Snapshot) {
	if now == nil || len(now.Documents) != 1 || !now.Documents[0].Complete {
		return
	}
	d := now.Documents[0]
	before := h.known[d.Key()]
	if before != nil && d.Version <= before.Documents[0].Version {
		return
	}
	h.known[d.Key()] = now
	for _, e := range changesOf(before, now) {
		switch {
		case e.Time != 0:
		case now.Logs != nil:
			e.Time = h.logged[version{serverlog.Extended, 0, uint64(d.Version)}]
		case len(now.Epochs) == 1:
			e.Time = h.logged[version{serverlog.Led, uint32(now.Epochs[0].Partition), uint64(now.Epochs[0].Epoch)}]
		}
		e.Last, e.Count = e.Time, 1
		h.changes = append(h.changes, e.entitled())
	}
}

// changesOf says what a write changed, and when if the value tells it. The first value of a key changes nothing.
func changesOf(before, now *snapshots.Snapshot) (list []Event) {
	if before == nil {
		return nil
	}
	var at time.Time
	add := func(node *snapshots.Node, kind, format string, arguments ...any) {
		e := Event{Kind: kind, What: fmt.Sprintf(format, arguments...)}
		if !at.IsZero() {
			e.Time = Time(at.UnixNano())
		}
		if node != nil {
			e.Node, e.Name = node.ID.String(), node.String()
		}
		list = append(list, e)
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
		if epoch.Current != nil && was.Current != nil && !slices.Equal(was.Current.ReplicaSet, epoch.Current.ReplicaSet) {
			at = epoch.Current.ModifiedAt
			add(nil, "moved", "partition %d runs on %s, before on %s", epoch.Partition, wording.And(epoch.Current.ReplicaSet), wording.And(was.Current.ReplicaSet))
			at = time.Time{}
		}
		if epoch.Leader != nil && was.Leader != nil && was.Leader.Node.ID != epoch.Leader.Node.ID {
			add(nil, "leader", "partition %d led by %v", epoch.Partition, epoch.Leader.Node.ID)
		}
	case now.Logs != nil && before.Logs != nil:
		for log := range now.Logs.All() {
			was, tail := before.Logs.Get(log.ID), log.Tail()
			if was == nil || was.Tail() == nil || tail == nil || tail.Index <= was.Tail().Index || tail.Placement == nil {
				continue
			}
			add(nil, "segment", "log %d continues in segment %d on %s", log.ID, tail.Index, wording.And(tail.Placement.Nodeset))
		}
	}
	return list
}
