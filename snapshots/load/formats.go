package load

import (
	"io/fs"

	"restate-lint/snapshots"
	"restate-lint/snapshots/text"
)

// Formats tells a Loader what the files that it finds contain. This package knows how captures are
// laid out in directories and archives, but by itself it recognizes only metadata documents in
// JSON. Package gather has the Formats for all other evidence.
//
// The methods may be called concurrently. In each, head is the start of the file source:
// documents.SniffSize bytes, unless the file is shorter.
type Formats interface {
	// IdentifyStore returns the role of a file of fsys that belongs to a copied store, or describes
	// one. It returns RoleOther for any other file.
	IdentifyStore(fsys fs.FS, source *text.Source, head []byte) Role
	// IdentifyText returns the role of any other file, and a key for each document in it that a
	// capture can contain only once. isNamed is set if the file is a path argument.
	IdentifyText(source *text.Source, head []byte, isNamed bool) (role Role, keys []string)
	// SingleValue reports whether a file with RoleStore holds the value of one key instead of a whole
	// store. key is "" if only the decoded value shows it.
	SingleValue(fsys fs.FS, source *text.Source, head []byte) (key string, ok bool)
	// IsStoreFileName reports whether the file at a path is named like a part of a copied store.
	IsStoreFileName(name string) bool
	// WALDir returns the directory of fsys with the write-ahead logs of the database in dir.
	WALDir(fsys fs.FS, dir string) string
}

// metadataFormats are the Formats that know only the output of `restatectl metadata get`.
type metadataFormats struct{}

func (metadataFormats) IdentifyStore(fs.FS, *text.Source, []byte) Role { return RoleOther }
func (metadataFormats) IsStoreFileName(string) bool                    { return false }
func (metadataFormats) WALDir(_ fs.FS, dir string) string              { return dir }

func (metadataFormats) SingleValue(fs.FS, *text.Source, []byte) (string, bool) { return "", false }

func (metadataFormats) IdentifyText(source *text.Source, head []byte, isNamed bool) (role Role, keys []string) {
	if len(head) > 0 {
		builder := snapshots.NewBuilder("")
		builder.ReadFile(text.FromBytes(string(source.Name), head), false)
		for _, d := range builder.Snapshot().Documents {
			keys = append(keys, d.Key())
		}
	}
	switch {
	case len(keys) > 0:
		return RoleDocument, keys
	case isNamed: // a failed export, which becomes a gap in the capture of the other arguments
		return RoleOutput, nil
	}
	return RoleOther, nil
}
