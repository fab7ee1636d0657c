package load_test

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/testing/testrocksdb"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/load"
)

// backupTree returns the files of a full capture that has the database of a metadata server.
func backupTree(t *testing.T) fileTree {
	t.Helper()
	files := fileTree{"capture.json": `{"captured_at": "2027-01-02T04:32:13Z"}`, "nodes_config.json": smallNodes}
	for name, file := range fixtureAt(t, "replicated-metadata-server", killedMetadataServer) {
		files[name] = string(file.Data)
	}
	return files
}

// cachedStore reads found through cache, and returns its only store.
func cachedStore(t *testing.T, cache *load.StoreCache, found load.CaptureRef) *stores.Store {
	t.Helper()
	capture, err := cache.Read(found)
	if err != nil {
		t.Fatalf("Read(%s) failed: %v", found.Name, err)
	}
	return onlyStore(t, capture)
}

// isKept reads found twice through cache, and reports whether both reads share their store.
func isKept(t *testing.T, cache *load.StoreCache, found load.CaptureRef) bool {
	t.Helper()
	earlier := cachedStore(t, cache, found)
	return cachedStore(t, cache, found) == earlier
}

func TestStoreCache_SharesStoresOnlyBetweenReadsOfTheSameFiles(t *testing.T) {
	backup := makeArchive(t, ".tar.gz", backupTree(t))
	chdirToTempTree(t, fileTree{"a/1.tgz": backup, "b/1.tgz": backup, "truncated.tgz": backup[:len(backup)-4]})
	a, b, truncated := mustFindOne(t, "a/1.tgz"), mustFindOne(t, "b/1.tgz"), mustFindOne(t, "truncated.tgz")
	without := func(suffix string) load.CaptureRef {
		part := a
		part.Files = lists.Filter(a.Files, func(name string) bool { return !strings.HasSuffix(name, suffix) })
		return part
	}
	unlocated := func(c load.CaptureRef) load.CaptureRef { return load.CaptureRef{FS: c.FS, Files: c.Files} }
	for name, test := range map[string]struct {
		first, second load.CaptureRef
		want          bool
	}{
		"same capture":              {a, a, true},
		"fewer other files":         {without("capture.json"), a, true},
		"fewer files of the store":  {without("CURRENT"), a, false},
		"same names in other place": {a, b, false},
		"unknown places":            {unlocated(a), unlocated(b), false},
		"damaged archive":           {truncated, truncated, false},
		"no write-ahead log":        {without(".log"), without(".log"), false},
	} {
		t.Run(name, func(t *testing.T) {
			cache := &load.StoreCache{MaxBytes: 1 << 30}
			if got := cachedStore(t, cache, test.first) == cachedStore(t, cache, test.second); got != test.want {
				t.Errorf("the two reads share their store: %t, want %t", got, test.want)
			}
		})
	}
}

func TestStoreCache_KeepsWhatWasReadDuringTheSearch(t *testing.T) {
	backup := makeArchive(t, ".tar.gz", backupTree(t))
	chdirToTempTree(t, fileTree{"a/1.tgz": backup, "a/2.tgz": backup, "b/1.tgz": backup, "b/2.tgz": backup})
	cache := &load.StoreCache{MaxBytes: 1 << 30}
	var early []*stores.Store
	_, captures, err := load.Loader{OnUnpacked: func(c load.CaptureRef) {
		early = append(early, cachedStore(t, cache, c))
		c.Release()
	}}.Collect("a", "b")
	if err != nil {
		t.Fatal(err)
	}
	if len(early) == 0 {
		t.Fatal("Collect() handed over no capture")
	}
	kept := lists.Filter(captures, func(c load.CaptureRef) bool { return slices.Contains(early, cachedStore(t, cache, c)) })
	if len(kept) != len(early) {
		t.Errorf("%d captures have a store that was read during the search, want %d", len(kept), len(early))
	}
}

func TestStoreCache_KeepsNoMoreThanMaxBytes(t *testing.T) {
	backup := makeArchive(t, ".tar.gz", backupTree(t))
	chdirToTempTree(t, fileTree{"1.tgz": backup, "2.tgz": backup})
	first, second := mustFindOne(t, "1.tgz"), mustFindOne(t, "2.tgz")
	store := onlyStore(t, mustRead(t, first))
	cache := new(load.StoreCache)
	for _, value := range slices.Concat(store.Values, store.History) {
		cache.MaxBytes += 2 * int64(len(value.Payload)) // two stores need more than their payloads
	}
	if !isKept(t, cache, first) {
		t.Error("the first store was decoded again, want it kept because it fits")
	}
	if isKept(t, cache, second) {
		t.Error("the second store was kept, want it decoded again because the cache is full")
	}
}

func TestStoreCache_CountsRaftStateAndOnlyWhatItKeeps(t *testing.T) {
	const maxBytes = 64 << 10
	files := make(fileTree)
	for dir, voters := range map[string]int{"large": maxBytes / 4, "small": 3} { // of 8 bytes each
		server := new(testrocksdb.MetadataServer).Bootstrap(1, 1, 1, 1, slices.Repeat([]uint64{1}, voters)...)
		for name, file := range server.Files(dir + "/replicated-metadata-server") {
			files[name] = string(file.Data)
		}
		files[dir+"/nodes_config.json"] = smallNodes
	}
	chdirToTempTree(t, files)
	cache := &load.StoreCache{MaxBytes: maxBytes}
	if isKept(t, cache, mustFindOne(t, "large")) {
		t.Error("the large store was kept, want it decoded again because its voters exceed the limit")
	}
	if !isKept(t, cache, mustFindOne(t, "small")) {
		t.Error("the small store was decoded again, want it kept because the cache is empty")
	}
}
