package repository

import (
	"maps"
	"strings"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// Limits on the path prefixes and snapshot folders that are kept of all listings together.
const (
	maxListedRoots   = 256
	maxListedFolders = 16 * text.MaxElements
)

// A listedRoot holds the files that listings show under one path prefix. Prefixes are kept apart,
// so that a backup of the repository cannot hide a file that the repository itself lacks.
type listedRoot struct {
	folders map[folderKey]*SnapshotFolder
	// hasLatest and hasSnapshot hold the partitions with a latest.json and with any metadata.json.
	hasLatest, hasSnapshot map[cluster.PartitionID]bool
	// listsFiles is set if any file in a snapshot's folder is listed, and listsDataFiles if one of
	// them is not metadata.json.
	listsFiles, listsDataFiles bool
}

// hasDanglingLatest reports whether the listing of this path prefix shows a latest.json for the
// partition, but no snapshot. The latest snapshot is then missing, no matter when the listing was
// made.
func (root *listedRoot) hasDanglingLatest(partition cluster.PartitionID) bool {
	return root.listsFiles && root.hasLatest[partition] && !root.hasSnapshot[partition]
}

// addListedFile records a file that a listing shows. size is in bytes, or nil if unknown.
func (r *Repository) addListedFile(file documents.RepositoryPath, size *uint64) {
	r.HasListing = r.HasListing || file.Folder != ""
	root := r.roots[file.Root]
	exceedsRoots := root == nil && len(r.roots) == maxListedRoots
	if exceedsRoots || r.folderCount >= maxListedFolders {
		r.isPartial = true
		return
	}
	if root == nil {
		root = &listedRoot{
			folders:   make(map[folderKey]*SnapshotFolder),
			hasLatest: make(map[cluster.PartitionID]bool), hasSnapshot: make(map[cluster.PartitionID]bool),
		}
		r.roots[strings.Clone(file.Root)] = root
	}
	if file.Folder == "" {
		root.hasLatest[file.Partition] = true
		return
	}
	folder := root.folders[folderKey{file.Partition, file.Folder}]
	if folder == nil {
		folder = &SnapshotFolder{}
		root.folders[folderKey{file.Partition, strings.Clone(file.Folder)}] = folder
		r.folderCount++
	}
	switch file.Name {
	case "":
	case "metadata.json":
		root.listsFiles = true
		root.hasSnapshot[file.Partition] = true
		folder.HasMetadata = true
	default:
		root.listsFiles = true
		root.listsDataFiles = true
		folder.addDataFile(file.Name, size)
	}
}

// addDataFile counts a listed file, and keeps the sizes of the first maxSnapshotFiles.
func (f *SnapshotFolder) addDataFile(name string, size *uint64) {
	f.FileCount++
	if f.FileCount > maxSnapshotFiles {
		return
	}
	if f.Sizes == nil {
		f.Sizes = make(map[string]*uint64)
	}
	f.Sizes[strings.Clone(name)] = size
}

// selectOwnRoots sets r.ownRoots to the listed path prefixes that belong to this cluster. If the
// listings show only one prefix, it is chosen. Otherwise a prefix must contain a snapshot that a
// captured JSON file refers to. Snapshot ids are unique, so the remaining prefixes may belong to
// other clusters.
func (r *Repository) selectOwnRoots() {
	referenced := make(map[folderKey]bool)
	for _, stored := range r.Stored {
		referenced[folderKey{stored.Partition, stored.Path}] = true
	}
	for _, latest := range r.Latest {
		referenced[folderKey{latest.Partition, latest.Path}] = true
		for _, retained := range latest.Retained {
			referenced[folderKey{latest.Partition, retained.Path}] = true
		}
	}
	for _, root := range lists.SortedEntries(r.roots) {
		isOwn := len(r.roots) == 1
		for key := range root.folders {
			isOwn = isOwn || referenced[key]
		}
		if isOwn {
			r.ownRoots = append(r.ownRoots, root)
		}
	}
}

// LacksListedLatest reports whether a listing shows a latest.json of this cluster that the input
// does not contain.
func (r *Repository) LacksListedLatest() bool {
	for _, root := range r.ownRoots {
		for partition := range root.hasLatest {
			if r.Get(partition) == nil {
				return true
			}
		}
	}
	return false
}

// indexFiles fills r.captured and r.partitions from the captured files and the listings in
// r.ownRoots.
func (r *Repository) indexFiles() {
	for _, stored := range r.Stored {
		r.captured[folderKey{stored.PathPartition, stored.Path}] = stored.HasPathPartition
	}
	for _, origin := range r.Origins() {
		r.partitions[origin.Partition] = true
	}
	for _, root := range r.ownRoots {
		maps.Copy(r.partitions, root.hasLatest)
		for key := range root.folders {
			r.partitions[key.partition] = true
		}
	}
}
