package repository

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"strings"
	"unicode"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// jsonListingPattern matches JSON in which an object's key is a path in a snapshot repository.
var jsonListingPattern = text.LazyRegexp(`(?s)\A\s*(?:\[\s*)?\{.*?"(?:[Kk]ey|Path)"\s*:\s*` +
	`"[^"]*\d\\?/(?:latest\.json"|lsn_\d+-snap_)`)

// IsJSONListing reports whether head, the start of a file, belongs to a listing that
// ReadJSONListing reads.
func IsJSONListing(head []byte) bool {
	head = limitHead(head)
	// Every JSON file is tested. Slashes are rare, so searching for them first is fast.
	hasPath := bytes.Contains(head, []byte("/lsn_")) || bytes.Contains(head, []byte("/latest.json"))
	return hasPath && jsonListingPattern().Match(head)
}

// ReadJSONListing adds the files in a listing to the repository. It reads the output of `mc ls -r
// --json`, `s5cmd --json ls`, `rclone lsjson -R` and `aws s3api list-objects-v2`. If the listing is
// damaged or partial, it returns the reason together with an incomplete document.
func (r *Repository) ReadJSONListing(scanner *text.Scanner, source *text.Source) (*documents.Document, error) {
	err := scanJSONListing(scanner, func(name string, size *uint64) {
		if file, ok := documents.ParseRepositoryPath(trimScheme(name)); ok {
			r.addListedFile(file, size)
		}
	})
	return &documents.Document{Kind: documents.SnapshotRepository, Source: source, Complete: err == nil}, err
}

// JSONListingAsText converts a listing in JSON to the text format that ReadListing reads: one line
// with size and path for each file. If the JSON is damaged or partial, the result ends with a line
// that ReadListing treats as damage.
func JSONListingAsText(listing []byte) (lines []byte) {
	var scanner text.Scanner
	scanner.Reset(bytes.NewReader(listing))
	err := scanJSONListing(&scanner, func(name string, size *uint64) {
		name = trimScheme(name)
		if documents.IsRepositoryPath(name) {
			lines = appendListingLine(lines, name, size)
		}
	})
	if err != nil {
		lines = append(lines, "\xff\n"...) // invalid UTF-8, which ReadListing treats as damage
	}
	return lines
}

// appendListingLine appends a line with a file's size and name to a text listing. The size is in
// bytes, and is omitted if it is nil.
func appendListingLine(lines []byte, name string, size *uint64) []byte {
	if size != nil {
		lines = fmt.Appendf(lines, "%d ", *size)
	}
	return fmt.Appendln(lines, strings.Map(func(c rune) rune {
		if unicode.IsSpace(c) || strings.ContainsRune(columnSeparators, c) {
			return '_'
		}
		return c
	}, name))
}

var (
	errPartialListing = errors.New("the listing is only one page of a longer one: list the whole repository")
	errFailedListing  = errors.New("the listing reports an error, so it may lack files")
	errVersionListing = errors.New("the listing includes deleted objects: list the repository without versions")
	errLongListing    = errors.New("the listing has more than 8,388,608 entries")
	errBinaryListing  = errors.New("a part of the listing cannot be read")
	errNotListing     = errors.New("the listing has a value that is not an object")
)

// scanJSONListing calls visit with the path and the size in bytes of each file in the listing. The
// size is nil if the listing shows none. All tools print one object for each file: in sequence, in
// an array, or in an array in the field Contents.
func scanJSONListing(scanner *text.Scanner, visit func(name string, size *uint64)) error {
	listing := &jsonListing{scanner: scanner, visit: visit}
	for {
		c, ok := scanner.Peek()
		var err error
		switch {
		case !ok:
			return scanner.Err()
		case c == '[':
			err = listing.readArray()
		default:
			err = listing.readObject(true)
		}
		if err != nil {
			return err
		}
	}
}

// A jsonListing is the state of scanJSONListing.
type jsonListing struct {
	scanner     *text.Scanner
	visit       func(name string, size *uint64)
	objectCount int
}

func (l *jsonListing) readArray() error {
	return l.scanner.EachElement('[', maxListingLines+1, func(int) error { return l.readObject(false) })
}

// readObject reads the entry of one file or directory. If outermost is set, the object may instead
// contain entries.
func (l *jsonListing) readObject(outermost bool) error {
	if c, ok := l.scanner.Peek(); ok && c != '{' {
		return errNotListing
	}
	l.objectCount++
	if l.objectCount > maxListingLines {
		return errLongListing
	}
	var entry listingEntry
	err := l.scanner.EachField(func(field string, _ int64) error {
		if c, _ := l.scanner.Peek(); outermost && field == "Contents" && c == '[' {
			return l.readArray()
		}
		raw, _, err := l.scanner.ReadValue()
		if err != nil {
			return err
		}
		entry.setField(field, gjson.ParseBytes(raw))
		return nil
	})
	if err != nil {
		return err
	}
	if entry.listingErr == nil && entry.name != "" && !entry.isDir {
		l.visit(entry.name, entry.size)
	}
	return entry.listingErr
}

// A listingEntry is one object of a listing in JSON.
type listingEntry struct {
	name       string
	size       *uint64 // in bytes; nil if not shown
	isDir      bool
	listingErr error // why the whole listing is unreliable, or nil
}

// setField applies a JSON field, under the name that any of the supported tools gives it.
func (e *listingEntry) setField(field string, value gjson.Result) {
	switch strings.ToLower(field) {
	case "key", "path":
		e.name = value.Str
	case "size":
		if n, ok := text.ExactUint(value, math.MaxUint64); ok {
			e.size = &n
		}
	case "isdir", "type":
		e.isDir = e.isDir || value.Type == gjson.True || value.Str == "folder" || value.Str == "directory"
	case "istruncated", "nexttoken", "nextcontinuationtoken":
		if value.Type == gjson.True || value.Str != "" {
			e.listingErr = errPartialListing
		}
	case "isdeletemarker":
		if value.Type == gjson.True {
			e.listingErr = errVersionListing
		}
	case "error":
		e.listingErr = errFailedListing
	}
}
