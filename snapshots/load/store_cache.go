package load

import (
	"path"
	"slices"
	"strings"
	"sync"

	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/internal/storescan"
	"restate-lint/snapshots/text"
)

// A StoreCache serves a caller that reads the captures of one search more than once. It keeps what
// was decoded from their data directories, because replaying a write-ahead log can take seconds,
// whereas the result has only metadata and no log records. It never evicts a result.
//
// The zero value is an empty cache. It is safe for concurrent use.
type StoreCache struct {
	results sync.Map // from scanKey to storescan.Result
}

// A scanKey identifies the input of a scan by its location, and its file names separated by NUL.
type scanKey struct{ absPath, files string }

// Read returns the same as the function Read. All results for one capture share their stores, which
// the caller must not modify.
func (c *StoreCache) Read(capture CaptureRef) (*evidence.Capture, error) {
	return read(capture, c, func(*text.Source) {})
}

// scan returns the stores among files, which belong to capture. A nil cache keeps nothing.
func (c *StoreCache) scan(capture CaptureRef, files []string) storescan.Result {
	isWAL := func(name string) bool { return path.Ext(name) == ".log" && isStoreFileName(name) }
	if c == nil || capture.loc.absPath == "" || !slices.ContainsFunc(files, isWAL) {
		return storescan.Read(capture.FS, files...)
	}
	key := scanKey{capture.loc.absPath, strings.Join(files, "\x00")}
	kept, _ := c.results.Load(key)
	if result, ok := kept.(storescan.Result); ok {
		return result
	}
	result := storescan.Read(capture.FS, files...)
	// Some damage in an archive shows only while a file is read, so the next scan must meet it too.
	if len(archiveReadErrors(capture.loc)) == 0 {
		c.results.Store(key, result)
	}
	return result
}
