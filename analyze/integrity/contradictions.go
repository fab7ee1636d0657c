package integrity

import (
	"cmp"
	"fmt"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/repository"
	"restate-lint/snapshots/text"
)

// A Contradiction is a pair of incompatible statements: one in a document of the metadata store
// (StoredPos), the other in the response of a running node (ReportedPos).
type Contradiction struct {
	Description            string
	StoredPos, ReportedPos text.Position
}

// ClusterMismatch returns evidence that the captured nodes configuration and the responding nodes
// belong to different clusters, or nil if there is none. It relies on two invariants: a node
// changes its name and address only when it starts, and its generation never decreases.
func ClusterMismatch(s *evidence.Capture) *Contradiction {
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
	live := s.Cached.Nodes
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

// FindSnapshotDefect returns the defect of the partition snapshot that latest points to, or "" if
// none is known.
func FindSnapshotDefect(s *evidence.Capture, latest *repository.LatestSnapshot) SnapshotDefect {
	if name, fingerprint := OriginMismatch(s, &latest.Origin); name || fingerprint {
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
func OriginMismatch(s *evidence.Capture, o *repository.Origin) (name, fingerprint bool) {
	if s.Nodes == nil {
		return false, false
	}
	name = s.Nodes.ClusterName != "" && o.ClusterName != "" && o.ClusterName != s.Nodes.ClusterName
	exact := !s.HasInexactNumbers(s.Nodes.Document) && !text.LooksRounded(uint64(o.Fingerprint))
	fingerprint = exact && s.Nodes.Fingerprint != 0 && o.Fingerprint != 0 && o.Fingerprint != s.Nodes.Fingerprint
	return name, fingerprint
}
