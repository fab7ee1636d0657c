// Package archives reads tar, zip, gzip and Zstandard files in place, including nested ones. Its FS
// is a file system in which an archive appears as the directory it would extract to, and a
// compressed file as its uncompressed content. Package load uses it to find captures inside
// archives.
//
// The format is detected from a file's content, not from its name. A damaged archive is read up to
// the damage. The unreadable remainder, and every member that is skipped on purpose, is reported as
// a ReadError.
//
// Start with fs.go: an FS looks up in its index (index.go) which elements of a path are archives,
// and opens each archive in one pass over its members (archive.go, walk.go).
//
// # Members
//
// Member names are never used as paths on disk. Backslashes count as slashes, and no name can
// escape the archive. If several members have the same name, the last one wins. A hard link has the
// content of its target, which must precede it. Symbolic links and devices are listed but cannot be
// opened, so no link is ever followed.
//
// # Limits
//
// Archives are opened up to two levels deep. To defuse decompression bombs, a small archive may
// expand to 64 MiB plus 4,096 times its size, and a large one to 1 GiB or 50 times its size,
// whichever is more. An archive may have at most 500,000 files. Exceeding a limit is a ReadError
// that matches errors.ErrUnsupported.
//
// # Memory
//
// An FS decompresses an archive on first access, and its members can then be read at any offset
// until FS.Release. It keeps up to 8 MiB in memory, and the rest in a temporary file. An
// uncompressed tar archive is loaded whole if it has at most 1 MiB and fits into that memory.
// Otherwise its members are read in place. To read many archives concurrently, and to release each
// of them on its own, use one FS.View for each.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package archives
