package snapshots

import (
	"restate-lint/snapshots/repository"
	"restate-lint/snapshots/text"
)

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
	if folder, known := s.Repository.Folder(latest, latest.Path); latest.Path != "" && known && !folder.Metadata && s.Captured(SnapshotRepository) {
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
