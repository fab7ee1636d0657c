package rocksdb

import (
	"bytes"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/text"
)

// With log-server.rocksdb-wal-dir, the WALs of a log store are outside its directory. The OPTIONS
// file has their path on the node, which says little about where a copy has them.

// WALDir returns the directory of fsys that holds the WALs of the database in dir, or "" if the
// database keeps them in dir, or if their directory was not copied.
func WALDir(fsys fs.FS, dir string) string {
	return findCopiedWALDir(fsys, dir, configuredWALDir(fsys, dir))
}

const (
	maxOptionsBytes = 64 << 10 // the section that has wal_dir comes first, and takes 4 KB
	maxWALDirBytes  = 1 << 10
)

// configuredWALDir returns the option wal_dir from the newest OPTIONS file in dir, or "" if it is
// not set.
func configuredWALDir(fsys fs.FS, dir string) string {
	entries, _ := fs.ReadDir(fsys, dir)
	newest := ""
	for _, entry := range entries {
		if name := entry.Name(); strings.HasPrefix(name, "OPTIONS-") && IsDBFileName(name) && path.Ext(name) == "" {
			newest = newerName(newest, name)
		}
	}
	if newest == "" {
		return ""
	}
	_, value, _ := bytes.Cut(text.NewSource(fsys, path.Join(dir, newest)).Head(maxOptionsBytes), []byte("\n  wal_dir="))
	value, _, _ = bytes.Cut(value[:min(len(value), maxWALDirBytes)], []byte("\n"))
	// RocksDB escapes ':', '#' and the backslash with a backslash
	return strings.NewReplacer(`\\`, `\`, `\`, "").Replace(string(value))
}

// findCopiedWALDir returns the copy of the directory configured for the database in dir, or "". For
// /data/wal and n1/log-store, it tries n1/data/wal, data/wal, n1/wal and wal. A WAL does not name
// its database, so a directory outside n1 is not used if it could belong to another node.
func findCopiedWALDir(fsys fs.FS, dir, configured string) string {
	if dir == "." {
		return ""
	}
	node := path.Dir(dir)
	for _, suffix := range pathSuffixes(configured) {
		if inside := path.Join(node, suffix); isWALDir(fsys, inside) {
			return inside
		}
		beside := path.Join(path.Dir(node), suffix)
		if node != "." && isWALDir(fsys, beside) && !isClaimedByOther(fsys, dir, suffix) {
			return beside
		}
	}
	return ""
}

// pathSuffixes returns "data/wal" and "wal" for "/data/wal". None of them leads upwards.
func pathSuffixes(name string) (suffixes []string) {
	for rest := path.Clean("/" + name)[1:]; rest != ""; _, rest, _ = strings.Cut(rest, "/") {
		suffixes = append(suffixes, rest)
	}
	return suffixes
}

// isWALDir reports whether dir has WALs but no database of its own, or is empty. An operator
// creates an empty directory to declare that the original is lost.
func isWALDir(fsys fs.FS, dir string) bool {
	if info, err := fs.Stat(fsys, dir); err != nil || !info.IsDir() { // opening a named pipe would block
		return false
	}
	entries, err := fs.ReadDir(fsys, dir)
	if err != nil {
		return false
	}
	files, _ := listFiles(fsys, dir)
	hasOnlyWALs := len(files.wals) > 0 && len(files.tables) == 0 && files.newestManifest == ""
	return len(entries) == 0 || hasOnlyWALs
}

// isClaimedByOther reports whether another node beside that of the database dir has the same
// database, with a WAL directory whose path ends in suffix.
func isClaimedByOther(fsys fs.FS, dir, suffix string) bool {
	parent := path.Dir(path.Dir(dir))
	nodes, _ := fs.ReadDir(fsys, parent)
	return slices.ContainsFunc(nodes, func(node fs.DirEntry) bool {
		other := path.Join(parent, node.Name(), path.Base(dir))
		return other != dir && slices.Contains(pathSuffixes(configuredWALDir(fsys, other)), suffix)
	})
}

// walDirNotCopied returns the read error of the database in dir whose WALs, in the directory
// configured, are not part of the input.
func walDirNotCopied(dir, configured string) *stores.ReadError {
	return &stores.ReadError{Cause: documents.NotCopied, Reason: fmt.Sprintf(
		"its write-ahead log is in %q (log-server.rocksdb-wal-dir): copy that directory to %q, beside this one",
		configured, path.Join(path.Dir(dir), path.Base(configured)))}
}
