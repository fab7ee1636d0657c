package archives

import (
	"io"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
)

// A Cache is an LRU cache of the small members of archives. It holds about 64 MiB for all file
// systems that share it. An evicted archive is extracted again on demand. The GOMAXPROCS most
// recently used archives are never evicted, so that parallel readers do not evict each other's
// data.
//
// The zero value is an empty cache. A Cache is safe for concurrent use.
type Cache struct {
	mu   sync.Mutex
	size int64
	lru  []*cacheEntry // most recently used last
}

// A cacheEntry holds the content of the small members of one archive, keyed by member index.
// members is nil after eviction.
type cacheEntry struct {
	members map[int][]byte
	size    int64
}

// put replaces the content of entry with members, which total size bytes, and evicts the least
// recently used archives if the cache is full.
func (c *Cache) put(entry *cacheEntry, members map[int][]byte, size int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.evict(entry)
	entry.members, entry.size = members, size
	c.size += size
	c.lru = append(c.lru, entry)
	for c.size > maxCacheBytes && len(c.lru) > runtime.GOMAXPROCS(0) {
		c.evict(c.lru[0])
	}
}

// get returns the cached members of an archive and marks them as recently used. It returns nil if
// they were evicted.
func (c *Cache) get(entry *cacheEntry) map[int][]byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := slices.Index(c.lru, entry); i >= 0 {
		c.lru = append(slices.Delete(c.lru, i, i+1), entry)
	}
	return entry.members
}

func (c *Cache) evict(entry *cacheEntry) {
	c.size -= entry.size
	entry.members, entry.size = nil, 0
	c.lru = slices.DeleteFunc(c.lru, func(other *cacheEntry) bool { return other == entry })
}

// Limits on extraction and caching. They are variables so that tests can lower them.
var (
	baseSizeLimit       int64 = 128 << 10 // extracted bytes allowed for an archive of up to 2 KiB
	largeSizeLimit      int64 = 1 << 30   // extracted bytes allowed for a large archive
	maxCompressionRatio int64 = 50        // raises largeSizeLimit for very large archives
	maxMembers          int64 = 100_000   // files and directories per archive
	maxCacheBytes       int64 = 64 << 20
	// extracted bytes per compressed byte beyond 2 KiB, up to largeSizeLimit
	maxSmallArchiveRatio int64 = 4 << 10
)

// An extractionBudget counts the bytes and members that may still be extracted from an archive,
// including the archives nested in it.
type extractionBudget struct {
	bytesLeft, membersLeft atomic.Int64
	errExhausted           error             // returned once the bytes are used up
	reextraction           *extractionBudget // separate budget for passes after the first
}

// newBudget returns the budget for an archive file of size bytes. The limit rises steeply with
// size, because etcd databases consist mostly of zeros and compress extremely well.
func newBudget(size int64) *extractionBudget {
	b := &extractionBudget{errExhausted: errSizeLimit, reextraction: &extractionBudget{errExhausted: errReextractLimit}}
	limit := min(baseSizeLimit+maxSmallArchiveRatio*max(min(size, 1<<30)-(2<<10), 0),
		max(largeSizeLimit, maxCompressionRatio*min(size, 1<<40)))
	b.bytesLeft.Store(limit)
	b.reextraction.bytesLeft.Store(16 * limit)
	b.membersLeft.Store(maxMembers)
	return b
}

// chargeBytes deducts bytes from the budget and returns errExhausted if that overdraws it.
func (b *extractionBudget) chargeBytes(bytes int64) error {
	if b.bytesLeft.Add(-bytes) < 0 {
		return b.errExhausted
	}
	return nil
}

// chargeMember deducts one file or directory from the budget, plus 512 bytes for the memory that
// its index entry takes.
func (b *extractionBudget) chargeMember() error {
	if b.membersLeft.Add(-1) < 0 {
		return errTooManyMembers
	}
	b.bytesLeft.Add(-512)
	return nil
}

// A meteredReader charges the bytes that it reads to a budget, and fails once the budget is
// exhausted.
type meteredReader struct {
	io.Reader
	budget *extractionBudget
}

func (m *meteredReader) Read(p []byte) (int, error) {
	// bounds by how much one read can overdraw the budget
	n, err := m.Reader.Read(p[:min(len(p), 256<<10)])
	if budgetErr := m.budget.chargeBytes(int64(n)); budgetErr != nil {
		return n, budgetErr
	}
	return n, err
}
