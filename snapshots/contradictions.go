package snapshots

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/repository"
	"restate-lint/snapshots/text"
)

// WipedLogServers finds log servers that have lost older records without being marked as data-loss.
// Both maps list, by node, the loglets of which the node lacks a copy. wiped holds the servers
// whose log store was emptied or restored from an older copy. possiblyAbsent holds those that may
// merely have been down while the segments were written, which is legal and which the capture
// cannot distinguish from a lost disk.
//
// Sealing copies the end of a segment to all of its log servers. A server that has no record of any
// sealed segment was wiped if it sequenced one of them, because it was running then. A single
// segment proves nothing, since sealing does not wait for the last server, and neither do segments
// with a replication factor of 1. Newer records do not clear a server, which may have received them
// after the wipe.
//
// A server that lacks records which it sequenced in an earlier generation had acknowledged them, so
// its disk was restored from an older copy.
func (s *Snapshot) WipedLogServers() (wiped, possiblyAbsent map[cluster.NodeID][]cluster.LogletID) {
	wiped, possiblyAbsent = make(map[cluster.NodeID][]cluster.LogletID), make(map[cluster.NodeID][]cluster.LogletID)
	if s.Live == nil || len(s.Live.Loglets) == 0 {
		return wiped, possiblyAbsent
	}
	hasOldRecords := make(map[cluster.NodeID]bool)
	sequenced := make(map[cluster.NodeID]bool)
	restored := make(map[cluster.NodeID][]cluster.LogletID)
	for log := range s.Logs.All() {
		lacks := make(map[cluster.NodeID]bool) // nodes that lack older records of this log
		for i := range log.Segments {
			segment := &log.Segments[i]
			var withoutRecords []cluster.NodeID
			written := false
			for _, worker := range s.Live.logletWorkers(segment) {
				if worker.isRestoredFromOlderCopy() {
					restored[worker.Node.ID] = append(restored[worker.Node.ID], segment.Loglet)
				}
				switch {
				case log.IsOpen(i):
				case worker.LocalTail > 1:
					written = written || segment.Placement.Replication.Copies() > 1
					hasOldRecords[worker.Node.ID] = hasOldRecords[worker.Node.ID] || !lacks[worker.Node.ID]
				case slices.Contains(segment.Placement.Nodeset, worker.Node.ID):
					withoutRecords = append(withoutRecords, worker.Node.ID)
				}
			}
			for _, id := range withoutRecords {
				if written {
					possiblyAbsent[id], lacks[id] = append(possiblyAbsent[id], segment.Loglet), true
					sequenced[id] = sequenced[id] || segment.Sequencer.ID == id
				}
			}
		}
	}
	for id, segments := range possiblyAbsent {
		if hasOldRecords[id] || len(segments) < 2 || restored[id] != nil {
			delete(possiblyAbsent, id)
		} else if sequenced[id] {
			delete(possiblyAbsent, id)
			wiped[id] = segments
		}
	}
	maps.Copy(wiped, restored)
	return wiped, possiblyAbsent
}

// maxSequencerLag is the number of records that a healthy log server may lack although its own node
// sequenced them: the other servers can form the write quorum for the last records.
const maxSequencerLag = 16

// isRestoredFromOlderCopy reports whether the log server lacks records that its own node sequenced
// in an earlier generation.
func (scanner *LogletWorker) isRestoredFromOlderCopy() bool {
	return scanner.Sequencer.ID == scanner.Node.ID && scanner.Sequencer.Generation < scanner.Node.Generation &&
		!scanner.RejectsWrites && scanner.GlobalTail > scanner.LocalTail+maxSequencerLag
}

// HasRestoredDisk reports whether the log store of node id was evidently restored from an older
// copy. See WipedLogServers.
func (s *Snapshot) HasRestoredDisk(id cluster.NodeID) bool {
	return s.Live != nil && slices.ContainsFunc(s.Live.Loglets, func(scanner LogletWorker) bool {
		return scanner.Node.ID == id && scanner.isRestoredFromOlderCopy()
	})
}

// A Contradiction is a pair of incompatible statements: one in a document of the metadata store
// (StoredPos), the other in the response of a running node (ReportedPos).
type Contradiction struct {
	Description            string
	StoredPos, ReportedPos text.Position
}

// ClusterMismatch returns evidence that the captured nodes configuration and the responding nodes
// belong to different clusters, or nil if there is none. It relies on two invariants: a node
// changes its name and address only when it starts, and its generation never decreases.
func (s *Snapshot) ClusterMismatch() *Contradiction {
	if s.Nodes == nil || s.Live == nil || s.IsFromCache(documents.NodesConfig) {
		return nil
	}
	for _, setting := range s.Live.SettingsOf("cluster-name") {
		if s.Nodes.ClusterName != "" && !setting.HasValue(string(s.Nodes.ClusterName)) {
			description := fmt.Sprintf("nodes_config belongs to cluster %v, but %v to another cluster", s.Nodes.ClusterName, setting.Node)
			return &Contradiction{
				Description: description,
				StoredPos:   s.Nodes.Document.Pos(s.Nodes.Document.Offset, ""),
				ReportedPos: setting.Pos(),
			}
		}
	}
	live := s.Live.CachedMetadata.Nodes
	if live == nil || s.Nodes.Document.Version == 0 || live.Document.Version == 0 {
		return nil
	}
	versionOrder := cmp.Compare(live.Document.Version, s.Nodes.Document.Version)
	for reported := range live.All() {
		node := s.Nodes.Get(reported.ID)
		// removed, or not reported
		if node == nil || node.Generation.Generation == 0 || reported.Generation.Generation == 0 || reported.Address == "" {
			continue
		}
		generationOrder := cmp.Compare(reported.Generation.Generation, node.Generation.Generation)
		if generationOrder*versionOrder < 0 || generationOrder != 0 && versionOrder == 0 ||
			generationOrder == 0 && (reported.Name != node.Name || reported.Address != node.Address) {
			description := fmt.Sprintf("%v (%v) at %v in nodes_config, %v (%v) at %v in sql/nodes", node.Generation,
				node.Name, node.Address, reported.Generation, reported.Name, reported.Address)
			return &Contradiction{Description: description, StoredPos: node.Pos, ReportedPos: reported.Pos}
		}
	}
	return nil
}

// A SnapshotDefect is a reason why Restate cannot bootstrap a replica from a partition snapshot.
type SnapshotDefect string

// The defects of partition snapshots. Each value completes a sentence about the snapshot.
const (
	ForeignSnapshot SnapshotDefect = "belongs to another cluster"
	MissingSnapshot SnapshotDefect = "is missing in the repository"
	DamagedSnapshot SnapshotDefect = "is damaged"
)

// SnapshotDefect returns the defect of the partition snapshot that latest points to, or "" if none
// is known.
func (s *Snapshot) SnapshotDefect(latest *repository.LatestSnapshot) SnapshotDefect {
	if name, fingerprint := s.OriginMismatch(&latest.Origin); name || fingerprint {
		return ForeignSnapshot
	}
	if folder, known := s.Repository.Folder(latest, latest.Path); latest.Path != "" && known && !folder.HasMetadata &&
		s.IsFullyCaptured(documents.SnapshotRepository) {
		return MissingSnapshot
	}
	if damaged, _, _ := s.Repository.FindDamagedFile(latest.Partition, latest.Path); damaged != nil {
		return DamagedSnapshot
	}
	return ""
}

// OriginMismatch reports whether the cluster name and the fingerprint in a file of the snapshot
// repository differ from those in the nodes configuration. Missing values and rounded fingerprints
// never differ.
func (s *Snapshot) OriginMismatch(o *repository.Origin) (name, fingerprint bool) {
	if s.Nodes == nil {
		return false, false
	}
	name = s.Nodes.ClusterName != "" && o.ClusterName != "" && o.ClusterName != s.Nodes.ClusterName
	exact := !s.HasInexactNumbers(s.Nodes.Document) && !text.LooksRounded(uint64(o.Fingerprint))
	fingerprint = exact && s.Nodes.Fingerprint != 0 && o.Fingerprint != 0 && o.Fingerprint != s.Nodes.Fingerprint
	return name, fingerprint
}
