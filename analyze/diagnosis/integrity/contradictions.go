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
func ClusterMismatch(capture *evidence.Capture) *Contradiction {
	if capture.Nodes != nil && capture.Record.FoundSeveralClusters() { // an export beside such a record
		return &Contradiction{
			Description: "the addresses of the capture answered for several clusters",
			StoredPos:   capture.Nodes.Document.Pos(capture.Nodes.Document.Offset, ""),
			ReportedPos: capture.Record.Source.Pos(0, ""),
		}
	}
	if capture.Nodes == nil || capture.Live == nil || capture.IsFromCache(documents.NodesConfig) {
		return nil
	}
	for _, setting := range capture.Live.SettingsOf("cluster-name") {
		if capture.Nodes.ClusterName != "" && !setting.HasValue(string(capture.Nodes.ClusterName)) {
			description := fmt.Sprintf("nodes_config belongs to cluster %v, but %v to another cluster",
				capture.Nodes.ClusterName, setting.Node)
			return &Contradiction{
				Description: description,
				StoredPos:   capture.Nodes.Document.Pos(capture.Nodes.Document.Offset, ""),
				ReportedPos: setting.Pos(),
			}
		}
	}
	return nodeMismatch(capture)
}

// nodeMismatch returns the first node whose stored entry contradicts the one that the running nodes
// use, or nil. The capture must have a nodes configuration.
func nodeMismatch(capture *evidence.Capture) *Contradiction {
	live := capture.Cached.Nodes
	if live == nil || capture.Nodes.Document.Version == 0 || live.Document.Version == 0 {
		return nil
	}
	versionOrder := cmp.Compare(live.Document.Version, capture.Nodes.Document.Version)
	for reported := range live.All() {
		node := capture.Nodes.Get(reported.ID)
		isRegistered := node != nil && node.Generation.Generation != 0
		isReported := reported.Generation.Generation != 0 && reported.Address != ""
		if !isRegistered || !isReported {
			continue
		}
		generationOrder := cmp.Compare(reported.Generation.Generation, node.Generation.Generation)
		contradictsVersions := generationOrder != 0 && generationOrder != versionOrder
		hasOtherAddress := node.Address != "" && reported.Address != node.Address
		hasOtherName := node.Name != "" && reported.Name != node.Name
		hasChanged := hasOtherName || hasOtherAddress
		changedWithoutRestart := generationOrder == 0 && hasChanged
		if contradictsVersions || changedWithoutRestart {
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
func FindSnapshotDefect(capture *evidence.Capture, latest *repository.LatestSnapshot) SnapshotDefect {
	if name, fingerprint := OriginMismatch(capture, &latest.Origin); name || fingerprint {
		return ForeignSnapshot
	}
	folder, known := capture.Repository.Folder(latest, latest.Path)
	lacksMetadata := latest.Path != "" && known && !folder.HasMetadata
	if lacksMetadata && capture.IsFullyCaptured(documents.SnapshotRepository) {
		return MissingSnapshot
	}
	if damaged, _, _ := capture.Repository.FindDamagedFile(latest.Partition, latest.Path); damaged != nil {
		return DamagedSnapshot
	}
	return ""
}

// OriginMismatch reports whether the cluster name and the fingerprint in a file of the snapshot
// repository differ from those in the nodes configuration. Missing values and rounded fingerprints
// never differ.
func OriginMismatch(capture *evidence.Capture, origin *repository.Origin) (name, fingerprint bool) {
	if capture.Nodes == nil {
		return false, false
	}
	bothNamed := capture.Nodes.ClusterName != "" && origin.ClusterName != ""
	name = bothNamed && origin.ClusterName != capture.Nodes.ClusterName
	exact := !capture.HasInexactNumbers(capture.Nodes.Document) && !text.LooksRounded(uint64(origin.Fingerprint))
	bothKnown := capture.Nodes.Fingerprint != 0 && origin.Fingerprint != 0
	fingerprint = exact && bothKnown && origin.Fingerprint != capture.Nodes.Fingerprint
	return name, fingerprint
}
