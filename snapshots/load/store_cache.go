package load

import (
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/internal/storescan"
	"restate-lint/snapshots/text"
)

// A StoreCache serves a caller that reads the captures of one search more than once. It keeps what
// was decoded from their data directories, because replaying a write-ahead log can take seconds,
// whereas the result has only metadata and no log records. It is safe for concurrent use.
type StoreCache struct {
	// MaxBytes limits the estimated size of all results. A full cache keeps no further result, and
	// evicts none. With 0, it keeps nothing.
	MaxBytes int64

	results      sync.Map     // from scanKey to storescan.Result
	offeredBytes atomic.Int64 // of all results, including those that did not fit
}

// A scanKey identifies the input of a scan by its location, and its file names separated by NUL.
type scanKey struct{ absPath, files string }

// Read returns the same as the function Read. Results for one capture may share their stores, which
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
	if len(archiveReadErrors(capture.loc)) == 0 && c.offeredBytes.Add(estimateBytes(result)) <= c.MaxBytes {
		c.results.Store(key, result)
	}
	return result
}

// estimateBytes returns the approximate size of result in memory, which is never 0.
func estimateBytes(result storescan.Result) int64 {
	const entryBytes = 100 // of a loglet, a read error, or a value apart from its key and payload
	entries, contentBytes := 1+len(result.Unreadable), 0
	for _, store := range result.Stores {
		for _, value := range slices.Concat(store.Values, store.History, store.Deleted) {
			entries++
			contentBytes += len(value.Key) + len(value.Payload)
		}
		entries += len(store.ReadErrors)
		if store.LogServer != nil {
			entries += len(store.LogServer.Loglets)
		}
	}
	return int64(entries)*entryBytes + int64(contentBytes)
}
