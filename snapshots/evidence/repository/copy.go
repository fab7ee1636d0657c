package repository

import (
	"bytes"
	"io/fs"

	"restate-lint/snapshots/documents"
)

// ListCopies looks among the given files for full copies of snapshot repositories. It returns a
// listing of their files in the format of ReadListing, or nil if there is no such copy. A copy
// counts as full if it has any data file, because `restate-lint capture` copies only JSON files.
func ListCopies(fsys fs.FS, files []string) (listing []byte) {
	fullRoots := make(map[string]bool)
	for _, name := range files {
		if documents.IsSnapshotDataPath(name) {
			file, _ := documents.ParseRepositoryPath(name)
			fullRoots[file.Root] = true
		}
	}
	if len(fullRoots) == 0 {
		return nil
	}
	for _, name := range files {
		if file, ok := documents.ParseRepositoryPath(name); ok && fullRoots[file.Root] {
			var size *uint64
			if info, err := fs.Stat(fsys, name); err == nil {
				size = new(uint64(max(info.Size(), 0)))
			}
			listing = appendListingLine(listing, name, size)
		}
	}
	return listing
}

// AddCopies adds the files in a listing that ListCopies returned, and sets r.IsCopy. It does
// nothing if r already has a listing of the original bucket, which is better evidence than a copy.
func (r *Repository) AddCopies(listing []byte) {
	if r.HasListing {
		return
	}
	r.IsCopy = true
	for line := range bytes.Lines(listing) {
		if file, size, ok := parseListingLine(line); ok {
			r.addListedFile(file, size)
		}
	}
}
