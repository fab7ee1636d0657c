package load

import (
	"path"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/internal/storescan"
)

// A StoreCache speeds up a caller that reads the captures of one search more than once. It caches
// the decoded content of the databases in nodes' data directories. Replaying a database's
// write-ahead log can take seconds, whereas the result is small: it contains only metadata and no
// log records. A StoreCache is safe for concurrent use.
type StoreCache struct {
	// MaxBytes limits the memory of all results. The cache does not keep a result that would exceed
	// it, and evicts none. With 0, it keeps nothing.
	MaxBytes int64

	results   sync.Map // from scanKey to storescan.Result
	usedBytes atomic.Int64
}

// A scanKey identifies a cached result by the location of the capture and the names of the scanned
// files, which are separated by NUL.
type scanKey struct{ absPath, files string }

// Read parses a capture as the function Read does, but reuses cached stores. Several results for
// one capture may therefore share their stores, which the caller must not modify.
func (c *StoreCache) Read(capture CaptureRef) (*evidence.Capture, error) {
	return new(reading).read(capture, c)
}

// scan reads the stores in the given files of the capture. It uses the cache only if the files
// include a write-ahead log. c may be nil, which disables caching.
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
	// Some damage in an archive is only detected while a file is read. The result is then not cached,
	// so that the next scan detects the damage too.
	if len(archiveReadErrors(capture.loc)) == 0 {
		c.keepIfFits(key, result)
	}
	return result
}

func (c *StoreCache) keepIfFits(key scanKey, result storescan.Result) {
	size := referencedBytes(reflect.ValueOf(&key)) + referencedBytes(reflect.ValueOf(&result))
	if c.usedBytes.Add(size) <= c.MaxBytes {
		c.results.Store(key, result)
	} else {
		c.usedBytes.Add(-size)
	}
}

// referencedBytes returns the size of the memory that v refers to through pointers, slices and
// strings. It visits every field, because the input decides which of them are large. v must have no
// cycles, maps or interfaces.
func referencedBytes(v reflect.Value) (size int64) {
	switch v.Kind() {
	case reflect.String:
		size = int64(v.Len())
	case reflect.Pointer:
		if !v.IsNil() {
			size = int64(v.Type().Elem().Size()) + referencedBytes(v.Elem())
		}
	case reflect.Struct:
		for i := range v.NumField() {
			size += referencedBytes(v.Field(i))
		}
	case reflect.Slice:
		element := v.Type().Elem()
		size = int64(v.Cap()) * int64(element.Size())
		for i := 0; i < v.Len() && element.Kind() != reflect.Uint8; i++ {
			size += referencedBytes(v.Index(i))
		}
	}
	return size
}
