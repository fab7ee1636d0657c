package documents

import (
	"path"
	"strconv"
	"strings"

	"restate-lint/snapshots/cluster"
)

// A RepositoryPath is the parsed path of a file in a repository of partition snapshots. The file's
// content may contradict its path.
type RepositoryPath struct {
	// Root is the repository's path prefix. Folder is the snapshot's folder, or "" for latest.json.
	Root, Folder string
	Partition    cluster.PartitionID
	// Name is the base name of the file, or "" if the path is a folder.
	Name string
}

// ParseRepositoryPath splits the path of a file or folder in a snapshot repository into its
// components. ok is false if the path does not fit the repository layout.
func ParseRepositoryPath(name string) (file RepositoryPath, ok bool) {
	elements := strings.Split(strings.TrimSuffix(name, "/"), "/")
	n := len(elements)
	isFolder := strings.HasSuffix(name, "/")
	switch {
	case n >= 2 && !isFolder && elements[n-1] == "latest.json":
		file.Name = elements[n-1]
		elements = elements[:n-1]
	case n >= 3 && !isFolder && isSnapshotFolderName(elements[n-2]):
		file.Name = elements[n-1]
		file.Folder = elements[n-2]
		elements = elements[:n-2]
	case n >= 2 && isSnapshotFolderName(elements[n-1]):
		file.Folder = elements[n-1]
		elements = elements[:n-1]
	default:
		return file, false
	}
	id, err := strconv.ParseUint(elements[len(elements)-1], 10, 16)
	if err != nil {
		return file, false
	}
	file.Partition = cluster.PartitionID(id)
	file.Root = path.Join(elements[:len(elements)-1]...)
	return file, true
}

// IsRepositoryPath reports whether name fits the layout of a file or snapshot folder in a snapshot
// repository.
func IsRepositoryPath(name string) bool {
	_, ok := ParseRepositoryPath(name)
	return ok
}

// isSnapshotFolderName reports whether name has the form of a snapshot's folder, such as
// lsn_00000000000000000921-snap_134PD57Pr1wIREDZAvU3LpL.
func isSnapshotFolderName(name string) bool {
	lsn, ok := strings.CutPrefix(name, "lsn_")
	if !ok {
		return false
	}
	lsn, id, ok := strings.Cut(lsn, "-")
	_, err := strconv.ParseUint(lsn, 10, 64)
	return ok && err == nil && strings.HasPrefix(id, "snap_")
}

// IsSnapshotDataPath reports whether name is the path of an SST file in the folder of a snapshot.
func IsSnapshotDataPath(name string) bool { return path.Ext(name) == ".sst" && IsRepositoryPath(name) }
