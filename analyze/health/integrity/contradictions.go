package integrity

import (
	"cmp"
	"fmt"
	"slices"

	"restate-lint/snapshots/base/lists"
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
	if capture.Nodes != nil && capture.Record.FoundSeveralClusters() { // the capture also contains an export
		return &Contradiction{
			Description: "the addresses of the capture answered for several clusters",
			StoredPos:   capture.Nodes.Document.Pos(capture.Nodes.Document.Offset, ""),
			ReportedPos: capture.Record.Source.Pos(0, ""),
		}
	}
	if capture.Nodes == nil || capture.Live == nil || capture.IsFromCache(documents.NodesConfig) {
		return nil
	}
	if other := otherClusterNames(capture); len(other) > 0 && !isStoredNameInUse(capture, other) {
		return &Contradiction{
			Description: fmt.Sprintf("nodes_config belongs to cluster %v, but %v to another cluster",
				capture.Nodes.ClusterName, other[0].Node),
			StoredPos:   capture.Nodes.Document.Pos(capture.Nodes.Document.Offset, ""),
			ReportedPos: other[0].Pos(),
		}
	}
	return nodeMismatch(capture)
}

// EditedClusterNames returns the setting cluster-name of each node that belongs to the captured
// cluster, but reports another name than the nodes configuration contains. Measured with Restate
// 1.7.12 and 1.8.1: a running node applies an edited name at once, and the metadata store refuses
// its requests until the name is changed back.
func EditedClusterNames(capture *evidence.Capture) []*evidence.Setting {
	if other := otherClusterNames(capture); len(other) > 0 && ClusterMismatch(capture) == nil {
		return other
	}
	return nil
}

// otherClusterNames returns the reported values of cluster-name that differ from the name in the
// nodes configuration, or nil if that name is unknown.
func otherClusterNames(capture *evidence.Capture) []*evidence.Setting {
	if capture.Nodes == nil || capture.Nodes.ClusterName == "" {
		return nil
	}
	isStoredName := func(s *evidence.Setting) bool { return s.HasValue(string(capture.Nodes.ClusterName)) }
	return slices.DeleteFunc(capture.Live.SettingsOf("cluster-name"), isStoredName)
}

// isStoredNameInUse reports whether some node runs with the cluster name that the nodes
// configuration contains. other is the result of otherClusterNames.
//
// A node before Restate 1.7 reports no settings. The result is therefore also true if the metadata
// store refused the requests through every node in other, which means that some other node
// delivered the nodes configuration.
func isStoredNameInUse(capture *evidence.Capture, other []*evidence.Setting) bool {
	isRefused := func(s *evidence.Setting) bool { return capture.Record.StoreFailedThrough(s.Node) }
	return len(other) < len(capture.Live.SettingsOf("cluster-name")) || lists.All(other, isRefused)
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
	if name, fingerprint := OriginMismatch(capture, &latest.FileOrigin); name || fingerprint {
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
func OriginMismatch(capture *evidence.Capture, origin *repository.FileOrigin) (name, fingerprint bool) {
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
