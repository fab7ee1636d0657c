// Package repository reads what was captured of the place that snapshots of partitions are kept in.
package repository

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// A Repository is what was captured of the place that partition snapshots are kept in (Restate 1.2 and later):
//
//	<prefix>/<partition>/latest.json
//	<prefix>/<partition>/lsn_<20 digits>-<snapshot id>/metadata.json
//	<prefix>/<partition>/lsn_<20 digits>-<snapshot id>/<NNNNNN>.sst
//
// It is read from the JSON files and from listings of the bucket. A bucket may hold the repositories of several clusters under different
// prefixes: if one of them names this cluster, the others are left out.
type Repository struct {
	// Latest are the pointers, in ascending order of partitions; one for each, the furthest where a partition has several.
	Latest []*LatestSnapshot
	// Stored are the snapshots whose metadata.json was captured, in ascending order of partitions, then LSNs.
	Stored []*StoredSnapshot
	// Listed is true when a listing of snapshots was captured, so that what is not in it is not there.
	Listed bool

	data       bool // a listing names other files than JSON
	folders    map[folderKey]*SnapshotFolder
	partitions map[cluster.PartitionID]bool
}

// New returns a repository of which nothing was read yet.
func New() *Repository {
	return &Repository{folders: make(map[folderKey]*SnapshotFolder), partitions: make(map[cluster.PartitionID]bool)}
}

// A folderKey names the folder of a snapshot. Listings and sources begin their paths at different places, and have this in common.
type folderKey struct {
	partition cluster.PartitionID
	name      string
}

// A PartitionSnapshot is what a repository says of one snapshot, wherever it says it.
type PartitionSnapshot struct {
	// ID is the snapshot's id, such as "snap_134PD57Pr1wIREDZAvU3LpL".
	ID string
	// MinAppliedLSN is a lower bound of the last record that the snapshot holds.
	MinAppliedLSN cluster.LSN
	// CreatedAt is the zero time where it is left out or cannot be read.
	CreatedAt time.Time
	// Path is the name of the snapshot's folder, relative to that of the partition.
	Path string
	At   text.Position
}

// An Origin says which cluster wrote a file of a repository.
type Origin struct {
	Document    *documents.Document
	Partition   cluster.PartitionID
	ClusterName text.Untrusted
	// Fingerprint is 0 where there is none (Restate before 1.4, and clusters without one). A tool may have rounded it.
	Fingerprint cluster.Fingerprint
	// Log is the log that the snapshot continues with; HasLog is false where it is not stated (latest.json before 1.6).
	Log    cluster.LogID
	HasLog bool
	// Labelled is the partition that the file lies under, Under says whether its path tells one.
	Labelled cluster.PartitionID
	Under    bool
	// ClusterAt, FingerprintAt and LogAt are those fields, or the document where they are left out.
	ClusterAt, FingerprintAt, LogAt text.Position

	root string // the path of the repository
}

// A LatestSnapshot is a latest.json: the one snapshot that a replica without data starts from. No other is ever tried.
type LatestSnapshot struct {
	Origin
	PartitionSnapshot
	// Format is "V1" (Restate 1.2 to 1.5) or "V2" (1.6 and later).
	Format   string
	FormatAt text.Position
	// Retained are the snapshots that are kept, newest first; the first one is the latest again. V1 has none.
	Retained []PartitionSnapshot
}

// A StoredSnapshot is the metadata.json of one snapshot.
type StoredSnapshot struct {
	Origin
	PartitionSnapshot
	// Start and End are the keys that the snapshot holds; HasRange is false where they cannot be read.
	Start, End uint64
	HasRange   bool
	RangeAt    text.Position
	Files      []SnapshotFile
	FilesAt    text.Position
}

// A SnapshotFolder is what is known of the folder of one snapshot.
type SnapshotFolder struct {
	// Metadata is true when its metadata.json is there, be it in a listing only.
	Metadata bool
	// Files counts the other files that a listing names. Sizes are theirs in bytes, nil where the listing has none.
	Files int
	Sizes map[string]*uint64

	listed bool // with its metadata.json: all its files were there then
}

// A SnapshotFile is one that a snapshot consists of.
type SnapshotFile struct {
	Name string // without its folder
	Size uint64 // in bytes
}

// mostFiles bounds the files of a snapshot whose sizes are kept. Real ones have some ten.
const mostFiles = 1 << 10

// Get returns the pointer of a partition, or nil. It may be called on nil.
func (r *Repository) Get(id cluster.PartitionID) *LatestSnapshot {
	if r == nil {
		return nil
	}
	i, ok := slices.BinarySearchFunc(r.Latest, id, func(l *LatestSnapshot, id cluster.PartitionID) int { return cmp.Compare(l.Partition, id) })
	if !ok {
		return nil
	}
	return r.Latest[i]
}

// Holds reports whether anything was captured that belongs to a partition: a file, or a line of a listing. It may be called on nil.
func (r *Repository) Holds(id cluster.PartitionID) bool { return r != nil && r.partitions[id] }

// Cut finds a file of a snapshot that a listing lacks, or has with another size than its metadata.json says: nothing can start from the snapshot. The size
// is 0 for a missing file. It returns nil where none is known, and may be called on nil.
func (r *Repository) Cut(partition cluster.PartitionID, path string) (of *StoredSnapshot, file *SnapshotFile, size uint64) {
	if r == nil || !r.data {
		return nil, nil, 0
	}
	folder := r.folders[folderKey{partition, path}]
	if folder == nil || !folder.listed || folder.Files > mostFiles {
		return nil, nil, 0
	}
	first, _ := slices.BinarySearchFunc(r.Stored, partition, func(s *StoredSnapshot, id cluster.PartitionID) int { return cmp.Compare(s.Partition, id) })
	for _, stored := range r.Stored[first:] {
		if stored.Partition != partition {
			break
		}
		if stored.Path != path {
			continue
		}
		for i := range stored.Files {
			file := &stored.Files[i]
			if size, there := folder.Sizes[file.Name]; !there {
				return stored, file, 0
			} else if size != nil && *size != file.Size {
				return stored, file, *size
			}
		}
	}
	return nil, nil, 0
}

// Folder returns what is known of the folder of a snapshot that a pointer names. known is false when the capture cannot
// tell whether it is there: nothing but the pointers was captured.
func (r *Repository) Folder(latest *LatestSnapshot, path string) (folder SnapshotFolder, known bool) {
	if found := r.folders[folderKey{latest.Partition, path}]; found != nil {
		return *found, true
	}
	return SnapshotFolder{}, latest.Under && (r.Listed || len(r.Stored) > 0)
}

func (r *Repository) folder(file repositoryFile) *SnapshotFolder {
	key := folderKey{file.partition, file.folder}
	found := r.folders[key]
	if found == nil {
		found = &SnapshotFolder{}
		if len(r.folders) < 16*text.MaxElements {
			r.folders[key] = found
		}
	}
	return found
}

// Settle brings what was read into order.
func (r *Repository) Settle(clusterName text.Untrusted) {
	own := make(map[string]bool)
	note := func(o *Origin) { own[o.root] = own[o.root] || o.ClusterName == clusterName }
	for _, l := range r.Latest {
		note(&l.Origin)
	}
	for _, s := range r.Stored {
		note(&s.Origin)
	}
	if clusterName != "" && slices.Contains(slices.Collect(maps.Values(own)), true) {
		r.Latest = slices.DeleteFunc(r.Latest, func(l *LatestSnapshot) bool { return !own[l.root] })
		r.Stored = slices.DeleteFunc(r.Stored, func(s *StoredSnapshot) bool { return !own[s.root] })
	}
	slices.SortStableFunc(r.Latest, func(a, b *LatestSnapshot) int {
		return cmp.Or(cmp.Compare(a.Partition, b.Partition), -cmp.Compare(a.MinAppliedLSN, b.MinAppliedLSN),
			cmp.Compare(a.Document.Source.Name, b.Document.Source.Name))
	})
	r.Latest = slices.CompactFunc(r.Latest, func(a, b *LatestSnapshot) bool { return a.Partition == b.Partition })
	slices.SortStableFunc(r.Stored, func(a, b *StoredSnapshot) int {
		return cmp.Or(cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.MinAppliedLSN, b.MinAppliedLSN),
			cmp.Compare(a.Document.Source.Name, b.Document.Source.Name))
	})
}

// A repositoryFile is a file of a repository by its path, which is only a label for what it holds.
type repositoryFile struct {
	// root is the path of the repository and folder that of the snapshot, empty for a latest.json.
	root, folder string
	partition    cluster.PartitionID
	// name is that of the file.
	name string
}
