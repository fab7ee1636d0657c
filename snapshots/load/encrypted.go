package load

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// This file has the one rule for encrypted files. Such a file may be a capture if, without its
// ending, it is named like a document, a status dump or an archive. It is then never skipped
// silently, and it fails the run unless a readable copy stands in its place. The one exception is
// an archive in the working directory that lies apart from the captures (see liesApart), which is
// only listed as not read.

var errEncrypted = errors.New("is encrypted: decrypt it into the same directory")

// errEncryptedArchive also says what to do about an archive that has nothing to do with Restate.
var errEncryptedArchive = fmt.Errorf("%w. If it is not a capture, move it, or pass only the captures", errEncrypted)

// The reasons why an encrypted file is listed as not read.
const (
	reasonHasCopy   = "encrypted, so the readable copy beside it counts instead. Decrypt it again if it has changed"
	reasonLiesApart = "encrypted. If it is a capture, decrypt it into the same directory"
)

// encryptionExtensions are what age, GnuPG, OpenSSL, git-secret and Ansible Vault conventionally
// append to the name of an encrypted file, in any case.
var encryptionExtensions = []string{".age", ".gpg", ".pgp", ".asc", ".enc", ".secret", ".vault"}

// encryptedNamePattern splits a name that ends in one of encryptionExtensions. Its groups are the
// original name without a compression extension, and that extension.
var encryptedNamePattern = text.LazyRegexp(`(?i)^(.+?)(\.(?:gz|zst|xz|bz2|lz4))?\.\w+$`)

// pgpSignaturePrefix begins a detached signature, such as that of a download in app.tar.gz.asc. Such
// a file is named like an encrypted archive, but contains no capture.
const pgpSignaturePrefix = "-----BEGIN PGP SIGNATURE-----"

// DecryptedNames returns the paths at which a readable copy of an encrypted file can lie, given the
// slash-separated path of that file. The first two are the decrypted file, with and without its
// compression. For an archive, the third is the folder into which it is extracted. The result is
// nil unless the file is named like an encrypted document, status dump or archive, such as
// nodes_config.json.age or prod.tar.gz.gpg.
func DecryptedNames(name string) []string {
	if !slices.Contains(encryptionExtensions, strings.ToLower(path.Ext(name))) {
		return nil
	}
	match := encryptedNamePattern().FindStringSubmatch(name)
	switch {
	case match == nil:
	case archives.TrimExtensions(match[1]) != match[1]:
		return []string{match[1] + match[2], match[1], archives.TrimExtensions(match[1])}
	case hasDocumentName(match[1]) || hasDumpName(match[1]):
		return []string{match[1] + match[2], match[1]}
	}
	return nil
}

// An encryptedFile is an encrypted file that may be a capture.
type encryptedFile struct {
	loc location
	// isDecrypted is set if the decrypted file lies beside it. That also covers a binary signature,
	// which has the same kind of name.
	isDecrypted bool
	folder      string // the path in loc.fsys to which an archive is extracted, or "" for any other file
}

// asEncrypted returns the file name in fsys as an encryptedFile without a location. It returns nil
// if the file is not encrypted, or cannot be a capture.
func asEncrypted(fsys fs.FS, name string) *encryptedFile {
	copies := DecryptedNames(name)
	if copies == nil || bytes.HasPrefix(text.NewSource(fsys, name).Head(documents.SniffSize), []byte(pgpSignaturePrefix)) {
		return nil
	}
	exists := func(name string) bool { _, err := fs.Stat(fsys, name); return err == nil }
	return &encryptedFile{isDecrypted: slices.ContainsFunc(copies[:2], exists), folder: path.Join(copies[2:]...)}
}

// needsDecryption reports whether the file name in fsys is encrypted, may be a capture, and has not
// been decrypted.
func needsDecryption(fsys fs.FS, name string) bool {
	encrypted := asEncrypted(fsys, name)
	return encrypted != nil && !encrypted.isDecrypted
}

// setAsideIfEncrypted reports whether the search leaves the file with the given name in dir to
// reportEncrypted. That applies to an encrypted file that has been decrypted, and to an encrypted
// archive. Any other encrypted document stays in the search, as an unreadable part of its capture.
func (s *search) setAsideIfEncrypted(dir *folder, name string) bool {
	encrypted := asEncrypted(dir.fsys, path.Join(dir.dir, name))
	if encrypted == nil || !encrypted.isDecrypted && encrypted.folder == "" {
		return false
	}
	encrypted.loc = dir.child(name)
	s.encrypted = append(s.encrypted, encrypted)
	return true
}

// reportEncrypted lists each file that setAsideIfEncrypted has set aside as not read, or reports it
// as an error. found holds the captures of the search. It returns whether there was an error.
func (s *search) reportEncrypted(found []*candidate) (hasErrors bool) {
	for _, file := range s.encrypted {
		name := text.Untrusted(filepath.ToSlash(file.loc.displayPath))
		switch {
		case file.isDecrypted || s.isExtracted(file, found):
			s.notRead = append(s.notRead, documents.SkippedInput(name, reasonHasCopy))
		case isInWorkingDir(file.loc) && liesApart(file.loc, found):
			s.notRead = append(s.notRead, documents.SkippedInput(name, reasonLiesApart))
		default:
			s.reportError(file.loc.displayPath, &PathError{Err: errEncryptedArchive, Depth: s.depth(file.loc)})
			hasErrors = true
		}
	}
	return hasErrors
}

// isExtracted reports whether the folder that is named after an encrypted archive contains one of
// the given captures, or a server log. Any other content may remain from before a failed extraction.
func (s *search) isExtracted(archive *encryptedFile, found []*candidate) bool {
	isInFolder := func(c *candidate) bool { return isAtOrBelow(c.loc.dir, archive.folder) }
	return slices.ContainsFunc(found, isInFolder) ||
		len(s.withRole(s.freeFiles(s.folderAt(s.root, s.root.relative(archive.folder))), roleLog)) > 0
}

// isInWorkingDir reports whether the file at loc is an entry of the working directory.
func isInWorkingDir(loc location) bool {
	workDir, _ := os.Stat(".")
	parent, _ := os.Stat(filepath.Dir(loc.diskPath()))
	return loc.isOnDisk() && os.SameFile(workDir, parent)
}

// liesApart reports whether the encrypted archive at loc, on disk, is unlikely to be a capture. That
// is so if it lies inside a capture that was found, or higher up than the common parent of all
// captures. An example is secrets.tar.enc in the root of a repository whose captures lie in a subfolder.
func liesApart(loc location, found []*candidate) bool {
	if len(found) == 0 {
		return false
	}
	places := lists.Map(found, func(c *candidate) string {
		if !c.loc.isOnDisk() { // an archive counts as one capture, opened or not
			return c.loc.archivePath
		}
		return c.loc.fullName()
	})
	// The folder that holds all captures lies below the folder of the archive if they share an entry
	// of that folder, and none is that entry itself.
	dir, holder := path.Dir(loc.absPath), path.Dir(places[0])
	for holder != path.Dir(holder) && path.Dir(holder) != dir {
		holder = path.Dir(holder)
	}
	isInHolder := func(place string) bool { return isAtOrBelow(path.Dir(place), holder) }
	return slices.ContainsFunc(places, func(place string) bool { return isAtOrBelow(dir, place) }) ||
		holder != dir && path.Dir(holder) == dir && lists.All(places, isInHolder)
}
