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

// WipedLogServers returns the log servers whose older records are gone although nobody says so, each with the sealed segments that lost
// a copy. Such a server runs, with a log store that somebody emptied. Away are servers without records of some segments that may just have been down while
// others wrote them: that is legal, and nothing in the capture tells it from a lost disk.
//
// When a segment is sealed, its end is copied to all its servers. A server without a single record in any of them was emptied if it sequenced one itself: it
// was up then. One segment proves nothing: sealing does not wait for the last server. Neither do segments of which each record has a single copy. Records
// behind the missing ones do not clear a server: it may have got them since it was emptied.
//
// A server that lacks records which it sequenced itself, in an earlier run, had confirmed them: its disk was restored from an older copy.
func (s *Snapshot) WipedLogServers() (emptied, away map[cluster.NodeID][]cluster.LogletID) {
	emptied, away = make(map[cluster.NodeID][]cluster.LogletID), make(map[cluster.NodeID][]cluster.LogletID)
	if s.Live == nil || len(s.Live.Loglets) == 0 {
		return emptied, away
	}
	sound := make(map[cluster.NodeID]bool)
	wrote := make(map[cluster.NodeID]bool)
	restored := make(map[cluster.NodeID][]cluster.LogletID)
	for log := range s.Logs.All() {
		lacks := make(map[cluster.NodeID]bool) // older records of this log
		for i := range log.Segments {
			segment := &log.Segments[i]
			var without []cluster.NodeID
			written := false
			for _, worker := range s.Live.workers(segment) {
				if worker.restored() {
					restored[worker.Node.ID] = append(restored[worker.Node.ID], segment.Loglet)
				}
				switch {
				case log.Open(i):
				case worker.LocalTail > 1:
					written = written || segment.Placement.Replication.Copies() > 1
					sound[worker.Node.ID] = sound[worker.Node.ID] || !lacks[worker.Node.ID]
				case slices.Contains(segment.Placement.Nodeset, worker.Node.ID):
					without = append(without, worker.Node.ID)
				}
			}
			for _, id := range without {
				if written {
					away[id], lacks[id] = append(away[id], segment.Loglet), true
					wrote[id] = wrote[id] || segment.Sequencer.ID == id
				}
			}
		}
	}
	for id, segments := range away {
		if sound[id] || len(segments) < 2 || restored[id] != nil {
			delete(away, id)
		} else if wrote[id] {
			delete(away, id)
			emptied[id] = segments
		}
	}
	maps.Copy(emptied, restored)
	return emptied, away
}

// fewRecords is how many records a log server may lack although it sequenced them: the others confirmed the last ones without it.
const fewRecords = 16

// restored reports whether a log server lacks records that it sequenced in an earlier run.
func (w *LogletWorker) restored() bool {
	return w.Sequencer.ID == w.Node.ID && w.Sequencer.Generation < w.Node.Generation && !w.RejectsWrites && w.GlobalTail > w.LocalTail+fewRecords
}

// Restored reports whether the disk of a node was restored from an older copy.
func (s *Snapshot) Restored(id cluster.NodeID) bool {
	return s.Live != nil && slices.ContainsFunc(s.Live.Loglets, func(w LogletWorker) bool { return w.Node.ID == id && w.restored() })
}

// A Contradiction is what a document of the store and a node say of the same thing, although both cannot be true.
type Contradiction struct {
	What         string
	Stored, Said text.Position
}

// ClusterMismatch returns why the captured nodes configuration cannot be of the cluster whose nodes answered; nil if it can be. A node changes its
// name and address only when it starts, and its generation only grows.
func (s *Snapshot) ClusterMismatch() *Contradiction {
	if s.Nodes == nil || s.Live == nil || s.Remembered(documents.NodesConfig) {
		return nil
	}
	for _, setting := range s.Live.SettingsOf("cluster-name") {
		if s.Nodes.ClusterName != "" && !setting.Is(string(s.Nodes.ClusterName)) {
			what := fmt.Sprintf("nodes_config is of cluster %v, %v of another one", s.Nodes.ClusterName, setting.Node)
			return &Contradiction{What: what, Stored: s.Nodes.Document.At(s.Nodes.Document.Offset, ""), Said: setting.At()}
		}
	}
	live := s.Live.Memory.Nodes
	if live == nil || s.Nodes.Document.Version == 0 || live.Document.Version == 0 {
		return nil
	}
	newer := cmp.Compare(live.Document.Version, s.Nodes.Document.Version)
	for said := range live.All() {
		node := s.Nodes.Get(said.ID)
		if node == nil || node.Generation.Generation == 0 || said.Generation.Generation == 0 || said.Address == "" { // removed, or not said
			continue
		}
		grown := cmp.Compare(said.Generation.Generation, node.Generation.Generation)
		if grown*newer < 0 || grown != 0 && newer == 0 || grown == 0 && (said.Name != node.Name || said.Address != node.Address) {
			what := fmt.Sprintf("%v (%v) at %v in nodes_config, %v (%v) at %v in sql/nodes", node.Generation, node.Name, node.Address, said.Generation, said.Name, said.Address)
			return &Contradiction{What: what, Stored: node.At, Said: said.At}
		}
	}
	return nil
}

// A Flaw keeps Restate from starting a copy of a partition from a snapshot.
type Flaw string

// The flaws of snapshots.
const (
	ForeignSnapshot Flaw = "belongs to another cluster"
	MissingSnapshot Flaw = "is missing in the repository"
	DamagedSnapshot Flaw = "is damaged"
)

// Flaw returns what is wrong with the newest snapshot of a partition; empty where nothing is known to be.
func (s *Snapshot) Flaw(latest *repository.LatestSnapshot) Flaw {
	if name, fingerprint := s.Foreign(&latest.Origin); name || fingerprint {
		return ForeignSnapshot
	}
	if folder, known := s.Repository.Folder(latest, latest.Path); latest.Path != "" && known && !folder.Metadata && s.Captured(documents.SnapshotRepository) {
		return MissingSnapshot
	}
	if cut, _, _ := s.Repository.Cut(latest.Partition, latest.Path); cut != nil {
		return DamagedSnapshot
	}
	return ""
}

// Foreign reports whether a file of the repository has the name or the fingerprint of another cluster.
func (s *Snapshot) Foreign(o *repository.Origin) (name, fingerprint bool) {
	if s.Nodes == nil {
		return false, false
	}
	name = s.Nodes.ClusterName != "" && o.ClusterName != "" && o.ClusterName != s.Nodes.ClusterName
	exact := !s.Inexact(s.Nodes.Document) && !text.LooksRounded(uint64(o.Fingerprint))
	fingerprint = exact && s.Nodes.Fingerprint != 0 && o.Fingerprint != 0 && o.Fingerprint != s.Nodes.Fingerprint
	return name, fingerprint
}
