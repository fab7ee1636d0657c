package timeline

import (
	"cmp"
	"slices"
	"time"

	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/evidence/stores/valuejson"
	"restate-lint/snapshots/text"
)

// metadataChanges returns the changes to nodes, segments and replica sets between captures and in
// the history of their metadata stores, in version order. A change has a time only if the metadata
// records one or a log line names the same version.
func (b *builder) metadataChanges(captures []*evidence.Capture) (changes []Event) {
	var series []*evidence.Capture // one single-document capture per document
	var values []stores.Value
	for _, capture := range slices.SortedStableFunc(slices.Values(captures), func(a, b *evidence.Capture) int {
		return cmp.Compare(versionSum(a), versionSum(b))
	}) {
		series = append(series, splitByDocument(capture)...)
		for _, store := range capture.Stores {
			values = slices.Concat(values, store.History, store.Values)
		}
	}
	// All members of a metadata cluster use the same revision numbers. Object stores have none.
	slices.SortStableFunc(values, func(a, b stores.Value) int { return cmp.Compare(a.Revision, b.Revision) })
	// latest version of each document, by metadata key
	known := make(map[string]*evidence.Capture)
	add := func(all []*evidence.Capture) {
		for _, now := range all {
			d, before := now.Documents[0], known[now.Documents[0].Key()]
			if d.Complete && (before == nil || d.Version > before.Documents[0].Version) {
				known[d.Key()], changes = now, append(changes, b.diffDocument(cmp.Or(before, now), now)...)
			}
		}
	}
	// documents that predate the history of the stores
	add(slices.DeleteFunc(slices.Clone(series), func(s *evidence.Capture) bool {
		d := s.Documents[0]
		return slices.ContainsFunc(values, func(b stores.Value) bool { return b.Key == d.Key() && cluster.Version(b.Version) <= d.Version })
	}))
	for _, value := range values {
		add(decodeStoreValue(value))
	}
	add(series)
	return changes
}

// versionSum returns the sum of the document versions of s. Of two captures of one cluster, the
// newer has the larger sum.
func versionSum(s *evidence.Capture) (sum cluster.Version) {
	for _, one := range splitByDocument(s) {
		sum += one.Documents[0].Version
	}
	return sum
}

// splitByDocument returns a single-document capture for the nodes configuration, the logs metadata
// and each partition epoch of s.
func splitByDocument(s *evidence.Capture) (list []*evidence.Capture) {
	if s.Nodes != nil {
		list = append(list, evidence.FromMetadata(&snapshots.Snapshot{
			Documents: []*documents.Document{s.Nodes.Document},
			Nodes:     s.Nodes,
		}))
	}
	if s.Logs != nil {
		list = append(list, evidence.FromMetadata(&snapshots.Snapshot{
			Documents: []*documents.Document{s.Logs.Document},
			Logs:      s.Logs,
		}))
	}
	for _, epoch := range s.Epochs {
		list = append(list, evidence.FromMetadata(&snapshots.Snapshot{
			Documents: []*documents.Document{epoch.Document},
			Epochs:    []*snapshots.Epoch{epoch},
		}))
	}
	return list
}

// decodeStoreValue returns a single-document capture for a value of a metadata store, or nil if the
// value is undecodable or of a kind whose changes are not reported.
func decodeStoreValue(value stores.Value) []*evidence.Capture {
	if value.Payload == nil || documents.KindOf(value.Key) == documents.SchemaRegistry {
		return nil
	}
	r := evidence.NewReader(value.Key)
	if printed, err := valuejson.Render(value.Key, value.Payload); err == nil {
		r.ReadStoreValue(text.FromBytes(value.Key, printed.Text), value.Key, 0)
	}
	return splitByDocument(r.Capture())
}

// timeOfVersion returns the time of the last message of the given kind that names number as a logs
// metadata version or as the epoch of partition id, or 0 if there is none. Messages with a reason
// are skipped, because they name the previous version.
func (b *builder) timeOfVersion(kind serverlog.Kind, id cluster.PartitionID, number uint64) Time {
	for _, m := range slices.Backward(b.byKind[kind]) {
		if m.Number == number && m.Reason == "" && (kind != serverlog.BecameLeader || m.ID == uint32(id)) {
			return m.Time
		}
	}
	return 0
}

// diffDocument returns an event for each change between two versions of one metadata document.
func (b *builder) diffDocument(before, now *evidence.Capture) (list []Event) {
	var at time.Time // modification time recorded in the document
	var logged Time
	add := func(of *snapshots.Node, kind, format string, arguments ...any) {
		n, when := new(nodeHistory), logged
		if !at.IsZero() {
			when = Time(at.UnixNano())
		}
		if of != nil {
			n.ID, n.displayName = of.ID, of.String()
		}
		list = append(list, n.newEvent(when, kind, format, arguments...))
	}
	switch {
	case now.Nodes != nil && before.Nodes != nil:
		at, _ = now.Nodes.ModifiedAt.Time()
		for node := range now.Nodes.All() {
			switch was := before.Nodes.Get(node.ID); {
			case was == nil && !node.Removed:
				add(node, kindJoined, "joined the cluster")
			case was == nil || was.Removed:
			case node.Removed:
				add(was, kindRemoved, "was removed from the cluster")
			case was.StorageState != node.StorageState:
				add(node, "storage-state-changed", "changed its storage state to %v (was %v)", node.StorageState, was.StorageState)
			case was.Generation != node.Generation:
				add(node, kindStarted, "started as %v", node.Generation)
			}
		}
	case len(now.Epochs) == 1 && len(before.Epochs) == 1:
		epoch, was := now.Epochs[0], before.Epochs[0]
		logged = b.timeOfVersion(serverlog.BecameLeader, epoch.Partition, uint64(epoch.Epoch))
		if epoch.Current != nil && was.Current != nil && !slices.Equal(was.Current.ReplicaSet, epoch.Current.ReplicaSet) {
			at = epoch.Current.ModifiedAt
			add(nil, "replicas-changed", "partition %d moved to %s (was on %s)", epoch.Partition,
				wording.JoinAnd(epoch.Current.ReplicaSet), wording.JoinAnd(was.Current.ReplicaSet))
			at = time.Time{}
		}
		if epoch.Leader != nil && was.Leader != nil && was.Leader.Node.ID != epoch.Leader.Node.ID {
			add(nil, "leader-changed", "partition %d is now led by %v", epoch.Partition, epoch.Leader.Node.ID)
		}
	case now.Logs != nil && before.Logs != nil:
		logged = b.timeOfVersion(serverlog.LogReconfigured, 0, uint64(now.Documents[0].Version))
		for log := range now.Logs.All() {
			was, tail := before.Logs.Get(log.ID), log.Tail()
			if was != nil && was.Tail() != nil && tail != nil && tail.Index > was.Tail().Index && tail.Placement != nil {
				add(nil, "new-segment", "log %d continues in segment %d on %s", log.ID, tail.Index, wording.JoinAnd(tail.Placement.Nodeset))
			}
		}
	}
	return list
}
